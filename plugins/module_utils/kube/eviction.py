# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evict a node's pods in parallel, retry refused evictions, and wait until all pods are gone."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from ..common.polling import Clock
from ..errors import ApiError
from . import drain_plan as drain
from .client import KubeApi
from .drain_obstacles import DENIED, SEVERAL_BUDGETS_MESSAGE, blocked_eviction, still_terminating
from .drain_plan import BlockedPod, Budget, DrainError, NodePods, Pod
from .drain_policy import Action, DrainOptions

FIRST_PAUSE, LONGEST_PAUSE = 0.25, 2.0
# After a pod's grace period, the kubelet may need this long to unmount volumes and report back.
EXIT_MARGIN_SECONDS = 60.0
# Evictions are retried on a conflict, a blocking budget, an overloaded server or a server error.
RETRIED = frozenset({409, 429, 500, 502, 503, 504})
NAMESPACE_TERMINATING = "NamespaceTerminating"
Object = dict[str, Any]


@dataclass(frozen=True)
class DrainContext:
    """Cluster-wide state that is read once and shared by all nodes."""

    budgets: Sequence[Budget]
    daemon_sets: frozenset[str]

    @staticmethod
    def read(api: KubeApi) -> DrainContext:
        sets = api.list("/apis/apps/v1/daemonsets")
        return DrainContext(budgets_of(api), frozenset(item["metadata"]["uid"] for item in sets))

    def pods_of(self, api: KubeApi, node: str) -> NodePods:
        found = api.list("/api/v1/pods", {"fieldSelector": f"spec.nodeName={node}"})
        return drain.sort_pods([Pod.parse(raw) for raw in found], self.daemon_sets)


def budgets_of(api: KubeApi, namespace: str = "") -> list[Budget]:
    scope = f"/namespaces/{quote(namespace, safe='')}" if namespace else ""
    return [Budget.parse(raw) for raw in api.list(f"/apis/policy/v1{scope}/poddisruptionbudgets")]


def evict_pod(api: KubeApi, pod: Pod, grace: int | None) -> str:
    """Request the eviction of exactly this pod. Returns "" when it is accepted, otherwise the refusal's message."""
    options: Object = {"preconditions": {"uid": pod.uid}, **_grace_period(grace)}
    body: Object = {
        "apiVersion": "policy/v1",
        "kind": "Eviction",
        "metadata": {"namespace": pod.namespace, "name": pod.name},
        "deleteOptions": options,
    }
    path = f"{_pod_path(pod)}/eviction"
    response = api.raw("POST", path, body, retry=False)
    message, causes = _parse_status(response.body)
    if response.status >= 300 and DENIED.search(message):
        return message
    if response.status < 300 or response.status == 404:
        return ""
    namespace_terminating = response.status == 403 and NAMESPACE_TERMINATING in causes
    if namespace_terminating and api.dry_run:
        # The pod is not blocked. It will be deleted with its namespace, and a real drain retries until then.
        return ""
    if response.status in RETRIED or namespace_terminating:
        return message or f"{response.status} {response.reason}"
    raise ApiError(
        f"The API server answered {response.status} {response.reason} to the eviction of {pod.title}",
        status=response.status,
        where=api.endpoint,
        found=message,
        next_step="Use the admin.conf of a control plane node, and check the log of the API server",
    )


def delete_pod(api: KubeApi, pod: Pod, grace: int | None) -> None:
    """Delete exactly this pod, ignoring its budget."""
    path = _pod_path(pod)
    body: Object = {
        "kind": "DeleteOptions",
        "apiVersion": "v1",
        "preconditions": {"uid": pod.uid},
        **_grace_period(grace),
    }
    response = api.raw("DELETE", path, body)
    if response.status >= 300 and response.status not in (404, 409):
        message, _causes = _parse_status(response.body)
        what = f"The pod {pod.title} was not deleted: {response.status} {response.reason}"
        raise ApiError(what, status=response.status, where=api.endpoint, found=message)


def _pod_path(pod: Pod) -> str:
    return f"/api/v1/namespaces/{quote(pod.namespace, safe='')}/pods/{quote(pod.name, safe='')}"


def _grace_period(grace: int | None) -> Object:
    return {} if grace is None else {"gracePeriodSeconds": grace}


def _parse_status(body: bytes) -> tuple[str, list[str]]:
    """The message of a Status object and the reasons of its causes."""
    try:
        status = json.loads(body)
        causes = (status.get("details") or {}).get("causes") or []
        return str(status.get("message", "")), [str(cause.get("reason")) for cause in causes]
    except (ValueError, AttributeError):
        return body[:200].decode("utf-8", "replace"), []


class NodeEviction:
    """Evicts the pods of one cordoned node. In a dry run each eviction is requested once."""

    def __init__(self, api: KubeApi, node: str, context: DrainContext, options: DrainOptions, clock: Clock) -> None:
        self.api = api
        self.node = node
        self.context = context
        self.options = options
        self.clock = clock
        self.started = self.until = 0.0
        self.evicted: dict[str, str] = {}
        self.forced: dict[str, BlockedPod] = {}
        self.refusals: dict[str, str] = {}
        self._first_seen: set[str] | None = None
        self._leave_by: dict[str, float] = {}

    def run(self) -> list[BlockedPod]:
        """Evict until all pods are gone. A dry run returns the pods whose eviction is currently refused."""
        self.started = self.clock.now()
        self.until = self.started + self.options.seconds
        pause = FIRST_PAUSE
        while True:
            pods = self._remaining()
            if not pods:
                return []
            progress = self._evict_once(pods)
            if self.api.dry_run:
                return self._blocked([pod for pod in pods if pod.uid in self.refusals])
            pause = FIRST_PAUSE if progress else min(2 * pause, LONGEST_PAUSE)
            self.clock.sleep(pause)

    def steps(self) -> list[str]:
        """List what was done, with the same wording and order as in a dry run."""
        steps = sorted(f"evict {title}" for title in self.evicted.values())
        return steps + sorted(f"delete {row.pod} against its PDB {row.pdb}" for row in self.forced.values())

    def result(self) -> Object:
        gone = sorted(title for uid, title in self.evicted.items() if uid not in self.refusals)
        return {"evicted": gone, "forced": [row.as_dict() for row in self.forced.values()]}

    def _remaining(self) -> list[Pod]:
        found = self.context.pods_of(self.api, self.node)
        pods = [*found.moving(self.options.unmanaged), *found.terminating]
        if self._first_seen is None:
            self._first_seen = {pod.uid for pod in pods}
        # Late arrivals are evicted too, except those that tolerate the cordon, which would keep coming back.
        timed_out = self.clock.now() >= self.until
        return [pod for pod in pods if pod.uid in self._first_seen or not (timed_out or pod.tolerates_cordon)]

    def _evict_once(self, pods: list[Pod]) -> bool:
        """Request the outstanding evictions. Returns whether any was accepted."""
        before = len(self._leave_by)
        for pod in pods:
            if pod.terminating:
                self._set_deadline(pod)
            elif pod.uid not in self._leave_by:
                self._evict(pod)
        if not self.api.dry_run:
            self._check_deadlines(pods)
        return len(self._leave_by) > before

    def _evict(self, pod: Pod) -> None:
        refusal = evict_pod(self.api, pod, self.options.grace)
        if refusal:
            self.refusals[pod.uid] = refusal
        else:
            self.refusals.pop(pod.uid, None)
        if not refusal or self.api.dry_run:
            self.evicted[pod.uid] = pod.title
            self._set_deadline(pod)

    def _set_deadline(self, pod: Pod) -> None:
        if pod.uid not in self._leave_by:
            given = self.options.grace
            grace = pod.grace if given is None or pod.terminating else max(given, 0)
            self._leave_by[pod.uid] = max(self.until, self.clock.now() + grace + EXIT_MARGIN_SECONDS)

    def _check_deadlines(self, pods: list[Pod]) -> None:
        """Fail on pods that stay blocked or do not stop in time, or delete them if the policy allows it."""
        now = self.clock.now()
        refused = [pod for pod in pods if pod.uid in self.refusals and pod.uid not in self._leave_by]
        # Until the first deadline only overlapping budgets can stop the drain, so the others need no diagnosis yet.
        refused = [pod for pod in refused if now >= self.until or SEVERAL_BUDGETS_MESSAGE in self.refusals[pod.uid]]
        due = {
            pod.uid: row
            for pod, row in zip(refused, self._blocked(refused))
            if now >= self.started + self._patience(row)
        }
        given_up = [row for row in due.values() if row.action(self.options.policy) is not Action.DELETE]
        if given_up:
            waited = max(map(self._patience, given_up))
            seconds = f" for {waited:g} s" if waited else ""
            raise self._error(f"{self.node} was not drained: evictions were refused{seconds}", given_up)
        for pod in (pod for pod in refused if pod.uid in due):
            delete_pod(self.api, pod, self.options.grace)
            self.forced[pod.uid] = due[pod.uid]
            self._set_deadline(pod)
        stuck = [pod for pod in pods if self._leave_by.get(pod.uid, now) < now]
        if stuck:
            rows = [still_terminating(self.node, pod) for pod in stuck]
            raise self._error(f"{self.node} was not drained: deleted pods have not stopped in time", rows)

    def _patience(self, row: BlockedPod) -> float:
        return self.options.patience(row.action(self.options.policy))

    def _blocked(self, pods: list[Pod]) -> list[BlockedPod]:
        """Diagnose against the current budgets, because storage operators replace theirs during a drain."""
        budgets = {namespace: budgets_of(self.api, namespace) for namespace in {pod.namespace for pod in pods}}
        return [
            blocked_eviction(self.node, pod, budgets[pod.namespace], self.refusals[pod.uid], self.options)
            for pod in pods
        ]

    def _error(self, what: str, rows: list[BlockedPod]) -> DrainError:
        return DrainError(what, where=f"node {self.node}", blocked=rows)
