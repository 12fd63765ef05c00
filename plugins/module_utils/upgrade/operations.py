# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The operations that change the software of a node, and what sets each apart. Pure."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from typing import ClassVar

from ..common.findings import Finding, fatal
from ..common.next_steps import OR, NextStep, Playbook, Rerun, SetVariable
from ..common.text_tables import host_list
from ..common.unchecked import mapping
from ..common.version import known_version, parse_version
from ..operation.checks import Snapshot
from ..operation.order import RollOptions
from ..operation.snapshot import CONTROL_PLANE, Machine
from ..releases.versions import component, containerd_for
from . import containerd
from .addons import addon_findings
from .order import RESTART, RUNTIME, UpgradeOrder, UpgradeTarget


@dataclass(frozen=True)
class NodeOperation(ABC):
    # The Kubernetes version that every node runs afterwards.
    version: str

    # The name in the record of the run.
    NAME: ClassVar[str]
    # The words of the printed plan: the operation, and the state of a node that it leaves alone.
    NOUN: ClassVar[str] = "upgrade"
    UNTOUCHED: ClassVar[str] = "done"
    # The printed step for a node whose Kubernetes version stays the same.
    STEP: ClassVar[str] = RESTART
    CHANGES_VERSION: ClassVar[bool] = False
    RUNS_KUBEADM: ClassVar[bool] = True
    # Whether a node that the options leave out still needs this operation afterwards.
    HAS_TARGET: ClassVar[bool] = True

    @abstractmethod
    def title(self, running: str, target: UpgradeTarget) -> str:
        """The first words of the printed plan. running: the versions of the API servers."""

    @abstractmethod
    def restarts(self, snapshot: Snapshot) -> Collection[str]:
        """The nodes to process although they run `version`."""

    @abstractmethod
    def check(self, snapshot: Snapshot, order: UpgradeOrder, options: RollOptions) -> Iterator[Finding]:
        """The checks that only this operation needs."""

    @property
    def containerd_target(self) -> str:
        return ""


@dataclass(frozen=True)
class KubernetesUpgrade(NodeOperation):
    allow_unsupported_addons: bool = False

    NAME = "upgrade"
    CHANGES_VERSION = True

    def title(self, running: str, target: UpgradeTarget) -> str:
        return f"Upgrade {running} -> {target.version}" + (f", etcd {target.etcd}" if target.etcd else "")

    def restarts(self, _snapshot: Snapshot) -> Collection[str]:
        return ()

    def check(self, snapshot: Snapshot, order: UpgradeOrder, options: RollOptions) -> Iterator[Finding]:
        target = parse_version(self.version)
        for name in order.todo:
            yield from containerd.check_minimum(_runtime(snapshot.by_name[name]), target)
        waiting = set(order.later).intersection(snapshot.names(CONTROL_PLANE))
        if waiting and order.workers:
            yield _workers_too_early(waiting, options)
        if order.todo or order.later:
            running = snapshot.api.versions.values()
            yield from addon_findings(snapshot.workloads.addons, target, running, allowed=self.allow_unsupported_addons)


@dataclass(frozen=True)
class RollingRestart(NodeOperation):
    # For the released step upgrade_plan, which names the nodes. None means all.
    nodes: Sequence[str] | None = None

    NAME = NOUN = "restart"
    UNTOUCHED = "not selected"
    HAS_TARGET = False

    def title(self, running: str, _target: UpgradeTarget) -> str:
        return f"Rolling restart of Kubernetes {running}"

    def restarts(self, snapshot: Snapshot) -> Collection[str]:
        return [machine.name for machine in snapshot.nodes] if self.nodes is None else self.nodes

    def check(self, snapshot: Snapshot, _order: UpgradeOrder, _options: RollOptions) -> Iterator[Finding]:
        yield from _check_names(snapshot, self.nodes or ())
        yield from _check_version_stays(snapshot, self.version)


@dataclass(frozen=True)
class ContainerdUpgrade(NodeOperation):
    # The version to install, or "" for the one that is pinned for `version`.
    containerd: str = ""
    # For the released step upgrade_plan, which names the nodes. None means the outdated ones.
    nodes: Sequence[str] | None = None
    # The hosts whose inventory sets containerd_restrict_oom_score_adj.
    restricts_oom_score: Collection[str] = ()

    NAME = "containerd"
    STEP = RUNTIME
    RUNS_KUBEADM = False

    @property
    def containerd_target(self) -> str:
        return containerd_for(self.version, self.containerd)

    def title(self, _running: str, _target: UpgradeTarget) -> str:
        return f"Upgrade containerd to {self.containerd_target}"

    def restarts(self, snapshot: Snapshot) -> Collection[str]:
        if self.nodes is not None:
            return self.nodes
        return [machine.name for machine in snapshot.nodes if machine.report and self._is_outdated(machine)]

    def _is_outdated(self, machine: Machine) -> bool:
        installed = known_version(machine.facts.kubernetes.containerd_version)
        running = machine.node.runtime if machine.node else ""
        return containerd.needs_upgrade(installed, parse_version(self.containerd_target), running)

    def check(self, snapshot: Snapshot, order: UpgradeOrder, _options: RollOptions) -> Iterator[Finding]:
        yield from _check_names(snapshot, self.nodes or ())
        yield from _check_version_stays(snapshot, self.version)
        target, pinned = parse_version(self.containerd_target), component(self.version, "containerd")
        for name in order.todo:
            kept = (containerd.OOM_SETTING,) if name in self.restricts_oom_score else ()
            runtime = _runtime(snapshot.by_name[name], kept)
            yield from containerd.check_step(runtime, target, pinned)
            yield from containerd.check_settings(runtime)


def _workers_too_early(control_planes: Collection[str], options: RollOptions) -> Finding:
    reason = "leaves it out, but a kubelet must not be newer than any API server"
    if options.nodes is None:
        step: str = SetVariable("roll_only").saying("Add kube_control_plane to roll_only")
        return fatal(host_list(control_planes), "pools", f"roll_only {reason}", step)
    step = NextStep("Upgrade the control planes first: ", Rerun(nodes=",".join(sorted(control_planes))))
    return fatal(host_list(control_planes), "skew", f"the selection {reason}", step)


def _runtime(machine: Machine, kept_settings: Collection[str] = ()) -> containerd.NodeRuntime:
    lost = mapping(machine.report.get("upgrade")).get("containerd_lost_settings") or ()
    return containerd.NodeRuntime(
        machine.name,
        known_version(machine.facts.kubernetes.containerd_version),
        known_version(machine.node.kubelet_version if machine.node else ""),
        tuple(str(name) for name in lost if name not in kept_settings),
    )


def _check_names(snapshot: Snapshot, names: Sequence[str]) -> Iterator[Finding]:
    joined = {machine.name for machine in snapshot.nodes if machine.node}
    for name in (name for name in names if name not in joined):
        yield fatal("", "restart", f'"{name}" is not a node of the cluster', f"Choose from {', '.join(sorted(joined))}")


def _check_version_stays(snapshot: Snapshot, version: str) -> Iterator[Finding]:
    for machine in snapshot.nodes:
        running = {snapshot.api.versions.get(machine.name, ""), machine.node.kubelet_version} if machine.node else set()
        if other := running - {"", version}:
            found = f"it runs {', '.join(sorted(other))}, but kube_version is {version}"
            upgrade = Playbook("upgrade", kube_version=version)
            yield fatal(
                machine.name,
                "restart",
                found,
                NextStep(SetVariable("kube_version"), " to the running version", OR, ", or upgrade: ", upgrade),
            )
