# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks of kube_local_proxy: its ports, the nodes that use it, and the endpoint of outside clients."""

from __future__ import annotations

from collections.abc import Iterator

from ..cluster.facts import endpoint_change, endpoint_of
from ..cluster.input_differences import is_local
from ..cluster.inputs import HostInputs, SiteInputs
from ..common.addresses import is_address, parse_address
from ..common.findings import FATAL, Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER
from ..common.next_steps import OR, AddHost, Manual, NextStep, Playbook, SetVariable, UnsetVariable
from ..common.reversible import disable_unit, with_rollback
from ..common.urls import split_endpoint
from ..load_balancer import local_proxy
from ..load_balancer.endpoint_record import SWITCHING
from ..site.node_actions import JOIN_CONTROL_PLANE
from ..site.plan import EXISTING
from .context import Check, PreflightContext
from .hosts import CONTROL_PLANE_PORTS, ETCD_PORTS, NODE_PORTS

ENDPOINT = "kube_control_plane_endpoint"
NODE_PORT_RANGE = range(30000, 32768)
SWITCH = Playbook("change_endpoint")


def client_endpoint(context: PreflightContext) -> str:
    """kube_control_plane_endpoint, which defaults to the VIP. "" if there is none, or the run has no control plane."""
    return next((node.settings.desired.join_endpoint for node in context.nodes.values() if node.settings), "")


def _is_loopback(name: str) -> bool:
    return parse_address(name).is_loopback if is_address(name) else name == "localhost"


def loopback_endpoint(context: PreflightContext) -> Iterator[Finding]:
    """An adopted cluster may already have such an endpoint, with proxies that its owner maintains."""
    inputs = context.inputs
    given = {"kube_vip": inputs.vip_host, ENDPOINT: split_endpoint(client_endpoint(context))[0]}
    variable = next((name for name, value in given.items() if _is_loopback(value)), "")
    if not variable:
        return
    step = NextStep(UnsetVariable(variable).saying(f"Remove {variable}"))
    if not inputs.local_proxy_port:
        proxies = SetVariable("kube_local_proxy", True).saying("set kube_local_proxy: true")
        step = NextStep(step, " and ", proxies, ", which runs a proxy on each node")
    level = FATAL if inputs.local_proxy_port or inputs.rules.changes_endpoint else context.cluster_severity
    yield Finding("", "endpoint", level, f"{variable} is {given[variable]}, which no other machine can reach", step)


def balancers_without_vip(context: PreflightContext) -> Iterator[Finding]:
    inputs, balancers = context.inputs, context.inputs.names(LOAD_BALANCER)
    if inputs.local_proxy_port and balancers and not inputs.vip_host:
        step = NextStep(
            SetVariable("kube_vip").saying("Set kube_vip to an unused address in their subnet"),
            OR,
            ", or ",
            Manual("leave kube_lb empty"),
            ": the local proxies do not need that group",
        )
        yield fatal("", "lb", f"kube_lb has {', '.join(balancers)}, but kube_vip is not set", step)


def _other_ports(inputs: SiteInputs, host: HostInputs) -> dict[int, str]:
    ports = dict(NODE_PORTS)
    if CONTROL_PLANE in host.groups:
        ports |= {**CONTROL_PLANE_PORTS, **ETCD_PORTS, inputs.bind_port: "kube-apiserver"}
    return ports


def proxy_ports(context: PreflightContext) -> Iterator[Finding]:
    inputs = context.inputs
    for host in filter(inputs.has_proxy, inputs.hosts.values()):
        others = _other_ports(inputs, host)
        own = {host.lb_health_port: "HAProxy's health check (kube_lb_health_port)"}
        own |= {inputs.api_port: "the VIP (kube_api_port)"} if LOAD_BALANCER in host.groups else {}
        for variable, port, taken, example in (
            ("kube_local_proxy_port", inputs.local_proxy_port, others | own, local_proxy.PORT),
            ("kube_lb_health_port", host.lb_health_port, others, HostInputs.lb_health_port),
        ):
            if user := taken.get(port, "a NodePort Service" if port in NODE_PORT_RANGE else ""):
                step = NextStep(SetVariable(variable), f" to another port, for example {example}")
                yield fatal(host.name, "port", f"{variable} is {port}, which {user} needs", step)


def joining_control_planes(context: PreflightContext) -> Iterator[Finding]:
    """kubeadm adds the etcd member through the endpoint, which would be the API server that waits for that member."""
    inputs = context.inputs
    if inputs.local_proxy_port != inputs.bind_port:
        return
    step = NextStep(SetVariable("kube_local_proxy_port", local_proxy.PORT), f" to {local_proxy.PORT}")
    if context.is_established:
        step = NextStep(Manual("Take it out of the inventory for now"), ". ", step, " and run ", SWITCH)
    for name, action in context.plan.hosts.items():
        if action == JOIN_CONTROL_PLANE:
            found = (
                f"a control plane node needs a proxy to join, but its port {inputs.bind_port} is also the API server's"
            )
            yield fatal(name, "port", found, step)


def kubelet_servers(context: PreflightContext) -> Iterator[Finding]:
    """Only change_endpoint moves the workers to their proxies and back."""
    inputs, change = context.inputs, endpoint_change(context.nodes.values())
    if inputs.rules.changes_endpoint or (change and change.stage == SWITCHING):
        return
    for host, node in context.kubernetes_hosts():
        server = node.kubernetes.kubelet_server
        if CONTROL_PLANE in host.groups or not server or not context.is_joined(host.name):
            continue
        used = endpoint_of(server)[1] if is_local(server) else 0
        # running_cluster.local_proxies reports the proxy of another tool.
        if used != inputs.local_proxy_port and (inputs.local_proxy_port or used == node.origin.haproxy.local_port):
            wanted = f"local proxies at {inputs.local_endpoint}" if inputs.local_proxy_port else "no local proxies"
            step = NextStep(
                "Move the cluster to the inventory's endpoint: ",
                SWITCH,
                OR,
                ". Or ",
                SetVariable("kube_local_proxy").saying("revert kube_local_proxy and kube_local_proxy_port"),
            )
            yield fatal(
                host.name, "address-changed", f"its kubelet uses {server}, but the inventory has {wanted}", step
            )


def former_balancers(context: PreflightContext) -> Iterator[Finding]:
    """The run would remove the VIP's port from HAProxy, while keepalived continues to hold the VIP."""
    inputs = context.inputs
    if inputs.rules.changes_endpoint or endpoint_change(context.nodes.values()):
        return
    for host, node in context.kubernetes_hosts():
        serves_vip = node.origin.haproxy.serves_vip and "keepalived" in node.origin.running
        if serves_vip and inputs.has_proxy(host) and LOAD_BALANCER not in host.groups:
            step = NextStep("Move the clients off the VIP: ", SWITCH)
            if inputs.vip_host:
                stop, start = disable_unit("keepalived", host.name)
                step = NextStep(AddHost(host.name, "kube_lb").saying("Put it back"), OR, ", or run ", stop, " there.")
                step = with_rollback(step, start)
            yield fatal(host.name, "lb", "it still serves a VIP, but is not in kube_lb", step)


def unknown_ca(context: PreflightContext) -> Iterator[Finding]:
    """All clusters have the same local endpoint, so only the CA shows which one a node belongs to."""
    if context.plan.state == EXISTING and context.plan.seed and not context.plan.ca_pem:
        for name in context.plan.proxies.outdated:
            found = "its local proxy is outdated, but this run does not know the cluster's CA"
            yield fatal(name, "limit", found, "Add a running control plane node to --limit")


def endpoint_name(context: PreflightContext) -> Iterator[Finding]:
    """Without kube_vip, the name leads straight to the API servers."""
    inputs = context.inputs
    name, port = split_endpoint(client_endpoint(context))
    if not inputs.local_proxy_port or inputs.vip_host or not name or _is_loopback(name):
        return
    balancer = NextStep(". If it is an external load balancer, ", SetVariable("kube_vip", name).saying("set kube_vip"))
    if port and int(port) != inputs.bind_port:
        found = f"{ENDPOINT} uses port {port}, but the API servers listen on {inputs.bind_port}"
        yield fatal("", "endpoint", found, NextStep(SetVariable(ENDPOINT, name).saying("Omit the port"), OR, balancer))
    elif problems := list(_record_problems(context)):
        step = NextStep(Manual("Give the name one DNS record for each control plane node"), OR, balancer)
        yield warning("", "endpoint", f"on the Ansible host, {name} {' and '.join(problems)}", step)


def _record_problems(context: PreflightContext) -> Iterator[str]:
    if context.inputs.endpoint_addresses is None:
        return
    resolved, owned = set(context.inputs.endpoint_addresses), {}
    for host in context.inputs.members(CONTROL_PLANE):
        entries = context.nodes[host.name].addresses if host.name in context.nodes else ()
        owned[host.name] = {
            host.node_ip,
            host.second_ip,
            host.client_address,
            *(one.address for one in entries if one.interface != "lo"),
        }
    if not resolved:
        yield "does not resolve"
    elif missing := [name for name, addresses in owned.items() if addresses.isdisjoint(resolved)]:
        yield f"has no address of {', '.join(missing)}"
    if stale := sorted(resolved.difference(*owned.values())):
        yield f"resolves to {', '.join(stale)}, which no control plane node has"


CHECKS: tuple[Check, ...] = (
    loopback_endpoint,
    balancers_without_vip,
    proxy_ports,
    joining_control_planes,
    kubelet_servers,
    former_balancers,
    unknown_ca,
    endpoint_name,
)
