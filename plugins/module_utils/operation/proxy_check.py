# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuse to stop the last API server that a node's local proxy knows. Pure.

A proxy misses a change of the control planes if its node is down or outside of --limit. The node stays Ready through
the backends that remain, so no other check notices.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from ..common.findings import Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE
from ..common.next_steps import OR, THEN_RERUN, Manual, NextStep, Playbook, Rerun
from ..common.text_tables import host_list
from ..common.x509 import comparable_name
from .proxy_update import CHECK
from .snapshot import ClusterSnapshot, Machine

Snapshot = ClusterSnapshot[Machine]


def _known_servers(snapshot: Snapshot, machine: Machine, names: Collection[str]) -> set[str]:
    """Those of these control planes that the node's proxy certainly knows."""
    control_planes = {name: node for name in names if (node := snapshot.by_name[name].node)}
    if machine.name not in snapshot.proxy_backends:
        # Its proxy was configured when it joined, with every control plane of that time.
        joined = machine.node.created if machine.node else ""
        return {name for name, node in control_planes.items() if node.created <= joined}
    backends = set(map(comparable_name, snapshot.proxy_backends[machine.name]))
    # Before a move, the inventory has the new address of a control plane, and its Node the old one.
    return {
        name
        for name, node in control_planes.items()
        if not backends.isdisjoint(
            map(comparable_name, (snapshot.control_plane_addresses.get(name, ""), *node.addresses))
        )
    }


def missing_servers(snapshot: Snapshot, machine: Machine) -> list[str]:
    """The working API servers that the node's proxy lacks. Empty if it has no proxy, or was not read."""
    responding = {name for name, version in snapshot.api.versions.items() if version} & snapshot.by_name.keys()
    has_proxy = bool(snapshot.proxy_backends.get(machine.name))
    return sorted(responding - _known_servers(snapshot, machine, responding)) if has_proxy else []


def _serving(snapshot: Snapshot) -> set[str]:
    """A control plane that is about to move does not respond at the inventory's address yet."""
    serving = set()
    for plane in snapshot.having(CONTROL_PLANE):
        reported = set(map(comparable_name, plane.node.addresses if plane.node and plane.is_ready else ()))
        address = comparable_name(snapshot.control_plane_addresses.get(plane.name, ""))
        if snapshot.api.versions.get(plane.name) or (reported and address not in reported):
            serving.add(plane.name)
    return serving


def _needed_servers(snapshot: Snapshot, machine: Machine, outages: Sequence[set[str]], working: set[str]) -> set[str]:
    """The control planes whose outage cuts this node off, or may do so."""
    known = _known_servers(snapshot, machine, working)
    is_read = machine.name in snapshot.proxy_backends
    if not (machine.node and known if is_read else machine.is_ready):
        return set()
    # A Ready node that has none of its first control planes left may depend on any of the others.
    return {name for stopped in outages if known <= stopped for name in known or stopped}


def _finding(hosts: Sequence[str], needed: str, *, is_read: bool, allow_downtime: bool | None) -> Finding:
    if is_read:
        found = f"its proxy has missed a change of the control plane nodes, and loses the API when {needed} stops"
        # site would refuse an inventory that already has the new version, address or setting of this run.
        step = NextStep("Update the proxy: ", Playbook("repair_node", nodes=",".join(hosts)), ", ", THEN_RERUN)
    else:
        found = f"the node is Ready, but its proxy cannot be read, and may lose the API when {needed} stops"
        step = NextStep(Manual("Make it reachable. If it is down, wait until it is NotReady"), ", ", THEN_RERUN)
    if allow_downtime:
        return warning(host_list(hosts), CHECK, found, "Nothing: allow_downtime accepts it")
    if allow_downtime is not None:
        step = NextStep(step, OR, ". Or accept that its pods may be evicted: ", Rerun(allow_downtime=True))
    return fatal(host_list(hosts), CHECK, found, step)


def check_proxies(
    snapshot: Snapshot,
    stopping: Collection[str],
    *,
    permanently: bool = False,
    returning: Collection[str] = (),
    exempt: Collection[str] = (),
    allow_downtime: bool | None = None,
) -> Iterator[Finding]:
    """A node that is down, or that is already cut off, has nothing to lose and never stops a run.

    stopping: the hosts whose API server stops, one at a time unless it stops `permanently`.
    returning: control planes that may be down, but that the run starts before it stops another.
    exempt: nodes that leave, or whose proxy the run updates first.
    allow_downtime: None if the playbook does not have this option.
    """
    serving = _serving(snapshot)
    working, stopped = (
        serving.union(set(snapshot.names(CONTROL_PLANE)).intersection(returning)),
        serving & set(stopping),
    )
    # Without another API server, every node loses the API. The check of the downtime reports that.
    outages = [stopped] if permanently else [{name} for name in stopped if working - {name}]
    affected: dict[tuple[str, bool], list[str]] = {}
    for name in sorted(snapshot.by_name.keys() & set(snapshot.local_proxies).difference(exempt)) if outages else ():
        if needed := _needed_servers(snapshot, snapshot.by_name[name], outages, working):
            affected.setdefault((" or ".join(sorted(needed)), name in snapshot.proxy_backends), []).append(name)
    for (servers, is_read), hosts in affected.items():
        yield _finding(hosts, servers, is_read=is_read, allow_downtime=allow_downtime)
