# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan which external etcd machines bootstrap the cluster, join it or leave it. Pure.

If members exist, no machine bootstraps a second cluster. If data exists but no member responds, the run is refused,
unless the data comes from an unfinished bootstrap.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from ..cluster.facts import NodeInfo
from ..cluster.inputs import HostInputs, SiteInputs
from ..common.findings import Finding, fatal, warning
from ..common.host_choice import best_host
from ..common.machine_roles import CONTROL_PLANE, ETCD
from ..common.next_steps import THEN_RERUN, NextStep, Playbook
from ..common.x509 import same_ca
from ..etcd.cluster_status import EtcdStatus, client_url, peer_url
from ..etcd.split_findings import split_findings
from ..host.damaged_files import ETCD_CA
from .etcd_actions import (
    BOOTSTRAP,
    DATA,
    FIRST_START,
    GONE,
    JOIN,
    JOINING,
    KEEP,
    LEAVE,
    UNREACHABLE,
    member_action,
    removal_action,
)

NEW_MEMBER = (BOOTSTRAP, JOIN)
STACKED, EXTERNAL = "stacked", "external"
SWEEP_GROUP = "kube_site_etcd_sweep"
ETCD_ACTION_GROUPS = {
    BOOTSTRAP: "kube_site_etcd_bootstrap",
    JOIN: "kube_site_etcd_join",
    KEEP: "kube_site_etcd_keep",
    LEAVE: "kube_site_etcd_leave",
    GONE: "kube_site_etcd_gone",
    UNREACHABLE: "kube_site_etcd_unreachable",
}


@dataclass(frozen=True)
class SiteEtcdPlan:
    topology: str = STACKED
    # The action for every etcd machine in the play.
    actions: Mapping[str, str] = field(default_factory=dict)
    # The host that has etcd's CA, or creates it.
    ca_host: str = ""
    # A host whose etcd responds.
    reader: str = ""
    # Members that never started, and learners.
    unfinished: tuple[str, ...] = ()
    # Machines to remove, in order, and the peer URLs of those that do not respond.
    leave: tuple[str, ...] = ()
    lost: Mapping[str, str] = field(default_factory=dict)
    # Machines that stay, the leader last.
    order: tuple[str, ...] = ()
    # The peer URLs of all members of a new cluster.
    initial: Mapping[str, str] = field(default_factory=dict)
    # The client URLs of the current members, and of those at the end of the run.
    members: tuple[str, ...] = ()
    endpoints: tuple[str, ...] = ()
    # Control planes whose API server is configured with other endpoints.
    outdated: tuple[str, ...] = ()
    # The host that cleans up after interrupted joins before others join. "" if no cleanup is needed.
    cleanup_host: str = ""
    # Hosts on which an operation of an earlier run is still running, or whose join is resumed.
    joining: tuple[str, ...] = ()
    # restore_cluster starts the new members on a snapshot, so `site` does not start them.
    restored: bool = False
    findings: tuple[Finding, ...] = ()

    def describe(self, hosts: Mapping[str, str]) -> dict[str, str]:
        """The action of every host, including etcd machines, for the printed plan."""
        etcd = {name: f"etcd_{action}" for name, action in self.actions.items() if action != UNREACHABLE}
        return {name: etcd.get(name, action) for name, action in hosts.items()}

    def as_dict(self) -> dict[str, object]:
        return {
            "topology": self.topology,
            "etcd": dict(self.actions),
            "etcd_ca_host": self.ca_host,
            "etcd_reader": self.reader,
            "etcd_unfinished": list(self.unfinished),
            "etcd_leave": list(self.leave),
            "etcd_lost": dict(self.lost),
            "etcd_order": list(self.order),
            "etcd_initial": dict(self.initial),
            "etcd_members": list(self.members),
            "etcd_endpoints": list(self.endpoints),
            "etcd_outdated": list(self.outdated),
            "etcd_joining": list(self.joining),
            "etcd_groups": self.groups(),
        }

    def groups(self) -> dict[str, list[str]]:
        """The groups of each host for the etcd plays."""
        found: dict[str, list[str]] = {}
        has_new_members = not set(NEW_MEMBER).isdisjoint(self.actions.values())
        for name, action in () if self.restored else self.actions.items():
            begins = ["kube_site_etcd_begin"] if action in NEW_MEMBER else []
            makes_ca = ["kube_site_etcd_ca"] if name == self.ca_host and has_new_members else []
            # A leaving machine gets its group below, because a lost one cannot run any task.
            found[name] = [*begins, *makes_ca, *([] if action == LEAVE else [ETCD_ACTION_GROUPS[action]])]
        for name in self.leave:
            found[name].append(ETCD_ACTION_GROUPS[LEAVE])
        for name in self.outdated:
            found.setdefault(name, []).append("kube_site_etcd_outdated")
        for name in self.lost:
            found[name].append("kube_site_etcd_lost")
            found.setdefault(self.reader, []).append("kube_site_etcd_forget")
        if self.cleanup_host:
            found.setdefault(self.cleanup_host, []).append(SWEEP_GROUP)
        return {name: groups for name, groups in found.items() if groups}


def topology_of(inputs: SiteInputs) -> str:
    """External if the group etcd has a machine that is not a control plane."""
    machines = set(inputs.names(ETCD)) - set(inputs.names(CONTROL_PLANE))
    return EXTERNAL if machines else STACKED


def best_status(inputs: SiteInputs, nodes: Mapping[str, NodeInfo], group: str = ETCD) -> tuple[str, EtcdStatus | None]:
    """The host with the most reliable view of etcd: preferably one backed by a quorum, then the first by name."""
    found = [(not status.linearizable, name, status) for name in inputs.names(group)
             if name in nodes for status in [nodes[name].etcd] if status]  # fmt: skip
    if not found:
        return "", None
    _minority, name, status = min(found, key=lambda entry: entry[:2])
    return name, status


def etcd_traces(inputs: SiteInputs, nodes: Mapping[str, NodeInfo]) -> dict[str, tuple[str, ...]]:
    """Describe the traces of a cluster on the external etcd machines.

    An etcd that responds but has no Kubernetes objects does not count: a first run was interrupted. Neither does a
    member whose bootstrap is incomplete.
    """
    if topology_of(inputs) == STACKED:
        return {}
    _name, status = best_status(inputs, nodes)
    if status and status.empty:
        return {}
    return {
        host.name: (f"etcd data in {DATA}",)
        for host in inputs.members(ETCD)
        if host.name in nodes
        and nodes[host.name].kubernetes.etcd_data == "present"
        and nodes[host.name].kubernetes.etcd_initial != FIRST_START
    }


def _check_same_cluster(inputs: SiteInputs, nodes: Mapping[str, NodeInfo]) -> list[Finding]:
    clusters: dict[str, list[str]] = {}
    for name in sorted(inputs.names(ETCD)):
        status = nodes[name].etcd if name in nodes else None
        if status and status.cluster_id:
            clusters.setdefault(status.cluster_id, []).append(name)
    if len(clusters) < 2:
        return []
    text = "; ".join(f"{', '.join(names)}: cluster {cluster}" for cluster, names in clusters.items())
    step = "Keep only the machines of one cluster in the group etcd"
    return [fatal("", "etcd", f"the etcd machines belong to different clusters: {text}", step)]


def has_etcd_ca(node: NodeInfo) -> bool:
    return bool(node.kubernetes.etcd_ca_pem) and node.kubernetes.damaged.keys().isdisjoint(ETCD_CA)


def _ca_host(inputs: SiteInputs, nodes: Mapping[str, NodeInfo]) -> str:
    """A machine that has the CA, preferably with a running etcd. Without one, the machine that will create it."""
    names = [name for name in inputs.names(ETCD) if name in nodes and name not in inputs.etcd_remove]
    with_ca = {name for name in names if has_etcd_ca(nodes[name])}
    running = {name for name in names if nodes[name].etcd is not None}
    return best_host(sorted(names), with_ca, running)


def _check_cas(inputs: SiteInputs, nodes: Mapping[str, NodeInfo], ca_host: str) -> list[Finding]:
    ca_pem = nodes[ca_host].kubernetes.etcd_ca_pem if ca_host else ""
    findings = []
    for host in (*inputs.members(ETCD), *inputs.members(CONTROL_PLANE)):
        other = nodes[host.name].kubernetes.etcd_ca_pem if host.name in nodes else ""
        if ca_pem and other and not same_ca(other, ca_pem):
            found = f"the etcd CA in /etc/kubernetes/pki/etcd is not the same as on {ca_host}"
            step = (
                "Find out which cluster it belongs to. If it is not needed, move /etc/kubernetes/pki/etcd out of "
                "the way on this host"
            )
            findings.append(fatal(host.name, "foreign-etcd-ca", found, step))
    return findings


def _in_order(names: list[str], inputs: SiteInputs, status: EtcdStatus | None) -> tuple[str, ...]:
    """Unhealthy members first, the leader last."""

    def order(name: str) -> tuple[bool, bool, str]:
        member = status.at(inputs.hosts[name].node_ip) if status else None
        return bool(member and member.leader), bool(member and member.healthy), name

    return tuple(sorted(names, key=order))


def _outdated(inputs: SiteInputs, nodes: Mapping[str, NodeInfo], endpoints: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(
        sorted(
            name
            for name in inputs.names(CONTROL_PLANE)
            if name in nodes and endpoints
            for servers in [nodes[name].kubernetes.etcd_servers]
            if servers and not nodes[name].kubernetes.marker and set(servers) != set(endpoints)
        )
    )


def _is_voter(status: EtcdStatus | None, address: str) -> bool:
    member = status.at(address) if status else None
    return bool(member and member.name and not member.learner)


def _busy_hosts(nodes: Mapping[str, NodeInfo], resumes: Iterable[str]) -> tuple[str, ...]:
    return tuple(sorted({*resumes, *(name for name, node in nodes.items() if node.kubernetes.busy)}))


def _abandoned_joins(hosts: Sequence[HostInputs], status: EtcdStatus | None) -> list[Finding]:
    """Members that never started, and whose machine has left the inventory. No later join would remove them."""
    if status is None or not all(host.node_ip for host in hosts):
        return []
    listed = {peer_url(host.node_ip) for host in hosts}
    members = (member for member in status.members if not member.started and listed.isdisjoint(member.peer_urls))
    found = "the etcd member at {} never started, and its machine is not in the inventory"
    step = "Nothing: this run removes the member, unless its join is still running"
    return [warning("", "etcd", found.format(", ".join(member.peer_urls)), step) for member in members]


def plan_stacked_etcd(
    inputs: SiteInputs, nodes: Mapping[str, NodeInfo], seed: str, resumes: Iterable[str], *, joins: bool
) -> SiteEtcdPlan:
    """etcd on the control planes, where kubeadm manages its members.

    seed: a running control plane, or "". resumes: control planes whose join is resumed. joins: whether any joins.
    """
    _name, status = best_status(inputs, nodes, CONTROL_PLANE)
    findings = [
        fatal(
            name,
            "etcd-remove",
            "etcd runs on the control plane nodes",
            NextStep("Remove the control plane node with ", Playbook("remove_node", nodes="NAME")),
        )
        for name in inputs.etcd_remove
    ]
    findings += split_findings({name: nodes[name].etcd for name in inputs.names(CONTROL_PLANE) if name in nodes})
    unfinished = status.unfinished if status else ()
    abandoned = _abandoned_joins(inputs.members(CONTROL_PLANE), status) if seed in nodes else []
    findings += abandoned
    return SiteEtcdPlan(
        members=tuple(
            client_url(host.node_ip) for host in inputs.members(CONTROL_PLANE) if _is_voter(status, host.node_ip)
        ),
        unfinished=unfinished,
        cleanup_host=seed if abandoned or (unfinished and joins) else "",
        joining=_busy_hosts(nodes, resumes),
        findings=tuple(findings),
    )


def _member_urls(hosts: Sequence[HostInputs], actions: Mapping[str, str], status: EtcdStatus | None) -> tuple[str, ...]:
    """The client URLs of the hosts that are members after this run."""
    urls = []
    for host in hosts:
        is_planned = actions.get(host.name) in (*NEW_MEMBER, KEEP)
        is_listed_by_etcd = status and status.at(host.node_ip)
        if is_planned or is_listed_by_etcd:
            urls.append(client_url(host.node_ip))
    return tuple(urls)


def plan_external_etcd(inputs: SiteInputs, nodes: Mapping[str, NodeInfo], can_bootstrap: bool) -> SiteEtcdPlan:
    """can_bootstrap: nothing shows that there was a cluster before."""
    reader, status = best_status(inputs, nodes)
    ca_host = _ca_host(inputs, nodes)
    ca_pem = nodes[ca_host].kubernetes.etcd_ca_pem if ca_host else ""
    findings = _check_same_cluster(inputs, nodes) + _check_cas(inputs, nodes, ca_host)
    actions: dict[str, str] = {}
    for host in inputs.members(ETCD):
        node = nodes.get(host.name)
        new: list[Finding] = []
        if host.name in inputs.etcd_remove:
            actions[host.name], new = removal_action(host, node, status, ca_pem)
        elif inputs.rules.restores and node:
            # The restore plan has checked that any data comes from an interrupted restore.
            actions[host.name] = KEEP if node.etcd else BOOTSTRAP
        elif host.in_play:
            actions[host.name], new = member_action(host, node, status, can_bootstrap) if node else (UNREACHABLE, [])
        findings += new
    staying = [host for host in inputs.members(ETCD) if host.name not in inputs.etcd_remove]
    staying_by_name = sorted(staying, key=lambda host: host.name)
    endpoints = _member_urls(staying_by_name, actions, status)
    inventory_urls = tuple(client_url(host.node_ip) for host in staying_by_name)
    members = [name for name in sorted(actions) if actions[name] in (BOOTSTRAP, KEEP)]
    founders = members if BOOTSTRAP in actions.values() else []
    joining = [name for name, node in nodes.items() if node.kubernetes.etcd_initial == JOINING]
    leaving = [name for name, action in actions.items() if action == LEAVE]
    reachable_leaving = [name for name in leaving if name in nodes]
    lost = sorted(name for name in leaving if name not in nodes)
    reader = _reader(inputs, nodes, reader)
    unfinished = status.unfinished if status else ()
    abandoned = _abandoned_joins(inputs.members(ETCD), status) if reader else []
    findings += abandoned
    if leaving and not reader:
        step = NextStep("Start etcd on a machine that stays, ", THEN_RERUN)
        findings.append(fatal("", "etcd-remove", "etcd responds on no remaining machine", step))
    return SiteEtcdPlan(
        topology=EXTERNAL,
        actions=actions,
        ca_host=ca_host,
        reader=reader,
        unfinished=unfinished,
        cleanup_host=reader if abandoned or (unfinished and JOIN in actions.values()) else "",
        joining=_busy_hosts(nodes, joining),
        leave=_in_order(reachable_leaving, inputs, status),
        lost={name: peer_url(inputs.hosts[name].node_ip) for name in lost},
        order=_in_order([host.name for host in staying if host.name in nodes], inputs, status),
        initial={name: peer_url(inputs.hosts[name].node_ip) for name in founders},
        members=tuple(client_url(inputs.hosts[name].node_ip) for name in members),
        # Without any etcd machine in the play, the inventory is the only source for the members.
        endpoints=endpoints or inventory_urls,
        outdated=_outdated(inputs, nodes, endpoints),
        restored=bool(inputs.rules.restores),
        findings=tuple(findings),
    )


def _reader(inputs: SiteInputs, nodes: Mapping[str, NodeInfo], preferred: str) -> str:
    """A machine that stays and whose etcd responds."""
    staying = [name for name in sorted(inputs.names(ETCD)) if name in nodes and name not in inputs.etcd_remove]
    return best_host((name for name in staying if name == preferred or nodes[name].etcd), [preferred])
