# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Require confirmation before a node with the only copy of some data is removed or replaced. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ..common.findings import Finding, fatal, warning
from ..common.next_steps import OR, NextStep, Rerun
from ..common.report_rows import counted
from ..common.text_tables import host_list
from .machines import ALIVE, GONE, MachineToRemove
from .request import RemovalRequest

CHECK, CEPH_CHECK = "local-volumes", "ceph"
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


def check_osds(request: RemovalRequest, cluster: Mapping[str, Any], *, confirmed: bool) -> Iterator[Finding]:
    """cluster: the result of cluster_info. A machine that is already down is never refused: that is the repair."""
    osds, ready = cluster.get("ceph_osds") or {}, cluster.get("ceph_nodes") or {}
    leaving = [machine for machine in request.machines if machine.name in osds and machine.needs_node_deletion]
    for machine in leaving:
        found = f"it holds {counted(len(osds[machine.name]), 'Ceph OSD')}: {', '.join(osds[machine.name])}"
        others = {name: is_ready for name, is_ready in ready.items() if name != machine.name}
        risk = _risk(others, {other.name for other in leaving})
        if not risk:
            step = (
                "Unless the disks return with a node of this name, update Rook's list of storage nodes and purge these "
                "OSDs. Until then Ceph stays degraded, and later drains wait for it"
            )
            yield warning(machine.name, CEPH_CHECK, f"{found}. Its disks are not erased", step)
            continue
        found += f". It may have the last copy of some data, because {risk}"
        if confirmed or machine.state != ALIVE:
            yield warning(machine.name, CEPH_CHECK, found, "Keep its disks until Ceph is healthy again")
        else:
            rescue = "Take out one storage node at a time, once the other nodes' OSDs are up or have been purged"
            yield fatal(machine.name, CEPH_CHECK, found, NextStep(rescue, OR, ". To accept the risk, add ", CONFIRM))


def _risk(others: Mapping[str, bool], leaving: Collection[str]) -> str:
    """Why the other storage nodes may lack a copy. Pools can have as few as two, so one more lost node is a risk."""
    if not others:
        return "no other node has an OSD"
    if down := sorted(name for name, is_ready in others.items() if not is_ready):
        return f"OSDs are down on {host_list(down)}"
    together = sorted(name for name in others if name in leaving)
    return f"this run also removes {host_list(together)}" if together else ""


def _consequence(request: RemovalRequest, machine: MachineToRemove) -> str:
    if not request.replaces_itself:
        return "The data does not move to another node"
    if machine.state == ALIVE:
        return "The data does not move, and is usable again only if it survives the reset"
    return "Unless the new machine has the old disks, pods may start there with empty volumes"
