# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks for IPv4, IPv6 and dual-stack: matching IP families, network sizes and default routes."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from ..common.addresses import Network, family_name, parse_address
from ..common.findings import FATAL, Finding, fatal, warning
from ..common.next_steps import OR, Manual, NextStep, SetVariable
from ..pod_network.settings import CALICO
from .context import Check, PreflightContext

SHOWN = 5
KEEP = "No action needed: the running cluster has this value, and it cannot be changed"


@dataclass(frozen=True)
class Sizes:
    """The prefix lengths that Kubernetes accepts for one IP family."""

    # The default node mask size, and the controller manager flags that set it. kubeadm reads only the first flag.
    node: int
    flags: tuple[str, ...]
    largest_node: int
    largest_services: int
    smallest_services: int


SIZES = {
    4: Sizes(24, ("node-cidr-mask-size-ipv4", "node-cidr-mask-size"), 28, 12, 28),
    6: Sizes(64, ("node-cidr-mask-size-ipv6", "node-cidr-mask-size"), 120, 108, 124),
}
# The largest difference between the pod CIDR's prefix length and the node mask size that kubeadm accepts.
LARGEST_DIFFERENCE = 16
# No pod gets a subnet's first address, its gateway's or its last.
RESERVED_ADDRESSES = 3


def _primary_families(context: PreflightContext) -> Iterator[tuple[str, int]]:
    """Yield a label and the IP family of each network and address that must match the VIP's family."""
    networks = {"kube_pod_cidr": context.inputs.pod_networks, "kube_service_cidr": context.inputs.service_networks}
    yield from ((f"{name} {values[0]}", values[0].version) for name, values in networks.items() if values)
    addresses = ((host.name, host.node_ip) for host in context.inputs.hosts.values() if host.node_ip)
    yield from ((f"{name} {address}", parse_address(address).version) for name, address in addresses)


def spelling(context: PreflightContext) -> Iterator[Finding]:
    for finding in context.inputs.misspelled:
        found = f"{finding.found}, which has host bits or an unusual spelling"
        yield warning("", "network", found, KEEP) if context.is_established else finding


def _fixed_setting(context: PreflightContext, check: str, found: str, step: str) -> Finding:
    return Finding("", check, context.cluster_severity, found, KEEP if context.is_established else step)


def first_family(context: PreflightContext) -> Iterator[Finding]:
    """An API server refuses to start if its address and the primary service CIDR are in different IP families."""
    vip, members = context.inputs.vip, list(_primary_families(context))
    primary = vip.version if vip else next((version for _words, version in members), 4)
    others = [words for words, version in members if version != primary]
    if others:
        family, other = family_name(primary), family_name(10 - primary)
        found = f"{other} is mixed with the {family} VIP {vip or ''}: {', '.join(others[:SHOWN])}".replace("  ", " ")
        step = f"Use {family} for the VIP, nodes, pods and services. For dual-stack, list {family} first everywhere"
        hosts = [host for host in context.inputs.hosts.values() if f"{host.name} {host.node_ip}" in others]
        is_new = context.inputs.rules.changes_endpoint or any(context.is_new(host.name) for host in hosts)
        yield fatal("", "family", found, step) if is_new else _fixed_setting(context, "family", found, step)


def both_families(context: PreflightContext) -> Iterator[Finding]:
    """In a dual-stack cluster, every pod and every node has two addresses."""
    pods = {network.version for network in context.inputs.pod_networks}
    unserved = [network for network in context.inputs.service_networks if network.version not in pods]
    if pods and unserved and len(context.inputs.service_networks) > 1:
        found = f"kube_service_cidr has {unserved[0]}, but kube_pod_cidr has no {family_name(unserved[0].version)}"
        yield _fixed_setting(
            context,
            "family",
            f"{found} network",
            NextStep(
                SetVariable("kube_pod_cidr").saying("Add one to kube_pod_cidr"),
                OR,
                ", or ",
                SetVariable("kube_service_cidr").saying(
                    "remove it from kube_service_cidr: no pod could back such a Service"
                ),
            ),
        )
    for host in context.inputs.hosts.values() if len(pods) > 1 else ():
        if host.is_kubernetes and host.node_ip and not host.second_ip:
            found = f"the pod network is dual-stack, but kube_node_ip is only {host.node_ip}"
            second = _second_address(context, host.name, host.node_ip) or "ADDRESS"
            step = NextStep(SetVariable("kube_node_ip", f"{host.node_ip},{second}", host.name))
            level = FATAL if context.is_new(host.name) else context.cluster_severity
            yield Finding(host.name, "family", level, found, step)


def _second_address(context: PreflightContext, name: str, address: str) -> str:
    """The address of the other family on the same interface, if there is only one."""
    node = context.nodes.get(name)
    own = node.interface_with(address) if node else None
    if node is None or own is None:
        return ""
    found = [
        entry.address
        for entry in node.addresses
        if entry.interface == own.interface
        and entry.network.version != own.network.version
        and not entry.network.is_link_local
        and entry.address != str(context.inputs.vip)
    ]
    return found[0] if len(found) == 1 else ""


def calico(context: PreflightContext) -> Iterator[Finding]:
    if context.inputs.cni == CALICO and any(network.version == 6 for network in context.inputs.pod_networks):
        found = "this collection configures Calico for IPv4 only"
        yield fatal(
            "",
            "family",
            found,
            NextStep(
                SetVariable("kube_cni"),
                " to flannel or cilium",
                OR,
                ", or supply a Calico manifest with kube_cni: manifest",
            ),
        )


def node_prefixes(context: PreflightContext, version: int) -> tuple[int, int]:
    """The node mask size as kubeadm reads it, and as the controller manager reads it."""
    flags, sizes = context.inputs.rules.controller_manager_args, SIZES[version]
    given = [int(flags[name]) if flags.get(name, "").isdigit() else 0 for name in sizes.flags]
    return given[0] or sizes.node, max(given) or sizes.node


def pod_network_size(context: PreflightContext) -> Iterator[Finding]:
    for network in context.inputs.pod_networks:
        yield from _pod_network_size(context, network)


def _pod_network_size(context: PreflightContext, pods: Network) -> Iterator[Finding]:
    count = sum(host.is_kubernetes for host in context.inputs.hosts.values())
    by_kubeadm, prefix = node_prefixes(context, pods.version)
    fits = 0 if pods.prefixlen > min(by_kubeadm, prefix) else 2 ** (prefix - pods.prefixlen)
    if fits < count:
        found = f"kube_pod_cidr {pods} has room for {fits} nodes (a /{prefix} each), but the inventory has {count}"
        # A pod network with its own allocator, such as Calico or Cilium, ignores the nodes' subnets.
        joining = context.inputs.cni != "none" and any(map(context.plan.joins, context.inputs.hosts))
        level = FATAL if joining else context.cluster_severity
        yield Finding("", "network-size", level, found, _room_step(context, pods, count))
    if by_kubeadm - pods.prefixlen > LARGEST_DIFFERENCE:
        found = f"kube_pod_cidr {pods} contains more than 65,536 /{by_kubeadm} subnets, which is too many for kubeadm"
        yield _fixed_setting(context, "network-size", found, "Use a smaller pod CIDR or larger per-node subnets")


def _pod_addresses(pods: Network, prefix: int) -> int:
    return max((1 << max(pods.max_prefixlen - prefix, 0)) - RESERVED_ADDRESSES, 0)


def _pod_limits(context: PreflightContext) -> dict[str, int]:
    """maxPods of each node, if pods get their addresses from the node's subnet. Calico has its own allocator."""
    hosts = () if context.inputs.cni == CALICO else context.kubernetes_hosts()
    return {host.name: context.kubelet_config(host.name)["maxPods"] for host, _node in hosts}


def _room_step(context: PreflightContext, pods: Network, nodes: int) -> str:
    """Smaller subnets are offered only together with the maxPods that fits them."""
    sizes, node_bits = SIZES[pods.version], (nodes - 1).bit_length()
    largest_prefix = min(node_prefixes(context, pods.version)[1] - node_bits, *node_prefixes(context, pods.version))
    larger = NextStep(SetVariable("kube_pod_cidr"), f" to a /{largest_prefix} or larger")
    prefix = pods.prefixlen + node_bits
    if prefix > sizes.largest_node:
        return larger
    addresses = _pod_addresses(pods, prefix)
    smaller = f", or use smaller subnets: kube_control_plane_controller_manager_args: {{{sizes.flags[0]}: {prefix}}}"
    if addresses < max(_pod_limits(context).values(), default=0):
        smaller += f" with kube_control_plane_kubelet_config: {{maxPods: {addresses}}}"
    return NextStep(larger, OR, smaller)


def pods_per_node(context: PreflightContext) -> Iterator[Finding]:
    """The scheduler fills a node up to maxPods, even if it has no address left. Only a warning: that can be lowered."""
    for pods in context.inputs.pod_networks:
        prefix = node_prefixes(context, pods.version)[1]
        addresses = _pod_addresses(pods, prefix)
        for name, limit in _pod_limits(context).items():
            if limit > addresses:
                found = (
                    f"maxPods is {limit}, but the node's /{prefix} has addresses for {addresses} pods. "
                    "Further pods would stay in ContainerCreating"
                )
                step = SetVariable("kubelet_config").saying(
                    f"Lower maxPods to {addresses} in kubelet_config, or wherever the inventory sets it"
                )
                yield warning(name, "max-pods", found, step)


def service_network_size(context: PreflightContext) -> Iterator[Finding]:
    for services in context.inputs.service_networks:
        sizes = SIZES[services.version]
        allowed = f"/{sizes.largest_services} to /{sizes.smallest_services}"
        if not sizes.largest_services <= services.prefixlen <= sizes.smallest_services:
            found = f"kube_service_cidr is {services}, but API servers accept only {allowed}"
            yield _fixed_setting(context, "network-size", found, f"Use a prefix length from {allowed}")


def default_routes(context: PreflightContext) -> Iterator[Finding]:
    """The kernel needs a route to a Service's address before kube-proxy translates it."""
    for host, node in context.kubernetes_hosts():
        for services in context.inputs.service_networks:
            if (node.default_route if services.version == 4 else node.ipv6_route) is False:
                kind = "default route" if services.version == 4 else "IPv6 default route"
                found = (
                    f"the host has no {kind}, so {context.inputs.cni} and other host processes cannot reach Services"
                )
                step = NextStep(Manual(f"Add one, or a route to kube_service_cidr {services} through any interface"))
                yield warning(host.name, "route", found, step)


def advertised_routes(context: PreflightContext) -> Iterator[Finding]:
    """Nodes forward pod traffic, and the kernel ignores router advertisements when forwarding is enabled."""
    if not any(network.version == 6 for network in context.inputs.pod_networks):
        return
    for host, node in context.hosts_with_facts():
        if node.advertised_route:
            found = (
                "its IPv6 default route comes from router advertisements, which the kernel ignores once forwarding "
                "is enabled"
            )
            sysctl = f"net.ipv6.conf.{node.advertised_route.replace('.', '/')}.accept_ra"
            yield warning(
                host.name,
                "route",
                found,
                NextStep(SetVariable("kube_host_sysctls"), f": {{{sysctl}: 2}}", OR, ", or configure a static route"),
            )


CHECKS: tuple[Check, ...] = (
    spelling,
    first_family,
    both_families,
    calico,
    pod_network_size,
    pods_per_node,
    service_network_size,
    default_routes,
    advertised_routes,
)
