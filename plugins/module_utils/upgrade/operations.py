# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The operations that change the software of a node, and what sets each apart. Pure."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, ClassVar

from ..common.findings import Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE
from ..common.next_steps import OR, NextStep, Playbook, Rerun, SetVariable
from ..common.text_tables import host_list
from ..common.unchecked import mapping
from ..common.version import Version, known_version, parse_version
from ..operation.checks import Snapshot
from ..operation.order import RollOptions
from ..operation.snapshot import Machine
from ..releases.chosen_versions import CONTAINERD, RUNC, VARIABLES, Chosen, chosen_release
from ..releases.versions import component
from . import containerd
from .addons import addon_findings
from .order import RESTART, RUNTIME, UpgradeOrder, UpgradeTarget

RUNTIME_BINARIES = {CONTAINERD: ("containerd", "containerd-shim-runc-v2", "ctr"), RUNC: ("runc",)}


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

    def inputs(self, _machine: Machine) -> dict[str, Any]:
        """The values that only this operation's tasks need on a node."""
        return {}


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
    chosen: Chosen = field(default_factory=dict)
    # For the released step upgrade_plan, which names the nodes. None means the outdated ones.
    nodes: Sequence[str] | None = None
    # The hosts whose inventory sets containerd_restrict_oom_score_adj.
    restricts_oom_score: Collection[str] = ()
    # The components whose version the operator has typed for this run. Only these can replace a newer version.
    typed: Collection[str] = ()

    NAME = "containerd"
    STEP = RUNTIME
    RUNS_KUBEADM = False

    @cached_property
    def targets(self) -> dict[str, Version]:
        release = chosen_release(self.version, self.chosen)
        return {CONTAINERD: parse_version(release.containerd), RUNC: parse_version(release.runc)}

    @property
    def containerd_target(self) -> str:
        return str(self.targets[CONTAINERD])

    def title(self, _running: str, _target: UpgradeTarget) -> str:
        return f"Upgrade containerd to {self.targets[CONTAINERD]} and runc to {self.targets[RUNC]}"

    def restarts(self, snapshot: Snapshot) -> Collection[str]:
        if self.nodes is not None:
            return self.nodes
        return [machine.name for machine in snapshot.nodes if machine.report and self._is_outdated(machine)]

    def _keeps(self, machine: Machine, name: str) -> bool:
        installed = machine.facts.kubernetes.version_of(name)
        return containerd.is_kept(name, installed, self.targets[name], may_roll_back=name in self.typed)

    def _is_outdated(self, machine: Machine) -> bool:
        runc, installed = (machine.facts.kubernetes.version_of(name) for name in (RUNC, CONTAINERD))
        # A runc that reports no version may be a deliberate wrapper, so it is no reason to drain a node.
        if runc not in (None, self.targets[RUNC]) and not self._keeps(machine, RUNC):
            return True
        running = machine.node.runtime if machine.node else ""
        may_roll_back = CONTAINERD in self.typed
        return containerd.needs_upgrade(installed, self.targets[CONTAINERD], running, may_roll_back=may_roll_back)

    def inputs(self, machine: Machine) -> dict[str, Any]:
        changed = [name for name in self.targets if not self._keeps(machine, name)]
        return {
            "versions": {name: str(self.targets[name]) for name in changed},
            "binaries": [binary for name in changed for binary in RUNTIME_BINARIES[name]],
        }

    def check(self, snapshot: Snapshot, order: UpgradeOrder, _options: RollOptions) -> Iterator[Finding]:
        yield from _check_names(snapshot, self.nodes or ())
        yield from _check_version_stays(snapshot, self.version)
        pinned = component(self.version, CONTAINERD)
        for name in order.todo:
            kept = (containerd.OOM_SETTING,) if name in self.restricts_oom_score else ()
            runtime = _runtime(snapshot.by_name[name], kept)
            yield from containerd.check_step(runtime, self.targets[CONTAINERD], pinned)
            yield from containerd.check_settings(runtime)
        for name in self.targets:
            yield from self._check_newer_versions(snapshot, order, name)

    def _check_newer_versions(self, snapshot: Snapshot, order: UpgradeOrder, name: str) -> Iterator[Finding]:
        target = self.targets[name]
        nodes: dict[Version, list[Machine]] = {}
        for machine in snapshot.nodes:
            installed = machine.facts.kubernetes.version_of(name)
            if installed and installed > target and (self._keeps(machine, name) or machine.name in order.todo):
                nodes.setdefault(installed, []).append(machine)
        for installed, machines in nodes.items():
            hosts = host_list([machine.name for machine in machines])
            if self._keeps(machines[0], name):
                step = NextStep(SetVariable(VARIABLES[name], str(installed)), ", so that new nodes get it too")
                yield warning(hosts, name, f"{name} stays at {installed}, which is newer than {target}", step)
            else:
                step = NextStep(f"Remove -e {VARIABLES[name]} unless you want this")
                yield warning(hosts, name, f"{name} is rolled back from {installed} to {target}", step)


def _workers_too_early(control_planes: Collection[str], options: RollOptions) -> Finding:
    reason = "leaves it out, but a kubelet must not be newer than any API server"
    if options.nodes is None:
        step: str = SetVariable("roll_only").saying("Add kube_control_plane to roll_only")
        return fatal(host_list(control_planes), "pools", f"roll_only {reason}", step)
    step = NextStep("Upgrade the control plane nodes first: ", Rerun(nodes=",".join(sorted(control_planes))))
    return fatal(host_list(control_planes), "skew", f"the selection {reason}", step)


def _runtime(machine: Machine, kept_settings: Collection[str] = ()) -> containerd.NodeRuntime:
    lost = mapping(machine.report.get("upgrade")).get("containerd_lost_settings") or ()
    return containerd.NodeRuntime(
        machine.name,
        machine.facts.kubernetes.version_of(CONTAINERD),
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
