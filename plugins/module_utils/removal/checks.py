# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that must pass before a machine is removed or replaced. Pure."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from ..cluster import foreign_vip
from ..cluster.endpoint_host import MOVE_ENDPOINT
from ..cluster.facts import NodeInfo, endpoint_change
from ..cluster.identity import CHECK, check_identity
from ..cluster.inputs import GROUP_NAMES
from ..common.findings import FATAL, WARNING, Finding, fatal, warning
from ..common.login_errors import login_step
from ..common.lost_machine import replace_first
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, WORKER
from ..common.next_steps import OR, THEN_RERUN, AddHost, Manual, NextStep, Playbook, Rerun, SetVariable
from ..common.x509 import same_ca
from ..etcd.membership_plan import MembershipPlan, quorum_summary
from ..etcd.quorum import quorum, tolerance
from ..etcd.split_findings import split_findings
from ..load_balancer.endpoint_change import check_handover
from .machines import ALIVE, DEAD, GONE, POWER_OFF, STAYING, UNCLEAR, HostStatus, MachineToRemove
from .request import RemovalRequest, etcd_reader, joins_first, plan_etcd_removal, reachable_hosts
from .steps import balancers_to_configure

# The field of HaproxyConfig for each variable.
ENDPOINT_SETTINGS = {"kube_vip": "vip", "kube_api_port": "vip_port", "kube_local_proxy_port": "local_port"}

AGAIN = THEN_RERUN
ADD = Playbook("add_nodes", nodes="NAME")
RECOVER = Playbook("recover_quorum")


def _names(request: RemovalRequest) -> Iterator[Finding]:
    for machine in request.machines:
        host = request.host(machine.name)
        if machine.state == GONE and machine.name not in request.cluster.hosts:
            found = f'no host in the inventory, no node and no etcd member is named exactly "{machine.name}"'
            yield fatal(machine.name, "name", found, "Correct the name; patterns are not allowed")
        elif machine.state == GONE and not request.replacement:
            found = "the cluster has no node and no etcd member with this name"
            yield warning(
                machine.name, "name", found, "No action needed: only the load balancer configuration is checked"
            )
        elif machine.state == UNCLEAR:
            step = login_step(host.problem) or NextStep(f"{_how_to_clarify(host)}; ", AGAIN)
            yield fatal(machine.name, "unclear", machine.reason, step)


def _how_to_clarify(host: HostStatus) -> str:
    if host.facts is not None:
        return "Correct its address in the inventory, or power off the machine that is still running under its name"
    if not host.unreachable:
        return "Fix this problem (the host needs Python 3.9 or newer, and root through become)"
    if host.problem == HostStatus("").problem:
        return f"Add it to the inventory, or {POWER_OFF}"
    return f"{POWER_OFF.capitalize()}; the cluster notices a lost machine after about a minute"


def _foreign_cas(request: RemovalRequest) -> Iterator[Finding]:
    """Never reset a machine that belongs to another cluster."""
    for machine in request.machines:
        facts = request.host(machine.name).facts
        if machine.state != ALIVE or facts is None or not request.ca_pem:
            continue
        found = {"/etc/kubernetes/pki/ca.crt": facts.kubernetes.ca_pem, "kubelet.conf": facts.kubernetes.kubelet_ca_pem}
        wrong = [path for path, pem in found.items() if pem and not same_ca(pem, request.ca_pem)]
        if wrong:
            text = f"the CA in {' and '.join(wrong)} is not this cluster's"
            step = "Find out which cluster the machine belongs to; this playbook does not change it"
            yield fatal(machine.name, "foreign-ca", text, step)


def _other_names(name: str, node: NodeInfo) -> Iterator[Finding]:
    """Identify a host by its files if its certificate and etcd do not name it. node_reset would refuse a mismatch."""
    others = [known for known in node.origin.names if known != name]
    if others:
        found = f"this is not the machine that was named: Kubernetes or etcd knows it as {', '.join(others)}"
        yield fatal(name, CHECK, found, "Check this host's address in the inventory")


def _identities(request: RemovalRequest) -> Iterator[Finding]:
    """If two addresses are swapped in the inventory, one node would be drained and a different machine reset."""
    for name in dict.fromkeys((*request.names, request.replacement)):
        host = request.host(name)
        if host.facts is not None:
            found = list(check_identity(name, host.address, host.facts))
            yield from found or (_other_names(name, host.facts) if name in request.names else ())


def _api_via(request: RemovalRequest) -> Iterator[Finding]:
    if request.api_via in request.names:
        found = f"kube_api_via is {request.api_via}, which is being removed, so the run would lose access to the API"
        yield fatal(
            request.api_via,
            "input",
            found,
            NextStep(SetVariable("kube_api_via", "localhost"), " or to another control plane node"),
        )


def _last_api_step(request: RemovalRequest) -> NextStep:
    """Only an operator who removes every control plane may want to remove the cluster."""
    add = NextStep("Add a control plane node first: ", ADD)
    if silent := request.staying(CONTROL_PLANE):
        repair = Manual(f"Repair the API server on {', '.join(silent)}, or make it reachable", silent[0])
        return NextStep(repair, ", ", AGAIN, OR, ". ", add)
    if request.replacement:
        return add
    reset = Playbook("reset", nodes="all", confirm="KUBE_CLUSTER_NAME")
    return NextStep(add, OR, ". To remove the whole cluster: ", reset)


def _control_planes(request: RemovalRequest) -> Iterator[Finding]:
    leaving = request.leaving(CONTROL_PLANE)
    left = [name for name in request.staying(CONTROL_PLANE) if name in request.cluster.live_apis]
    left += [request.replacement] if joins_first(request) else []
    if not leaving:
        return
    names = ", ".join(machine.name for machine in leaving)
    if not left:
        found = f"no API server responds except on {names}, and a cluster needs at least one"
        yield fatal("", "control-planes", found, _last_api_step(request))
    elif len(left) == 1 and not request.replacement:
        found = f"without {names}, {left[0]} is the only control plane node: if it fails, the API is down"
        yield warning("", "control-planes", found, NextStep("Add control plane nodes until there are three: ", ADD))


def _only_control_plane(request: RemovalRequest) -> Iterator[Finding]:
    """The join is planned without the old machine, so it would find no cluster, and might create a second one."""
    new, is_last = request.replacement, request.leaving(CONTROL_PLANE) and not request.staying(CONTROL_PLANE)
    if is_last and joins_first(request) and new not in request.cluster.live_apis:
        found = f"it is the only control plane node, so {new} must join before it can be replaced"
        step = NextStep("Run ", Playbook("add_nodes", nodes=new, kube_preflight_allow_even=True), ", ", AGAIN)
        yield fatal(request.names[0], "control-planes", found, step)


def _load_balancers(request: RemovalRequest) -> Iterator[Finding]:
    staying, leaving = request.staying(LOAD_BALANCER), request.leaving(LOAD_BALANCER)
    silent = [name for name in staying if name not in request.cluster.live_balancers]
    # The only load balancer may be replaced if it is already down.
    covered = joins_first(request) or (bool(request.replacement) and bool(leaving) and leaving[0].state != ALIVE)
    if leaving and len(silent) == len(staying) and not covered:
        names = ", ".join(machine.name for machine in leaving)
        found = f"HAProxy responds on no load balancer except {names} ({len(staying)} others are known)"
        yield fatal("", "load-balancers", found, NextStep("Add or repair another one first, ", AGAIN))
    if leaving or request.leaving(CONTROL_PLANE):
        if staying and request.staying(CONTROL_PLANE) and not request.ca_pem and not request.replacement:
            found = (
                "the load balancers need the cluster's CA, and no remaining control plane node with it could be read"
            )
            yield fatal("", "load-balancers", found, NextStep("Make a remaining control plane node reachable, ", AGAIN))
        for name in (name for name in silent if name not in request.due):
            found = "its HAProxy does not respond, so its configuration will not be updated"
            step = NextStep("Repair it, then write its configuration: ", Playbook("site"))
            yield warning(name, "load-balancers", found, step)


def _dead_balancers(request: RemovalRequest) -> Iterator[Finding]:
    """The others stop sending it their adverts, so it would become a VRRP master."""
    for machine in request.leaving(LOAD_BALANCER):
        if machine.state == DEAD and machine.name != request.replacement:
            found = "it cannot be reset, so its keepalived will take the VIP if the machine starts again"
            step = Manual("Keep it powered off or disconnected until it is reinstalled", machine.name)
            yield warning(machine.name, "load-balancers", found, NextStep(step))


def _route_for_join(request: RemovalRequest) -> Iterator[Finding]:
    """Without local proxies, a node joins through the VIP."""
    cluster, balancers = request.cluster, request.cluster.hosts_with(LOAD_BALANCER)
    needs_vip = request.replacement and not cluster.has_local_proxies and any(one.is_node for one in request.machines)
    if needs_vip and balancers and set(balancers) <= set(request.due) and not cluster.vip_responds:
        found = f"{request.replacement} must join through the VIP, but no load balancer is left to serve it"
        yield fatal("", "load-balancers", found, replace_first(balancers[0]))


def _split_brain(request: RemovalRequest) -> Iterator[Finding]:
    """Trusting the member list of the wrong cluster could wipe the machine that has the real data."""
    yield from split_findings({name: host.facts.etcd for name, host in request.cluster.hosts.items() if host.facts})


def _etcd(request: RemovalRequest) -> Iterator[Finding]:
    if not [machine for machine in request.machines if {CONTROL_PLANE, ETCD} & machine.roles]:
        return
    status, current = request.cluster.etcd_status, request.cluster.etcd
    if status is None or not etcd_reader(request):
        step = NextStep("Make a remaining etcd host reachable and start its member, ", AGAIN)
        if not (status and status.linearizable):
            step = NextStep(step, OR, ". If a majority is permanently lost: ", RECOVER)
        yield fatal("", "etcd", "etcd does not respond on any remaining machine", step)
        return
    if not status.linearizable:
        found = f"etcd has lost its quorum ({quorum_summary(current)}), so no member can be removed"
        yield fatal(
            "",
            "quorum",
            found,
            NextStep("Start the other members again", OR, ". If they are permanently lost: ", RECOVER),
        )
        return
    plan = plan_etcd_removal(request)
    if not plan.allowed:
        yield fatal("", "quorum", f"{'; '.join(plan.reasons)} ({quorum_summary(current)})", _how_to_allow(plan))
    else:
        yield from _even_number(request, plan)
        for text in (one for one in plan.warnings if not one.endswith("is healthy")):
            yield warning("", "quorum", f"{text} ({quorum_summary(current)} now)", _after_warning(request))


def _how_to_allow(plan: MembershipPlan) -> str:
    if any("confirm_no_tolerance" in reason for reason in plan.reasons):
        return NextStep(
            "Run ",
            Playbook("replace_node", nodes="NAME"),
            " instead",
            OR,
            ", add a member first",
            OR,
            ", or accept it: ",
            Rerun(remove_confirm_no_tolerance=True),
        )
    return NextStep("Fix this problem, ", AGAIN)


def _after_warning(request: RemovalRequest) -> str:
    if request.replacement:
        return f"No action needed: {request.replacement} replaces it in the same run"
    return NextStep("Add a member soon: ", ADD)


def _even_number(request: RemovalRequest, plan: MembershipPlan) -> Iterator[Finding]:
    """An even number of voters tolerates no more failures than one fewer. A dead member is removed anyway."""
    after, before = len(plan.after.voters), len(plan.current.voters)
    healthy = any(machine.member and machine.member.healthy for machine in request.machines)
    accepted = request.confirm_even or request.confirm_no_tolerance or bool(request.replacement)
    if after % 2 or after == before or not healthy:
        return
    found = (
        f"{before} -> {after} voters: {after} voters (quorum {quorum(after)}) tolerate the failure of "
        f"{tolerance(after)}, the same as {after - 1}"
    )
    if accepted:
        yield warning("", "even", found, "No action needed: you have accepted this")
    else:
        step = NextStep(
            f"Remove a second member too ({before} -> {after - 1})",
            OR,
            ", or accept it: ",
            Rerun(remove_confirm_even=True),
        )
        yield fatal("", "even", found, step)


def _workers(request: RemovalRequest) -> Iterator[Finding]:
    leaving = request.leaving(WORKER)
    if leaving and not request.replacement and not [name for name in request.cluster.nodes if _can_run(request, name)]:
        found = "no other worker is ready to run the pods of the removed one"
        yield warning("", "workers", found, NextStep("Add a worker first: ", ADD))


def _can_run(request: RemovalRequest, name: str) -> bool:
    node = request.cluster.nodes[name]
    return name not in request.names and node.takes_pods and node.has_working_kubelet and not node.unschedulable


def _unreachable(request: RemovalRequest) -> Iterator[Finding]:
    if not reachable_hosts(request) and not joins_first(request):
        step = NextStep("Make a remaining control plane node reachable, ", AGAIN)
        yield fatal("", "unreachable", "Ansible cannot log in to any remaining machine", step)
    for name, host in sorted(request.cluster.hosts.items()):
        if name in request.due:
            yield warning(name, "due", "it is also out of service", "Nothing for this run, which leaves it alone")
        elif name not in (*request.names, request.replacement) and host.facts is None:
            found = f"its facts could not be read: {host.problem}"
            yield warning(
                name, "unreachable", found, "This run can continue. Afterwards, make it reachable or remove it too"
            )


def _replacement(request: RemovalRequest) -> Iterator[Finding]:
    if not request.replacement:
        return
    if len(request.machines) != 1:
        yield fatal("", "input", f"{len(request.machines)} machines are named", "Replace one machine at a time")
        return
    (machine,), name = request.machines, request.replacement
    host = request.host(name)
    if name not in request.cluster.hosts:
        yield fatal(
            name,
            "input",
            "the replacement is not in the inventory",
            AddHost(name).saying("Add it to the same groups as the old machine"),
        )
    elif step := login_step(host.problem):
        yield fatal(name, "unreachable", f"Ansible cannot log in to the replacement: {host.problem}", step)
    elif host.facts is None and request.replaces_itself:
        if machine.state in (DEAD, GONE):
            step = NextStep(
                NextStep(
                    "Start a fresh machine with this name and address",
                    OR,
                    ", or name another: ",
                    Rerun(replacement="NAME"),
                ),
                "; ",
                AGAIN,
            )
            yield fatal(name, "unreachable", f"no replacement machine responds at its address: {host.problem}", step)
    elif host.facts is None:
        step = NextStep("Make it reachable, ", AGAIN)
        yield fatal(name, "unreachable", f"the replacement does not respond: {host.problem}", step)
    yield from _same_groups(request, machine, host)


def _same_groups(request: RemovalRequest, machine: MachineToRemove, host: HostStatus) -> Iterator[Finding]:
    wanted = {ETCD} if machine.has_etcd_service else set(machine.roles)
    # A stacked etcd member is part of its control plane, so the host need not be in the etcd group.
    missing = sorted(role for role in wanted - host.roles if role != ETCD or machine.has_etcd_service)
    if missing and not request.replaces_itself and host.name in request.cluster.hosts:
        groups = " and ".join(GROUP_NAMES[role] for role in missing)
        found = f"{machine.name} is in {groups}, but its replacement is not"
        yield fatal(host.name, "input", found, AddHost(host.name).saying(f"Add {host.name} to {groups}"))


def _endpoint(request: RemovalRequest) -> Iterator[Finding]:
    """The only control plane has its own check."""
    cluster = request.cluster
    for machine in request.machines if request.staying(CONTROL_PLANE) else ():
        if machine.name != cluster.endpoint_host:
            continue
        found = "it is the API endpoint, through which nodes reach the cluster and join it"
        if machine.name in cluster.live_apis:
            yield fatal(machine.name, "endpoint", found, NextStep(MOVE_ENDPOINT, ", ", AGAIN))
        else:
            remove = Playbook("remove_node", nodes=machine.name).saying("remove this one")
            redirect = Manual("Point the endpoint's name or address at another control plane node")
            level = FATAL if request.replacement else WARNING
            yield Finding(
                machine.name, "endpoint", level, found, NextStep(redirect, ", and ", remove, ". ", MOVE_ENDPOINT)
            )


def _foreign_vip(request: RemovalRequest) -> Iterator[Finding]:
    cluster = request.cluster
    leaving = [machine.name for machine in request.machines if machine.state not in STAYING]
    planes = [machine.name for machine in request.leaving(CONTROL_PLANE)]
    yield from foreign_vip.check_removal(cluster.foreign_balancers, leaving, cluster.hosts_with(LOAD_BALANCER), planes)


def _changed_endpoint(request: RemovalRequest) -> Iterator[Finding]:
    """The remaining load balancers get the inventory's endpoint, and would stop serving the one that is in use."""
    hosts = request.cluster.hosts.values()
    change = endpoint_change(host.facts for host in hosts if host.facts)
    serving = (machine.name for machine in request.leaving(LOAD_BALANCER) if machine.state == ALIVE)
    yield from check_handover(change, (name for name in serving if name in request.cluster.live_balancers))
    if change or not balancers_to_configure(request):
        return
    configs = [host.facts.origin.haproxy for host in hosts if host.facts and LOAD_BALANCER in host.roles]
    for variable, setting in ENDPOINT_SETTINGS.items():
        wanted = getattr(request.cluster.wanted_endpoint, setting)
        served = sorted(filter(None, (getattr(config, setting) for config in configs)))
        if wanted and served and wanted not in served:
            found = f"{variable} is {wanted}, but the load balancers serve {served[0]}, which the removal would end"
            revert = SetVariable(variable, served[0]).saying(f"Set {variable} to {served[0]}")
            step = NextStep(revert, ", ", THEN_RERUN, ". Afterwards, change_endpoint can change it")
            yield fatal("", "endpoint", found, step)


CHECKS: tuple[Callable[[RemovalRequest], Iterator[Finding]], ...] = (
    _names,
    _replacement,
    _foreign_cas,
    _identities,
    _api_via,
    _control_planes,
    _only_control_plane,
    _endpoint,
    _load_balancers,
    _dead_balancers,
    _route_for_join,
    _foreign_vip,
    _changed_endpoint,
    _split_brain,
    _etcd,
    _workers,
    _unreachable,
)


def check(request: RemovalRequest) -> list[Finding]:
    """If there is nothing to remove, the checks are skipped: site reports any other problem."""
    return [] if request.is_done else [finding for run in CHECKS for finding in run(request)]
