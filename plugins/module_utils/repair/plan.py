# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan repair_node: the light repairs that verify's own rules find on the selected machines. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict
from typing import Any

from ..common.findings import Finding, warning
from ..common.light_repair import RESTART, RESTART_AGENT, TITLES, LightRepair
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER
from ..common.next_steps import NextStep, Playbook
from ..common.report_rows import Row, counted
from ..common.text_tables import host_list
from ..operation import checks
from ..operation.checks import Snapshot
from ..operation.maintenance import KUBELET
from ..operation.order import ROLL_GROUP, RollOptions, roll_order, select
from ..operation.plan import OperationPlan, PlanTable
from ..operation.proxy_check import missing_servers
from ..operation.snapshot import Machine
from ..verify.checks import HostResults, check_services
from ..verify.hosts import diagnose_hosts
from ..verify.local_proxies import check_local_proxies

# The finding that calls for each repair.
Repairs = dict[LightRepair, str]
# The hosts that the closing verify reports on.
VERIFIED_GROUP = "kube_repair_verified"


def _diagnose(snapshot: Snapshot, reports: Mapping[str, Any], proxies: Sequence[Row]) -> dict[str, Repairs]:
    external_etcd = [name for name in snapshot.names(ETCD) if name not in snapshot.names(CONTROL_PLANE)]
    nodes = tuple(machine.name for machine in snapshot.nodes)
    hosts = HostResults(reports, nodes, tuple(snapshot.names(LOAD_BALANCER)), etcd=tuple(external_etcd))
    rows = check_services(hosts) + diagnose_hosts(hosts, snapshot.names(CONTROL_PLANE), snapshot.etcd_hosts)
    needed: dict[str, Repairs] = {}
    for row in (*rows, *proxies):
        if row.repair:
            needed.setdefault(row.subject, {})[row.repair] = row.found
    return needed


def _broken_proxies(snapshot: Snapshot, reports: Mapping[str, Any]) -> list[Row]:
    hosts = HostResults(
        reports, local_proxies=snapshot.local_proxies, control_plane_addresses=snapshot.control_plane_addresses
    )
    return [row for row in check_local_proxies(hosts) if row.status == "fail"]


def _outdated_proxies(snapshot: Snapshot, machines: Sequence[Machine]) -> dict[str, str]:
    """The finding for each proxy that gets the current backends. site knows how to keep a VIP or a second endpoint."""
    simple = (one for one in machines if LOAD_BALANCER not in one.roles and not one.facts.kubernetes.endpoint_change)
    missing = {machine.name: missing_servers(snapshot, machine) for machine in simple}
    return {name: f"its proxy lacks {host_list(servers)}" for name, servers in missing.items() if servers}


def _for_silent_node(machine: Machine) -> Repairs:
    """A runtime or a kubelet can be stuck although it responds. That is only a guess, so the node must be named."""
    if machine.node is None or machine.node.ready:
        return {}
    return {LightRepair(RESTART, unit): "the node is not Ready" for unit in ("containerd", "kubelet")}


def _in_order(repairs: Repairs) -> list[LightRepair]:
    return sorted(repairs, key=lambda repair: (list(TITLES).index(repair.action), repair.target))


def _inputs(machine: Machine, repairs: Repairs, *, updates_proxy: bool) -> dict[str, Any]:
    restarts = any(repair.action in (RESTART, RESTART_AGENT) for repair in repairs)
    return {
        "changes": True,
        "repairs": [asdict(repair) for repair in _in_order(repairs)],
        "updates_proxy": updates_proxy,
        # Starting what is down needs no turn, and may be what brings the API back.
        "stops": [KUBELET] if restarts and machine.node else [],
    }


def _unreachable(snapshot: Snapshot, selected: Sequence[str], named: Sequence[str]) -> Iterator[Finding]:
    """No other problem of the cluster stops a repair."""
    for machine in snapshot.unreachable:
        if machine.name in named:
            yield checks.unreachable(machine)
        elif machine.name in selected:
            found = f"it does not respond: {machine.problem}"
            yield warning(machine.name, "unreachable", found, "Repair or remove it. This run does not need it")


def plan_repairs(snapshot: Snapshot, options: RollOptions, reports: Mapping[str, Any]) -> OperationPlan:
    """reports: the `node` of node_info with `health`, by host."""
    selected = select(list(snapshot.by_name), options.nodes, options.pools)
    named = options.nodes or ()
    proxies = _broken_proxies(snapshot, reports)
    diagnosed = _diagnose(snapshot, reports, proxies)
    # No restart helps a node whose proxy reaches no API server.
    guessed = set(named) - {row.subject for row in proxies}
    machines = [machine for machine in snapshot.responding if machine.name in selected]
    needed: dict[str, Repairs] = {}
    for machine in machines:
        repairs = diagnosed.get(machine.name) or {}
        if not repairs and machine.name in guessed:
            repairs = _for_silent_node(machine)
        needed[machine.name] = repairs
    outdated = _outdated_proxies(snapshot, machines)
    sick = [machine for machine in machines if needed[machine.name] or machine.name in outdated]
    # Every node reaches the API through the load balancers.
    order = roll_order(sick, snapshot.etcd, snapshot.vip, options.pools, first=[snapshot.names(LOAD_BALANCER)])
    rows = []
    for name in order.hosts:
        rows += [[name, needed[name][repair], str(repair)] for repair in _in_order(needed[name])]
    rows += [[name, found, "update the backends of HAProxy"] for name, found in outdated.items()]
    lines: list[str | PlanTable] = [
        f"Repair: {counted(len(sick), 'machine')}. Pods keep running.",
        PlanTable(["HOST", "FOUND", "REPAIR"], rows),
    ]
    unrepaired = [name for name in needed if name not in order.hosts]
    # Beside a list of repairs, only the machines that the operator has named are worth a line.
    mentioned = [name for name in unrepaired if name in named] if sick else unrepaired
    if mentioned:
        lines.append(
            NextStep(f"No light repair applies to {host_list(mentioned)}. For other causes, run ", Playbook("verify"))
        )
    for row in proxies:
        is_repaired = row.repair or row.subject in outdated
        if row.subject in needed and not is_repaired:
            lines.append(NextStep(f"{row.subject}: {row.found}. ", row.next_step))
    essential = [machine.name for machine in snapshot.responding if checks.is_essential(snapshot, machine)]
    return OperationPlan(
        findings=sorted([*_unreachable(snapshot, selected, named), *checks.check_identities(snapshot)]),
        lines=lines,
        groups={ROLL_GROUP: order.hosts, VERIFIED_GROUP: [*order.hosts, *essential] if sick else []},
        inputs={one.name: _inputs(one, needed[one.name], updates_proxy=one.name in outdated) for one in sick},
        values={"serial": order.serial},
    )
