# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan upgrade, rolling_restart and upgrade_containerd. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from typing import Any

from ..common.findings import Finding, fatal
from ..common.next_steps import OR, NextStep, Rerun, UnsetVariable
from ..common.report_rows import counted
from ..common.text_tables import host_list
from ..common.unchecked import mapping
from ..errors import InputError
from ..operation import checks as shared
from ..operation.checks import Snapshot
from ..operation.order import ROLL_GROUP, RollOptions, RollOrder
from ..operation.plan import OperationPlan, PlanTable
from ..operation.snapshot import CONTROL_PLANE, ETCD, WORKER
from ..releases.versions import REGISTRY, images
from . import kubeadm_checks
from .checks import UpgradeScope, check
from .node_checks import check_hosts, check_inventory
from .operations import NodeOperation
from .order import NodeToUpgrade, UpgradeOrder, UpgradeTarget, make_order

INTERRUPTED = "upgrade"


@dataclass(frozen=True)
class UpgradeRequest:
    operation: NodeOperation
    options: RollOptions = field(default_factory=RollOptions)
    # The tag of stacked etcd, or "" for the one that is pinned for the version.
    etcd_tag: str = ""
    image_repository: str = REGISTRY
    allow_deprecated: bool = False
    # The kubeadm preflight checks to ignore.
    ignored_checks: Collection[str] = ()


def plan_upgrade(snapshot: Snapshot, request: UpgradeRequest) -> OperationPlan:
    if snapshot.api.problem:
        return OperationPlan([*shared.check_api(snapshot), *map(shared.unreachable, snapshot.unreachable)])
    planner = _UpgradePlanner(snapshot, request)
    return OperationPlan(
        sorted(planner.findings()), planner.lines(), planner.groups(), planner.inputs(), planner.values()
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
    def __init__(self, snapshot: Snapshot, request: UpgradeRequest) -> None:
        self.snapshot, self.request = snapshot, request
        self.operation, self.options = request.operation, request.options
        self.version = request.operation.version
        external_etcd = not any(ETCD in machine.roles for machine in snapshot.having(CONTROL_PLANE))
        target = UpgradeTarget.of(self.version, external_etcd, request.etcd_tag)
        self.target = replace(target, restart_step=self.operation.STEP)
        self.nodes = nodes_to_upgrade(snapshot, self.operation.restarts(snapshot))
        self.order = make_order(self.nodes, self.target, snapshot.etcd, self.options.until, self.options.pools)
        self.drained = (*self.order.control_planes, *self.order.workers)
        self.running = sorted({node.api for node in self.nodes if node.api})
        self.cluster = _as_stored(snapshot, self.order)
        # CoreDNS and kube-proxy, if they are not at the target. They follow the last node.
        self.addons = () if self.order.later else kubeadm_checks.outdated_addons(self.cluster, self.version)
        self.upgraded_addons = self.addons if self.operation.CHANGES_VERSION else ()
        self.coredns_patch = kubeadm_checks.coredns_patch(self.cluster, self.upgraded_addons)
        self.has_work = bool(self.order.todo or self.addons)

    def findings(self) -> Iterator[Finding]:
        snapshot, request, order = self.snapshot, self.request, self.order
        scope = UpgradeScope(snapshot, self.nodes, self.target)
        yield from check(scope, self.operation.NOUN, allow_downtime=self.options.allow_downtime)
        yield from self._check_until()
        yield from self.operation.check(snapshot, order)
        if order.todo or order.later:
            yield from check_hosts(
                snapshot, self.operation, request.ignored_checks, allow_deprecated=request.allow_deprecated
            )
            yield from check_inventory(snapshot, self.operation)
            yield from shared.check_drains(snapshot, self.drained, self.options)
        if self.operation.CHANGES_VERSION and self.has_work:
            inventory = {machine.name for machine in snapshot.nodes}
            yield from kubeadm_checks.check_coredns(self.cluster, self.version)
            yield from kubeadm_checks.check_coredns_changes(self.cluster, self.version)
            yield from kubeadm_checks.check_other_nodes(self.cluster, inventory, self.version)

    def _check_until(self) -> Iterator[Finding]:
        until = self.options.until
        yield from shared.check_until(until, [node.name for node in self.nodes], [until])
        if until in self.order.later:
            found = f"roll_until is {until}, which roll_only leaves out"
            yield fatal(
                "",
                "pools",
                found,
                NextStep(
                    Rerun(roll_until="NODE").saying("Name a node in one of the selected pools"),
                    OR,
                    ", or ",
                    UnsetVariable("roll_until").saying("remove roll_until"),
                ),
            )

    def lines(self) -> list[str | PlanTable]:
        order, operation, pools = self.order, self.operation, self.options.pools
        title = operation.title(", ".join(self.running) or "unknown", self.target)
        nodes = f"{counted(len(order.control_planes), 'control plane')} and {counted(len(order.workers), 'worker')}"
        rows = [[step.node, step.before or "-", step.after or "-", step.does, step.left or "-"] for step in order.steps]
        lines: list[str | PlanTable] = [
            f"{title}: {nodes} to {operation.NOUN}, {len(order.done)} {operation.UNTOUCHED}, "
            f"{len(order.finishing)} to return to service, {len(order.later)} later.",
            PlanTable(["NODE", "FROM", "TO", "STEP", "STILL AVAILABLE"], rows),
            *pools.describe(order.workers, self.drained),
        ]
        if self.coredns_patch:
            kept = ", ".join(str(change["path"]).rpartition("/")[2] for change in self.coredns_patch)
            lines.append(f"CoreDNS keeps its {kept}.")
        if order.later:
            cause = "roll_until" if pools.only is None else "roll_only, roll_until"
            lines.append(f"Not in this run ({cause}): {host_list(order.later)}")
        return lines

    def groups(self) -> dict[str, Sequence[str]]:
        if not self.has_work:
            return {}
        order = self.order
        snapshot_host = self.snapshot.healthy_etcd_host() if order.control_planes else ""
        addons_host = self.snapshot.healthy_control_plane() if self.addons else ""
        others = [machine.name for machine in self.snapshot.nodes if machine.name not in order.todo]
        return {
            ROLL_GROUP: order.todo,
            "kube_upgrade_stage": self.drained,
            "kube_upgrade_control_plane": order.control_planes,
            "kube_upgrade_worker": order.workers,
            "kube_upgrade_nodes": [*order.todo, *others],
            "kube_upgrade_snapshot": [snapshot_host] if snapshot_host else [],
            "kube_upgrade_addons": [addons_host] if addons_host else [],
        }

    def inputs(self) -> dict[str, dict[str, Any]]:
        changing = set(self.drained)
        return {node.name: {"role": node.role, "changes": node.name in changing} for node in self.nodes}

    def values(self) -> dict[str, Any]:
        order, repository = self.order, self.request.image_repository
        return {
            **{name: list(value) for name, value in asdict(order).items()},
            "operation": self.operation.NAME,
            "runs_kubeadm": self.operation.RUNS_KUBEADM,
            "serial": RollOrder((*order.finishing, *order.control_planes), order.workers, self.options.pools).serial,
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
