# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks that rolling operations share. Pure.

`unfinished` names the machines that an interrupted run has left out of service. The run continues with them, so they
may be unhealthy.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace

from ..cluster.endpoint_host import MOVE_ENDPOINT
from ..cluster.identity import check_identity
from ..common.findings import Finding, fatal, warning
from ..common.lost_machine import reach_or, remove_first, replace_first, replace_or_remove
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, WORKER
from ..common.next_steps import (
    CONTROLLER,
    OR,
    THEN_RERUN,
    Manual,
    NextStep,
    Playbook,
    Rerun,
    Shell,
    UnsetVariable,
    Wait,
)
from ..common.text_tables import host_list
from ..etcd.membership_plan import quorum_summary
from ..etcd.quorum import Cluster
from ..etcd.quorum_checks import check_restart
from ..host.stopped_pods import CHECK as STOPPED_PODS
from ..kube import eviction_guard
from ..kube.drain_findings import blocked
from .order import RollOptions
from .snapshot import ClusterSnapshot, Machine

AGAIN = THEN_RERUN
# How many machines of each role keep the API available while one of them is down.
REDUNDANT = {CONTROL_PLANE: (2, "control plane node"), ETCD: (3, "etcd member"), LOAD_BALANCER: (2, "load balancer")}

Snapshot = ClusterSnapshot[Machine]


def serves_only_clients(snapshot: Snapshot, machine: Machine) -> bool:
    """Whether it is a load balancer that no node depends on."""
    return (
        snapshot.has_local_proxies
        and LOAD_BALANCER in machine.roles
        and not machine.is_node
        and ETCD not in machine.roles
    )


def is_essential(snapshot: Snapshot, machine: Machine) -> bool:
    """Whether the nodes' access to the API depends on machines of its kind."""
    return not (REDUNDANT.keys().isdisjoint(machine.roles) or serves_only_clients(snapshot, machine))


def not_needed(machine: Machine) -> Finding:
    found = f"it does not respond: {machine.problem}"
    return warning(machine.name, "unreachable", found, "Repair or remove it. This run does not need it")


def unreachable(machine: Machine) -> Finding:
    name = machine.name
    if_lost = NextStep(replace_first(name), OR, ". Or ", remove_first(name))
    return fatal(
        name, "unreachable", f"it does not respond: {machine.problem}", reach_or(name, machine.problem, if_lost)
    )


def check_stopped_pods(snapshot: Snapshot) -> Iterator[Finding]:
    """Pods that the step before the plan has not started. They may be why the API is down."""
    for machine in snapshot.responding:
        pods = machine.facts.kubernetes.stopped_pods
        if pods.components:
            yield fatal(machine.name, STOPPED_PODS, pods.found, pods.next_step(machine.name))


def check_joined(snapshot: Snapshot, machine: Machine) -> Iterator[Finding]:
    if machine.is_node and not (machine.node or machine.problem or snapshot.api.problem):
        found = "it is in the inventory but not a node of the cluster"
        yield fatal(machine.name, "node", found, NextStep("Run ", Playbook("site"), " first, ", AGAIN))


def check_identities(snapshot: Snapshot) -> Iterator[Finding]:
    """With two addresses swapped in the inventory, one node would be drained and another one changed."""
    for machine in snapshot.responding:
        yield from check_identity(machine.name, "", machine.facts)


def check_api(snapshot: Snapshot) -> Iterator[Finding]:
    if snapshot.api.problem:
        yield from check_stopped_pods(snapshot)
        found = f"cannot read the cluster: {snapshot.api.problem}"
        yield fatal("", "api", found, NextStep(NextStep(Wait("the API is back"), OR, ", or fix it"), ", ", AGAIN))


def check_until(until: str, names: Sequence[str], selected: Collection[str]) -> Iterator[Finding]:
    if until and until not in names:
        found = f'roll_until is "{until}", which this playbook does not change'
        yield fatal("", "until", found, f"Use one of {host_list(names)}")
    elif until and until not in selected:
        step = NextStep(
            Rerun(roll_until="NODE").saying("Name a selected machine"),
            OR,
            ", or ",
            UnsetVariable("roll_until").saying("remove roll_until"),
        )
        yield fatal("", "until", f"roll_until is {until}, which nodes or roll_only leaves out", step)


def resumed(name: str, state: str = "it is out of service") -> Finding:
    return warning(
        name, "resume", f"an earlier run was interrupted here: {state}", "Nothing: this run continues with it"
    )


def check_interruptions(snapshot: Snapshot, unfinished: Mapping[str, str], hosts: Collection[str]) -> Iterator[Finding]:
    """unfinished: the state of each machine that the operation would continue with. hosts: those of this run."""
    for machine in snapshot.machines:
        name = machine.name
        if name in hosts and name in unfinished:
            yield resumed(name, unfinished[name])
        elif name not in hosts and (name in unfinished or snapshot.is_out_of_service(machine)):
            found = "an earlier run was interrupted here, and this run leaves it out of service"
            yield warning(name, "resume", found, "Complete the interrupted run")


def check_nodes(snapshot: Snapshot, unfinished: Collection[str], needed: Collection[str]) -> Iterator[Finding]:
    """Every node that the run needs must be Ready, and every API server must respond."""
    for machine in snapshot.nodes:
        name = machine.name
        if machine.node is None or name in unfinished:
            continue
        if not machine.node.ready:
            step = NextStep(
                "Find the cause with ",
                Shell(f"kubectl describe node {name}", CONTROLLER),
                " and ",
                Manual("fix it"),
            )
            if name in needed:
                yield fatal(name, "ready", "the node is not Ready", NextStep(step, ", ", AGAIN))
            else:
                yield warning(name, "ready", "the node is not Ready", NextStep(step, ". This run does not need it"))
        elif snapshot.api.versions.get(name) == "":
            step = NextStep(
                "Find the cause with ", Shell("journalctl -u kubelet"), " and ", Manual("fix it"), ", ", AGAIN
            )
            yield fatal(name, "api", "its API server does not respond", step)


def _is_idle(snapshot: Snapshot, machine: Machine) -> bool:
    """Whether the run can leave this load balancer out, as the step maintenance_plan does."""
    return serves_only_clients(snapshot, machine) and "haproxy" not in machine.facts.origin.running


def check_balancers(
    snapshot: Snapshot, unfinished: Collection[str], restarted: Collection[str] = ()
) -> Iterator[Finding]:
    """Every HAProxy must have every API server in service. restarted: load balancers that the run repairs first."""
    control_planes = [machine.name for machine in snapshot.having(CONTROL_PLANE) if machine.node]
    # No machine can be added while the API servers run different versions.
    is_upgrading = len(set(filter(None, snapshot.api.versions.values()))) > 1
    if_reinstalled = remove_first if is_upgrading else replace_or_remove
    for balancer in snapshot.balancers:
        if balancer.name in restarted:
            continue
        if balancer.problem:
            step = NextStep(
                "Run ",
                Shell("systemctl status haproxy", balancer.name),
                " there and ",
                Manual("fix the cause"),
                ", ",
                AGAIN,
            )
            step = NextStep(step, OR, ". If the machine was reinstalled, ", if_reinstalled(balancer.name))
            machine = snapshot.by_name.get(balancer.name)
            level = warning if machine and _is_idle(snapshot, machine) else fatal
            yield level(balancer.name, "haproxy", f"HAProxy does not respond: {balancer.problem}", step)
            continue
        absent = sorted(name for name in control_planes if name not in balancer.backends)
        down = sorted(name for name, backend in balancer.backends.items() if not backend.up and name not in unfinished)
        if absent:
            found = f"its HAProxy is not configured for {', '.join(absent)}"
            yield fatal(balancer.name, "haproxy", found, NextStep("Run ", Playbook("site"), ", ", AGAIN))
        if down:
            found = f"its HAProxy has {', '.join(down)} out of service"
            yield fatal(balancer.name, "haproxy", found, NextStep("Fix what its health check reports, ", AGAIN))


def check_quorum(
    snapshot: Snapshot,
    restarting: Sequence[str],
    *,
    unfinished: Collection[str] = (),
    repaired: Collection[str] = (),
    allow_downtime: bool = False,
) -> Iterator[Finding]:
    """Check that etcd keeps its quorum while each of these machines restarts, in this order.

    The members of `unfinished` count as healthy from the start, and those of `repaired` after their turn.
    """
    if not snapshot.etcd.members:
        yield unreadable_etcd(snapshot)
        return
    healthy = set(unfinished)
    reasons: dict[str, list[str]] = {}
    for name in restarting:
        etcd = _assuming_healthy(snapshot.etcd, healthy)
        for member in (member for member in etcd.members if member.name == name):
            for reason in check_restart(etcd, member.id, allow_downtime=allow_downtime).reasons:
                reasons.setdefault(reason.replace(str(member), "the member that restarts"), []).append(name)
        if name in repaired:
            healthy.add(name)
    for reason, names in reasons.items():
        yield _etcd_finding(snapshot, host_list(names), reason)


def unreadable_etcd(snapshot: Snapshot) -> Finding:
    found = f"cannot read the etcd members: {snapshot.etcd_problem or 'no member responded'}"
    return fatal("", "etcd", found, NextStep("Fix this problem, ", AGAIN))


def _assuming_healthy(etcd: Cluster, names: Collection[str]) -> Cluster:
    """Leadership moves away before a member stops, so no member is the leader."""
    members = (replace(member, healthy=member.healthy or member.name in names) for member in etcd.members)
    return Cluster(tuple(members), etcd.alarms).without_leader()


def check_external_quorum(snapshot: Snapshot) -> Iterator[Finding]:
    """For an etcd of which the run restarts no member."""
    if snapshot.etcd.members and not snapshot.etcd.has_quorum:
        yield _etcd_finding(snapshot, "", "the quorum is lost")


def _etcd_finding(snapshot: Snapshot, hosts: str, reason: str) -> Finding:
    return fatal(hosts, "etcd", f"{reason} ({quorum_summary(snapshot.etcd)})", NextStep("Fix this problem, ", AGAIN))


def check_downtime(
    snapshot: Snapshot,
    stopping: Collection[str],
    noun: str,
    *,
    allowed: bool,
    roles: Collection[str] = tuple(REDUNDANT),
) -> Iterator[Finding]:
    """Report machines that the API cannot do without. noun: the operation. roles: those that the operation stops."""
    reported, holder = {""}, snapshot.endpoint_host
    if CONTROL_PLANE in roles and holder in stopping and len(snapshot.names(CONTROL_PLANE)) > 1:
        yield _gap(holder, f"it is the endpoint {snapshot.vip}, so", noun, MOVE_ENDPOINT, allowed=allowed)
    for role in roles:
        needed, title = REDUNDANT[role]
        names = snapshot.names(role)
        affected = host_list(name for name in names if name in stopping)
        if affected in reported or len(names) >= needed:
            continue
        reported.add(affected)
        if role == LOAD_BALANCER and snapshot.has_local_proxies:
            found = f"with only one {title}, the VIP is down during the {noun}. The nodes do not use it"
            yield warning(affected, "gap", found, f"Add {title}s until there are {needed}, if outside clients need it")
            continue
        count = f"one {title}" if len(names) == 1 else f"{len(names)} {title}s"
        # site adds no machine while the API servers differ.
        can_grow = len(set(snapshot.api.versions.values()) - {""}) < 2
        remedy = f"Add {title}s until there are {needed}" if can_grow else ""
        yield _gap(affected, f"with only {count},", noun, remedy, allowed=allowed)


def _gap(hosts: str, reason: str, noun: str, remedy: str, *, allowed: bool) -> Finding:
    found = f"{reason} the API is unavailable during the {noun}"
    if allowed:
        return warning(hosts, "gap", found, "Nothing: allow_downtime accepts it")
    lead = (remedy, OR, ", or accept") if remedy else ("No machine can join until the upgrade is finished. Accept",)
    return fatal(hosts, "gap", found, NextStep(*lead, " the downtime: ", Rerun(allow_downtime=True)))


def check_evictions(
    snapshot: Snapshot, stopping: Collection[str], unfinished: Collection[str], noun: str
) -> Iterator[Finding]:
    """While the only load balancer is down, the control planes that stay up would take every worker for dead."""
    balancers = snapshot.names(LOAD_BALANCER)
    if snapshot.has_local_proxies or len(balancers) != 1 or balancers[0] not in stopping:
        return
    staying = [machine for machine in snapshot.having(CONTROL_PLANE) if LOAD_BALANCER not in machine.roles]
    if staying and all(eviction_guard.is_missing(machine.report) for machine in staying):
        level = warning if balancers[0] in unfinished else fatal
        found = (
            f"no control plane node runs the eviction guard, so the workers' pods would be evicted during the {noun}"
        )
        step: str = NextStep("Install it first: ", Playbook("site"))
        if not snapshot.wants_eviction_guard:
            level, step = warning, "Nothing: the inventory turns the guard off"
        yield level(balancers[0], "evictions", found, step)


def check_capacity(
    snapshot: Snapshot, batches: Sequence[Sequence[str]], unfinished: Collection[str], noun: str
) -> Iterator[Finding]:
    """Warn if one batch contains every node that can run applications."""
    available = {machine.name for machine in snapshot.machines if _takes_pods(machine, unfinished)}
    for batch in batches:
        if available and available <= set(batch):
            found = f"no other node can take the evicted pods, so applications are down during the {noun}"
            step = "Use a smaller batch" if len(available) > 1 else f"Add a {WORKER}, or announce the downtime"
            yield warning(host_list(available), "capacity", found, step)


def _takes_pods(machine: Machine, unfinished: Collection[str]) -> bool:
    node = machine.node
    if node is None or not node.ready or (node.unschedulable and machine.name not in unfinished):
        return False
    return all(taint.effect == "PreferNoSchedule" or taint.key.endswith("/unschedulable") for taint in node.taints)


def check_drains(snapshot: Snapshot, drained: Collection[str], options: RollOptions) -> list[Finding]:
    """Report pods that cannot be evicted, closed add-on gates, webhooks in the way, and risky drain options."""
    workloads, names = snapshot.workloads, set(drained)
    return [
        *blocked(workloads.blocked_pods, names, options.drain_policy),
        *workloads.gates,
        *workloads.webhooks,
        *(finding for finding in options.drain_warnings if finding.host in names),
    ]
