# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the connections to test before machines join, and report those that the network filters. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ..cluster.inputs import HostInputs
from ..common.findings import Finding, fatal
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER
from ..common.next_steps import OR, THEN_RERUN, Manual, NextStep, SetVariable
from ..common.text_tables import host_list
from ..firewall import ports as pt
from ..firewall.settings import IGNORE
from ..site.etcd_plan import EXTERNAL
from .context import PreflightContext

# The names `source` and `target`, and the target's `address`, `protocol` and `port`.
Probe = Mapping[str, Any]
# The cluster cannot work without these. The VIP has its own check.
ESSENTIAL = [
    row
    for row in pt.TABLE
    if row.target != pt.LOAD_BALANCERS and (row.protocol == "udp" or row.feature in ("", pt.CALICO_BGP))
]


def _pairs(hosts: Sequence[HostInputs]) -> Iterator[tuple[HostInputs, HostInputs]]:
    """Each worker is paired with the few machines that are not workers, but with only one other worker."""
    hubs = [host for host in hosts if host.groups & {CONTROL_PLANE, ETCD, LOAD_BALANCER}]
    workers = [host for host in hosts if not host.groups & {CONTROL_PLANE, ETCD, LOAD_BALANCER}]
    for position, hub in enumerate(hubs, 1):
        yield from ((hub, other) for other in (*hubs[position:], *workers))
    yield from zip(workers, workers[1:])


def _probes(context: PreflightContext, source: HostInputs, target: HostInputs) -> Iterator[Probe]:
    members, pair = ETCD if context.plan.etcd.topology == EXTERNAL else CONTROL_PLANE, (source, target)
    addresses = {
        pt.MACHINES: [host.node_ip for host in pair if not host.is_etcd_machine],
        pt.NODES: [host.node_ip for host in pair if host.is_kubernetes],
        pt.CONTROL_PLANES: [host.node_ip for host in pair if CONTROL_PLANE in host.groups],
        pt.MEMBERS: [host.node_ip for host in pair if members in host.groups and not host.firewall.foreign_etcd],
    }
    ports = {"kube_api_bind_port": context.inputs.bind_port, **target.firewall.ports}
    needs = pt.needs(target.node_ip, pt.Surroundings(addresses, target.firewall.features, ports), ESSENTIAL)
    for protocol, port in sorted({(need.protocol, port) for need in needs for port in need.ports}):
        yield {
            "source": source.name,
            "target": target.name,
            "address": target.node_ip,
            "protocol": protocol,
            "port": port,
        }


def plan_probes(context: PreflightContext) -> dict[str, list[Probe]]:
    """By source. Only the connections to and from new machines are tested, or those of a new tunnel."""
    hosts = [host for host, _node in context.hosts_with_facts() if host.node_ip and host.firewall.mode != IGNORE]
    hosts = [host for host in hosts if host.name not in context.inputs.rules.due]
    new = {host.name for host in hosts if context.is_new(host.name) and (host.is_kubernetes or host.is_etcd_machine)}
    if context.inputs.rules.switches_backend:
        new = {host.name for host in hosts if context.is_joined(host.name)}
        hosts = [host for host in hosts if host.name in new]
    probes: dict[str, list[Probe]] = {}
    for one, other in _pairs(hosts) if new else ():
        if new & {one.name, other.name}:
            for probe in (*_probes(context, one, other), *_probes(context, other, one)):
                probes.setdefault(probe["source"], []).append(probe)
    return probes


def filtered_ports(lost: Sequence[Probe]) -> Finding:
    ports_by_route: dict[str, list[str]] = {}
    for port, protocol in sorted({(probe["port"], probe["protocol"]) for probe in lost}):
        same = [probe for probe in lost if (probe["port"], probe["protocol"]) == (port, protocol)]
        sources, targets = (host_list(sorted({probe[end] for probe in same})) for end in ("source", "target"))
        route = f"between {sources}" if sources == targets else f"from {sources} to {targets}"
        ports_by_route.setdefault(route, []).append(f"{port}/{protocol}")
    found = "; ".join(f"{', '.join(ports)} {route}" for route, ports in ports_by_route.items())
    step = NextStep(
        Manual("Allow these ports between the machines in your provider's security groups or firewall"),
        ", ",
        THEN_RERUN,
        OR,
        ". If a machine should use another network, ",
        SetVariable("kube_node_ip"),
    )
    return fatal("", "ports", f"these packets do not arrive: {found}", step)
