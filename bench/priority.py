# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the prober and the processes that serve it ahead of everything else.

A real control plane has at least two cores to itself. In the lab, its etcd would wait while another node imports
images, or while the controller runs Ansible, and the prober would record that as an outage.
"""

from __future__ import annotations

from contextlib import AbstractContextManager, suppress
from functools import cache
from pathlib import Path

from lab import serving
from lab.errors import LabError
from lab.podman import containers
from lab.settings import Settings

# Only cgroup v1 can move a process for scheduling alone. With v2 it would leave its container, so it stays.
TOP_LEVEL = Path("/sys/fs/cgroup/cpu/cgroup.procs")
# The prober needs more CPU time than any one server, so an equal share of a saturated host would starve it.
PROBER_NICE, SERVER_NICE = -20, -15


def raise_priority(pid: int, nice: int) -> None:
    """Raise the priority of a whole session. With kernel autogrouping, renicing a single process has no effect."""
    with suppress(OSError):
        (serving.PROC / str(pid) / "autogroup").write_text(str(nice), encoding="ascii")


def prioritizing(settings: Settings, nice: int = SERVER_NICE) -> AbstractContextManager[None]:
    """Set the priority of this lab's serving processes during the block. They keep it afterwards."""
    done: set[serving.ServingProcess] = set()

    # A machine that is replaced during the block gets a new container.
    @cache
    def in_lab(identifier: str) -> bool:
        return any(container.identifier == identifier for container in containers(settings).values())

    def prioritize() -> None:
        for process in set(serving.processes()) - done:
            # The process may exit, and podman may fail while it removes a container. The next scan tries again.
            with suppress(ProcessLookupError, LabError):
                if TOP_LEVEL.exists() and in_lab(process.container):
                    TOP_LEVEL.write_text(str(process.pid), encoding="ascii")
                    raise_priority(process.pid, nice)
                    done.add(process)

    return serving.rescanning(prioritize)
