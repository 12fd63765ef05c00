# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pods, PodDisruptionBudgets and cordon patches, as a drain sees them."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any

from ..common.next_steps import NextStep, fix_first, read_step, step_entries
from ..common.report_rows import counted
from ..errors import KubeadmError
from .drain_policy import BUDGET, Action, decide
from .label_selectors import selects
from .node import FINISHED_PHASES, is_ready

# This marks nodes that this collection cordoned. A node that an administrator cordoned stays cordoned.
CORDON_ANNOTATION = "quorum.kubeadm/cordoned"
# verify puts this label on its probe pods.
PROBE_LABEL = "quorum.kubeadm/verify"
UNSCHEDULABLE_TAINT = "node.kubernetes.io/unschedulable"
# Kubernetes sets and removes the taints with this prefix itself.
CONDITION_TAINTS = "node.kubernetes.io/"
MIRROR_ANNOTATION = "kubernetes.io/config.mirror"
DEFAULT_GRACE = 30.0
PODS_SHOWN = 10


@dataclass(frozen=True)
class Pod:
    """The parts of a pod that matter for a drain."""

    namespace: str
    name: str
    uid: str
    labels: Mapping[str, str] = field(default_factory=dict)
    # The controller's kind and name, or "" if nothing would replace the pod.
    controller: str = ""
    # UID of the DaemonSet that the pod claims to belong to.
    daemon_set: str = ""
    mirror: bool = False
    phase: str = "Running"
    terminating: bool = False
    ready: bool = True
    grace: float = DEFAULT_GRACE
    tolerations: tuple[Mapping[str, Any], ...] = ()
    finalizers: tuple[str, ...] = ()
    # The time at which a terminating pod's grace period expires, in the API's format.
    deletion_timestamp: str = ""

    @property
    def title(self) -> str:
        return f"{self.namespace}/{self.name}"

    @property
    def finished(self) -> bool:
        """Whether its containers have exited and will not be restarted."""
        return self.phase in FINISHED_PHASES

    @property
    def tolerates_cordon(self) -> bool:
        return self.tolerates({"key": UNSCHEDULABLE_TAINT, "effect": "NoSchedule"})

    def tolerates(self, taint: Mapping[str, Any]) -> bool:
        return any(_matches(toleration, taint) for toleration in self.tolerations)

    def may_move_to(self, node: Mapping[str, Any]) -> bool:
        """False only if an administrator's cordon or taint keeps it off the node. Outages and our cordons end."""
        if is_cordoned(node) and not is_cordon_owned(node) and not self.tolerates_cordon:
            return False
        return all(
            taint["effect"] == "PreferNoSchedule" or taint["key"].startswith(CONDITION_TAINTS) or self.tolerates(taint)
            for taint in (node.get("spec") or {}).get("taints") or []
        )

    @staticmethod
    def parse(raw: Mapping[str, Any]) -> Pod:
        """Parse a Pod object."""
        meta, spec, status = raw["metadata"], raw.get("spec") or {}, raw.get("status") or {}
        owner: Mapping[str, Any] = next((ref for ref in meta.get("ownerReferences") or [] if ref.get("controller")), {})
        is_daemon = owner.get("kind") == "DaemonSet" and str(owner.get("apiVersion")).startswith("apps/")
        grace = meta.get("deletionGracePeriodSeconds")
        grace = spec.get("terminationGracePeriodSeconds") if grace is None else grace
        return Pod(
            namespace=meta["namespace"],
            name=meta["name"],
            uid=meta["uid"],
            labels=meta.get("labels") or {},
            controller=f"{owner['kind']} {owner['name']}" if owner else "",
            daemon_set=str(owner["uid"]) if is_daemon else "",
            mirror=MIRROR_ANNOTATION in (meta.get("annotations") or {}),
            phase=str(status.get("phase") or "Pending"),
            terminating=bool(meta.get("deletionTimestamp")),
            ready=is_ready(raw),
            grace=DEFAULT_GRACE if grace is None else float(grace),
            tolerations=tuple(spec.get("tolerations") or ()),
            finalizers=tuple(meta.get("finalizers") or ()),
            deletion_timestamp=meta.get("deletionTimestamp") or "",
        )


def _matches(toleration: Mapping[str, Any], taint: Mapping[str, Any]) -> bool:
    """An empty key or effect matches any. The numeric operators count as a match."""
    if any(toleration.get(name) and toleration[name] != taint[name] for name in ("key", "effect")):
        return False
    compares_value = (toleration.get("operator") or "Equal") == "Equal"
    return not compares_value or (toleration.get("value") or "") == (taint.get("value") or "")


@dataclass(frozen=True)
class Budget:
    """A PodDisruptionBudget with the status that its controller last reported."""

    namespace: str
    name: str
    # None selects no pod.
    selector: Mapping[str, Any] | None
    allowed: int = 0
    healthy: int = 0
    desired: int = 0
    expected: int = 0
    # Whether the status reflects the current spec.
    observed: bool = True
    sync_error: str = ""
    # API groups of its owners, if an operator manages it.
    owner_groups: tuple[str, ...] = ()

    @property
    def title(self) -> str:
        return f"{self.namespace}/{self.name}"

    @property
    def never_allows(self) -> bool:
        """Whether it allows no disruption even when all its pods are healthy."""
        return self.expected <= self.desired

    @property
    def numbers(self) -> str:
        return (
            f"allows {counted(self.allowed, 'disruption')}: {self.healthy} of {self.expected} pods healthy, "
            f"{self.desired} needed"
        )

    @staticmethod
    def parse(raw: Mapping[str, Any]) -> Budget:
        """Parse a PodDisruptionBudget object."""
        meta, status = raw["metadata"], raw.get("status") or {}
        failed = [c for c in status.get("conditions") or [] if c.get("reason") == "SyncFailed"]
        return Budget(
            namespace=meta["namespace"],
            name=meta["name"],
            selector=(raw.get("spec") or {}).get("selector"),
            allowed=status.get("disruptionsAllowed") or 0,
            healthy=status.get("currentHealthy") or 0,
            desired=status.get("desiredHealthy") or 0,
            expected=status.get("expectedPods") or 0,
            observed=(status.get("observedGeneration") or 0) >= (meta.get("generation") or 0),
            sync_error=str(failed[0].get("message") or "SyncFailed") if failed else "",
            owner_groups=tuple(ref["apiVersion"].partition("/")[0] for ref in meta.get("ownerReferences") or []),
        )

    def covers(self, pod: Pod) -> bool:
        """Whether the budget's selector matches the pod."""
        return self.selector is not None and pod.namespace == self.namespace and selects(self.selector, pod.labels)


@dataclass(frozen=True)
class BlockedPod:
    """A pod that cannot be evicted, and why."""

    node: str
    pod: str
    pdb: str
    found: str
    next: str
    # One of the reasons in drain_policy.
    reason: str = BUDGET
    # The storage operator that the pod belongs to, if any.
    storage: str = ""

    @staticmethod
    def parse(row: Mapping[str, str]) -> BlockedPod:
        """Parse an entry of `blocked` in the result of kube_drain."""
        rest = (row["found"], read_step(row, "next"), row.get("reason", BUDGET), row.get("storage", ""))
        return BlockedPod(row["node"], row["pod"], row.get("pdb", ""), *rest)

    def action(self, policy: str) -> Action:
        return decide(self.reason, policy, is_storage=bool(self.storage))

    def as_dict(self) -> dict[str, Any]:
        return {**asdict(self), **step_entries(self.next, "next")}


class DrainError(KubeadmError):
    """A failed drain. `done` holds the progress so far, in the format of the module's result."""

    def __init__(self, what: str, *, where: str, blocked: Sequence[BlockedPod]) -> None:
        found = [f"{row.pod}: {row.found}" for row in blocked[:PODS_SHOWN]]
        more = [f"and {len(blocked) - PODS_SHOWN} more pods"] if len(blocked) > PODS_SHOWN else []
        steps = list(dict.fromkeys(row.next for row in blocked[:PODS_SHOWN]))
        step = fix_first(steps, NextStep(". ".join(steps)))
        super().__init__(what, where=where, found="; ".join(found + more), next_step=step)
        self.blocked = tuple(blocked)
        self.done: dict[str, Any] = {}

    def result(self) -> dict[str, object]:
        return {**super().result(), **self.done, "blocked": [row.as_dict() for row in self.blocked]}


@dataclass(frozen=True)
class NodePods:
    """The pods that have to leave a node."""

    evictable: tuple[Pod, ...]
    # These are already terminating, so the drain only waits for them.
    terminating: tuple[Pod, ...]
    # No controller would replace them.
    unmanaged: tuple[Pod, ...]

    def moving(self, unmanaged: str) -> tuple[Pod, ...]:
        """The pods to evict, given the drain's option `unmanaged`."""
        return self.evictable + (self.unmanaged if unmanaged == "delete" else ())


def sort_pods(pods: Collection[Pod], daemon_sets: Collection[str]) -> NodePods:
    """Classify a node's pods. Mirror pods, finished pods and pods of existing DaemonSets (given by UID) stay."""
    leaving = [
        pod for pod in pods if not (pod.mirror or pod.finished or (pod.daemon_set and pod.daemon_set in daemon_sets))
    ]
    leaving.sort(key=lambda pod: pod.title)
    alive = [pod for pod in leaving if not pod.terminating]
    # A pod whose DaemonSet is gone no longer has a controller. verify's probe pods are disposable.
    unmanaged = [pod for pod in alive if (not pod.controller or pod.daemon_set) and PROBE_LABEL not in pod.labels]
    return NodePods(
        evictable=tuple(pod for pod in alive if pod not in unmanaged),
        terminating=tuple(pod for pod in leaving if pod.terminating),
        unmanaged=tuple(unmanaged),
    )


def is_cordon_owned(node: Mapping[str, Any]) -> bool:
    """Whether this collection has cordoned the node."""
    return CORDON_ANNOTATION in (node["metadata"].get("annotations") or {})


def is_cordoned(node: Mapping[str, Any]) -> bool:
    """Whether the node is cordoned, by anyone."""
    return bool((node.get("spec") or {}).get("unschedulable"))


def cordon_patch(node: Mapping[str, Any]) -> dict[str, Any] | None:
    """Build the patch that cordons the node and marks the cordon as ours. Returns None if it is already cordoned."""
    return None if is_cordoned(node) else _patch(node, "true", True)


def uncordon_patch(node: Mapping[str, Any]) -> dict[str, Any] | None:
    """The patch that removes this collection's cordon; None when there is none."""
    return _patch(node, None, None) if is_cordon_owned(node) else None


def _patch(node: Mapping[str, Any], note: str | None, unschedulable: bool | None) -> dict[str, Any]:
    version = node["metadata"]["resourceVersion"]
    return {
        "metadata": {"annotations": {CORDON_ANNOTATION: note}, "resourceVersion": version},
        "spec": {"unschedulable": unschedulable},
    }
