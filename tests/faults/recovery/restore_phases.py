# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a restore spends the time until its first write, from the output of the playbook or of bench/restore.sh."""

from __future__ import annotations

import re
from collections.abc import Iterable

# The progress callback prints this when a phase starts, and at the end of the run. Only one phase has several words.
PLAYBOOK_PHASE = re.compile(r"^ *(\d+):(\d\d) (Control plane nodes|\w+)", re.MULTILINE)
# The script prints this when a phase ends.
SCRIPT_PHASE = re.compile(r"^phase +([\d.]+) (\w+)$", re.MULTILINE)


def of_playbook(output: str, seconds: float, first_write: float) -> dict[str, float]:
    """seconds: the whole run. The callback's clock starts only after Ansible has loaded the playbook."""
    found = PLAYBOOK_PHASE.findall(output)
    starts = [60 * int(minutes) + int(rest) for minutes, rest, _name in found]
    loading = seconds - max(starts, default=0)
    names = ["Start", *(name for _minutes, _rest, name in found)]
    return _durations(zip(names, (loading + start for start in starts), strict=False), first_write)


def of_script(output: str, first_write: float) -> dict[str, float]:
    return _durations(((name, float(end)) for end, name in SCRIPT_PHASE.findall(output)), first_write)


def _durations(ends: Iterable[tuple[str, float]], first_write: float) -> dict[str, float]:
    durations: dict[str, float] = {}
    start = 0.0
    for name, end in ends:
        if start < first_write:
            durations[name] = round(durations.get(name, 0) + min(end, first_write) - start, 1)
        start = end
    return durations
