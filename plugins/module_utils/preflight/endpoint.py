# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks of an API endpoint other than the kube_lb VIP: a DNS name, or a control plane's address."""

from __future__ import annotations

from collections.abc import Iterator

from ..cluster.endpoint_host import MOVE_ENDPOINT, endpoint_host, resolved_on
from ..cluster.facts import endpoint_change, endpoint_of
from ..common.addresses import UNRESOLVED
from ..common.findings import Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER
from ..common.next_steps import OR, AddHost, NextStep, Playbook, RemoveHost, SetVariable
from ..common.unchecked import mapping
from ..common.urls import host_port, with_port
from ..host.operations import OLD_ENDPOINT
from ..site.node_actions import JOIN_CONTROL_PLANE
from ..site.plan import NEW
from .context import Check, PreflightContext
from .local_proxies import client_endpoint


def own_endpoint(context: PreflightContext) -> str:
    """The control plane whose name or address is the API endpoint, otherwise "".

    It must be the only one, unless the running cluster already has several.
    """
    inputs = context.inputs
    addresses = {host.name: host.node_ip for host in inputs.members(CONTROL_PLANE)}
    staying = [name for name in addresses if not context.plan.joins(name) or inputs.rules.restores]
    may_have_others = context.is_established and (len(staying) > 1 or inputs.vip is None)
    if inputs.names(LOAD_BALANCER) or not inputs.vip_host or (len(addresses) > 1 and not may_have_others):
        return ""
    return endpoint_host(inputs.vip_host, addresses, resolved_on(context.nodes.values()))


def single_machine(context: PreflightContext) -> Iterator[Finding]:
    name, inputs = own_endpoint(context), context.inputs
    if name and inputs.api_port != inputs.bind_port and not context.plan.vip_responds:
        found = f"kube_api_port is {inputs.api_port}, but the API server listens on {inputs.bind_port}"
        step = "Set both to the same port: without a load balancer, clients connect directly to the API server"
        yield fatal(name, "endpoint", found, step)
    elif name and len(inputs.names(CONTROL_PLANE)) > 1:
        found = f"the endpoint {inputs.vip_host} is this host, so the other control plane nodes cannot stand in for it"
        yield warning(name, "endpoint", found, MOVE_ENDPOINT)
    elif name and inputs.vip and context.plan.joins(name):
        found = f"the cluster endpoint is this host's address {inputs.vip}, so no other control plane node can join yet"
        step = NextStep(
            "No action needed if one control plane node is enough",
            OR,
            ". ",
            AddHost("HOST", "kube_lb").saying("Otherwise also add the host to kube_lb"),
            ", ",
            SetVariable("kube_vip").saying("set kube_vip to an unused address"),
            ", and ",
            SetVariable("kube_api_port").saying("use a different kube_api_port, for example 8443"),
            ". ",
            Playbook("change_endpoint").saying("change_endpoint can do this later"),
        )
        yield warning(name, "endpoint", found, step)


def named_vip(context: PreflightContext) -> Iterator[Finding]:
    balancers, name = context.inputs.names(LOAD_BALANCER), context.inputs.vip_host
    if context.inputs.vip is None and name and balancers:
        found = f"kube_vip is the DNS name {name}, but {', '.join(balancers)} need an IP address to share"
        step = NextStep(
            SetVariable("kube_vip").saying("Set kube_vip to an unused address"),
            " and ",
            SetVariable("kube_control_plane_endpoint", name).saying(f"kube_control_plane_endpoint to {name}"),
            OR,
            ". If you use an external load balancer, leave kube_lb empty",
        )
        yield fatal("", "endpoint", found, step)


def name_of_a_new_cluster(context: PreflightContext) -> Iterator[Finding]:
    """`kubeadm init` connects to the API through kube_control_plane_endpoint, so it must point to the VIP."""
    if context.plan.state != NEW:
        return
    inputs, nodes = context.inputs, list(context.nodes.values())
    endpoints = {
        str(node.settings.desired.cluster.get("controlPlaneEndpoint") or "") for node in nodes if node.settings
    }
    if inputs.local_proxy_port:
        # local_proxies.endpoint_name checks a name without a VIP behind it.
        endpoints = {with_port(client_endpoint(context), inputs.api_port)} if inputs.vip_host else set()
    probes = [probe for node in nodes for probe in node.kubernetes.probes if probe.status is not None]
    for endpoint in sorted(endpoints - {"", host_port(inputs.vip_host, inputs.api_port)}):
        name, port = endpoint_of(f"https://{endpoint}")
        if port != inputs.api_port:
            found = f"kube_control_plane_endpoint uses port {port}, but kube_api_port is {inputs.api_port}"
            yield fatal("", "endpoint", found, "Omit the port from the endpoint, or set both to the same port")
        elif not context.plan.vip_responds and any((probe.host, probe.port) == (name, port) for probe in probes):
            found = f"{endpoint} points to another API server instead of kube_vip {inputs.vip_host}"
            yield fatal("", "endpoint", found, f"Correct {name} in your DNS or /etc/hosts, or choose another name")


def resolution(context: PreflightContext) -> Iterator[Finding]:
    """kubeadm writes the endpoint's name into every kubelet's configuration, unless the nodes have proxies."""
    for host, node in () if context.inputs.local_proxy_port else context.kubernetes_hosts():
        names = sorted({probe.host for probe in node.kubernetes.probes if UNRESOLVED.search(probe.error)})
        for name in names:
            found = f"the host cannot resolve the API endpoint {name}"
            step = f"Add {name} to DNS, or to the host's /etc/hosts"
            yield (fatal if context.is_new(host.name) else warning)(host.name, "endpoint", found, step)


def previous_endpoint(context: PreflightContext) -> Iterator[Finding]:
    """A joining control plane gets its certificate's names from kubeadm-config, which a rolling playbook rewrites."""
    change = endpoint_change(context.nodes.values())
    if not change or context.inputs.rules.changes_endpoint:
        return
    retire = OLD_ENDPOINT.command()
    found = f"the previous API endpoint {change.abandoned} has not been retired"
    yield warning("", "endpoint", found, NextStep("When no client needs it: ", retire))
    # A restore has given the first control plane no such certificate either, and must be able to resume.
    second = "" if context.inputs.rules.restore_ca else context.plan.second_endpoint.get("vip")
    stored = [node.settings.running.cluster for _host, node in context.joined_control_planes() if node.settings]
    names = [mapping(cluster.get("apiServer")).get("certSANs") or () for cluster in stored if cluster]
    if second and names and second not in names[0] and JOIN_CONTROL_PLANE in context.plan.hosts.values():
        found = f"a new control plane node would get no certificate for {second}, which the load balancers still serve"
        change_again = Playbook("change_endpoint")
        yield fatal(
            "",
            "endpoint",
            found,
            NextStep(RemoveHost("NAME").saying("Take it out of the inventory"), ", and first run ", change_again),
        )


CHECKS: tuple[Check, ...] = (single_machine, named_vip, name_of_a_new_cluster, resolution, previous_endpoint)
