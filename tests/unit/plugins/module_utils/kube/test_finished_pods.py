# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A graceful node shutdown leaves finished pods next to their replacements. No check counts them."""

from __future__ import annotations

from datetime import timedelta
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.readiness import obstacle
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_time
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import UNINITIALIZED, read_node
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.rollout import late_pod
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.cloud import blocks_dns
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.dns import check_dns
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.system_pods import check_agent, check_coredns
from tests.unit.doubles.api import START, FakeApi

Object = dict[str, Any]
ENDED = [{"name": "a", "ready": False, "state": {"terminated": {"reason": "Completed"}}}]
LEFT_BEHIND = {
    "exited": {"phase": "Succeeded", "containerStatuses": ENDED},
    "killed": {"phase": "Failed", "reason": "Terminated", "containerStatuses": ENDED},
    "rejected": {"phase": "Failed", "reason": "NodeShutdown"},
    "stale containers": {"phase": "Failed", "reason": "Terminated", "containerStatuses": [{"ready": True}]},
}
READY = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
WAITING = [{"name": "a", "state": {"waiting": {"reason": "CrashLoopBackOff"}}}]
CRASHING = {"phase": "Running", "containerStatuses": WAITING}
COREDNS = {"spec": {"replicas": 2}}


def pod(name: str, status: Object, node: str = "w1") -> Object:
    created = format_time(START - timedelta(days=1))
    metadata = {"name": name, "namespace": "a", "uid": name, "labels": {"app": "a"}, "creationTimestamp": created}
    return {"metadata": metadata, "spec": {"nodeName": node}, "status": status}


def node(name: str, *taints: str) -> Any:
    spec = {"taints": [{"key": key, "effect": "NoSchedule"} for key in taints]}
    return read_node({"metadata": {"name": name}, "spec": spec, "status": READY})


def no_log(_pod: Any) -> str:
    return ""


@pytest.fixture(params=LEFT_BEHIND)
def finished(request: pytest.FixtureRequest) -> Object:
    return pod("finished", LEFT_BEHIND[request.param])


def test_coredns_is_judged_by_the_replacements(finished: Object) -> None:
    assert list(check_coredns(COREDNS, [finished, pod("a", READY), pod("b", READY)], no_log)) == []
    (row,) = check_coredns(COREDNS, [finished, pod("a", READY), pod("b", CRASHING)], no_log)
    assert (row.status, row.found) == ("warn", "1 of 2 pods are ready: CrashLoopBackOff")


def test_coredns_fails_if_nothing_has_replaced_its_pods(finished: Object) -> None:
    assert [row.status for row in check_coredns(COREDNS, [finished], no_log)] == ["fail"]


def test_a_finished_pod_does_not_spread_coredns(finished: Object) -> None:
    (row,) = check_dns([finished, pod("a", READY, "w2"), pod("b", READY, "w2")], [node("w1"), node("w2")])
    assert row.found.startswith("all 2 pods run on w2")


def test_an_agent_is_judged_by_its_replacement(finished: Object) -> None:
    (row,) = check_agent("kube-proxy", [pod("a", CRASHING), finished], [node("w1")], no_log)
    assert row.found == "kube-proxy: CrashLoopBackOff"
    assert [row.status for row in check_agent("kube-proxy", [finished], [node("w1")], no_log)] == ["fail"]


def test_a_finished_pod_does_not_show_that_coredns_can_be_scheduled(finished: Object) -> None:
    assert blocks_dns([node("w1", UNINITIALIZED)], [finished, pod("a", {"phase": "Pending"}, "")])


def test_a_finished_pod_does_not_stop_a_pod_network_rollout(finished: Object) -> None:
    assert late_pod([finished, pod("a", READY)], START) == ""
    assert late_pod([finished, pod("a", CRASHING)], START).startswith("a on w1")


def test_a_finished_pod_is_not_why_an_addon_is_not_ready(finished: Object) -> None:
    deployment = {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "a", "namespace": "a", "uid": "d", "generation": 1},
        "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "a"}}},
        "status": {"observedGeneration": 1, "replicas": 1, "updatedReplicas": 1},
    }
    api = FakeApi(
        {
            "/apis/apps/v1": {"resources": [{"name": "deployments", "kind": "Deployment", "namespaced": True}]},
            "/apis/apps/v1/namespaces/a/deployments/a": deployment,
            "/api/v1/namespaces/a/pods/finished": finished,
            "/api/v1/namespaces/a/pods/new": pod("new", CRASHING),
        }
    )
    assert "pod new on w1: " in str(obstacle(api, deployment))
