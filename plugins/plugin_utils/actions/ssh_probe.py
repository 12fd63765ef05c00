# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out quickly whether a machine is down, through the same SSH options, aliases and jump hosts as its tasks.

An ordinary connection can take long to fail: it waits for Ansible's whole timeout, or hangs on the persistent
connection of an earlier run. If it is slow, a new connection therefore runs next to it. That one has a shorter timeout,
which counts only if not even the machine's kernel has answered. A busy machine gets the whole timeout to send its
banner. So does one behind a jump host, where silence looks the same.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Mapping
from concurrent.futures import as_completed, wait
from typing import Any

from ansible.errors import AnsibleError
from ansible.playbook.play_context import PlayContext
from ansible.plugins.loader import connection_loader

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.background import in_background

Options = Mapping[str, Any]
# The ordinary connection has this long before the second one starts.
HEAD_START_SECONDS = 1.0
# The second connection's share of Ansible's timeout. By default that is 3 s, in which a lost SYN is sent again.
SHORT_SHARE = 0.3
# SSH uses the first value of each option.
NEW_CONNECTION = "-o ControlPath=none -o ControlMaster=no -o BatchMode=yes"
NO_TCP_ANSWER = re.compile(
    r"connect to host \S+ port \d+: (?:Connection|Operation) timed out"
    r"|No route to host|Host is down|Network is unreachable"
)
NO_BANNER = "timed out during banner exchange"


def is_silence(error: str) -> bool:
    """Whether SSH has failed because nothing answered. A refused connection or login comes from a running machine."""
    return bool(NO_TCP_ANSWER.search(error)) or NO_BANNER in error


def connection_error(options: Options) -> str:
    """Log in with these options of the SSH connection plugin. Returns the error, or ""."""
    connection = connection_loader.get("ssh", PlayContext())
    try:
        connection.set_options(direct={name: value for name, value in options.items() if value is not None})
        connection.exec_command("exit 0", sudoable=False)
    except (AnsibleError, OSError) as exc:
        return str(exc)
    return ""


def probe(options: Options, factor: int = 1, connect: Callable[[Options], str] = connection_error) -> str:
    """SSH's error if the machine is down, or "". factor: the host's kube_timeout_factor."""

    def connect_again() -> str:
        new = {**options, "ssh_args": f"{NEW_CONNECTION} {options.get('ssh_args') or ''}"}
        short = min(math.ceil(options["timeout"] * SHORT_SHARE * factor), options["timeout"])
        error = connect({**new, "timeout": short})
        return connect(new) if NO_BANNER in error else error

    attempts = [in_background(lambda: connect(options))]
    if not wait(attempts, HEAD_START_SECONDS).done:
        attempts.append(in_background(connect_again))
    # The slower attempt is abandoned. It changes nothing on the host.
    finished = next(as_completed(attempts))
    # The host's own task reports an unexpected error.
    first = "" if finished.exception() else finished.result()
    return first if is_silence(first) else ""
