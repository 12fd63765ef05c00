# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan what `site` does on each host, based on the host's current state. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ..cluster.api_responses import THE_VIP
from ..cluster.facts import NodeInfo, endpoint_change
from ..cluster.inputs import HostInputs, SiteInputs
from ..common.findings import FATAL, Finding, fatal, warning
from ..common.host_choice import best_host
from ..common.login_errors import login_step
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, WORKER
from ..common.next_steps import OR, AddHost, Manual, NextStep, Playbook, SetVariable
from ..common.report_rows import names
from ..common.urls import host_port
from ..common.x509 import same_ca
from ..host.stopped_pods import CHECK as STOPPED_PODS
from ..load_balancer.endpoint_change import second_endpoint
from ..load_balancer.vip import vrid
from . import damage
from . import evidence as ev
from .checks import check_facts, check_restore, check_resumed_restore, dead_cluster_step, is_elsewhere
from .etcd_actions import GONE, LEAVE
from .etcd_plan import EXTERNAL, SiteEtcdPlan, plan_external_etcd, plan_stacked_etcd, topology_of
from .evidence import Evidence
from .local_proxies import ProxyPlan, plan_proxies
from .node_actions import (
    INIT,
    JOIN_CONTROL_PLANE,
    JOIN_WORKER,
    KEEP,
    check_ca,
    control_plane_action,
    reset_step,
    worker_action,
)
from .prepared import awaiting_upgrade, is_prepared

NEW, EXISTING = "new", "existing"
ONLY_LB, ONLY_ETCD, UNREACHABLE = "lb", "etcd", "unreachable"
JOINING = (INIT, JOIN_CONTROL_PLANE, JOIN_WORKER)
HOSTS_SHOWN = 3


@dataclass(frozen=True)
class SitePlan:
    # NEW or EXISTING.
    state: str
    # The control plane that others join through. "" if the plan is refused.
    seed: str
    # The action of every host in the play.
    hosts: Mapping[str, str]
    ca_pem: str = ""
    # Control planes whose own API server responds.
    live: tuple[str, ...] = ()
    vip_responds: bool = False
    vrid: int | None = None
    # Addresses of all hosts in the inventory.
    node_ips: Mapping[str, str] = field(default_factory=dict)
    # Hosts that are nodes, but are in neither kube_control_plane nor kube_node.
    extra: tuple[str, ...] = ()
    # Hosts on which nothing has to be prepared, and those of them that are workers with nothing else to do.
    prepared: tuple[str, ...] = ()
    idle: tuple[str, ...] = ()
    # Workers in `prepared` that keep an older version through a restore.
    awaiting_upgrade: tuple[str, ...] = ()
    # Control planes whose join was interrupted after etcd had started there.
    resumes: tuple[str, ...] = ()
    etcd: SiteEtcdPlan = field(default_factory=SiteEtcdPlan)
    proxies: ProxyPlan = field(default_factory=ProxyPlan)
    # The other endpoint that the load balancers serve while change_endpoint is unfinished.
    second_endpoint: Mapping[str, Any] = field(default_factory=dict)
    # Machines outside the run that await their replacement.
    due: tuple[str, ...] = ()
    findings: tuple[Finding, ...] = ()

    def joins(self, host: str) -> bool:
        """Whether this run makes the host a node."""
        return self.hosts.get(host) in JOINING

    def as_dict(self) -> dict[str, Any]:
        return {
            "state": self.state,
            "seed": self.seed,
            "hosts": dict(self.hosts),
            "ca_pem": self.ca_pem or None,
            "live": list(self.live),
            "vip_live": self.vip_responds,
            "vrid": self.vrid,
            "second_endpoint": dict(self.second_endpoint),
            "node_ips": dict(self.node_ips),
            "extra": list(self.extra),
            "prepared": list(self.prepared),
            "idle": list(self.idle),
            "joined": sorted(name for name in self.hosts if self.joins(name)),
            "due": list(self.due),
            "resumes": list(self.resumes),
            **self.proxies.as_dict(),
            **self.etcd.as_dict(),
            # Addresses, because etcd does not know the name of a member that never started.
            "etcd_joining_addresses": [self.node_ips[name] for name in self.etcd.joining if name in self.node_ips],
        }


def _action_without_kubelet(host: HostInputs) -> str:
    return ONLY_ETCD if ETCD in host.groups else ONLY_LB if LOAD_BALANCER in host.groups else KEEP


def _refused(inputs: SiteInputs, nodes: Mapping[str, NodeInfo], findings: list[Finding]) -> SitePlan:
    """A plan that changes nothing."""
    hosts = {}
    for host in inputs.hosts.values():
        if host.in_play:
            action = KEEP if host.is_kubernetes else _action_without_kubelet(host)
            hosts[host.name] = action if host.name in nodes else UNREACHABLE
    return SitePlan(EXISTING, "", hosts, findings=tuple(findings))


def _evidence_text(evidence: Evidence, nodes: Mapping[str, NodeInfo]) -> str:
    lines = [f"{host}: {', '.join(words)}" for host, words in sorted(evidence.traces.items())]
    lines += [f"{host}: {', '.join(words)}" for host, words in sorted(evidence.etcd_traces.items())]
    lines += [f"{host}: {', '.join(ev.traces(nodes[host].kubernetes))}" for host in sorted(evidence.unfinished_inits)]
    more = f"; and {len(lines) - HOSTS_SHOWN} more hosts" if len(lines) > HOSTS_SHOWN else ""
    not_ready = [f"{names(evidence.api.not_ready)} responds but is not ready"] if evidence.api.not_ready else []
    return "; ".join(lines[:HOSTS_SHOWN] + not_ready) + more


def _host_to_continue(evidence: Evidence, nodes: Mapping[str, NodeInfo]) -> str:
    """The host on which an unfinished init is resumed. "" if several hosts have different ones."""
    marked = [name for name in evidence.unfinished_inits if nodes[name].kubernetes.marker == ev.INIT]
    cas = [nodes[name].kubernetes.ca_pem for name in evidence.unfinished_inits if nodes[name].kubernetes.ca_pem]
    if len(marked) > 1 or any(not same_ca(cas[0], other) for other in cas[1:]):
        return ""
    return marked[0] if marked else min(evidence.unfinished_inits)


def _check_unknown_hosts(inputs: SiteInputs, evidence: Evidence) -> list[Finding]:
    """Without a working API, a cluster may exist on any control plane that could not be checked."""
    findings = []
    for name in evidence.unknown:
        host = inputs.hosts[name]
        limit = f"the limit ({inputs.limit or '--limit'}) excludes it"
        why = "it does not respond" if host.in_play else limit
        step = (
            "Make it reachable, or remove it from the inventory"
            if host.in_play
            else NextStep("Run ", Playbook("site"), " without --limit")
        )
        if host.in_play and not host.unreachable:
            why, step = "its facts cannot be read", "Fix that problem first"
        step = login_step(host.problem) or step
        found = f"cannot check this host ({why}), so a cluster may already exist on it"
        findings.append(fatal(name, "evidence", found, step))
    return findings


def _new_cluster(inputs: SiteInputs, nodes: Mapping[str, NodeInfo], evidence: Evidence) -> SitePlan:
    restores = inputs.rules.restores
    findings = _check_unknown_hosts(inputs, evidence) + (check_restore(inputs, nodes, evidence) if restores else [])
    control_planes = inputs.names(CONTROL_PLANE)
    if not control_planes:
        findings.append(fatal("", "evidence", "kube_control_plane has no host", "Put 1, 3 or 5 hosts into it"))
    unfinished = evidence.unfinished_inits
    first = restores or (_host_to_continue(evidence, nodes) if unfinished else next(iter(control_planes), ""))
    if unfinished and not first:
        found = f"several hosts have an unfinished init: {_evidence_text(evidence, nodes)}"
        findings.append(
            fatal(
                "",
                "evidence",
                found,
                NextStep(Manual("Keep the right one, and reset the others"), ". ", reset_step("NAME")),
            )
        )
    if findings := findings or damage.check_new_cluster(first, nodes, evidence):
        return _refused(inputs, nodes, findings)
    hosts = {host.name: _new_cluster_action(host, first, nodes) for host in inputs.hosts.values() if host.in_play}
    if unfinished:
        found = f"an earlier init was interrupted here: {', '.join(ev.traces(nodes[first].kubernetes))}"
        findings.append(warning(first, "resume", found, "Nothing: this run continues it"))
    return SitePlan(NEW, first, hosts, damage.lasting_ca(nodes[first].kubernetes), findings=tuple(findings))


def _new_cluster_action(host: HostInputs, first: str, nodes: Mapping[str, NodeInfo]) -> str:
    if host.name not in nodes:
        return UNREACHABLE
    if host.name == first:
        return INIT
    if not host.is_kubernetes:
        return _action_without_kubelet(host)
    if nodes[host.name].kubernetes.has_kubelet_conf:
        return KEEP
    return JOIN_CONTROL_PLANE if CONTROL_PLANE in host.groups else JOIN_WORKER


def _running_control_plane(inputs: SiteInputs, nodes: Mapping[str, NodeInfo], live: frozenset[str]) -> str:
    """Preferably one in the play, with sound keys, and without an unfinished operation. Then the first by name."""
    running = sorted(name for name in inputs.names(CONTROL_PLANE) if name in live)
    idle = {name for name in running if name in nodes and not nodes[name].kubernetes.marker}
    sound = damage.with_sound_keys({name: nodes[name] for name in inputs.names(CONTROL_PLANE) if name in nodes})
    return best_host(running, nodes, sound, idle)


def _existing_cluster_action(
    host: HostInputs, nodes: Mapping[str, NodeInfo], evidence: Evidence, seed: str
) -> tuple[str, list[Finding]]:
    if host.name not in nodes:
        return UNREACHABLE, []
    if not host.is_kubernetes:
        return _action_without_kubelet(host), []
    node = nodes[host.name]
    action, findings = (
        control_plane_action(host, node, evidence.api.live)
        if CONTROL_PLANE in host.groups
        else worker_action(host, node)
    )
    return action, findings + check_ca(host, node.kubernetes, evidence.ca_pem, seed)


def _existing_cluster(inputs: SiteInputs, nodes: Mapping[str, NodeInfo], evidence: Evidence) -> SitePlan:
    seed = _running_control_plane(inputs, nodes, evidence.api.live)
    hosts, findings = {}, check_resumed_restore(inputs, evidence)
    for host in inputs.hosts.values():
        if host.in_play:
            hosts[host.name], new = _existing_cluster_action(host, nodes, evidence, seed)
            findings += new
    if evidence.api.vip_asked and not evidence.api.vip_responds and not inputs.rules.changes_endpoint:
        findings.append(_vip_fault(inputs, evidence, joins=bool(set(JOINING) & set(hosts.values()))))
    return SitePlan(EXISTING, seed, hosts, evidence.ca_pem, findings=tuple(findings))


def _vip_fault(inputs: SiteInputs, evidence: Evidence, *, joins: bool) -> Finding:
    live, balancers = (
        ", ".join(sorted(evidence.api.live)),
        ", ".join(inputs.names(LOAD_BALANCER)) or "the load balancers",
    )
    found = (
        f"nothing responds at the VIP {host_port(inputs.vip_host, inputs.api_port)}, but the API servers of {live} work"
    )
    step = "Nothing for this run, which uses the control plane nodes' own addresses"
    if joins and not inputs.local_proxy_port:
        step += ", and configures haproxy and keepalived before hosts join through the VIP"
    return warning("", "vip", found, f"{step}. Then check haproxy and keepalived on {balancers}")


def _unknown_cluster(inputs: SiteInputs, nodes: Mapping[str, NodeInfo], evidence: Evidence) -> SitePlan:
    vip = f"{THE_VIP} {host_port(inputs.vip_host, inputs.api_port)}"
    places = [vip if place == THE_VIP else place for place in sorted({*evidence.api.routes, *evidence.api.unlisted})]
    found = f"an API server responds at {names(places)}, but on no host of kube_control_plane"
    text = "; ".join(filter(None, [found, _evidence_text(evidence, nodes)]))
    other_cluster: str = NextStep(Manual("take that cluster's nodes out of the inventory"))
    if THE_VIP in evidence.api.routes:
        other_cluster = SetVariable("kube_vip").saying("choose another kube_vip")
    step = NextStep(
        AddHost("NAME", "kube_control_plane").saying(
            "Put a control plane node of that cluster into kube_control_plane"
        ),
        OR,
        ", or ",
        other_cluster,
    )
    return _refused(inputs, nodes, [fatal("", "evidence", text, step)])


def _dead_cluster(inputs: SiteInputs, nodes: Mapping[str, NodeInfo], evidence: Evidence) -> SitePlan:
    """Never start a second cluster in place of one that does not respond."""
    found = f"a cluster exists, but no API server responds. {_evidence_text(evidence, nodes)}"
    stopped = [
        fatal(name, STOPPED_PODS, pods.found, pods.next_step(name))
        for name, node in sorted(nodes.items())
        if (pods := node.kubernetes.stopped_pods).components
    ]
    if stopped:
        return _refused(inputs, nodes, stopped)
    step = dead_cluster_step(inputs, nodes, evidence)
    findings = [*damage.check_dead_cluster(inputs, nodes), fatal("", "evidence", found, step)]
    return _refused(inputs, nodes, findings + _check_unknown_hosts(inputs, evidence))


def _extra_nodes(inputs: SiteInputs, nodes: Mapping[str, NodeInfo]) -> tuple[str, ...]:
    return tuple(
        sorted(
            name
            for name in nodes
            if name in inputs.hosts and not inputs.hosts[name].is_kubernetes and nodes[name].kubernetes.has_kubelet_conf
        )
    )


def _resumes_join(action: str, node: NodeInfo) -> bool:
    facts = node.kubernetes
    return action == JOIN_CONTROL_PLANE and facts.marker == ev.JOIN and facts.etcd_data == "present"


def _plan_etcd(inputs: SiteInputs, nodes: Mapping[str, NodeInfo], plan: SitePlan, evidence: Evidence) -> SiteEtcdPlan:
    if topology_of(inputs) != EXTERNAL:
        seed = plan.seed if plan.state == EXISTING else ""
        return plan_stacked_etcd(inputs, nodes, seed, plan.resumes, joins=JOIN_CONTROL_PLANE in plan.hosts.values())
    if not plan.seed:
        # The plan is refused.
        return SiteEtcdPlan(EXTERNAL, {host.name: KEEP for host in inputs.members(ETCD) if host.name in nodes})
    return plan_external_etcd(inputs, nodes, can_bootstrap=plan.state == NEW and not evidence.api.live)


def _needs_no_preparation(
    inputs: SiteInputs, node: NodeInfo, etcd: SiteEtcdPlan, outdated_proxies: Collection[str]
) -> bool:
    """A stopped etcd service is started by preparing its host again. A leaving machine needs no preparation."""
    host, action = inputs.hosts[node.name], etcd.actions.get(node.name)
    needs_repair = (action == KEEP and node.etcd_stopped) or host.name in outdated_proxies
    is_current = is_prepared(host, node, has_proxy=inputs.has_proxy(host))
    return action in (LEAVE, GONE) or (is_current and not needs_repair)


def plan_site(inputs: SiteInputs, nodes: Mapping[str, NodeInfo]) -> SitePlan:
    """A new cluster is started only if no control plane shows that there is or was one."""
    evidence = ev.collect(inputs, nodes)
    if inputs.rules.restores or not evidence.exists or ev.is_unfinished_init(evidence, nodes):
        plan = _new_cluster(inputs, nodes, evidence)
    elif evidence.api.live:
        plan = _existing_cluster(inputs, nodes, evidence)
    else:
        plan = (_unknown_cluster if is_elsewhere(inputs, nodes, evidence) else _dead_cluster)(inputs, nodes, evidence)
    resumes = tuple(name for name in sorted(nodes) if _resumes_join(plan.hosts.get(name, ""), nodes[name]))
    plan = replace(plan, resumes=resumes)
    etcd = _plan_etcd(inputs, nodes, plan, evidence)
    proxies = plan_proxies(inputs, nodes, plan.ca_pem, evidence.api.live)
    outdated = set(proxies.outdated)
    older = awaiting_upgrade(inputs, nodes)
    current = [name for name in sorted(nodes) if _needs_no_preparation(inputs, nodes[name], etcd, outdated)]
    return replace(
        plan,
        etcd=etcd,
        proxies=proxies,
        live=tuple(sorted(evidence.api.live)),
        vip_responds=evidence.api.vip_responds,
        vrid=vrid(str(inputs.vip)) if inputs.vip else None,
        second_endpoint=second_endpoint(endpoint_change(nodes.values()), inputs.vip_host, inputs.api_port),
        node_ips={host.name: host.node_ip for host in inputs.hosts.values() if host.node_ip},
        extra=_extra_nodes(inputs, nodes),
        due=tuple(inputs.rules.due),
        prepared=tuple(sorted({*current, *older})),
        idle=tuple(name for name in current if plan.hosts.get(name) == KEEP and inputs.hosts[name].groups == {WORKER}),
        awaiting_upgrade=older,
        findings=plan.findings + etcd.findings + (*check_facts(inputs, nodes), *damage.check_etcd_ca(inputs, nodes)),
    )


def is_refused(plan: SitePlan) -> bool:
    return any(finding.level == FATAL for finding in plan.findings)
