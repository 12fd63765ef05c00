# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Require confirmation before a node with node-local volumes is removed or replaced. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ..common.findings import Finding, fatal, warning
from ..common.next_steps import OR, NextStep, Rerun
from ..common.report_rows import counted
from .machines import ALIVE, GONE, MachineToRemove
from .request import RemovalRequest

CHECK = "local-volumes"
CONFIRM = NextStep(Rerun(remove_confirm_local_volumes=True))


def check_volumes(
    request: RemovalRequest, volumes: Sequence[Mapping[str, Any]], *, confirmed: bool
) -> Iterator[Finding]:
    """volumes: the `local_volumes` result of cluster_info."""
    for machine in request.machines:
        own = [volume for volume in volumes if machine.name in volume["nodes"]]
        if not own or not machine.needs_node_deletion:
            continue
        listed = "; ".join(f"{one['claim']} ({one['name']}, {one['capacity']}, {one['source']})" for one in own)
        found = f"it holds {counted(len(own), 'node-local volume')}: {listed}. {_consequence(request, machine)}"
        if confirmed or (machine.state == GONE and not request.replacement):
            step = "If a pod cannot start, delete its claim and restore the data from a backup or another replica"
            yield warning(machine.name, CHECK, found, step)
        else:
            rescue = "Move or back up the data first" if machine.state == ALIVE else "Recover the disk if you need it"
            yield fatal(
                machine.name, CHECK, found, NextStep(rescue, OR, ". To continue without these volumes, add ", CONFIRM)
            )


def check_osds(request: RemovalRequest, osds: Mapping[str, Sequence[str]]) -> Iterator[Finding]:
    """osds: the `ceph_osds` result of cluster_info. Ceph has other copies, so this never blocks a replacement."""
    for machine in request.machines:
        if own := osds.get(machine.name):
            found = f"it holds {counted(len(own), 'Ceph OSD')}: {', '.join(own)}. Its disks are not erased"
            step = (
                "Unless the disks return with a node of this name, update Rook's list of storage nodes and purge these "
                "OSDs. Until then Ceph stays degraded, and later drains wait for it"
            )
            yield warning(machine.name, "ceph", found, step)


def _consequence(request: RemovalRequest, machine: MachineToRemove) -> str:
    if not request.replaces_itself:
        return "The data does not move to another node"
    if machine.state == ALIVE:
        return "The data does not move, and is usable again only if it survives the reset"
    return "Unless the new machine has the old disks, pods may start there with empty volumes"
