# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a removal or a replacement from the state of the hosts, the API, etcd and the load balancers. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..cluster.endpoint_host import endpoint_host, resolved_on
from ..cluster.facts import NodeInfo, parse_node_info
from ..cluster.foreign_vip import foreign_balancers
from ..common.addresses import is_address, parse_address
from ..common.cluster_result import ClusterResult
from ..common.findings import FATAL, Finding
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER, key_of
from ..etcd.membership_plan import MembershipPlan
from ..host.software_origin import HaproxyConfig
from ..kube.drain_findings import blocked
from ..kube.workloads import takes_pods
from ..site import evidence
from .checks import check
from .machines import (
    ALIVE,
    ClusterFacts,
    HostStatus,
    MachineToRemove,
    NodeStatus,
    identify,
    merge_etcd_status,
    resume_replacement,
)
from .request import RemovalRequest, etcd_reader, joins_first, plan_etcd_removal
from .steps import FIRST, LAST, MIDDLE, RemovalStep, make_steps, play_groups, tolerances
from .volumes import check_osds, check_volumes


@dataclass(frozen=True)
class RemovalInputs:
    names: tuple[str, ...]
    # The inventory's hosts by role.
    groups: Mapping[str, Sequence[str]]
    addresses: Mapping[str, str]
    # Each host is in one of these three: with its facts from node_info, or with the reason why it has none.
    hosts: Mapping[str, Mapping[str, Any]]
    unreachable: Mapping[str, str]
    unreadable: Mapping[str, str]
    # The `cluster` result of cluster_info, with Leases and local volumes.
    cluster: ClusterResult
    # Control planes whose own API server responds.
    live_apis: frozenset[str]
    vip: str
    vip_responds: bool
    # The result of lb_backend by load balancer.
    balancers: Mapping[str, Mapping[str, Any]]
    drains: Sequence[Mapping[str, str]] = ()
    replacement: str = ""
    policy: str = "fail"
    api_via: str = "localhost"
    confirm_even: bool = False
    confirm_no_tolerance: bool = False
    confirm_local_volumes: bool = False
    replace_working: bool = False
    has_local_proxies: bool = False
    vip_port: int = 0
    local_proxy_port: int = 0


@dataclass(frozen=True)
class RemovalPlan:
    request: RemovalRequest
    # When the old machine is removed: FIRST, MIDDLE or LAST.
    turn: str
    findings: tuple[Finding, ...]
    etcd_plan: MembershipPlan
    steps: tuple[RemovalStep, ...]
    tolerance: Mapping[str, str]

    @property
    def is_fatal(self) -> bool:
        return any(item.level == FATAL for item in self.findings)

    @property
    def reader(self) -> str:
        return etcd_reader(self.request)

    def as_dict(self) -> dict[str, Any]:
        request = self.request
        return {
            "turn": self.turn,
            "machines": [_machine_result(machine) for machine in request.machines],
            "members": _members_to_remove(self),
            "forget": [_node_to_delete(machine) for machine in request.machines if machine.needs_node_deletion],
            "groups": play_groups(request, self.turn, self.reader),
            "reader": self.reader,
            "confirmed": bool(request.replacement) or request.confirm_no_tolerance,
            "drained_balancers": [] if self.turn == LAST else _live_balancers(request),
            "joined": request.replacement,
            "ca_pem": request.ca_pem or None,
            "steps": [step.as_dict() for step in self.steps],
            "tolerance": dict(self.tolerance),
        }


def _machine_result(machine: MachineToRemove) -> dict[str, Any]:
    return {
        "name": machine.name,
        "roles": sorted(map(key_of, machine.roles)),
        "state": machine.state,
        "why": machine.reason,
        "node": machine.node is not None,
        "member_id": machine.member.id if machine.member else "",
    }


def _members_to_remove(plan: RemovalPlan) -> list[dict[str, Any]]:
    """The options for etcd_member, in the order of removal.

    Running external etcd machines are left out: the etcd role removes their member and stops the service.
    """
    removed_by_role = {
        machine.member.id
        for machine in plan.request.machines
        if machine.member and machine.has_etcd_service and machine.state == ALIVE
    }
    changed = [member for step in plan.etcd_plan.steps if (member := getattr(step, "member", None))]
    removed = {member.id: member for member in changed if plan.etcd_plan.after.find(member.id) is None}
    return [
        {"name": member.name, "member_id": member.id, "peer_urls": list(member.peer_urls)}
        for member in removed.values()
        if member.id not in removed_by_role
    ]


def _node_to_delete(machine: MachineToRemove) -> dict[str, Any]:
    """The options for kube_node_absent. dead: no kubelet is left that could stop the pods."""
    return {"name": machine.name, "drained": machine.can_drain, "dead": not machine.can_drain}


def _live_balancers(request: RemovalRequest) -> list[str]:
    return [name for name in request.staying(LOAD_BALANCER) if name in request.cluster.live_balancers]


def _host(inputs: RemovalInputs, name: str) -> HostStatus:
    raw = inputs.hosts.get(name)
    units = (raw or {}).get("units") or {}
    active = {unit for unit, state in units.items() if isinstance(state, Mapping) and state.get("active") == "active"}
    return HostStatus(
        name=name,
        roles=frozenset(role for role, names in inputs.groups.items() if name in names),
        address=inputs.addresses.get(name, ""),
        facts=None if raw is None else parse_node_info(name, raw),
        unreachable=name not in inputs.unreadable,
        problem=inputs.unreadable.get(name) or inputs.unreachable.get(name) or "it was not checked",
        active_units=frozenset(active),
    )


def _nodes(cluster: ClusterResult) -> dict[str, NodeStatus]:
    ages = cluster.get("leases") or {}
    return {
        str(raw["name"]): NodeStatus(
            name=str(raw["name"]),
            role=str(raw.get("role") or ""),
            takes_pods=takes_pods(str(raw.get("role") or ""), raw.get("taints")),
            ready=bool(raw.get("ready")),
            unschedulable=bool(raw.get("unschedulable")),
            lease_age=ages.get(raw["name"]),
        )
        for raw in cluster.get("nodes") or []
    }


def parse_cluster(inputs: RemovalInputs) -> ClusterFacts:
    checked = {*inputs.hosts, *inputs.unreachable, *inputs.unreadable}
    known = dict.fromkeys([name for names in inputs.groups.values() for name in names])
    hosts = {name: _host(inputs, name) for name in known if name in checked or name in inputs.names}
    # Hosts that stay come first: their view of etcd and the VIP takes precedence.
    order = sorted(hosts, key=lambda name: (name in inputs.names, name))
    ordered_hosts = [hosts[name] for name in order]
    facts = [host.facts for host in ordered_hosts if host.facts]
    etcd_views = [node.etcd for node in facts if node.etcd]
    balancers = [name for name in order if LOAD_BALANCER in hosts[name].roles]
    holders = [name for name in balancers if _has_address(hosts[name].facts, inputs.vip)]
    # Only without load balancers can the endpoint be a control plane's own address.
    planes = () if inputs.groups.get(LOAD_BALANCER) else inputs.groups.get(CONTROL_PLANE, ())
    addresses = {name: inputs.addresses.get(name, "") for name in planes}
    vip = str(parse_address(inputs.vip)) if is_address(inputs.vip) else ""
    return ClusterFacts(
        hosts=hosts,
        nodes=_nodes(inputs.cluster),
        etcd_status=merge_etcd_status(etcd_views),
        live_apis=inputs.live_apis,
        live_balancers=frozenset(name for name, result in inputs.balancers.items() if result.get("servers")),
        vip_holder=holders[0] if holders else "",
        vip_responds=inputs.vip_responds,
        foreign_balancers=tuple(foreign_balancers({node.name: node for node in facts}, inputs.vip)),
        endpoint_host=endpoint_host(inputs.vip, addresses, resolved_on(facts)),
        has_local_proxies=inputs.has_local_proxies,
        wanted_endpoint=HaproxyConfig(inputs.local_proxy_port, vip=vip, vip_port=inputs.vip_port),
    )


def _has_address(facts: NodeInfo | None, address: str) -> bool:
    return facts is not None and facts.interface_with(address) is not None


def _cluster_ca(cluster: ClusterFacts, removed: Sequence[str]) -> str:
    """The CA certificate, from a control plane that stays."""
    for name in cluster.hosts_with(CONTROL_PLANE):
        facts = cluster.hosts[name].facts
        if facts and name not in removed and evidence.is_control_plane(facts.kubernetes):
            return facts.kubernetes.ca_pem
    return ""


def choose_turn(request: RemovalRequest) -> str:
    """A new member can join under the name or address of an old one only after the old one has been removed."""
    (machine, *_more) = request.machines
    if not request.replacement or (request.replaces_itself and (machine.state == ALIVE or machine.has_etcd_service)):
        return FIRST
    return LAST if joins_first(request) else MIDDLE


def plan_removal(inputs: RemovalInputs) -> RemovalPlan:
    cluster = parse_cluster(inputs)
    machines = [identify(cluster, name) for name in inputs.names]
    request = RemovalRequest(
        cluster=cluster,
        machines=tuple(
            resume_replacement(cluster, machine, inputs.replace_working)
            if machine.name == inputs.replacement
            else machine
            for machine in machines
        ),
        replacement=inputs.replacement,
        ca_pem=_cluster_ca(cluster, inputs.names),
        api_via=inputs.api_via,
        confirm_even=inputs.confirm_even,
        confirm_no_tolerance=inputs.confirm_no_tolerance,
    )
    turn = choose_turn(request)
    etcd_plan = plan_etcd_removal(request)
    draining = [machine.name for machine in request.machines if machine.can_drain]
    volumes = check_volumes(request, inputs.cluster.get("local_volumes") or (), confirmed=inputs.confirm_local_volumes)
    osds = check_osds(request, inputs.cluster, confirmed=inputs.confirm_local_volumes)
    return RemovalPlan(
        request=request,
        turn=turn,
        findings=tuple(sorted([*check(request), *volumes, *osds, *blocked(inputs.drains, draining, inputs.policy)])),
        etcd_plan=etcd_plan,
        steps=tuple(make_steps(request, etcd_plan, turn)),
        tolerance=tolerances(request, etcd_plan, turn),
    )
