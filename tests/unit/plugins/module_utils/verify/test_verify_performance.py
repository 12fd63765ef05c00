# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""API latency and pod startup time in verify."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import performance
from tests.unit.doubles.api import ApiRequest, FakeApi


def timed_api(*seconds: float) -> FakeApi:
    """Each request takes the next of these durations, and then 10 ms. A negative one fails."""
    api, durations = FakeApi(), iter(seconds)

    def answer(_request: ApiRequest) -> dict[str, Any]:
        duration = next(durations, 0.01)
        if duration < 0:
            raise UnreachableError("The API does not respond")
        api.clock.time += duration
        return {}

    return api.on("GET *", answer).read_only()


def api_with(pods: list[Any], pulling: Sequence[str] = ()) -> FakeApi:
    events = [{"metadata": {"name": name}, "reason": "Pulling", "involvedObject": {"name": name}} for name in pulling]
    namespace = "/api/v1/namespaces/probes"
    return FakeApi().add(f"{namespace}/pods", *pods).add(f"{namespace}/events", *events).read_only()


@pytest.mark.parametrize(
    ("seconds", "status", "found"),
    [
        ((3.0, 2.0), "ok", "p99 10 ms, median 10 ms in 100 reads (target 500 ms)"),
        ((0.0, 2.0, 0.5), "ok", "p99 500 ms"),
        ((0.0, 2.0, 0.6), "warn", "p99 600 ms"),
        ((4.0,) * 100, "warn", "in 3 reads"),
        ((0.0, -1.0), "warn", "not measured"),
    ],
    ids=["handshake and one outlier", "at the target", "two slow reads", "slow API", "failed request"],
)
def test_api_latency(seconds: tuple[float, ...], status: str, found: str) -> None:
    api = timed_api(*seconds)
    (row,) = performance.check_api_latency(api, "https://10.0.0.100:6443", api.clock.now)
    assert (row.status, bool(row.next_step)) == (status, status == "warn")
    assert found in row.found


def pod(node: str, second: int | None, restarts: int = 0) -> dict[str, Any]:
    state = {"waiting": {}} if second is None else {"running": {"startedAt": f"2026-01-31T12:00:{second:02}Z"}}
    return {
        "metadata": {"name": f"probe-{node}", "creationTimestamp": "2026-01-31T12:00:10Z"},
        "spec": {"nodeName": node},
        "status": {"containerStatuses": [{"state": state, "restartCount": restarts}]},
    }


@pytest.mark.parametrize(
    ("pods", "pulling", "expected"),
    [
        ([pod("w1", 9), pod("w2", 15)], [], ("ok", "w1, w2", "slowest of 2 pods: 5 s (target 5 s)")),
        ([pod("w1", 11), pod("w2", 16)], [], ("warn", "w2", "slowest of 2 pods: 6 s (target 5 s)")),
        ([pod("w1", 11), pod("w2", 50)], ["probe-w2"], ("ok", "w1", "slowest of 1 pod: 1 s (target 5 s)")),
        ([pod("w1", 11), pod("w2", 50, 1), pod("w3", None)], [], ("ok", "w1", "slowest of 1 pod: 1 s (target 5 s)")),
        (
            [pod("w1", 50)],
            ["probe-w1"],
            ("ok", "probe pods", "not measured, because the probe pods had to pull their image"),
        ),
    ],
)
def test_pod_startup(pods: list[Any], pulling: list[str], expected: tuple[str, str, str]) -> None:
    (row,) = performance.check_pod_startup(api_with(pods, pulling), "probes")
    assert (row.status, row.subject, row.found) == expected


def test_pods_that_never_started_have_no_figure() -> None:
    assert performance.check_pod_startup(api_with([pod("w1", None)]), "probes") == []
