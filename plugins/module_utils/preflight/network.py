# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks of networks and addresses: overlaps, nodes, load balancers, the VIP, VRRP, the API's address."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import asdict
from itertools import combinations
from typing import Any

from ..cluster.address_candidates import candidates, choose_one
from ..cluster.endpoint_host import MOVE_ENDPOINT
from ..cluster.facts import NodeInfo, endpoint_change, endpoint_of
from ..cluster.inputs import RIGHT_ADDRESS, HostInputs
from ..cluster.node_address import has_moved, joined_addresses, lost_addresses
from ..common.addresses import LOOPBACKS, Address, Network, is_address, overlap, parse_address, parse_network
from ..common.findings import Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER
from ..common.next_steps import OR, AddHost, NextStep, Playbook, SetVariable, Shell
from ..common.reversible import with_rollback
from ..common.urls import host_port
from ..load_balancer.endpoint_record import SWITCHING
from ..load_balancer.vip import interface_for, vrid
from ..site.plan import EXISTING
from .context import Check, PreflightContext
from .endpoint import own_endpoint

ADDRESSES_SHOWN = 4
CILIUM_POOL = "kube_cni_cilium_pod_cidr"
WITHOUT_SHARED_SUBNET = NextStep(
    ". If the machines share no subnet, leave kube_lb empty, and ",
    SetVariable("kube_local_proxy", True).saying("set kube_local_proxy: true"),
    " without a kube_vip, or use an external load balancer",
)
ANY_ADDRESS = ("0.0.0.0", "::", "*", *LOOPBACKS)  # noqa: S104 - compared with, not bound to


def _cluster_networks(context: PreflightContext) -> list[tuple[str, Network]]:
    found = {"kube_pod_cidr": context.inputs.pod_networks, "kube_service_cidr": context.inputs.service_networks}
    pools = {host.firewall.pods for host in context.inputs.hosts.values()} - {""}
    found[CILIUM_POOL] = tuple(parse_network(pool) for pool in pools)
    return [(name, network) for name, networks in found.items() for network in networks]


def overlaps(context: PreflightContext) -> Iterator[Finding]:
    """The pod and service CIDRs must not overlap each other, the VIP, or the nodes' addresses and subnets."""
    networks = _cluster_networks(context)
    for (one, first), (other, second) in combinations(networks, 2):
        if overlap(first, second):
            found = f"{one} {first} and {other} {second} overlap"
            is_accepted = context.is_established and CILIUM_POOL not in (one, other)
            yield _overlap("", found, "Choose networks that do not overlap", is_accepted=is_accepted)
    for name, network in networks:
        yield from _overlapping_addresses(context, name, network)


def _overlapping_addresses(context: PreflightContext, name: str, network: Network) -> Iterator[Finding]:
    """If the cluster's machines are already in the network, a new machine or VIP may be there too."""
    inputs, step, inside = context.inputs, f"Choose a different {name}", {}
    for host in inputs.hosts.values():
        own = (_node_overlap(one, context.nodes.get(host.name), network) for one in (host.node_ip, host.second_ip))
        if found := next(filter(None, own), ""):
            inside[host.name] = f"{found} overlaps {name} {network}"
    is_established = context.is_established and name != CILIUM_POOL
    nodes = [host for host in inside if inputs.hosts[host].is_kubernetes]
    is_shared = is_established and any(inputs.rules.restores or not context.is_new(host) for host in nodes)
    for host_name, found in inside.items():
        # Hosts with the same text share a row of the report.
        text = f"its network overlaps {name} {network}" if is_shared else found
        yield _overlap(host_name, text, step, is_accepted=is_shared)
    if inputs.vip and inputs.vip in network:
        is_accepted = is_shared or (is_established and not inputs.rules.changes_endpoint)
        yield _overlap("", f"kube_vip {inputs.vip} is in {name} {network}", step, is_accepted=is_accepted)


def _overlap(host: str, found: str, step: str, *, is_accepted: bool) -> Finding:
    if is_accepted:
        return warning(host, "overlap", found, "Make sure that no pod or Service gets an address that is in use")
    return fatal(host, "overlap", found, step)


def _node_overlap(address: str, node: NodeInfo | None, network: Network) -> str:
    if not address:
        return ""
    if parse_address(address) in network:
        return f"its address {address}"
    entry = node.interface_with(address) if node else None
    if entry and overlap(entry.network, network):
        return f"its network {entry.network} ({entry.interface})"
    return ""


def other_networks(context: PreflightContext) -> Iterator[Finding]:
    """A joining machine may have another interface in these networks, for example docker0 or an old cni0."""
    for host, node in context.kubernetes_hosts():
        if not context.plan.joins(host.name) or node.kubernetes.marker:
            continue
        for entry in node.addresses:
            overlapping = [name for name, network in _cluster_networks(context) if overlap(entry.network, network)]
            if overlapping and entry.address not in (host.node_ip, host.second_ip):
                found = f"{entry.interface} has {entry.address}/{entry.prefix}, which is in {' and '.join(overlapping)}"
                address = f"{entry.address}/{entry.prefix} dev {entry.interface}"
                step = NextStep("If the address is a leftover, remove it: ", Shell(f"ip address delete {address}"))
                yield warning(host.name, "overlap", found, with_rollback(step, Shell(f"ip address add {address}")))


def node_addresses(context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.hosts_with_facts():
        if not host.node_ip:
            continue
        if host.node_ip == str(context.inputs.vip) and host.name != own_endpoint(context):
            step: str = SetVariable("kube_vip").saying(
                "Choose an unused address for kube_vip. Only a single control plane node without kube_lb can use its "
                "node address"
            )
            if context.is_joined(host.name):
                step = NextStep(
                    "Remove the other hosts from kube_control_plane and kube_lb: this endpoint allows only one "
                    "control plane node",
                    OR,
                    ". ",
                    MOVE_ENDPOINT,
                )
            yield fatal(host.name, "node-ip", f"its address {host.node_ip} is the VIP", step)
            continue
        for address in (host.node_ip, host.second_ip):
            # A node that has lost its address gets more specific advice from running_cluster.addresses.
            if address and node.addresses and not node.interface_with(address) and address not in lost_addresses(node):
                own = _addresses_like(address, node)
                shown = ", ".join(own[:ADDRESSES_SHOWN]) + (" ..." if len(own) > ADDRESSES_SHOWN else "")
                found = (
                    f"{host.address_source} {address} is not on any of its interfaces "
                    f"({shown or 'no address in this IP family'})"
                )
                yield fatal(host.name, "node-ip", found, _other_address(context, host, node))


def _other_address(context: PreflightContext, host: HostInputs, node: NodeInfo) -> str:
    """Behind NAT, Ansible connects to an address that the machine does not have."""
    own = candidates(map(asdict, node.addresses), [context.inputs.vip_host])
    own = [one for one in own if one.network.version == parse_address(host.node_ip).version]
    if host.second_ip or not own or host.address_step != RIGHT_ADDRESS:
        return host.address_step
    return choose_one(host.name, own)


def kubelet_addresses(context: PreflightContext) -> Iterator[Finding]:
    """A kubelet that listens on one address needs the new one when its node moves or is replaced."""
    for host, node in context.kubernetes_hosts():
        given = context.kubelet_config(host.name).get("address", "")
        if not (host.node_ip and node.addresses and is_address(given)) or parse_address(given).is_unspecified:
            continue
        address = parse_address(given)
        is_gone = not (address.is_loopback or node.interface_with(str(address)))
        if str(address) not in (host.node_ip, host.second_ip) and (is_gone or str(address) in joined_addresses(node)):
            found = f"its kubelet would listen only on {address}, but its address is {host.node_ip}"
            step = SetVariable("kubelet_config").saying(f"Set address in its kubelet_config to {host.node_ip}")
            yield fatal(host.name, "kubelet", found, step)


def _addresses_like(address: str, node: NodeInfo) -> list[str]:
    """The host's addresses in the same IP family."""
    version = parse_address(address).version
    return [
        entry.address
        for entry in node.addresses
        if entry.interface != "lo" and entry.network.version == version and not entry.network.is_link_local
    ]


def load_balancers(context: PreflightContext) -> Iterator[Finding]:
    inputs, has_proxies = context.inputs, bool(context.inputs.local_proxy_port)
    if own_endpoint(context) or not inputs.vip_host:
        return
    names, served = inputs.names(LOAD_BALANCER), context.plan.vip_responds or inputs.rules.allow_no_lb or has_proxies
    if not names and not served:
        step: str = NextStep(
            AddHost("NAME", "kube_lb").saying("Put two hosts in kube_lb"),
            OR,
            ", or ",
            SetVariable("kube_preflight_allow_no_lb", True).saying("set kube_preflight_allow_no_lb"),
            " if you use an external load balancer",
        )
        yield fatal("", "lb", "kube_lb is empty, and nothing responds at the VIP", step)
    elif not names:
        step = "No action needed if you use an external load balancer. Otherwise put two hosts in kube_lb"
        yield warning("", "lb", "kube_lb is empty, so an external load balancer must serve the VIP", step)
    elif len(names) == 1:
        found = f"{names[0]} is the only load balancer: if it fails, the API is unreachable"
        found += " at the VIP" if has_proxies else ""
        yield warning("", "lb", found, AddHost("NAME", "kube_lb").saying("Put two hosts in kube_lb"))
    in_play = [name for name in names if context.inputs.hosts[name].in_play]
    if in_play and not any(name in context.nodes for name in in_play) and not context.plan.vip_responds:
        # Nodes with proxies can join and be repaired without the VIP.
        report = warning if has_proxies and context.plan.state == EXISTING else fatal
        yield report(
            "", "lb", f"no load balancer responds: {', '.join(in_play)}", "Make at least one of them reachable"
        )


def balancer_ports(context: PreflightContext) -> Iterator[Finding]:
    """HAProxy needs two ports, and on a control plane the API server needs another one."""
    for host in context.inputs.members(LOAD_BALANCER):
        if host.lb_health_port == context.inputs.api_port:
            found = f"haproxy would listen twice on {host.lb_health_port}"
            yield fatal(
                host.name,
                "lb",
                found,
                NextStep(SetVariable("kube_lb_health_port"), " to another port, for example 8405"),
            )
        if CONTROL_PLANE in host.groups and context.inputs.api_port == context.inputs.bind_port:
            found = f"haproxy and kube-apiserver would both listen on {context.inputs.api_port}"
            yield fatal(
                host.name, "lb", found, NextStep(SetVariable("kube_api_port"), " to another port, for example 8443")
            )


def vip_interface(context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.hosts_with_facts():
        if LOAD_BALANCER not in host.groups or context.inputs.vip is None or not node.addresses:
            continue
        rows: list[Mapping[str, Any]] = [
            {"interface": e.interface, "address": e.address, "prefix": e.prefix, "family": e.network.version}
            for e in node.addresses
        ]
        configured = context.inputs.vip_interface
        if configured and configured not in {entry.interface for entry in node.addresses}:
            yield fatal(
                host.name,
                "vip",
                f"the host has no interface {configured}",
                SetVariable("kube_vip_interface").saying("Correct kube_vip_interface"),
            )
        elif not interface_for(str(context.inputs.vip), rows):
            yield _outside_subnets(host.name, f"the VIP {context.inputs.vip} is not in any of its subnets", configured)


def _outside_subnets(host: str, found: str, interface: str) -> Finding:
    """keepalived announces the VIP only in the host's own network segment, and changes no route."""
    if interface:
        step = NextStep(
            "No action needed if all load balancers are in the VIP's network segment", OR, WITHOUT_SHARED_SUBNET
        )
        return warning(host, "vip", f"{found}, so it may be unreachable while this host holds it", step)
    step = NextStep(
        "Choose a VIP in the load balancers' subnet",
        OR,
        WITHOUT_SHARED_SUBNET,
        OR,
        ". If the VIP is in their network segment nevertheless, ",
        SetVariable("kube_vip_interface").saying("set kube_vip_interface"),
    )
    return fatal(host, "vip", found, step)


def foreign_vip(context: PreflightContext) -> Iterator[Finding]:
    """Only the load balancers may respond for the VIP."""
    balancers = context.inputs.names(LOAD_BALANCER)
    own = {mac for name in balancers if name in context.nodes for mac in context.nodes[name].macs}
    all_known = all(name in context.nodes for name in balancers)
    reported: set[str] = set()
    for _host, node in context.hosts_with_facts():
        if node.arp_address != str(context.inputs.vip) or node.arp_mac in own | reported:
            continue
        reported.add(node.arp_mac)
        found = (
            f"{node.arp_mac}, which is not a load balancer, is using the VIP {node.arp_address} (found by {node.name})"
        )
        if all_known:
            yield fatal(
                "",
                "vip",
                found,
                NextStep(
                    "Find that machine (with ip neigh, or on the switch) and change its address",
                    OR,
                    ", or ",
                    SetVariable("kube_vip").saying("choose a different kube_vip"),
                ),
            )
        else:
            unchecked = ", ".join(name for name in balancers if name not in context.nodes)
            yield warning(
                "",
                "vip",
                f"{found}; {unchecked} could not be checked",
                f"Make sure that this MAC address belongs to {unchecked}",
            )


def foreign_vrid(context: PreflightContext) -> Iterator[Finding]:
    balancers = context.inputs.members(LOAD_BALANCER)
    own = {host.node_ip for host in balancers}
    own |= {
        entry.address
        for host in balancers
        if host.name in context.nodes
        for entry in context.nodes[host.name].addresses
    }
    for host in balancers:
        number = host.vrid or (vrid(str(context.inputs.vip)) if context.inputs.vip else None)
        for peer in context.nodes[host.name].vrrp if host.name in context.nodes else ():
            # IPv4 and IPv6 have separate VRRP router ID spaces.
            if peer.vrid == number and peer.source not in own and _same_family(peer.source, context.inputs.vip):
                addresses = f" for {', '.join(peer.vips)}" if peer.vips else ""
                found = f"{peer.source} uses the same VRRP router ID {peer.vrid}{addresses} in this network segment"
                yield fatal(
                    host.name,
                    "vrid",
                    found,
                    NextStep("Choose a kube_vip with a different last octet", OR, ", or ", SetVariable("kube_lb_vrid")),
                )


def _same_family(source: str, vip: Address | None) -> bool:
    return vip is None or not is_address(source) or parse_address(source).version == vip.version


def api_address(context: PreflightContext) -> Iterator[Finding]:
    """Only change_endpoint moves the kubelets to another address."""
    inputs, change = context.inputs, endpoint_change(context.nodes.values())
    # change_endpoint can resume only after a lost cluster is restored, and the workers may use either endpoint.
    recorded = {(end.vip, end.port) for end in (change.previous, change.target)} if change else set()
    is_recorded = (str(inputs.vip), inputs.api_port) in recorded and change is not None and change.stage == SWITCHING
    direct = {(host.node_ip, inputs.bind_port) for host in inputs.members(CONTROL_PLANE)}
    # local_proxies.kubelet_servers checks the nodes of a cluster with proxies.
    for host, node in () if inputs.rules.changes_endpoint or inputs.local_proxy_port else context.kubernetes_hosts():
        server = node.kubernetes.kubelet_server
        if not context.is_joined(host.name) or not server or inputs.vip is None:
            continue
        address, port = endpoint_of(server)
        allowed = {(str(inputs.vip), inputs.api_port)}
        if CONTROL_PLANE in host.groups:
            allowed |= {(name, inputs.bind_port) for name in (host.node_ip, *LOOPBACKS, "localhost")}
            allowed |= {(name, inputs.bind_port) for name in joined_addresses(node)[:1]}
        elif address in LOOPBACKS:
            # running_cluster.local_proxies reports this.
            continue
        if (address, port) in direct - allowed and context.plan.vip_responds:
            found = f"its kubelet bypasses the endpoint, and depends on the API server at {host_port(address, port)}"
            yield warning(host.name, "endpoint", found, NextStep("Switch it over: ", Playbook("change_endpoint")))
        elif is_address(address) and (address, port) not in allowed | (recorded if is_recorded else set()):
            others = [(name, number) for name, number in sorted(allowed) if is_address(name) and name not in LOOPBACKS]
            configured = " or ".join(host_port(name, number) for name, number in others)
            found = f"its kubelet uses the API server at {host_port(address, port)}, but the inventory has {configured}"
            # The default port changes when the load balancers move onto the control planes, or off them.
            keep = SetVariable("kube_api_port", port) if address == str(inputs.vip) else None
            step = NextStep(
                keep or "Revert kube_vip, kube_api_port and kube_node_ip",
                OR,
                ". Or move the cluster to the new endpoint: ",
                Playbook("change_endpoint"),
            )
            yield fatal(host.name, "address-changed", found, step)


def api_listen_address(context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.joined_control_planes():
        for listener in node.listening:
            if listener.port != context.inputs.bind_port or listener.process not in (
                "kube-apiserver",
                "kube-apiserver"[:15],
            ):
                continue
            if listener.address not in (*ANY_ADDRESS, host.node_ip) and not has_moved(node, [host.node_ip]):
                found = f"its API server listens on {listener.address}, but kube_node_ip is {host.node_ip}"
                yield fatal(
                    host.name,
                    "address-changed",
                    found,
                    SetVariable("kube_node_ip", listener.address, host.name).saying(
                        f"Set kube_node_ip back to {listener.address}"
                    ),
                )


CHECKS: tuple[Check, ...] = (
    overlaps,
    other_networks,
    node_addresses,
    kubelet_addresses,
    load_balancers,
    balancer_ports,
    vip_interface,
    foreign_vip,
    foreign_vrid,
    api_address,
    api_listen_address,
)
