# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the end of a restore: which control plane the cluster's objects must match, and the pod network. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..common.next_steps import OR, THEN_RERUN, NextStep, Playbook, SetVariable, Shell
from ..common.report_rows import names
from ..common.version import known_version
from ..errors import RefusedError
from ..pod_network.running import RunningNetworks, parse_networks
from ..pod_network.settings import CILIUM, FLANNEL


@dataclass(frozen=True)
class RestoredNode:
    """A node that responded."""

    # The `playbook` and `options` of its unfinished restore.
    record: Mapping[str, Any] = field(default_factory=dict)
    # The provider that its new pods would use, if that is flannel or Cilium.
    cni: str = ""
    # Whether it is a control plane with an API server's manifest, no unfinished init and no fenced pod.
    is_started: bool = False
    version: str = ""
    # The result of read_networks. None unless its own API server responds.
    networks: Mapping[str, Any] | None = None
    problem: str = ""

    @property
    def is_rebuilt(self) -> bool:
        return self.record.get("playbook") == "restore_cluster"


@dataclass(frozen=True)
class ReconcilePlan:
    # The control plane whose settings are stored.
    source: str
    # The only pod network afterwards, if the snapshot and the nodes disagree.
    network: str = ""
    # Whether Cilium must be installed again.
    installs: bool = False


def _resume_step(nodes: Mapping[str, RestoredNode]) -> NextStep | None:
    record = next((node.record for node in nodes.values() if node.record.get("playbook")), None)
    return NextStep("Resume it: ", Playbook(record["playbook"], **record.get("options", {}))) if record else None


def _require_started(nodes: Mapping[str, RestoredNode]) -> None:
    stopped = {name: node for name, node in nodes.items() if not node.is_started and node.record}
    if step := _resume_step(stopped):
        found = "its control plane has not been started"
        raise RefusedError("A restore was interrupted", where=names(list(stopped)), found=found, next_step=step)


def choose_source(nodes: Mapping[str, RestoredNode], candidates: Sequence[str]) -> str:
    """The newest version wins, because it is the target of an interrupted upgrade."""
    live = [name for name in candidates if name in nodes and nodes[name].networks is not None]
    if live:
        versions = {name: known_version(nodes[name].version) for name in live}
        newest = max(filter(None, versions.values()), default=None)
        return next(name for name in live if versions[name] == newest)
    problems = {
        name: nodes[name].problem or "it has no API server" if name in nodes else "not reachable" for name in candidates
    }
    start = NextStep(
        "Start the control plane nodes (", Shell("systemctl start containerd kubelet", candidates[0]), "), ", THEN_RERUN
    )
    raise RefusedError(
        "No API server responds, so the cluster's objects cannot be compared with the hosts",
        found="; ".join(f"{name}: {problem}" for name, problem in problems.items()),
        next_step=_resume_step(nodes) or NextStep(start, OR, ". If etcd has lost quorum: ", Playbook("recover_quorum")),
    )


def choose_network(nodes: Mapping[str, RestoredNode], running: RunningNetworks, provider: str) -> str:
    """For a snapshot from before migrate_cni. It finishes a migration that had reached every node, and undoes others.

    provider: kube_cni. A migration that the snapshot itself contains still works, and is left to migrate_cni.
    """
    if FLANNEL not in running.versions or running.is_second:
        return ""
    # A rebuilt control plane has only what the snapshot's DaemonSet has written.
    used = {node.cni for node in nodes.values() if not node.is_rebuilt} - {""}
    if FLANNEL in used:
        return FLANNEL if CILIUM in used and CILIUM not in running.versions else ""
    if CILIUM in used and provider != CILIUM:
        raise RefusedError(
            "etcd has data from before migrate_cni, so new pods get no address",
            where="kube_cni",
            found=f"the nodes use Cilium, but the cluster runs flannel, and kube_cni is {provider}",
            next_step=NextStep(
                SetVariable("kube_cni", CILIUM),
                ", with the other variables of the migration. Then run: ",
                Playbook("reconcile"),
            ),
        )
    return CILIUM if provider == CILIUM and (used or CILIUM in running.versions) else ""


def plan_reconcile(nodes: Mapping[str, RestoredNode], candidates: Sequence[str], provider: str) -> ReconcilePlan:
    """candidates: the control planes that may be the source, in order of preference. Raises RefusedError."""
    _require_started(nodes)
    source = choose_source(nodes, candidates)
    running = parse_networks(nodes[source].networks or {})
    network = choose_network(nodes, running, provider)
    return ReconcilePlan(source, network, installs=network == CILIUM and CILIUM not in running.versions)
