# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Watch the rollout of DaemonSets and Deployments, and pause it if client requests fail."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Protocol

from ..common import polling
from ..common.next_steps import CONTROLLER, THEN_RERUN, NextStep, Shell
from ..common.times import parse_time
from ..errors import RefusedError
from ..kube.node import condition, is_finished, is_ready
from ..kube.pod_templates import label_selector

Object = dict[str, Any]
DAEMON_SET, DEPLOYMENT = "DaemonSet", "Deployment"
PATHS = {DAEMON_SET: "daemonsets", DEPLOYMENT: "deployments"}
POLL_SECONDS = 2.0
# A pod that stays unready this long blocks the rollout. Cilium's first start on a busy node takes minutes.
LATE_SECONDS = 900.0


class RolloutApi(Protocol):
    """The part of the Kubernetes client that is needed here."""

    def get(self, path: str) -> Object: ...

    def list(self, path: str, query: Mapping[str, str] | None = None) -> list[Object]: ...

    def patch(self, path: str, body: Object) -> Object: ...

    def now(self) -> datetime: ...


@dataclass(frozen=True)
class Workload:
    """A DaemonSet or Deployment."""

    kind: str
    namespace: str
    name: str

    @property
    def path(self) -> str:
        return f"/apis/apps/v1/namespaces/{self.namespace}/{PATHS[self.kind]}/{self.name}"


@dataclass(frozen=True)
class Progress:
    """The desired number of pods, and how many are updated and ready."""

    wanted: int
    ready: int
    is_done: bool


def workloads_of(objects: Iterable[Mapping[str, Any]]) -> list[Workload]:
    """Select the DaemonSets and Deployments among the applied objects."""
    return [Workload(one["kind"], one["namespace"], one["name"]) for one in objects if one["kind"] in PATHS]


def progress(raw: Mapping[str, Any]) -> Progress:
    """Read the rollout status of a DaemonSet or Deployment."""
    status = raw.get("status") or {}
    if "desiredNumberScheduled" in status:
        wanted, new = status["desiredNumberScheduled"], status.get("updatedNumberScheduled") or 0
        ready, current = status.get("numberAvailable") or 0, wanted
    else:
        wanted, new = (raw.get("spec") or {}).get("replicas", 1), status.get("updatedReplicas") or 0
        ready, current = status.get("availableReplicas") or 0, status.get("replicas") or 0
    # The counts are stale until the controller has observed the change.
    is_seen = (status.get("observedGeneration") or 0) >= (raw["metadata"].get("generation") or 0)
    return Progress(wanted, min(new, ready), is_seen and min(new, ready) >= wanted and current <= wanted)


def late_pod(pods: Iterable[Mapping[str, Any]], now: datetime) -> str:
    """Describe the first pod that is overdue for becoming ready, or return "" if there is none."""
    for pod in pods:
        since = parse_time(pod["metadata"]["creationTimestamp"])
        if not (is_ready(pod) or is_finished(pod)) and (now - since).total_seconds() > LATE_SECONDS:
            reason = condition(pod, "Ready").get("message") or "its containers have not started"
            return f"{pod['metadata']['name']} on {pod['spec'].get('nodeName') or 'no node'}: {reason}"
    return ""


@dataclass(frozen=True)
class RolloutWatch:
    """Watches a rollout. `clients` returns why client requests are failing, or "" while they succeed."""

    api: RolloutApi
    workloads: Sequence[Workload]
    clients: Callable[[], str]
    # A custom manifest may have no updateStrategy, in which case reapplying it would not resume a paused rollout.
    can_pause: bool = True
    clock: Callable[[], float] = time.monotonic
    sleep: Callable[[float], None] = time.sleep

    def wait(self, seconds: float) -> Object:
        """Wait for up to `seconds`. Raises RefusedError if client requests fail or a pod does not start."""
        for _attempt in polling.attempts(seconds, POLL_SECONDS, polling.Clock(self.clock, self.sleep)):
            found = {one: progress(self.api.get(one.path)) for one in self.workloads}
            problem = self.clients()
            if problem:
                self._stop(problem, found)
            finished = all(one.is_done for one in found.values())
            if finished:
                break
        if not finished:
            self._refuse_late([one for one, state in found.items() if not state.is_done])
        return {"finished": finished, "progress": [_text(one, state) for one, state in found.items()]}

    def _stop(self, problem: str, found: Mapping[Workload, Progress]) -> None:
        """Pause the DaemonSets and raise RefusedError. Pods that were already replaced are not rolled back."""
        running = [one for one, state in found.items() if one.kind == DAEMON_SET and not state.is_done]
        for one in running if self.can_pause else []:
            self.api.patch(one.path, {"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": None}}})
        stopped = "The rollout is paused" if running and self.can_pause else "The rollout was not paused"
        raise RefusedError(
            f"Client requests are failing during the pod network rollout. {stopped}",
            where="; ".join(_text(one, state) for one, state in found.items()),
            found=problem,
            next_step=NextStep(
                "Find the cause (", Shell("kubectl get pods -A -o wide", CONTROLLER), "), ", THEN_RERUN, " to resume"
            ),
        )

    def _refuse_late(self, unfinished: Iterable[Workload]) -> None:
        for one in unfinished:
            labels = self.api.get(one.path)["spec"]["selector"].get("matchLabels") or {}
            query = {"labelSelector": label_selector(labels)}
            found = late_pod(self.api.list(f"/api/v1/namespaces/{one.namespace}/pods", query), self.api.now())
            if found:
                raise RefusedError(
                    f"A pod network pod has not started within {LATE_SECONDS / 60:.0f} minutes",
                    where=f"{one.kind} {one.namespace}/{one.name}",
                    found=found,
                    next_step=NextStep("Fix the problem shown in the pod's events and log, ", THEN_RERUN),
                )


def _text(workload: Workload, state: Progress) -> str:
    return f"{workload.kind} {workload.namespace}/{workload.name}: {state.ready} of {state.wanted} are new and ready"
