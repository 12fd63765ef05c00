# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure API latency and pod startup time. A missed target is a warning, because a slow cluster still works."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

from ..common.next_steps import NextStep, Playbook, Shell
from ..common.report_rows import Row, counted, names
from ..common.times import parse_time
from ..errors import ApiError, UnreachableError
from ..kube.client import KubeApi
from .probe_manifests import NAMESPACES

API_CHECK, PODS_CHECK = "api latency", "pod startup"
API_TARGET_MS, POD_TARGET_SECONDS = 500, 5
# With 100 requests, the 99th percentile disregards one outlier.
REQUESTS = 100
# A slow API gets fewer requests, so that the measurement stays short.
BUDGET_SECONDS = 10.0
# Reading a single object goes through authentication, authorization and etcd.
PATH = f"{NAMESPACES}/kube-system"
PULLS = "events?fieldSelector=reason%3DPulling"
API_STEP = "Check the CPU of the control plane nodes, etcd's disk latency, and the network path to this endpoint"
PODS_STEP = NextStep("Check the CPU and disk load of this node, and its pod network: ", Shell("journalctl -u kubelet"))


def percentile(values: Sequence[float], percent: int) -> float:
    """The nearest-rank percentile."""
    return sorted(values)[math.ceil(len(values) * percent / 100) - 1]


def measure_api(api: KubeApi, clock: Callable[[], float]) -> list[float]:
    """Time consecutive requests, in milliseconds. The first is not counted, because it opens the connection."""
    api.get(PATH)
    durations: list[float] = []
    deadline = clock() + BUDGET_SECONDS
    while len(durations) < REQUESTS and (not durations or clock() < deadline):
        started = clock()
        api.get(PATH)
        durations.append(1000 * (clock() - started))
    return durations


def check_api_latency(api: KubeApi, endpoint: str, clock: Callable[[], float]) -> list[Row]:
    try:
        durations = measure_api(api, clock)
    except (ApiError, UnreachableError) as exc:
        return [Row(API_CHECK, endpoint, "warn", f"not measured: {exc.what}", API_STEP)]
    p99, median = (round(percentile(durations, percent)) for percent in (99, 50))
    found = f"p99 {p99} ms, median {median} ms in {counted(len(durations), 'read')} (target {API_TARGET_MS} ms)"
    is_slow = p99 > API_TARGET_MS
    return [Row(API_CHECK, endpoint, "warn" if is_slow else "ok", found, API_STEP if is_slow else "")]


def _seconds(timestamp: str) -> float:
    return parse_time(timestamp).timestamp()


def startup_seconds(pods: Iterable[Mapping[str, Any]]) -> dict[str, int]:
    """Whole seconds from each pod's creation to its container's first start, by node."""
    found = {}
    for pod in pods:
        for container in ((pod.get("status") or {}).get("containerStatuses") or [])[:1]:
            started = ((container.get("state") or {}).get("running") or {}).get("startedAt")
            if started and not container.get("restartCount"):
                # The API server's clock and the node's may differ slightly.
                seconds = _seconds(started) - _seconds(pod["metadata"]["creationTimestamp"])
                found[str(pod["spec"]["nodeName"])] = max(0, round(seconds))
    return found


def check_pod_startup(api: KubeApi, namespace: str) -> list[Row]:
    """Like the Kubernetes SLO, this leaves out image pulls. Other checks report pods that did not start."""
    try:
        pods = api.get(f"{NAMESPACES}/{namespace}/pods").get("items") or []
        pulls = api.get(f"{NAMESPACES}/{namespace}/{PULLS}").get("items") or []
    except (ApiError, UnreachableError) as exc:
        return [
            Row(
                PODS_CHECK,
                "probe pods",
                "warn",
                f"not measured: {exc.what}",
                NextStep("Run ", Playbook("verify"), " again"),
            )
        ]
    pulling = {event["involvedObject"].get("name") for event in pulls}
    seconds = startup_seconds(pod for pod in pods if pod["metadata"]["name"] not in pulling)
    if not seconds:
        found = "not measured, because the probe pods had to pull their image"
        return [Row(PODS_CHECK, "probe pods", "ok", found)] if pulling else []
    slow = sorted(node for node, value in seconds.items() if value > POD_TARGET_SECONDS)
    found = f"slowest of {counted(len(seconds), 'pod')}: {max(seconds.values())} s (target {POD_TARGET_SECONDS} s)"
    if slow:
        return [Row(PODS_CHECK, names(slow), "warn", found, PODS_STEP)]
    return [Row(PODS_CHECK, names(sorted(seconds)), "ok", found)]
