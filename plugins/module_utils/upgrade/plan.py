# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan upgrade, rolling_restart and upgrade_containerd. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from typing import Any

from ..cluster.stored_settings import stored_etcd
from ..common.findings import Finding
from ..common.machine_roles import CONTROL_PLANE, ETCD, WORKER
from ..common.report_rows import counted
from ..common.unchecked import mapping
from ..common.version import known_version, parse_version
from ..errors import InputError
from ..operation import maintenance as parts
from ..operation.checks import Snapshot
from ..operation.duration import Pace
from ..operation.order import RollOptions
from ..operation.plan import OperationPlan, PlanTable
from ..operation.rolling import OwnPlan, plan_roll
from ..operation.schedule import Roll, Work
from ..releases.versions import REGISTRY, images
from . import kubeadm_checks
from .checks import UpgradeScope, advice, check
from .node_checks import check_hosts, check_inventory
from .operations import NodeOperation
from .order import TODO, NodeToUpgrade, UpgradeOrder, UpgradeTarget, order_of, state_of

INTERRUPTED = "upgrade"
# For the estimate: the change of one node, without its stability wait.
WORKER_SECONDS, CONTROL_PLANE_SECONDS = 15, 75


@dataclass(frozen=True)
class UpgradeRequest:
    operation: NodeOperation
    options: RollOptions = field(default_factory=RollOptions)
    # The tag of stacked etcd, and its version if there is no tag. Without either, it gets the pinned version.
    etcd_tag: str = ""
    etcd_version: str = ""
    # Whether that version is only the pinned one, which only an upgrade installs.
    is_etcd_pinned: bool = False
    image_repository: str = REGISTRY
    allow_deprecated: bool = False
    # The kubeadm preflight checks to ignore.
    ignored_checks: Collection[str] = ()
    # How long a control plane and a worker must stay healthy, for the estimate.
    stable_seconds: float = 15
    worker_stable_seconds: float = 5


def plan_upgrade(snapshot: Snapshot, request: UpgradeRequest) -> OperationPlan:
    operation = request.operation
    external_etcd = not any(ETCD in machine.roles for machine in snapshot.having(CONTROL_PLANE))
    etcd = request.etcd_tag or kept_etcd(snapshot, request) or request.etcd_version
    target = replace(UpgradeTarget.of(operation.version, external_etcd, etcd), restart_step=operation.STEP)
    nodes = nodes_to_upgrade(snapshot, operation.restarts(snapshot))
    scope = UpgradeScope(snapshot, nodes, target, has_etcd_tag=bool(request.etcd_tag))
    due = [snapshot.by_name[node.name] for node in scope.nodes if state_of(node, target) == TODO]
    work = _work(scope, request)
    if snapshot.api.problem:
        return plan_roll(snapshot, request.options, due, work=work).unless_refused()
    return plan_roll(
        snapshot, request.options, due, work=work, own_plan=lambda roll: _UpgradePlanner(scope, request, roll).plan()
    )


def kept_etcd(snapshot: Snapshot, request: UpgradeRequest) -> str:
    """The patch release that the cluster has stored, if it is older than the pinned one and this is no upgrade."""
    stored = stored_etcd(mapping(snapshot.api.report.get("cluster_configuration")))
    if not stored or not request.is_etcd_pinned or request.operation.CHANGES_VERSION:
        return ""
    pinned = parse_version(request.etcd_version)
    running = [known_version(member.version) or stored for member in snapshot.etcd.members]
    return str(stored) if stored.series == pinned.series and max(running, default=stored) <= stored < pinned else ""


def _work(scope: UpgradeScope, request: UpgradeRequest) -> Work:
    operation, names = request.operation, [machine.name for machine in scope.snapshot.nodes]
    nodes = scope.nodes
    if request.options.nodes is not None and not operation.HAS_TARGET:
        # If the operator has named others, a node that only waits for a restart returns to service as it is.
        nodes = tuple(replace(node, restart=False) for node in nodes)
    return Work(
        noun=operation.NOUN,
        # A load balancer keeps running, even on a node that is changed.
        stops=(parts.PODS, parts.KUBELET, parts.API_SERVER, *([parts.ETCD] if scope.target.etcd else [])),
        pace=Pace(WORKER_SECONDS + request.worker_stable_seconds, CONTROL_PLANE_SECONDS + request.stable_seconds),
        candidates=names,
        # The versions of every node are checked, and recorded at the end.
        needs=names,
        # A kubelet must not be newer than any API server.
        control_planes_first=operation.CHANGES_VERSION,
        interrupted={node.name: "its static pods are being changed" for node in scope.nodes if node.interrupted},
        half_changed={node.name for node in nodes if state_of(node, scope.target) == TODO},
    )


def nodes_to_upgrade(snapshot: Snapshot, restarts: Collection[str] = ()) -> tuple[NodeToUpgrade, ...]:
    """The nodes of the cluster that are in the inventory."""
    selected = set(restarts)
    return tuple(
        NodeToUpgrade(
            name=machine.name,
            role=CONTROL_PLANE if CONTROL_PLANE in machine.roles else WORKER,
            kubelet=machine.node.kubelet_version,
            images=machine.facts.kubernetes.manifests,
            api=snapshot.api.versions.get(machine.name, ""),
            ready=machine.node.ready,
            cordoned=machine.node.cordoned,
            out_of_service=snapshot.drained_on(machine.name),
            interrupted=machine.facts.kubernetes.marker == INTERRUPTED,
            restart=machine.name in selected,
        )
        for machine in snapshot.nodes
        if machine.node
    )


class _UpgradePlanner:
    def __init__(self, scope: UpgradeScope, request: UpgradeRequest, roll: Roll) -> None:
        snapshot = scope.snapshot
        self.scope, self.snapshot, self.request = scope, snapshot, request
        self.operation, self.version = request.operation, request.operation.version
        self.nodes, self.target = scope.nodes, scope.target
        roll = roll if self.operation.HAS_TARGET else replace(roll, left_out=())
        control_planes = [node.name for node in self.nodes if node.is_control_plane]
        leaves_haproxy = any(snapshot.maintenance(name).drain_on for name in control_planes)
        self.order = order_of(roll, self.nodes, replace(self.target, leaves_haproxy=leaves_haproxy), snapshot.etcd)
        self.drained = (*self.order.control_planes, *self.order.workers)
        self.running = sorted({node.api for node in self.nodes if node.api})
        self.cluster = _as_stored(snapshot, self.order)
        # CoreDNS and kube-proxy, if they are not at the target. They follow the last node.
        self.addons = () if self.order.later else kubeadm_checks.outdated_addons(self.cluster, self.version)
        self.upgraded_addons = self.addons if self.operation.CHANGES_VERSION else ()
        self.coredns_patch = kubeadm_checks.coredns_patch(self.cluster, self.upgraded_addons)
        self.has_work = bool(self.order.todo or self.addons)

    def plan(self) -> OwnPlan:
        return OwnPlan(
            list(self.findings()), self.lines(), self.groups(), self.inputs(), self.values(), advice=advice(self.scope)
        )

    def findings(self) -> Iterator[Finding]:
        snapshot, request, order = self.snapshot, self.request, self.order
        yield from check(self.scope)
        yield from self.operation.check(snapshot, order, request.options)
        if order.todo or order.later:
            yield from check_hosts(
                snapshot, self.operation, request.ignored_checks, allow_deprecated=request.allow_deprecated
            )
            yield from check_inventory(snapshot, self.operation)
        if self.operation.CHANGES_VERSION:
            yield from kubeadm_checks.check_kube_proxy(snapshot)
        if self.operation.CHANGES_VERSION and self.has_work:
            inventory = {machine.name for machine in snapshot.nodes}
            yield from kubeadm_checks.check_coredns(self.cluster, self.version)
            yield from kubeadm_checks.check_coredns_changes(self.cluster, self.version)
            yield from kubeadm_checks.check_other_nodes(self.cluster, inventory, self.version)

    def lines(self) -> list[str | PlanTable]:
        order, operation = self.order, self.operation
        title = operation.title(", ".join(self.running) or "unknown", self.target)
        nodes = (
            f"{counted(len(order.control_planes), 'control plane node')} and {counted(len(order.workers), 'worker')}"
        )
        rows = [[step.node, step.before or "-", step.after or "-", step.does, step.left or "-"] for step in order.steps]
        lines: list[str | PlanTable] = [
            f"{title}: {nodes} to {operation.NOUN}, {len(order.done)} {operation.UNTOUCHED}, "
            f"{len(order.finishing)} to return to service, {len(order.later)} later.",
            PlanTable(["NODE", "FROM", "TO", "STEP", "STILL AVAILABLE"], rows),
        ]
        if self.coredns_patch:
            kept = ", ".join(str(change["path"]).rpartition("/")[2] for change in self.coredns_patch)
            lines.append(f"CoreDNS keeps its {kept}.")
        return lines

    def groups(self) -> dict[str, Sequence[str]]:
        if not self.has_work:
            return {}
        order = self.order
        snapshot_host = self.snapshot.healthy_etcd_host() if order.control_planes else ""
        addons_host = self.snapshot.healthy_control_plane() if self.addons else ""
        return {
            "kube_upgrade_stage": self.drained,
            "kube_upgrade_control_plane": order.control_planes,
            "kube_upgrade_worker": order.workers,
            "kube_upgrade_nodes": list(
                dict.fromkeys([*order.todo, *(machine.name for machine in self.snapshot.nodes)])
            ),
            "kube_upgrade_snapshot": [snapshot_host] if snapshot_host else [],
            "kube_upgrade_addons": [addons_host] if addons_host else [],
        }

    def inputs(self) -> dict[str, dict[str, Any]]:
        machines = self.snapshot.by_name
        return {node.name: {"role": node.role, **self.operation.inputs(machines[node.name])} for node in self.nodes}

    def values(self) -> dict[str, Any]:
        order, repository = self.order, self.request.image_repository
        return {
            **{name: list(value) for name, value in asdict(order).items()},
            "operation": self.operation.NAME,
            "runs_kubeadm": self.operation.RUNS_KUBEADM,
            "first": order.first,
            "todo": list(order.todo),
            "has_work": self.has_work,
            "addons": list(self.addons),
            "coredns_patch": self.coredns_patch,
            # The objects that kubeadm will update, for a dry run.
            "updates": kubeadm_checks.updated_objects(
                self.cluster, self.version, self.upgraded_addons, stores_configuration=bool(order.control_planes)
            ),
            "target": self.version,
            "etcd_target": self.target.etcd,
            "kept_etcd": kept_etcd(self.snapshot, self.request),
            "containerd_target": self.operation.containerd_target,
            "running": self.running,
            "old_images": {
                role: old_images(self.running, self.version, role, repository) for role in (CONTROL_PLANE, WORKER)
            },
            "before": versions(self.nodes),
        }


def _as_stored(snapshot: Snapshot, order: UpgradeOrder) -> Mapping[str, Any]:
    """The first control plane stores its configuration, and kubeadm then skips a CoreDNS that it disables."""
    settings = snapshot.by_name[order.first].facts.settings if order.first else None
    if settings and mapping(settings.desired.cluster.get("dns")).get("disabled"):
        return kubeadm_checks.with_own_dns(snapshot.api.report)
    return snapshot.api.report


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
