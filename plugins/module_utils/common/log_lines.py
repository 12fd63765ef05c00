# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pick the lines of a log that explain a failure. Pure."""

from __future__ import annotations

import re

from .secret_text import hide_shapes

LINES, WIDTH = 3, 400
# The errors of klog, zap, logrus, CoreDNS, HAProxy, systemd and the Go runtime.
_ERROR = re.compile(
    r'^[EF]\d{4} |"level":"(?:error|fatal|panic)"|level=(?:error|fatal)|\[(?:ERROR|FATAL|ALERT)\]'
    r"|^(?:panic|fatal error|[Ee]rror|containerd): |Failed at step|^Assertion failed"
)
# The container runtime writes this before each line.
_CRI_PREFIX = re.compile(r"^\S+ std(?:out|err) [FP] ")
_KLOG_PREFIX = re.compile(r"^[IWEF]\d{4} [\d:.]+ +\d+ \S+\] ")
_NOISE = re.compile(r'"(?:ts|caller|stacktrace)":"[^"]*",?|^time="[^"]*" |[\x00-\x1f\x7f]')


def last_errors(log: str, *, or_last_line: bool = False) -> list[str]:
    """The last few distinct errors, shortened and without secrets."""
    lines = [_CRI_PREFIX.sub("", line) for line in log.splitlines() if line.strip()]
    errors = [line for line in lines if _ERROR.search(line)] or (lines[-1:] if or_last_line else [])
    newest_first = dict.fromkeys(_NOISE.sub("", _KLOG_PREFIX.sub("", line)) for line in reversed(errors))
    return [shortened(line) for line in reversed(list(newest_first)[:LINES])]


def shortened(line: str) -> str:
    """Keep both ends of a long line, because Go appends the cause of an error."""
    line = hide_shapes(line)
    return line if len(line) <= WIDTH else f"{line[: WIDTH // 2]} ... {line[-WIDTH // 2 :]}"


def signature(error: str) -> str:
    """The same for two occurrences of an error, whatever their times, ports and process IDs are."""
    return re.sub(r"\d+", "0", error)
