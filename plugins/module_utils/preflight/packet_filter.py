# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan each host's packet filter: whom it admits, and which hosts this run must update. Pure.

The filters remember every machine by name, and only a removal deletes one. An incomplete inventory, or a run that reads
only some hosts, therefore cannot lock a running machine out.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import asdict, dataclass, field, replace
from typing import Any

from ..cluster.address_candidates import candidates
from ..cluster.inputs import GROUP_NAMES, HostInputs
from ..common.findings import Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE, ETCD, WORKER
from ..common.next_steps import NextStep, Playbook
from ..common.text_tables import host_list
from ..firewall.packet_filter import Machines, PacketFilter, parse_filter
from ..pod_network.settings import FLANNEL
from ..site import exposure
from ..site.etcd_plan import EXTERNAL
from ..site.plan import EXISTING
from .context import PreflightContext

CHECK = "packet-filter"
PRESENT, UPDATED, ABSENT = "present", "updated", "absent"


@dataclass(frozen=True)
class FilterPlan:
    # The arguments of the module packet_filter, by host.
    changes: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    # The etcd members without whose update no member may join or move.
    required: tuple[str, ...] = ()
    # Hosts that are being removed. It does not matter if they are down.
    leaving: tuple[str, ...] = ()
    findings: tuple[Finding, ...] = ()
    # The hosts whose filter is in force already.
    active: Collection[str] = ()

    def as_dict(self) -> dict[str, Any]:
        return {"changes": dict(self.changes), "required": list(self.required), "leaving": list(self.leaving)}

    def describe(self) -> list[str]:
        texts = {
            PRESENT: "drop outside traffic to etcd, the kubelet and the pod network on {}",
            UPDATED: "update it on {}",
            ABSENT: "remove it from {}",
        }
        hosts: dict[str, list[str]] = {state: [] for state in texts}
        for name, change in sorted(self.changes.items()):
            hosts[UPDATED if change["state"] == PRESENT and name in self.active else change["state"]].append(name)
        parts = [texts[state].format(host_list(names)) for state, names in hosts.items() if names]
        return [f"Packet filter: {'; '.join(parts)}. Nothing restarts, and open connections stay."] if parts else []


def _is_filtered(host: HostInputs) -> bool:
    return bool(host.node_ip) and (host.is_kubernetes or ETCD in host.groups)


def _has_member(context: PreflightContext, host: HostInputs) -> bool:
    group = ETCD if context.plan.etcd.topology == EXTERNAL else CONTROL_PLANE
    return group in host.groups and not host.firewall.foreign_etcd


def _known_machines(context: PreflightContext) -> dict[str, set[str]]:
    """The control planes decide, because a worker may have missed a removal."""
    filters = {name: parse_filter(node.packet_filter.config) for name, node in context.nodes.items()}
    existing = {name: config for name, config in filters.items() if config}
    deciding = [name for name in existing if CONTROL_PLANE in context.inputs.hosts[name].groups] or existing
    known: dict[str, set[str]] = {}
    for config in {id(existing[name]): existing[name] for name in deciding}.values():
        for machine, addresses in config.machines.items():
            known.setdefault(machine, set()).update(addresses)
    return known


def _source_addresses(context: PreflightContext, host: HostInputs) -> Iterator[str]:
    """The kernel may send from any of a machine's addresses, and prefers a temporary one, which changes daily."""
    families = {":" in address for address in (host.node_ip, host.second_ip) if address}
    entries = [entry for entry in context.nodes[host.name].addresses if (":" in entry.address) in families]
    yield from (one.address for one in candidates(map(asdict, entries), [context.inputs.vip_host]))
    yield from (str(entry.network) for entry in entries if entry.temporary)


def _machines(context: PreflightContext, known: Mapping[str, set[str]]) -> dict[str, list[str]]:
    machines = dict(known)
    for host in filter(_is_filtered, context.inputs.hosts.values()):
        others = _source_addresses(context, host) if host.name in context.nodes else known.get(host.name, ())
        machines[host.name] = {host.node_ip, host.second_ip, *others} - {""}
    return {name: sorted(addresses) for name, addresses in machines.items()}


def _desired(context: PreflightContext, host: HostInputs, machines: Machines) -> PacketFilter:
    inputs, settings = context.inputs, host.firewall
    ports = {(protocol, port) for _name, protocol, port in exposure.node_ports(settings) if host.is_kubernetes}
    ports |= {(protocol, port) for _name, protocol, port in exposure.ETCD_PORTS if _has_member(context, host)}
    pods = [*map(str, inputs.pod_networks), *filter(None, [settings.pods])]
    # Other pod networks may translate addresses in eBPF, after which replies and published ports look like strangers.
    closes_networks = host.is_kubernetes and inputs.cni == FLANNEL
    # Switching flannel's backend then needs no change of the filter.
    ports |= {("udp", settings.flannel_port)} if closes_networks else set()
    return PacketFilter(
        machines,
        tcp=sorted(port for protocol, port in ports if protocol == "tcp"),
        udp=sorted(port for protocol, port in ports if protocol == "udp"),
        trusted=sorted({*settings.trusted, *inputs.monitors}),
        pods=pods if host.is_kubernetes else [],
        closed=list(map(str, (*inputs.pod_networks, *inputs.service_networks))) if closes_networks else [],
        is_routed=settings.routed,
    )


def _own_changes(context: PreflightContext, machines: Machines) -> Iterator[tuple[str, dict[str, Any]]]:
    """For the hosts whose facts were read."""
    texts: dict[str, str] = {}
    for host, node in context.hosts_with_facts():
        found = node.packet_filter
        if host.firewall.packet_filter and _is_filtered(host):
            desired = _desired(context, host, machines)
            # Serializing the machines for each host would grow with the square of the cluster.
            kind = replace(desired, machines={}).as_json()
            config = texts[kind] = texts.get(kind) or desired.as_json()
            if context.is_new(host.name) or not (found.config == config and found.is_loaded and found.is_enabled):
                yield host.name, {"state": PRESENT, "config": config}
        elif found.exists:
            yield host.name, {"state": ABSENT}


def _required(context: PreflightContext, arriving: Collection[str]) -> tuple[str, ...]:
    """A member that does not admit a new one could not vote for it, or follow it."""
    members = [host for host in context.inputs.hosts.values() if _has_member(context, host)]
    if context.plan.state != EXISTING or not any(host.name in arriving for host in members):
        return ()
    views = [node.etcd for node in context.nodes.values() if node.etcd]
    gone = {*context.plan.due, *context.inputs.etcd_remove, *context.plan.etcd.lost}
    required = []
    for host in members:
        is_listed_by_etcd = any(view.at(host.node_ip) for view in views)
        may_be_member = is_listed_by_etcd or not views
        if may_be_member and host.name not in gone:
            required.append(host.name)
    return tuple(required)


def _findings(
    context: PreflightContext, unlisted: Collection[str], arriving: Collection[str], others: Collection[str]
) -> Iterator[Finding]:
    if unlisted:
        found = f"the packet filters still admit {host_list(unlisted)}, which the inventory does not list"
        removal = Playbook("remove_node", nodes=",".join(sorted(unlisted)), check=True)
        yield warning("", CHECK, found, NextStep("List every running machine. For one that is gone: ", removal))
    excluded = [name for name in others if name in context.inputs.hosts and not context.inputs.hosts[name].in_play]
    joining = sorted(filter(context.is_new, arriving))
    if context.inputs.limit and context.plan.state == EXISTING and joining and excluded:
        found = f"the packet filters of {host_list(excluded)} must admit it, but the limit excludes them"
        step = NextStep("Instead, run ", Playbook("add_nodes", nodes=",".join(joining)))
        yield fatal(host_list(joining), CHECK, found, step)


def plan_filters(context: PreflightContext, groups: Mapping[str, Collection[str]]) -> FilterPlan:
    """groups: those of the whole inventory, which include the machines that this run removes."""
    hosts = context.inputs.hosts
    if not any(host.firewall.packet_filter for host, _node in context.hosts_with_facts()):
        return FilterPlan(dict(_own_changes(context, {})))
    known = _known_machines(context)
    machines = _machines(context, known)
    changes = dict(_own_changes(context, machines))
    listed = {name for role in (CONTROL_PLANE, WORKER, ETCD) for name in groups.get(GROUP_NAMES[role], ())}
    arriving = {name for name in context.nodes if name in machines and hosts[name].node_ip not in known.get(name, ())}
    # An interrupted run may have updated only the hosts that were read.
    joining = set(filter(context.is_new, machines))
    admitted = {name: own for name, own in machines.items() if name in joining or set(own) != known.get(name)}
    others = sorted(listed.difference(context.nodes, context.plan.due)) if admitted and (known or joining) else []
    changes |= {name: {"state": UPDATED, "admit": admitted} for name in others}
    required = _required(context, joining | (arriving if known else set()))
    findings = tuple(_findings(context, known.keys() - listed - hosts.keys(), arriving, others))
    active = {name for name, node in context.nodes.items() if node.packet_filter.is_loaded}
    return FilterPlan(changes, required, tuple(name for name in others if name not in hosts), findings, active)
