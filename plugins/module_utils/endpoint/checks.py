# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The reasons not to switch to a new endpoint, or not to retire the previous one. Pure.

site's preflight checks the new VIP itself: its subnet, its port, and whether another machine uses it or its router ID.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ..common.addresses import LOCAL_HOSTS, is_address
from ..common.findings import FATAL, WARNING, Finding, fatal, warning
from ..common.lost_machine import reach_or, remove_first
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER
from ..common.next_steps import OR, THEN_RERUN, Manual, NextStep, Playbook, RemoveHost, Rerun, SetVariable, Wait
from ..common.text_tables import host_list
from ..common.urls import split_endpoint
from ..load_balancer.endpoint_change import Endpoint, EndpointChange
from ..load_balancer.endpoint_record import RETIRING
from .facts import EndpointFacts, EndpointMachine, EndpointRequest
from .names import COMPONENT_CONFS, OTHER_CA, REACHED

CHECK = "endpoint"
REFERENCES_SHOWN = 12


def _if_lost(facts: EndpointFacts, machine: EndpointMachine) -> NextStep:
    """The only load balancer cannot be removed, but this playbook sets up a fresh one."""
    if not machine.is_node and facts.with_role(LOAD_BALANCER) == [machine]:
        return NextStep(Manual("start a fresh machine in its place", machine.name), ", ", THEN_RERUN)
    return remove_first(machine.name)


def check_machines(facts: EndpointFacts) -> Iterator[Finding]:
    """A node that misses the change would be cut off when the previous endpoint is retired."""
    remove = Playbook("remove_node", nodes="NAME")
    for machine in facts.machines:
        if machine.problem:
            step = reach_or(machine.name, machine.problem, _if_lost(facts, machine))
            yield fatal(machine.name, "unreachable", f"cannot read its state: {machine.problem}", step)
        elif machine.is_node and machine.name not in facts.cluster.nodes:
            step = NextStep(
                RemoveHost(machine.name).saying("Take it out of the inventory"),
                ", and add it after the endpoint has changed",
            )
            yield fatal(machine.name, CHECK, "it is not a node of the cluster", step)
    for name in sorted(set(facts.cluster.nodes) - {machine.name for machine in facts.nodes}):
        yield fatal(
            name, CHECK, "this node is not in the inventory", NextStep("Add it there", OR, ", or remove it: ", remove)
        )


def check_request(facts: EndpointFacts, target: Endpoint) -> Iterator[Finding]:
    if not target.vip and not target.proxy_port:
        step = NextStep(SetVariable("kube_vip"), OR, ", or ", SetVariable("kube_local_proxy", "true"))
        yield fatal("", CHECK, "the inventory has neither a VIP nor local proxies", step)
    elif not target.vip and (balancers := [machine.name for machine in facts.with_role(LOAD_BALANCER)]):
        found = f"kube_vip is not set, but kube_lb has {host_list(balancers)}"
        yield fatal("", CHECK, found, "Empty that group. Its hosts keep serving the VIP until you retire it")


def check_leaving(facts: EndpointFacts, change: EndpointChange) -> Iterator[Finding]:
    """A mistyped name must not stop the load balancer of another cluster."""
    step = NextStep(Manual("Leave it out of endpoint_balancers"))
    members = {machine.name for machine in facts.machines}
    for machine in facts.leaving:
        vip = machine.balancer.get("vip")
        if machine.name in members:
            yield fatal(machine.name, CHECK, "it is a node or a member of kube_lb", step)
        elif machine.problem:
            yield fatal(machine.name, "unreachable", f"cannot read its state: {machine.problem}", step)
        elif not vip and change.stage == RETIRING:
            continue
        elif vip not in (change.previous.vip, *facts.cluster.stored_names) or vip == change.target.vip:
            yield fatal(machine.name, CHECK, f"it serves {vip or 'no VIP'}, which is not being retired", step)


def _unless_resuming(facts: EndpointFacts) -> str:
    """An unfinished change may be the cause, and must not block its own rollback."""
    return WARNING if facts.recorded else FATAL


def check_health(facts: EndpointFacts) -> Iterator[Finding]:
    for name, ready in facts.cluster.nodes.items():
        if not ready:
            found = "the node is not Ready, which stalls rollouts"
            yield Finding(name, CHECK, _unless_resuming(facts), found, "Repair or remove it")
    for machine in facts.with_role(CONTROL_PLANE):
        if not machine.certificate_names:
            yield fatal(
                machine.name,
                CHECK,
                "its API server does not respond",
                NextStep("Repair it", OR, ". If it was reinstalled, ", remove_first(machine.name)),
            )
        elif not machine.has_ca_key:
            found = "it has no /etc/kubernetes/pki/ca.key to sign a new certificate"
            yield fatal(machine.name, CHECK, found, "Copy the file from another control plane node")


def check_kubeconfigs(facts: EndpointFacts, restarted: Sequence[str]) -> Iterator[Finding]:
    for machine in facts.nodes:
        for name, server in machine.kubeconfigs.items():
            if not server:
                found = f"/etc/kubernetes/{name} does not have exactly one server"
                yield fatal(machine.name, CHECK, found, "Remove the clusters that kubeadm did not write")
            elif name in COMPONENT_CONFS and not machine.uses_own_api(name):
                step = "Set its server to this control plane node's own API server, and restart that static pod"
                yield fatal(machine.name, CHECK, f"/etc/kubernetes/{name} connects to {server}", step)
        if machine.name in restarted and machine.kubelet_outdated:
            found = f"restarting its kubelet would apply other changes without a drain: {machine.kubelet_outdated}"
            restart = Playbook("rolling_restart")
            step = NextStep("Apply them first, ", Manual("with the old endpoint in the inventory"), ": ", restart)
            yield Finding(machine.name, "kubelet", _unless_resuming(facts), found, step)


def check_target(change: EndpointChange) -> Iterator[Finding]:
    target, previous = change.target, change.previous
    if is_address(target.vip) and is_address(previous.vip) and (":" in target.vip) != (":" in previous.vip):
        found = f"kube_vip {target.vip} is in another IP family than {previous.vip}"
        yield fatal("", CHECK, found, "Choose an address in the cluster's primary IP family")
    if target.vrid and target.vrid == previous.vrid and target.vip != previous.vip:
        found = f"the old and the new VIP would both have the VRRP router ID {target.vrid}"
        yield fatal("", CHECK, found, NextStep(SetVariable("kube_lb_vrid"), " to an unused ID"))
    if target.vip and (port := split_endpoint(target.server)[1]) != str(target.port):
        found = f"kube_control_plane_endpoint uses port {port}, but kube_api_port is {target.port}"
        yield fatal("", CHECK, found, "Omit the port from the endpoint, or set both to the same port")


def check_routes(facts: EndpointFacts, target: Endpoint) -> Iterator[Finding]:
    """The new endpoint need not respond yet, but it must not lead to another cluster."""
    for machine in facts.nodes:
        for name, addresses in machine.resolved.items():
            if not addresses and not target.proxy_port:
                yield fatal(machine.name, CHECK, f"it cannot resolve {name}", f"Add {name} to DNS, or to /etc/hosts")
        for server, problem in machine.probes.items():
            if problem == OTHER_CA:
                yield fatal(machine.name, CHECK, f"{server}: {problem}", "Choose another endpoint, or correct its DNS")


def check_proxy_port(facts: EndpointFacts, request: EndpointRequest) -> Iterator[Finding]:
    """HAProxy could not listen there, but the other proxy would pass the check that precedes the switch."""
    target, proxies = request.target, set(request.local_proxies)
    for machine in facts.nodes:
        is_missing = machine.name in proxies and target.proxy_port not in machine.proxy_ports
        if is_missing and machine.probes.get(target.node_server) == REACHED:
            found = f"something else already serves the API at {target.node_server}"
            yield fatal(machine.name, CHECK, found, NextStep(SetVariable("kube_local_proxy_port"), " to a free port"))


def _overridable(request: EndpointRequest, check: str, found: str, step: str) -> Finding:
    if request.force:
        return warning("", check, found, step)
    return fatal("", check, found, NextStep(step, OR, ". To retire it anyway, add ", Rerun(endpoint_force=True)))


def check_references(facts: EndpointFacts, request: EndpointRequest, change: EndpointChange) -> Iterator[Finding]:
    """A stale DNS record cannot be overridden, because the nodes would be cut off."""
    old, new = change.previous.vip, change.target.vip
    for machine in facts.nodes:
        for name, addresses in machine.resolved.items():
            if old in addresses and old != new:
                step = NextStep(
                    Manual(f"Point {name} to {new or 'the control plane nodes'}"), ", and ", Wait("its TTL has passed")
                )
                yield fatal(machine.name, CHECK, f"it still resolves {name} to {old}", step)
    for reference in facts.references[:REFERENCES_SHOWN]:
        yield _overridable(request, "reference", f"{reference} has the old endpoint", "Update it")
    if more := facts.references[REFERENCES_SHOWN:]:
        yield _overridable(request, "reference", f"{len(more)} more objects have it", "Update them")


def _is_closed(change: EndpointChange, address: str, port: int) -> bool:
    """Whether the load balancers stop serving this address and port."""
    target, previous = change.target, change.previous
    is_dropped = previous.port != target.port or address == previous.vip != target.vip
    return bool(previous.vrid) and port == previous.port and is_dropped


def check_clients(facts: EndpointFacts, request: EndpointRequest, change: EndpointChange) -> Iterator[Finding]:
    target, previous = change.target, change.previous
    if previous.proxy_port not in (0, target.proxy_port):
        local = [
            (machine.name, one["active"])
            for machine in facts.nodes
            for one in machine.clients
            if one["address"] in LOCAL_HOSTS and one["port"] == previous.proxy_port
        ]
        yield from _report_clients(request, local, previous.node_server, target.node_server)
    if previous.for_clients in ("", target.for_clients):
        return
    names, old = {machine.address: machine.name for machine in facts.machines}, previous.address or previous.server
    clients = [
        one for host in facts.machines for one in host.clients if _is_closed(change, one["address"], one["port"])
    ]
    clients += [one for machine in facts.leaving for one in machine.clients]
    seen = [(names.get(one["client"], one["client"]), one["active"]) for one in clients]
    yield from _report_clients(request, seen, old, target.server or "the control plane nodes")
    if not previous.vrid and not facts.leaving:
        found = f"the clients of {old} are unknown, because kube_lb does not serve it"
        yield warning("", "client", found, "Check its load balancer's connections before you remove it")


def _report_clients(
    request: EndpointRequest, seen: Sequence[tuple[str, bool]], old: str, new: str
) -> Iterator[Finding]:
    """seen: each client, and whether it is still connected."""
    if active := {client for client, is_active in seen if is_active}:
        found = f"these clients are connected to {old}: {host_list(active)}"
        yield _overridable(request, "client", found, f"Point them to {new}, or restart them")
    if recent := {client for client, _is_active in seen} - active:
        found = f"these clients used {old} in the last minute: {host_list(recent)}"
        yield warning("", "client", found, f"Make sure that they now use {new}")
