# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remember which DaemonSet pods worked before a node's maintenance, and wait until they work again.

A node is Ready as soon as its kubelet runs and a CNI configuration exists, even if the pod network, kube-proxy or a
storage driver is broken. The record is an annotation on the Node, so a resumed run still knows what must come back.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from ..common.next_steps import CONTROLLER, OR, THEN_RERUN, Manual, NextStep, Shell
from ..common.polling import Clock, attempts
from ..common.times import format_time
from ..errors import RefusedError
from .client import KubeApi
from .drain_plan import is_cordoned
from .node import condition, is_ready

ANNOTATION = "quorum.kubeadm/ready-daemon-sets"
# A container without a readiness probe is Ready between two crashes.
STABLE_SECONDS = 10.0
# A pod that became Ready this recently, after a restart, may have been crashing before the maintenance.
RECENT = timedelta(seconds=10)

# Each DaemonSet, as namespace/name, with the `containers` of its pod.
Baseline = Mapping[str, str]


@dataclass(frozen=True)
class DaemonPod:
    namespace: str
    name: str
    daemon_set: str
    ready: bool
    # A digest of the container IDs, which changes with every restart.
    containers: str
    # Why a container is not running, such as CrashLoopBackOff.
    reason: str
    # When it last became Ready after a restart, in the API's format. Empty if it has never restarted.
    recovered_at: str

    @classmethod
    def parse(cls, raw: Mapping[str, Any], owner: str) -> DaemonPod:
        metadata = raw["metadata"]
        statuses = (raw.get("status") or {}).get("containerStatuses") or []
        identifiers = " ".join(sorted(status.get("containerID", "") for status in statuses))
        states = [state for status in statuses for state in (status.get("state") or {}).values()]
        ready_since = condition(raw, "Ready").get("lastTransitionTime") or ""
        has_restarted = any(status.get("restartCount") for status in statuses)
        return cls(
            namespace=metadata["namespace"],
            name=metadata["name"],
            daemon_set=f"{metadata['namespace']}/{owner}",
            ready=is_ready(raw),
            containers=hashlib.sha256(identifiers.encode()).hexdigest()[:8],
            reason=next((state["reason"] for state in states if state.get("reason")), ""),
            recovered_at=ready_since if has_restarted else "",
        )

    def works(self, now: datetime) -> bool:
        return self.ready and self.recovered_at < format_time(now - RECENT)


def read_daemon_pods(api: KubeApi, node: str) -> dict[str, DaemonPod]:
    """The pod of each DaemonSet on this node. During a surge there are two, and one that is Ready is preferred."""
    pods = [
        DaemonPod.parse(raw, owner["name"])
        for raw in api.list("/api/v1/pods", {"fieldSelector": f"spec.nodeName={node}"})
        for owner in raw["metadata"].get("ownerReferences") or []
        if owner.get("kind") == "DaemonSet" and not raw["metadata"].get("deletionTimestamp")
    ]
    return {pod.daemon_set: pod for pod in sorted(pods, key=lambda pod: pod.ready)}


def recorded(node: Mapping[str, Any]) -> Baseline:
    """The baseline in a Node's annotation. One that was edited into something else counts as empty."""
    try:
        baseline = json.loads((node["metadata"].get("annotations") or {}).get(ANNOTATION, "{}"))
    except ValueError:
        return {}
    return baseline if isinstance(baseline, dict) else {}


def record_patch(node: Mapping[str, Any], pods: Mapping[str, DaemonPod], now: datetime) -> dict[str, Any] | None:
    """A cordoned node keeps its earlier entries, because the interrupted run may have broken those pods."""
    earlier = recorded(node) if is_cordoned(node) else {}
    baseline = {**earlier, **{name: pod.containers for name, pod in pods.items() if pod.works(now)}}
    if baseline == recorded(node):
        return None
    return {"metadata": {"annotations": {ANNOTATION: json.dumps(baseline, sort_keys=True)}}}


def forget_patch(node: Mapping[str, Any]) -> dict[str, Any] | None:
    is_recorded = ANNOTATION in (node["metadata"].get("annotations") or {})
    return {"metadata": {"annotations": {ANNOTATION: None}}} if is_recorded else None


def lacks_pods(api: KubeApi, daemon_set: str) -> bool:
    """False if the DaemonSet is gone, or has a pod on every node that it selects."""
    namespace, _slash, name = daemon_set.partition("/")
    raw = api.find(f"/apis/apps/v1/namespaces/{namespace}/daemonsets/{name}")
    if raw is None:
        return False
    status = raw.get("status") or {}
    is_observed = status.get("observedGeneration", 0) >= raw["metadata"].get("generation", 1)
    return not is_observed or bool(status.get("currentNumberScheduled", 0) < status.get("desiredNumberScheduled", 0))


class DaemonSetWait:
    """Compares a node's DaemonSet pods with its baseline. `rebooted`: the baseline's containers no longer exist."""

    def __init__(self, api: KubeApi, node: str, baseline: Baseline, clock: Clock, *, rebooted: bool) -> None:
        self._api, self._node, self._baseline, self._clock, self._rebooted = api, node, baseline, clock, rebooted
        # For each DaemonSet: its containers ("" without a pod), and since when they have looked healthy.
        self._healthy_since: dict[str, tuple[str, float]] = {}

    def run(self, seconds: float) -> None:
        for _attempt in attempts(max(seconds, STABLE_SECONDS), clock=self._clock):
            pods = read_daemon_pods(self._api, self._node)
            problems = {name: text for name in self._baseline if (text := self._problem(name, pods.get(name)))}
            if not problems:
                return
        raise self._error(problems, pods, seconds)

    def _problem(self, name: str, pod: DaemonPod | None) -> str:
        if problem := self._failure(name, pod):
            self._healthy_since.pop(name, None)
            return problem
        containers = pod.containers if pod else ""
        if containers == self._baseline[name]:
            return ""
        if name not in self._healthy_since or self._healthy_since[name][0] != containers:
            self._healthy_since[name] = (containers, self._clock.now())
        is_stable = self._clock.now() - self._healthy_since[name][1] >= STABLE_SECONDS
        return "" if is_stable else f"has not stayed Ready for {STABLE_SECONDS:g} s"

    def _failure(self, name: str, pod: DaemonPod | None) -> str:
        if pod is None:
            return "has no pod on the node" if lacks_pods(self._api, name) else ""
        if not pod.ready:
            return f"is not Ready ({pod.reason})" if pod.reason else "is not Ready"
        if self._rebooted and pod.containers == self._baseline[name]:
            return "has not started since the reboot"
        return ""

    def _error(self, problems: Mapping[str, str], pods: Mapping[str, DaemonPod], seconds: float) -> RefusedError:
        pod = next((pods[name] for name in problems if name in pods), None)
        if pod:
            inspect = f"kubectl -n {pod.namespace} describe pod {pod.name}"
        else:
            inspect = "kubectl -n {} describe daemonset {}".format(*next(iter(problems)).split("/", 1))
        return RefusedError(
            f"{self._node} stays cordoned, because its DaemonSet pods did not recover within {seconds:g} s",
            where=f"node {self._node}",
            found="; ".join(f"{name} {problem}" for name, problem in sorted(problems.items())),
            next_step=NextStep(
                "Find the cause with ",
                Shell(f"{inspect}", CONTROLLER),
                ", ",
                Manual("fix it"),
                ", ",
                THEN_RERUN,
                OR,
                ". To continue without these pods, first run: ",
                Shell(f"kubectl annotate node {self._node} {ANNOTATION}-", CONTROLLER),
            ),
        )
