# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the processes that serve API requests on the lab's nodes: the load balancers, the API servers and etcd."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from lab.background import repeating
from lab.shell import run

PROC = Path("/proc")
PROGRAMS = "keepalived|haproxy|kube-apiserver|etcd"
# A process's cgroup in the unified hierarchy, if podman runs it.
CGROUP = re.compile(r"^0::/(\S*?libpod-([0-9a-f]+)\S*)$", re.MULTILINE)
RESCAN_SECONDS = 2.0


@dataclass(frozen=True)
class ServingProcess:
    """`container` is the ID of the node's container. `cgroup` is relative to the root of the unified hierarchy."""

    pid: int
    container: str
    cgroup: str


def processes() -> list[ServingProcess]:
    """The serving processes of all labs."""
    found = []
    # Scanning /proc in Python would compete with the prober's threads for the interpreter.
    for pid in run(["pgrep", "--exact", PROGRAMS], check=False).stdout.split():
        with suppress(OSError):  # the process has just exited
            if match := CGROUP.search((PROC / pid / "cgroup").read_text(encoding="utf-8")):
                found.append(ServingProcess(int(pid), match[2], match[1]))
    return found


@contextmanager
def rescanning(scan: Callable[[], None]) -> Iterator[None]:
    """Call `scan` now, and then in the background during the block, because faults and playbooks restart processes."""
    scan()
    with repeating(scan, RESCAN_SECONDS):
        yield
