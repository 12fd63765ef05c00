# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a removal or a replacement, the hosts of each play, and the failure tolerance at each stage. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import asdict, dataclass
from typing import Any

from ..cluster.inputs import GROUP_NAMES
from ..cluster.scope import join_scope
from ..common import text_tables as report
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, WORKER
from ..common.urls import bracketed
from ..etcd.membership_plan import MembershipPlan
from ..etcd.quorum import Cluster, Member, quorum
from .machines import ALIVE, LOST, SERVING, STAYING, MachineToRemove
from .request import RemovalRequest, joins_first, reachable_hosts

# When the old machine is removed: immediately, after the replacement has been prepared, or after it has joined.
FIRST, MIDDLE, LAST = "first", "middle", "last"
# phases/removal.yml is imported once for each turn, so each of its plays has one group in each turn.
TURN_GROUPS = {
    FIRST: {
        "drain": "kube_removal_first_drain",
        "api_server": "kube_removal_first_api_server",
        "proxies": "kube_removal_first_proxies",
        "member": "kube_removal_first_member",
        "balancer": "kube_removal_first_balancer",
        "through": "kube_removal_first_through",
        "reset": "kube_removal_first_reset",
        "rewrite": "kube_removal_first_rewrite",
        "outdated": "kube_removal_first_outdated",
    },
    MIDDLE: {
        "drain": "kube_removal_middle_drain",
        "api_server": "kube_removal_middle_api_server",
        "proxies": "kube_removal_middle_proxies",
        "member": "kube_removal_middle_member",
        "balancer": "kube_removal_middle_balancer",
        "through": "kube_removal_middle_through",
        "reset": "kube_removal_middle_reset",
        "rewrite": "kube_removal_middle_rewrite",
        "outdated": "kube_removal_middle_outdated",
    },
    LAST: {
        "drain": "kube_removal_last_drain",
        "api_server": "kube_removal_last_api_server",
        "proxies": "kube_removal_last_proxies",
        "member": "kube_removal_last_member",
        "balancer": "kube_removal_last_balancer",
        "through": "kube_removal_last_through",
        "reset": "kube_removal_last_reset",
        "rewrite": "kube_removal_last_rewrite",
        "outdated": "kube_removal_last_outdated",
    },
}
VERIFY_GROUP, JOIN_GROUP = "kube_removal_look", "kube_replace_hosts"


@dataclass(frozen=True)
class RemovalStep:
    node: str
    does: str
    # The redundancy that remains after this step.
    left: str = ""

    def as_dict(self) -> dict[str, str]:
        return asdict(self)


def etcd_summary(cluster: Cluster) -> str:
    voters, healthy = len(cluster.voters), cluster.healthy()
    return f"etcd {healthy} of {voters} voters, {max(healthy - quorum(voters), 0)} can fail"


def _removal_steps(request: RemovalRequest, plan: MembershipPlan, machine: MachineToRemove) -> Iterator[RemovalStep]:
    name, alive = machine.name, machine.state == ALIVE
    if machine.can_drain:
        yield RemovalStep(name, "cordon, drain")
    if machine.is_control_plane and alive:
        how = "stop its API server gracefully" if request.cluster.has_local_proxies else "drain it from HAProxy"
        yield RemovalStep(name, how, _other_api_servers(request))
    if machine.member:
        how = "transfer leadership, remove" if machine.member.leader else "remove"
        text = f"{how} the etcd member {machine.member.id} through another member"
        yield RemovalStep(name, text, etcd_summary(plan.after))
    if machine.is_load_balancer:
        stop = "stop keepalived and HAProxy so that the VIP moves; " if alive else ""
        text = f"{stop}remove it from the other load balancers"
        yield RemovalStep(name, text, f"{len(request.staying(LOAD_BALANCER))} load balancers")
    elif machine.is_control_plane:
        yield RemovalStep(name, "remove it from HAProxy's backends")
    if machine.needs_reset:
        yield RemovalStep(name, "reset the machine")
    if machine.needs_node_deletion:
        pods = "" if machine.can_drain else " and the pods that its kubelet can no longer stop"
        yield RemovalStep(name, f"delete its Node, its Lease{pods}")


def _other_api_servers(request: RemovalRequest) -> str:
    staying = request.staying(CONTROL_PLANE)
    return f"{sum(name in request.cluster.live_apis for name in staying)} of {len(staying)} other API servers"


def make_steps(request: RemovalRequest, plan: MembershipPlan, turn: str) -> Iterator[RemovalStep]:
    """The steps in the order of execution."""
    if request.is_done:
        return
    leaving = [machine for machine in request.machines if machine.state not in STAYING]
    removal = [step for machine in leaving for step in _removal_steps(request, plan, machine)]
    new = request.replacement
    if new and turn == FIRST:
        yield from removal
    if new:
        overlap = (
            " while the old one is still in service" if request.machines[0].state == ALIVE and turn != FIRST else ""
        )
        yield RemovalStep(new, f"prepare the machine: software, images, services{overlap}")
    if turn == MIDDLE or not new:
        yield from removal
    if new:
        left = etcd_summary(_members_after_join(request, plan, turn)) if _changes_etcd(request) else ""
        yield RemovalStep(new, "join", left)
    if turn == LAST:
        yield from removal


def _changes_etcd(request: RemovalRequest) -> bool:
    concerned = any({CONTROL_PLANE, ETCD} & machine.roles for machine in request.machines)
    return concerned and bool(request.cluster.etcd.members)


def _members_after_join(request: RemovalRequest, plan: MembershipPlan, turn: str) -> Cluster:
    return plan.current if turn == LAST else _with_new_voter(request, plan.after)


def _with_new_voter(request: RemovalRequest, etcd: Cluster) -> Cluster:
    """Add the replacement as a healthy voter, unless it runs no member or an interrupted run has already added it."""
    exists = any(member.name == request.replacement for member in etcd.members)
    gets_member = not request.cluster.has_external_etcd or any(one.has_etcd_service for one in request.machines)
    if exists or not gets_member:
        return etcd
    return Cluster((*etcd.members, Member("new", request.replacement, healthy=True)))


def tolerances(request: RemovalRequest, plan: MembershipPlan, turn: str) -> dict[str, str]:
    """The failure tolerance before the removal, at the weakest moment, and afterwards."""
    words = _serving(request, turn)
    if not _changes_etcd(request):
        return words
    joins_later = bool(request.replacement) and turn != LAST
    voters = {
        "before": request.cluster.etcd,
        "during": plan.current if turn == LAST else plan.after,
        "after": _with_new_voter(request, plan.after) if joins_later else plan.after,
    }
    return {stage: ", ".join(filter(None, [etcd_summary(voters[stage]), words[stage]])) for stage in words}


def _serving(request: RemovalRequest, turn: str) -> dict[str, str]:
    """Count the API servers, load balancers and workers in service, but only for roles that lose a machine."""
    cluster = request.cluster
    workers = {name for name, node in cluster.nodes.items() if node.takes_pods and node.has_working_kubelet}
    words: dict[str, list[str]] = {"before": [], "during": [], "after": []}
    for role, title, serving in (
        (CONTROL_PLANE, "API servers", cluster.live_apis),
        (LOAD_BALANCER, "load balancers", cluster.live_balancers),
        (WORKER, "workers", workers),
    ):
        leaving = {machine.name for machine in request.leaving(role) if machine.state != SERVING}
        left = len(serving - leaving)
        if leaving:
            words["before"].append(f"{len(serving)} {title}")
            words["during"].append(f"{len(serving) if turn == LAST else left} {title}")
            words["after"].append(f"{left + (1 if request.replacement else 0)} {title}")
    return {stage: ", ".join(parts) for stage, parts in words.items()}


def play_groups(request: RemovalRequest, turn: str, reader: str) -> list[dict[str, Any]]:
    """Hosts with the groups of the plays that run on them, in the order of the plays."""
    found: dict[str, list[str]] = {}

    def put(part: str, *names: str) -> None:
        for name in names:
            found.setdefault(name, []).append(TURN_GROUPS[turn][part])

    for machine in request.machines:
        parts = {
            "drain": machine.can_drain,
            "member": machine.has_etcd_service and machine.state == ALIVE,
            "balancer": machine.is_load_balancer and machine.state == ALIVE,
            "reset": machine.needs_reset,
        }
        for part in [part for part, wanted in parts.items() if wanted]:
            put(part, machine.name)
    joined = [request.replacement] if joins_first(request) else []
    put("through", *[*([reader] if reader else []), *reachable_hosts(request), *joined][:1])
    if not request.replacement:
        put("rewrite", *balancers_to_configure(request))
        put("outdated", *_outdated_control_planes(request))
    for group, names in (
        (VERIFY_GROUP, _hosts_to_verify(request)),
        (JOIN_GROUP, _hosts_for_join(request)),
    ):
        for name in names:
            found.setdefault(name, []).append(group)
    return [{"name": name, "groups": groups} for name, groups in found.items()]


def balancers_to_configure(request: RemovalRequest) -> list[str]:
    """Load balancers whose configuration still lists a removed machine."""
    if not any(machine.is_control_plane or machine.is_load_balancer for machine in request.machines):
        return []
    return [name for name in request.staying(LOAD_BALANCER) if name in reachable_hosts(request)]


def _outdated_control_planes(request: RemovalRequest) -> list[str]:
    """Control planes whose API server is configured with a removed external etcd machine."""
    removed = [machine.address for machine in request.machines if machine.has_etcd_service and machine.address]
    url_parts = [f"//{bracketed(address)}:" for address in removed]
    outdated = []
    for name in request.staying(CONTROL_PLANE):
        facts = request.host(name).facts
        servers = facts.kubernetes.etcd_servers if facts else ()
        if any(part in server for server in servers for part in url_parts):
            outdated.append(name)
    return outdated


def _hosts_to_verify(request: RemovalRequest) -> list[str]:
    """Hosts that verify reads again, because the run changes them. Removing a worker changes no other host."""
    new = [request.replacement] if request.replacement else []
    if all(not ({CONTROL_PLANE, LOAD_BALANCER, ETCD} & machine.roles) for machine in request.machines):
        return new
    return list(dict.fromkeys([*reachable_hosts(request), *new]))


def _hosts_for_join(request: RemovalRequest) -> list[str]:
    if not request.replacement:
        return []
    usable = {request.replacement, *reachable_hosts(request)}
    groups = {
        GROUP_NAMES[role]: [name for name in request.cluster.hosts_with(role) if name in usable]
        for role in (CONTROL_PLANE, LOAD_BALANCER, ETCD)
    }
    # The first one supplies the CA.
    groups[GROUP_NAMES[CONTROL_PLANE]].sort(key=lambda name: name not in request.cluster.live_apis)
    return join_scope(groups, [request.replacement], () if request.replaces_itself else request.names)


def plan_text(
    steps: tuple[RemovalStep, ...], machines: tuple[MachineToRemove, ...], tolerance: Mapping[str, str], width: int
) -> str:
    """Format the plan for the terminal."""
    titles = "; ".join(f"{machine.name} ({machine.title})" for machine in machines)
    stay = all(machine.state == SERVING for machine in machines)
    lines = [f"{'Nothing to remove' if stay else 'To remove'}: {titles}."]
    lines += [f"  {machine.name}: {machine.reason}" for machine in machines if machine.state in (LOST, *STAYING)]
    rows = [[step.node, step.does, step.left or "-"] for step in steps]
    if rows:
        lines += report.table(["NODE", "STEP", "REMAINING"], rows, width)
    lines += [f"Tolerance {stage}: {words}" for stage, words in tolerance.items() if words]
    return "\n".join(lines)
