# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a node can be moved. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from ..cluster import node_address
from ..cluster.facts import NodeInfo
from ..common.findings import Finding, fatal, warning
from ..common.lost_machine import reach_or, remove_first
from ..common.next_steps import OR, THEN_RERUN, Manual, NextStep, Playbook, Rerun, SetVariable
from ..etcd.quorum_checks import check_restart
from ..host.kubelet_files import KUBEADM_FLAGS
from ..host.stopped_pods import CHECK as STOPPED_PODS
from .facts import MoveFacts, MoveRequest, MoveStatus
from .rewrite import canonical, family

CHECK = "move"


def _replace(request: MoveRequest) -> str:
    return NextStep("Replace it: ", Playbook("replace_node", nodes=request.name))


def check_target(request: MoveRequest, facts: MoveFacts) -> Iterator[Finding]:
    """The other checks need a node that has been read."""
    name, layout = request.name, facts.layout
    if name in layout.etcd_machines:
        yield fatal(name, CHECK, "an external etcd machine cannot be moved", _replace(request))
    elif name not in layout.nodes and name in layout.host_roles:
        step: str = NextStep("Apply its new address with ", Playbook("site"))
        yield fatal(name, CHECK, "it is not a Kubernetes node", step)
    elif name not in layout.nodes:
        found = f"no host in kube_control_plane or kube_node is named exactly {name[:80]!r}"
        yield fatal("", CHECK, found, "Set node to the inventory name of one node")
    elif name not in facts.hosts or facts.status is None:
        step = "Give the machine its new address first, and check ansible_host"
        yield fatal(name, CHECK, "it does not respond, or its state cannot be read", step)


def check_kubelet(request: MoveRequest, node: NodeInfo, status: MoveStatus) -> Iterator[Finding]:
    name, kubernetes = request.name, node.kubernetes
    if status.stopped and not status.recorded:
        found = "it has an unfinished restart of its static pods"
        yield fatal(name, CHECK, found, "Finish that run with the node's old address in the inventory")
    elif not kubernetes.has_kubelet_conf:
        step = NextStep("Join it: ", Playbook("add_nodes", nodes=name))
        yield fatal(name, CHECK, "it has not joined the cluster", step)
    elif kubernetes.node_ip_overridden:
        step = NextStep(
            "Remove the flag, then apply that with ",
            Playbook("rolling_restart"),
            OR,
            ", or change the address in the flag",
        )
        yield fatal(name, CHECK, "kubelet_extra_args sets --node-ip, which overrides kube_node_ip", step)
    elif name in node_address.joined_addresses(node) and name not in status.new:
        yield fatal(name, CHECK, "its name is its old address, and a node cannot be renamed", _replace(request))
    elif not node_address.joined_addresses(node):
        add = Manual(f"Add --node-ip with the old address to {KUBEADM_FLAGS}", name)
        yield fatal(
            name, CHECK, "its kubelet has no address in --node-ip", NextStep(add, OR, ". Or: ", _replace(request))
        )
    elif [*map(family, node_address.joined_addresses(node))] != [*map(family, status.new)]:
        found = f"it joined with {kubernetes.node_ip}, but kube_node_ip is {','.join(status.new) or 'not an address'}"
        yield fatal(
            name,
            CHECK,
            found,
            NextStep(SetVariable("kube_node_ip"), " to addresses of the same IP families, in the same order"),
        )


def check_new_address(request: MoveRequest, facts: MoveFacts, status: MoveStatus) -> Iterator[Finding]:
    name = request.name
    for address in status.new:
        if not facts.hosts[name].interface_with(address):
            step: str = NextStep(
                Manual("Add the new address to the machine"), ", and ", SetVariable("kube_node_ip"), " to it"
            )
            yield fatal(name, CHECK, f"the inventory has {address}, which is not on any of its interfaces", step)
        for other, addresses in (facts.nodes or {}).items():
            if other != name and address in canonical(addresses):
                step = f"Choose another address, or move {other} first"
                yield fatal(name, CHECK, f"{address} is the address of the Node {other}", step)


def check_old_address(request: MoveRequest, status: MoveStatus) -> Iterator[Finding]:
    name, old = request.name, ", ".join(status.old)
    for address in sorted({*status.old, *status.new} & set(canonical([*status.endpoint, request.vip]))):
        command = Playbook("change_endpoint")
        step = NextStep(
            Manual("Keep the old address in the inventory"),
            ", and first give the cluster a separate endpoint: ",
            command,
        )
        yield fatal(name, CHECK, f"{address} is also the API endpoint", step)
    if status.other_uses:
        found = f"{old} is also in settings that the move does not change: {', '.join(status.other_uses)}"
        yield fatal(
            name,
            CHECK,
            found,
            NextStep(
                Manual("Change them first"), ", with the old address in the inventory and ", Playbook("rolling_restart")
            ),
        )
    if status.missing_keys:
        found = f"it needs new certificates, but lacks {' and '.join(status.missing_keys)}"
        yield fatal(name, CHECK, found, "Put the CA's key there for the duration of the move")
    if status.in_hosts_file:
        yield warning(name, CHECK, f"/etc/hosts contains {old}", "Update that file yourself")


def check_cluster(request: MoveRequest, facts: MoveFacts, *, is_down: bool) -> Iterator[Finding]:
    """is_down: whether the node has lost its address, or an interrupted run has stopped it."""
    name, layout = request.name, facts.layout
    if facts.nodes is None and not (is_down and layout.control_planes == [name]):
        step = "Repair it first. If control plane nodes have lost their addresses, give them their old ones again"
        yield fatal("", CHECK, "the API does not respond", step)
    elif facts.nodes is not None and name not in facts.nodes:
        register = Manual("Restart its kubelet, so that it registers again", name)
        step = NextStep(register, ", ", THEN_RERUN, OR, ". Or: ", _replace(request))
        yield fatal(name, CHECK, "the cluster has no Node with this name", step)
    for other in dict.fromkeys([*layout.control_planes, *layout.load_balancers]):
        if other not in facts.hosts:
            yield fatal(
                other,
                CHECK,
                "it does not respond, so it would keep the old address",
                reach_or(other, "", remove_first(other)),
            )
    for other in (one for one in facts.joining if one != name):
        step = "Leave it out of the inventory until the move has finished"
        yield fatal(other, CHECK, "it has not joined the cluster, and this run joins no machine", step)


def check_control_plane(request: MoveRequest, facts: MoveFacts, *, is_down: bool) -> Iterator[Finding]:
    """A control plane that is already down needs no permission for downtime, but its peers need quorum."""
    name, layout = request.name, facts.layout
    is_alone = layout.control_planes == [name]
    if is_alone and not is_down and not request.allow_downtime:
        found = "it is the only control plane node, so the API is unavailable while it restarts"
        yield fatal(name, CHECK, found, NextStep("To accept that, add ", Rerun(allow_downtime=True)))
    elif not layout.external_etcd and not (is_alone and is_down):
        for reason in _etcd_problems(request, facts, is_down=is_down):
            step = NextStep(
                "Fix that first",
                OR,
                ". With two members, ",
                Manual("the machine needs its old address"),
                " and ",
                Rerun(allow_downtime=True),
            )
            yield fatal(name, CHECK, f"it is not safe to move its etcd member: {reason}", step)


def _etcd_problems(request: MoveRequest, facts: MoveFacts, *, is_down: bool) -> tuple[str, ...]:
    if facts.etcd is None:
        return ("etcd does not respond",)
    own = [member for member in facts.etcd.members if member.name == request.name]
    if len(own) != 1:
        return (f"{len(own)} members are named {request.name}",)
    is_stopped = bool(facts.status and facts.status.stopped)
    allowed = request.allow_downtime and (is_stopped or not is_down)
    return check_restart(facts.etcd.without_leader(), own[0].id, allow_downtime=allowed).reasons


def other_moves(request: MoveRequest, facts: MoveFacts) -> list[str]:
    """The other workers whose address has changed. They wait for their own run."""
    changed = {one.host for one in facts.preflight if one.check == node_address.CHECK and "move_node" in one.next_step}
    return [name for name in facts.layout.workers if name in changed and name != request.name]


def remaining_preflight(request: MoveRequest, facts: MoveFacts) -> Iterator[Finding]:
    """The run ends with site, so whatever site would still refuse then is refused now."""
    waiting = other_moves(request, facts)
    resolved = {(request.name, node_address.CHECK), (request.name, "api"), (request.name, STOPPED_PODS)}
    if facts.nodes is None:
        resolved |= {("", "evidence"), ("", "lb")}
    for one in facts.preflight:
        if one.host in waiting and one.check == node_address.CHECK:
            step = NextStep("Afterwards, run ", Playbook("move_node", nodes=one.host))
            yield warning(one.host, CHECK, "its address has also changed", step)
        elif (one.host, one.check) not in resolved:
            yield one
