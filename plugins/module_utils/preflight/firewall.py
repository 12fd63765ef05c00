# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks of the hosts' firewalls, and the rules that the run adds to them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from ..cluster.facts import NodeInfo
from ..cluster.inputs import HostInputs
from ..common.findings import FATAL, WARNING, Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER
from ..common.next_steps import OR, THIS_HOST, Manual, NextStep, Playbook, SetVariable, Shell, join_steps
from ..firewall import ports as pt
from ..firewall import rules as rl
from ..firewall.commands import ahead_of, by_hand
from ..firewall.firewalld import REVERSE_PATH, STRICT_FORWARD, TRUSTED
from ..firewall.openings import Opening, Target, Verdict, evaluate, owned_openings, with_openings
from ..firewall.settings import CHECK, IGNORE, MANAGE, FirewallSettings
from ..pod_network import flannel
from ..pod_network.settings import CILIUM, FLANNEL
from ..site.etcd_plan import EXTERNAL
from ..site.plan import NEW
from .context import Check, PreflightContext

BLOCKERS_SHOWN = 3
# A role for the nodes' secondary addresses in a dual-stack cluster.
SECOND_NODES = "second nodes"


@dataclass(frozen=True)
class _Cluster:
    """Cluster-wide inputs to the firewall checks."""

    # Addresses by role, as in the port table.
    addresses: dict[str, tuple[str, ...]]
    # The network of each address.
    networks: dict[str, str]
    # The pod network and its CIDRs.
    provider: str
    pods: tuple[str, ...]
    # Ports by variable.
    ports: dict[str, int]
    # The add-ons' rows of the port table.
    addons: tuple[pt.Port, ...]
    # Differs from kube_api_port until change_endpoint has retired the previous port.
    second_api_port: int
    # The addresses of the machines that serve that endpoint. They may have left kube_lb.
    second_balancers: tuple[str, ...]


@dataclass(frozen=True)
class _Firewall:
    """A host's firewall as it will be after this run's changes."""

    host: HostInputs
    chains: tuple[rl.Chain, ...]
    needs: tuple[pt.Need, ...]
    target: Target
    # The needs that come from an add-on's ports for clients anywhere.
    public: tuple[pt.Need, ...]
    changes: tuple[Opening, ...] | None = None

    @cached_property
    def verdict(self) -> Verdict:
        """Whether the firewall allows the traffic that the cluster needs."""
        return evaluate(self.chains, self.needs, self.target)


def _cluster(context: PreflightContext, addons: Sequence[pt.Port]) -> _Cluster:
    hosts = [host for host in context.inputs.hosts.values() if host.node_ip]
    members = ETCD if context.plan.etcd.topology == EXTERNAL else CONTROL_PLANE
    roles = {
        pt.MACHINES: hosts,
        pt.NODES: [host for host in hosts if host.is_kubernetes],
        pt.CONTROL_PLANES: [host for host in hosts if CONTROL_PLANE in host.groups],
        pt.LOAD_BALANCERS: [host for host in hosts if LOAD_BALANCER in host.groups],
        pt.MEMBERS: [host for host in hosts if members in host.groups],
    }
    addresses = {role: tuple(host.node_ip for host in named) for role, named in roles.items()}
    addresses[pt.MONITORS] = context.inputs.monitors
    addresses[pt.PODS] = tuple(map(str, context.inputs.pod_networks[:1]))
    pods = tuple(map(str, context.inputs.pod_networks))
    ports = {"kube_api_port": context.inputs.api_port, "kube_api_bind_port": context.inputs.bind_port}
    second = tuple(host.second_ip for host in hosts if host.second_ip and host.is_kubernetes)
    addresses[SECOND_NODES] = second if len(pods) > 1 else ()
    networks = _networks(context, (*addresses[pt.MACHINES], *second))
    second_port = context.plan.second_endpoint.get("port") or context.inputs.api_port
    former = context.plan.second_endpoint.get("interfaces", ()) if context.inputs.local_proxy_port else ()
    balancers = tuple(host.node_ip for host in hosts if LOAD_BALANCER in host.groups or host.name in former)
    return _Cluster(addresses, networks, context.inputs.cni, pods, ports, tuple(addons), second_port, balancers)


def _tunnels_over(second_ip: str, settings: FirewallSettings, cluster: _Cluster) -> bool:
    """flannel has one tunnel per IP family. Cilium has one, over IPv4 by default, whichever family is primary."""
    is_underlay = bool(second_ip) and rl.network(second_ip).version == settings.underlay
    return cluster.provider == FLANNEL or (cluster.provider == CILIUM and is_underlay)


def _proxy_needs(host: HostInputs, cluster: _Cluster) -> Iterator[pt.Need]:
    """Cilium diverts the traffic of pods with L7 policies to the host's input hook, with its addresses unchanged."""
    if host.firewall.proxy and host.is_kubernetes:
        yield pt.Need(rl.PROXY, (0, 0), tuple(rl.EVERYWHERE[rl.network(one).version] for one in cluster.pods))


def _forwarded(host: HostInputs, interface: str, cluster: _Cluster) -> Iterator[rl.Traffic]:
    """Connections to pods that pass through a node: from its pods, from other pods and, unless tunneled, from nodes."""
    settings = host.firewall
    if not host.is_kubernetes:
        return
    nodes = {*cluster.addresses[pt.NODES], *cluster.addresses[SECOND_NODES]} - {host.node_ip, host.second_ip}
    for pods in cluster.pods:
        arrivals = _pod_interfaces(pods, settings) if cluster.provider == FLANNEL else ("",)
        yield from (rl.Traffic(pods, pods, one, "tcp", 9) for one in arrivals)
        if settings.routed:
            sources = [pods, *sorted(one for one in nodes if (":" in one) == (":" in pods))]
            yield from (rl.Traffic(one, pods, interface, "tcp", 9) for one in sources)
    if settings.pods:
        yield rl.Traffic(settings.pods, settings.pods, "", "tcp", 9)


def _pod_interfaces(pods: str, settings: FirewallSettings) -> tuple[str, ...]:
    """The interfaces of flannel on which traffic from pods arrives."""
    if settings.routed:
        return ("cni0",)
    names = flannel.DEVICES[flannel.WIREGUARD if pt.WIREGUARD in settings.features else flannel.VXLAN]
    return "cni0", names[":" in pods]


def _networks(context: PreflightContext, addresses: Iterable[str]) -> dict[str, str]:
    """The source to allow for each address: its subnet if private. Public subnets are shared, so only the address."""
    entries = [
        node.interface_with(address)
        for host, node in context.hosts_with_facts()
        for address in (host.node_ip, host.second_ip)
        if address
    ]
    known = sorted({str(entry.network) for entry in entries if entry and entry.network.is_private})
    return {address: next((one for one in known if rl.is_within(address, one)), address) for address in addresses}


def _firewalls(context: PreflightContext, addons: Sequence[pt.Port]) -> Iterator[_Firewall]:
    found = [(host, node) for host, node in context.hosts_with_facts() if node.firewall and host.node_ip]
    cluster = _cluster(context, addons) if found else None
    for host, node in found:
        if cluster and host.firewall.mode != IGNORE:
            yield _firewall(host, node, cluster)


def _addon_needs(host: HostInputs, cluster: _Cluster) -> Iterator[pt.Need]:
    """Nodes reach each other on their first addresses. Other clients may use either IP family."""
    anywhere = tuple(
        rl.EVERYWHERE[rl.network(address).version] for address in (host.node_ip, host.second_ip) if address
    )
    return pt.needs(host.node_ip, pt.Surroundings({**cluster.addresses, pt.ANYWHERE: anywhere}), cluster.addons)


def _firewall(host: HostInputs, node: NodeInfo, cluster: _Cluster) -> _Firewall:
    settings = host.firewall
    addresses, ports = {**cluster.addresses, pt.CLIENTS: settings.clients}, {**cluster.ports, **settings.ports}
    if settings.pods:
        addresses[pt.PODS] = (*addresses.get(pt.PODS, ()), settings.pods)
    direct = () if addresses[pt.LOAD_BALANCERS] else (pt.DIRECT_API,)
    around = pt.Surroundings(addresses, (*settings.features, *direct), ports)
    second = addresses[SECOND_NODES] if _tunnels_over(host.second_ip, settings, cluster) else ()
    tunnels = pt.Surroundings({pt.NODES: second}, settings.features, ports)
    addons = tuple(_addon_needs(host, cluster))
    public = tuple(need for need in addons if need.sources[0] in rl.EVERYWHERE.values())
    needs = (*pt.needs(host.node_ip, around), *pt.needs(host.second_ip, tunnels), *_proxy_needs(host, cluster), *addons)
    served = {**addresses, pt.LOAD_BALANCERS: cluster.second_balancers}
    previous = pt.needs(
        host.node_ip, pt.Surroundings(served, around.features, {**ports, "kube_api_port": cluster.second_api_port})
    )
    needs += tuple(need for need in previous if need not in needs)
    owned = owned_openings(node.firewall)

    def network_of(address: str) -> str:
        """Keep existing rules in place even if this run has no facts about some machine's subnet."""
        known = cluster.networks.get(address, address)
        if known != address or address not in cluster.networks:
            return known
        # A port that is open to everyone must not open the cluster's other ports to everyone.
        subnets = (one.source for one in owned if one.source and one.source not in rl.EVERYWHERE.values())
        wider = (subnet for subnet in subnets if rl.is_within(address, subnet))
        return next(wider, address)

    families = {0, *(rl.network(address).version for address in (host.node_ip, host.second_ip) if address)}
    relevant = tuple(chain for chain in node.firewall if chain.family in families)
    entry = node.interface_with(host.node_ip)
    interface = entry.interface if entry else ""
    target = Target(host.node_ip, interface, network_of, tuple(_forwarded(host, interface, cluster)))
    if settings.mode != MANAGE:
        return _Firewall(host, relevant, needs, target, public)
    # Pods stay trusted even if a policy now forwards their traffic, because they may use other ports of the host.
    pods = {traffic.destination for traffic in target.pods}
    kept = tuple(one for one in owned if one.place == TRUSTED and not one.protocol and one.source in pods)
    chains = with_openings((chain.without_owned() for chain in relevant), kept)
    lasting = [chain for chain in chains if chain.lasting]
    missing = evaluate(lasting, [need for need in needs if not need.by_hand], target, thorough=True).openings
    changes = (*kept, *missing) if {*kept, *missing} != set(owned) else None
    return _Firewall(host, with_openings(chains, missing), needs, target, public, changes)


def _is_new(context: PreflightContext, found: _Firewall) -> bool:
    return context.plan.state == NEW or context.is_new(found.host.name)


def _level(context: PreflightContext, found: _Firewall) -> str:
    """Fatal if the blocked traffic is to or from a joining machine. Existing nodes evidently work as they are."""
    # The user may have opened an add-on's public port to only some clients.
    public = [need for need in found.verdict.closed if need in found.public]
    if not found.verdict.pods_closed and len(public) == len(found.verdict.closed):
        return WARNING
    blocks_tunnel = found.verdict.pods_closed or any(
        need.protocol == "udp" and need not in found.public for need in found.verdict.closed
    )
    if _is_new(context, found) or (blocks_tunnel and context.inputs.rules.switches_backend):
        return FATAL
    joining = [host for host in context.inputs.hosts.values() if context.is_new(host.name)]
    new = {address for host in joining for address in (host.node_ip, host.second_ip)}
    theirs = [replace(need, sources=tuple(new & set(need.sources))) for need in found.needs]
    return FATAL if evaluate(found.chains, theirs, found.target).closed else WARNING


def _closed_ports(context: PreflightContext, firewalls: Iterable[_Firewall]) -> Iterator[Finding]:
    for found in firewalls:
        verdict = found.verdict
        programs = " and ".join(dict.fromkeys(chain.program for chain in found.chains))
        if verdict.closed or verdict.pods_closed:
            what = traffic_text(verdict.closed, verdict.pods_closed)
            text = f"its firewall ({programs}) blocks traffic that the cluster needs: {what}"
            yield Finding(found.host.name, "firewall", _level(context, found), text, _step(found, verdict))
        elif (verdict.unsure or verdict.pods_unsure) and _is_new(context, found):
            text = f"its firewall ({programs}) has rules that preflight cannot evaluate"
            goals = [f"the other machines can reach {traffic_text(verdict.unsure, ())}"] if verdict.unsure else []
            goals += [f"it forwards {traffic_text((), verdict.pods_unsure)}"] if verdict.pods_unsure else []
            yield warning(found.host.name, "firewall", text, f"Make sure that {', and that '.join(goals)}")


def traffic_text(needs: Sequence[pt.Need], pods: Sequence[rl.Traffic]) -> str:
    ports = ", ".join(dict.fromkeys(pt.port_text(need.protocol, need.ports) for need in needs))
    flows = ["traffic between pods" if one.source == one.destination else "traffic from nodes to pods" for one in pods]
    return " and ".join(filter(None, (ports, *dict.fromkeys(flows))))


def allow_step(verdict: Verdict, host: str = THIS_HOST) -> str:
    """How to allow the traffic manually."""
    where = f"as root on {host or 'the host'}: "
    steps = [NextStep(f"Run {where}", Shell(by_hand(verdict.openings), host))] if verdict.openings else []
    if {opening.program for opening in verdict.openings} & {rl.NFTABLES, rl.IPTABLES, rl.IP6TABLES}:
        steps[0] = NextStep(steps[0], " (and add the rules to your boot-time ruleset)")
    if verdict.overruled:
        names = "; ".join(list(dict.fromkeys(rule.text for rule in verdict.blockers))[:BLOCKERS_SHOWN])
        command = ahead_of(verdict.blockers, verdict.overruled)
        change = Manual(f"Change what takes precedence over the collection's rules ({names})")
        steps.insert(
            0, NextStep(change, OR, f", or run {where}", Shell(command, host)) if command else NextStep(change)
        )
    return join_steps(" Then: ", steps)


def _step(found: _Firewall, verdict: Verdict) -> str:
    if found.host.firewall.mode != MANAGE and all(chain.lasting for chain in found.chains) and not verdict.overruled:
        return NextStep(
            SetVariable("kube_host_firewall", "manage"),
            " to have this run open the ports",
            OR,
            ". Or: ",
            allow_step(verdict),
        )
    return allow_step(verdict)


def _global_settings(context: PreflightContext, firewalls: Iterable[_Firewall]) -> Iterator[Finding]:
    """firewalld applies these settings before any zone, so no rule can help."""
    has_ipv6 = any(network.version == 6 for network in context.inputs.pod_networks)
    for found in (one for one in firewalls if one.host.is_kubernetes):
        for setting in dict.fromkeys(one for chain in found.chains for one in chain.settings):
            name, level = setting.partition("=")[0], FATAL if _is_new(context, found) else WARNING
            if name == REVERSE_PATH and has_ipv6:
                # Packets from Cilium's pods arrive on another interface than the one that their route uses.
                is_certain = context.inputs.cni == CILIUM
                effect = f"{'drops' if is_certain else 'can drop'} IPv6 packets from pods"
                level = level if is_certain else WARNING
            elif name == STRICT_FORWARD and found.host.firewall.kube_proxy:
                effect = "rejects connections to Services"
            else:
                continue
            step = NextStep(
                Manual(f"Set {name}=no in /etc/firewalld/firewalld.conf"), ", and run ", Shell("firewall-cmd --reload")
            )
            yield Finding(found.host.name, "firewall", level, f"firewalld has {setting}, which {effect}", step)


def _controller(context: PreflightContext, firewalls: Iterable[_Firewall]) -> Iterator[Finding]:
    """Check that the controller can reach the API, for kubectl and the modules that run there."""
    if context.inputs.api_via != "localhost":
        return
    balanced = bool(context.inputs.names(LOAD_BALANCER))
    group, port = (LOAD_BALANCER, context.inputs.api_port) if balanced else (CONTROL_PLANE, context.inputs.bind_port)
    for found in firewalls:
        address = context.nodes[found.host.name].controller
        if group not in found.host.groups or not address or (":" in address) != (":" in found.host.node_ip):
            continue
        # The rules for the cluster's machines may already cover the controller.
        opened = with_openings(found.chains, found.verdict.openings)
        need = pt.Need("tcp", (port, port), (address,))
        verdict = evaluate(opened, [need], replace(found.target, pods=()))
        if verdict.closed:
            text = f"its firewall blocks the Ansible host ({address}) from reaching the API on port {port}"
            step = allow_step(verdict)
            if all(chain.lasting for chain in found.chains) and not verdict.overruled:
                add = SetVariable("kube_host_firewall_clients").saying(f"Add {address} to kube_host_firewall_clients")
                manage = NextStep(step, OR, " Or: ", SetVariable("kube_host_firewall", "manage"), ". ", add)
                step = add if found.host.firewall.mode == MANAGE else manage
            yield warning(found.host.name, "firewall", text, step)


def outside_run(context: PreflightContext) -> Iterator[Finding]:
    """Hosts excluded from the run, as with --limit, get no rule for a machine that joins from a new subnet."""
    hosts = [host for host in context.inputs.hosts.values() if host.node_ip]
    outside = [host for host in hosts if host.is_kubernetes and not host.in_play]
    joining = [host for host in hosts if host.firewall.mode == MANAGE and context.plan.joins(host.name)]
    networks = _networks(context, [host.node_ip for host in hosts]) if outside and joining else {}
    for host in joining if outside else ():
        if not any(networks[other.node_ip] == networks[host.node_ip] for other in outside):
            found = f"the firewalls of {len(outside)} machines outside this run may block it"
            yield warning(
                host.name, "firewall", found, NextStep("Run ", Playbook("site"), " on all machines afterwards")
            )


def invalid_networks(context: PreflightContext) -> Iterator[Finding]:
    for host in context.inputs.hosts.values():
        for variable, one in host.firewall.invalid_networks:
            step = "Use CIDRs or addresses, such as 192.0.2.0/24 or 192.0.2.7"
            yield fatal(host.name, "input", f"{variable} has an invalid entry: {one[:60]!r}", step)


CHECKS: tuple[Check, ...] = (outside_run, invalid_networks)


def check_firewalls(
    context: PreflightContext, addons: Sequence[pt.Port] = ()
) -> tuple[list[Finding], dict[str, list[dict[str, Any]]]]:
    """Return the findings, and the full list of desired openings for each host whose rules must change."""
    firewalls = list(_firewalls(context, addons))
    openings = {
        found.host.name: [opening.as_dict() for opening in found.changes]
        for found in firewalls
        if found.changes is not None
    }
    return [
        *_closed_ports(context, firewalls),
        *_global_settings(context, firewalls),
        *_controller(context, firewalls),
    ], openings


def blocking_chains(context: PreflightContext) -> Iterator[tuple[str, rl.Chain, Verdict]]:
    """Each host and chain that blocks the cluster's traffic now, whatever kube_host_firewall would do about it."""
    cluster = _cluster(context, ())
    for host, node in context.hosts_with_facts():
        if node.firewall and host.node_ip:
            firewall = _firewall(replace(host, firewall=replace(host.firewall, mode=CHECK)), node, cluster)
            verdicts = ((chain, evaluate([chain], firewall.needs, firewall.target)) for chain in firewall.chains)
            yield from (
                (host.name, chain, verdict) for chain, verdict in verdicts if verdict.closed or verdict.pods_closed
            )
