# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan an upgrade from the state of the hosts, the API, etcd and the load balancers. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from typing import Any

from ..common import text_tables as report
from ..common.commands import playbook_command
from ..common.findings import FATAL, Finding, fatal
from ..common.pools import Pools
from ..common.report_rows import counted
from ..common.unchecked import mapping
from ..common.version import known_version, parse_version
from ..errors import InputError
from ..etcd.cluster_status import parse_etcd_status
from ..etcd.quorum import Cluster
from ..kube.drain_findings import blocked
from ..kube.webhooks import webhook_findings
from ..releases.versions import REGISTRY, component, containerd_for, images
from ..site.facts import parse_kubernetes
from ..site.running_settings import parse_settings
from . import containerd
from .checks import BalancerStatus, ClusterUpgradeFacts, check
from .kubeadm_checks import (
    check_coredns,
    check_coredns_changes,
    check_other_nodes,
    coredns_patch,
    outdated_addons,
    updated_objects,
    with_own_dns,
)
from .order import CONTROL_PLANE, RUNTIME, WORKER, NodeToUpgrade, UpgradeOrder, UpgradeTarget, make_order

INTERRUPTED = "upgrade"
UPGRADE, RESTART, CONTAINERD = "upgrade", "restart", "containerd"


@dataclass(frozen=True)
class UpgradeInputs:
    version: str
    control_planes: tuple[str, ...]
    workers: tuple[str, ...]
    # Each host's `node` result from node_info, or the reason why it has none.
    hosts: Mapping[str, Mapping[str, Any]]
    unreachable: Mapping[str, str]
    # The `cluster` result from cluster_info, plus `api_versions_by_node`.
    cluster: Mapping[str, Any]
    # The result of etcd_info.
    etcd: Mapping[str, Any]
    # Each load balancer's result from lb_backend.
    balancers: Mapping[str, Mapping[str, Any]]
    # The `blocked` result from kube_drain.
    drains: Sequence[Mapping[str, str]] = ()
    external_etcd: bool = False
    etcd_tag: str = ""
    policy: str = "fail"
    until: str = ""
    inventory: tuple[str, ...] = ()
    allow_downtime: bool = False
    # If true, no version changes, and the nodes in `restart` are restarted even though they are up to date.
    settings_only: bool = False
    restart: tuple[str, ...] = ()
    # One of these hosts takes a snapshot. If the list is empty, no snapshot is taken.
    etcd_hosts: tuple[str, ...] = ()
    image_repository: str = REGISTRY
    pools: Pools = field(default_factory=Pools)
    # With `settings_only`: whether the nodes are restarted for a new container runtime.
    runtime_only: bool = False
    # With `runtime_only`: the version of containerd, or "" for the one that is pinned for `version`.
    containerd: str = ""
    # The hosts whose inventory sets containerd_restrict_oom_score_adj.
    restricts_oom_score: tuple[str, ...] = ()

    @property
    def operation(self) -> str:
        return CONTAINERD if self.runtime_only else RESTART if self.settings_only else UPGRADE


@dataclass(frozen=True)
class UpgradePlan:
    order: UpgradeOrder
    findings: tuple[Finding, ...]
    nodes: tuple[NodeToUpgrade, ...]
    target: UpgradeTarget
    # CoreDNS and kube-proxy, if they are not at the target.
    addons: tuple[str, ...] = ()
    # The hosts that run cluster-wide steps, each with the group of its play.
    helpers: tuple[tuple[str, str], ...] = ()
    image_repository: str = REGISTRY
    # The objects that kubeadm will update, for a dry run.
    updates: tuple[Mapping[str, Any], ...] = ()
    pools: Pools = field(default_factory=Pools)
    operation: str = UPGRADE
    # The JSON patch that keeps the resources and the scheduling of CoreDNS.
    coredns_patch: tuple[Mapping[str, Any], ...] = ()
    # The version that upgrade_containerd installs.
    containerd: str = ""

    @property
    def running(self) -> list[str]:
        """The versions of the API servers."""
        return sorted({node.api for node in self.nodes if node.api})

    @property
    def is_fatal(self) -> bool:
        return any(item.level == FATAL for item in self.findings)

    def as_dict(self) -> dict[str, Any]:
        order = asdict(self.order)
        return {
            **{name: list(value) for name, value in order.items()},
            "operation": self.operation,
            "serial": self.pools.serial(self.order.workers),
            "first": self.order.first,
            "todo": list(self.order.todo),
            "members": play_groups(self.order),
            "helpers": [{"name": name, "groups": [group]} for name, group in self.helpers],
            "has_work": bool(self.order.todo or self.addons),
            "addons": list(self.addons),
            "coredns_patch": list(self.coredns_patch),
            "updates": list(self.updates),
            "target": self.target.version,
            "etcd_target": self.target.etcd,
            "containerd_target": self.containerd,
            "running": self.running,
            "old_images": {
                role: old_images(self.running, self.target.version, role, self.image_repository)
                for role in (CONTROL_PLANE, WORKER)
            },
            "before": versions(self.nodes),
        }


def play_groups(order: UpgradeOrder) -> list[dict[str, Any]]:
    """List the nodes in upgrade order, each with the groups of the plays that run on it."""
    groups = {name: ["kube_upgrade_finish"] for name in order.finishing}
    groups |= {name: ["kube_upgrade_stage", "kube_upgrade_control_plane"] for name in order.control_planes}
    groups |= {name: ["kube_upgrade_stage", "kube_upgrade_worker"] for name in order.workers}
    return [{"name": name, "groups": groups[name]} for name in order.todo]


def choose_helpers(
    inputs: UpgradeInputs, order: UpgradeOrder, etcd: Cluster, addons: Sequence[str]
) -> list[tuple[str, str]]:
    """Choose the host that takes the snapshot, and the one that upgrades the add-ons at the end."""
    helpers = []
    if order.control_planes and inputs.etcd_hosts:
        # A snapshot is heavy on disk and CPU. Every write goes through the leader, so a follower is preferred.
        followers = [member.name for member in etcd.voters if member.healthy and not member.leader]
        candidates = [name for name in followers if name in inputs.etcd_hosts]
        candidates += [name for name in inputs.etcd_hosts if name in inputs.hosts]
        helpers.append(((candidates or inputs.etcd_hosts)[0], "kube_upgrade_snapshot"))
    control_planes = [name for name in inputs.control_planes if name not in order.later]
    return helpers + ([(control_planes[0], "kube_upgrade_addons")] if addons else [])


def old_images(running: Sequence[str], target: str, role: str, repository: str) -> list[str]:
    """The images that a node no longer needs after the upgrade. Images of unknown versions are kept."""

    def needed(version: str) -> list[str]:
        try:
            return images(version, role == CONTROL_PLANE, repository)
        except InputError:
            return []

    found = dict.fromkeys(image for version in running if version != target for image in needed(version))
    return [image for image in found if image not in needed(target)]


def versions(nodes: Sequence[NodeToUpgrade]) -> dict[str, dict[str, str]]:
    """The versions that run on each node, for the upgrade record."""
    return {
        node.name: {"kubelet": node.kubelet, **{name: str(image) for name, image in sorted(node.images.items())}}
        for node in nodes
    }


def nodes_to_upgrade(inputs: UpgradeInputs) -> tuple[NodeToUpgrade, ...]:
    """The nodes of the cluster that are in the inventory."""
    in_cluster = {str(node["name"]): node for node in inputs.cluster.get("nodes") or []}
    versions_of = api_versions(inputs)
    out_of_service = {
        name: tuple(sorted(lb for lb, result in inputs.balancers.items() if _is_drained(result, name)))
        for name in inputs.control_planes
    }
    nodes = []
    for name in (*inputs.control_planes, *inputs.workers):
        if name not in in_cluster:
            continue
        facts = parse_kubernetes((inputs.hosts.get(name) or {}).get("kubernetes") or {})
        nodes.append(
            NodeToUpgrade(
                name=name,
                role=CONTROL_PLANE if name in inputs.control_planes else WORKER,
                kubelet=str(in_cluster[name].get("kubelet_version") or ""),
                images=facts.manifests,
                api=versions_of.get(name, ""),
                ready=bool(in_cluster[name].get("ready")),
                cordoned=bool(in_cluster[name].get("cordoned")),
                out_of_service=out_of_service.get(name, ()),
                interrupted=facts.marker == INTERRUPTED,
                restart=name in inputs.restart,
            )
        )
    return tuple(nodes)


def api_versions(inputs: UpgradeInputs) -> dict[str, str]:
    """The version that the API server on each control plane reports."""
    reported = inputs.cluster.get("api_versions_by_node") or {}
    return {str(name): str(version) for name, version in reported.items()}


def _is_drained(result: Mapping[str, Any], name: str) -> bool:
    """Whether the server was taken out of service on purpose, and not by a failed health check."""
    server = (result.get("servers") or {}).get(name) or {}
    return bool(server) and str(server.get("admin", "ready")) not in ("ready", "")


def balancer_status(inputs: UpgradeInputs) -> tuple[BalancerStatus, ...]:
    balancers = []
    for name, result in sorted(inputs.balancers.items()):
        servers = {str(server): bool(state.get("up")) for server, state in (result.get("servers") or {}).items()}
        problem = "" if servers else str(result.get("found") or result.get("msg") or "it was not queried")
        balancers.append(BalancerStatus(name, servers, problem))
    return tuple(balancers)


def plan_upgrade(inputs: UpgradeInputs, host_findings: Sequence[Finding] = ()) -> UpgradePlan:
    """Plan the upgrade. `host_findings` come from the per-host checks and count only if there is work to do."""
    target = UpgradeTarget.of(inputs.version, inputs.external_etcd, inputs.etcd_tag)
    target = replace(target, restart_step=RUNTIME) if inputs.runtime_only else target
    nodes, etcd_status = nodes_to_upgrade(inputs), parse_etcd_status(inputs.etcd)
    etcd = Cluster(etcd_status.members) if etcd_status else Cluster(())
    known = {*(node.name for node in nodes), *inputs.unreachable}
    cluster = ClusterUpgradeFacts(
        nodes=nodes,
        target=target,
        etcd=etcd,
        etcd_problem="" if etcd_status else str(inputs.etcd.get("msg") or "no member was queried"),
        balancers=balancer_status(inputs),
        unreachable=inputs.unreachable,
        missing=tuple(name for name in (*inputs.control_planes, *inputs.workers) if name not in known),
        inventory=inputs.inventory,
        allow_downtime=inputs.allow_downtime,
    )
    order = make_order(nodes, target, etcd, inputs.until, inputs.pools)
    findings = [*_check_until(inputs, nodes), *_check_restarts(inputs, nodes), *check(cluster)]
    findings += [*_check_pools(inputs, order), *_check_containerd(inputs, nodes, order)]
    if order.todo or order.later:
        findings += [*host_findings, *blocked(inputs.drains, (*order.control_planes, *order.workers), inputs.policy)]
        findings += webhook_findings(inputs.cluster.get("blocking_webhooks") or ())
    inputs = _as_stored(inputs, order)
    addons = () if order.later else outdated_addons(inputs.cluster, inputs.version)
    findings += _check_for_kubeadm(inputs, order, addons)
    updates = updated_objects(
        inputs.cluster,
        inputs.version,
        () if inputs.settings_only else addons,
        stores_configuration=bool(order.control_planes),
    )
    helpers = tuple(choose_helpers(inputs, order, etcd, addons))
    return UpgradePlan(
        order,
        tuple(sorted(findings)),
        nodes,
        target,
        addons,
        helpers,
        inputs.image_repository,
        tuple(updates),
        pools=inputs.pools,
        operation=inputs.operation,
        coredns_patch=() if inputs.settings_only else tuple(coredns_patch(inputs.cluster, addons)),
        containerd=containerd_for(inputs.version, inputs.containerd) if inputs.runtime_only else "",
    )


def _runtime(inputs: UpgradeInputs, node: NodeToUpgrade) -> containerd.NodeRuntime:
    facts = inputs.hosts.get(node.name) or {}
    lost = mapping(facts.get("upgrade")).get("containerd_lost_settings") or ()
    kept = (containerd.OOM_SETTING,) if node.name in inputs.restricts_oom_score else ()
    return containerd.NodeRuntime(
        node.name,
        known_version(mapping(facts.get("kubernetes")).get("containerd_version")),
        known_version(node.kubelet),
        tuple(str(name) for name in lost if name not in kept),
    )


def _check_containerd(inputs: UpgradeInputs, nodes: Sequence[NodeToUpgrade], order: UpgradeOrder) -> list[Finding]:
    findings: list[Finding] = []
    for node in (_runtime(inputs, node) for node in nodes if node.name in order.todo):
        if inputs.runtime_only:
            target = parse_version(containerd_for(inputs.version, inputs.containerd))
            findings += containerd.check_step(node, target, component(inputs.version, "containerd"), inputs.inventory)
            findings += containerd.check_settings(node)
        elif not inputs.settings_only:
            findings += containerd.check_minimum(node, parse_version(inputs.version), inputs.inventory)
    return findings


def _as_stored(inputs: UpgradeInputs, order: UpgradeOrder) -> UpgradeInputs:
    """The first control plane stores its configuration, and kubeadm then skips a CoreDNS that it disables."""
    settings = parse_settings(inputs.hosts.get(order.first) or {})
    if settings and mapping(settings.desired.cluster.get("dns")).get("disabled"):
        return replace(inputs, cluster=with_own_dns(inputs.cluster))
    return inputs


def _check_for_kubeadm(inputs: UpgradeInputs, order: UpgradeOrder, addons: Sequence[str]) -> list[Finding]:
    """A restart changes no version, so it needs neither check."""
    if inputs.settings_only or not (order.todo or addons):
        return []
    inventory = {*inputs.control_planes, *inputs.workers}
    return [
        *check_coredns(inputs.cluster, inputs.version),
        *check_coredns_changes(inputs.cluster, inputs.version),
        *check_other_nodes(inputs.cluster, inventory, inputs.version),
    ]


def _check_restarts(inputs: UpgradeInputs, nodes: Sequence[NodeToUpgrade]) -> list[Finding]:
    names = {node.name for node in nodes}
    findings = [
        fatal("", "restart", f'"{name}" is not a node of the cluster', f"Choose from {', '.join(sorted(names))}")
        for name in inputs.restart
        if name not in names
    ]
    for node in nodes if inputs.settings_only else ():
        other = {version for version in (node.api, node.kubelet) if version not in ("", inputs.version)}
        if other:
            found = f"it runs {', '.join(sorted(other))}, but kube_version is {inputs.version}"
            upgrade = playbook_command("upgrade", inventory=inputs.inventory, kube_version=inputs.version)
            step = f"Set kube_version to the running version, or upgrade: {upgrade}"
            findings.append(fatal(node.name, "restart", found, step))
    return findings


def _check_until(inputs: UpgradeInputs, nodes: Sequence[NodeToUpgrade]) -> list[Finding]:
    if not inputs.until or inputs.until in {node.name for node in nodes}:
        return []
    known = ", ".join(node.name for node in nodes)
    return [fatal("", "until", f'upgrade_until is "{inputs.until}", which is not a node', f"Use one of {known}")]


def _check_pools(inputs: UpgradeInputs, order: UpgradeOrder) -> list[Finding]:
    findings = []
    waiting = [name for name in order.later if name in inputs.control_planes]
    if waiting and order.workers and not inputs.settings_only:
        found = "roll_only leaves it out, but a kubelet must not be newer than any API server"
        findings.append(fatal(report.host_list(waiting), "pools", found, "Add kube_control_plane to roll_only"))
    if inputs.until in order.later:
        found = f"upgrade_until is {inputs.until}, which roll_only leaves out"
        findings.append(fatal("", "pools", found, "Name a node in one of the selected pools, or remove upgrade_until"))
    return findings


def _title(plan: UpgradePlan) -> str:
    target, running = plan.target, ", ".join(plan.running) or "unknown"
    if plan.operation == RESTART:
        return f"Rolling restart of Kubernetes {running}"
    if plan.operation == CONTAINERD:
        return f"Upgrade containerd to {plan.containerd}"
    return f"Upgrade {running} -> {target.version}" + (f", etcd {target.etcd}" if target.etcd else "")


def plan_text(plan: UpgradePlan, width: int = 120) -> str:
    """Format the plan for the operator."""
    order, title = plan.order, _title(plan)
    nodes = f"{counted(len(order.control_planes), 'control plane')} and {counted(len(order.workers), 'worker')}"
    verb, done = ("restart", "not selected") if plan.operation == RESTART else ("upgrade", "done")
    counts = (
        f"{nodes} to {verb}, "
        f"{len(order.done)} {done}, {len(order.finishing)} to return to service, {len(order.later)} later"
    )
    lines = [f"{title}: {counts}."]
    if order.steps:
        rows = [[s.node, s.before or "-", s.after or "-", s.does, s.left or "-"] for s in order.steps]
        lines += report.table(["NODE", "FROM", "TO", "STEP", "STILL AVAILABLE"], rows, width)
    lines += plan.pools.describe(order.workers, (*order.control_planes, *order.workers))
    if plan.coredns_patch:
        kept = ", ".join(str(change["path"]).rpartition("/")[2] for change in plan.coredns_patch)
        lines.append(f"CoreDNS keeps its {kept}.")
    if order.later:
        cause = "upgrade_until" if plan.pools.only is None else "roll_only, upgrade_until"
        lines.append(f"Not in this run ({cause}): {report.host_list(order.later)}")
    return "\n".join(lines)
