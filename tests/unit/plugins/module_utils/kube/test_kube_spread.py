# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pods that all run on one node, and what verify reports about cluster DNS."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import Node, read_node
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.spread import spread
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.dns import check_dns
from tests.unit.doubles.api import FakeApi, reply

Object = dict[str, Any]
LABELS = {"k8s-app": "kube-dns"}


def pod(name: str, node: str, ends: bool = False) -> Object:
    times = {"deletionTimestamp": "2026-01-01T00:00:00Z"} if ends else {}
    metadata = {"namespace": "kube-system", "name": name, "uid": name, "labels": LABELS, **times}
    return {"metadata": metadata, "spec": {"nodeName": node}}


def node(name: str, ready: bool = True, cordoned: bool = False) -> Object:
    conditions = [{"type": "Ready", "status": str(ready)}]
    return {"metadata": {"name": name}, "spec": {"unschedulable": cordoned}, "status": {"conditions": conditions}}


def cluster(pods: list[Object], nodes: list[Object]) -> FakeApi:
    other = {**pod("other", "cp1"), "metadata": {"name": "other", "namespace": "kube-system", "uid": "other"}}
    api = FakeApi().add("/api/v1/namespaces/kube-system/pods", *pods, other).add("/api/v1/nodes", *nodes)
    return api.on("POST */eviction", reply(201))


def spread_dns(api: FakeApi) -> Object:
    return spread(api, "kube-system", LABELS, 30, api.clock.sleep)


def evictions(api: FakeApi) -> list[str]:
    assert api.writes == api.sent("POST */eviction")
    return [request.body["metadata"]["name"] for request in api.writes]


@pytest.mark.parametrize(("count", "evicted"), [(2, ["dns-0"]), (3, ["dns-0"]), (5, ["dns-0", "dns-1"])])
def test_half_of_the_pods_leave_the_node_that_has_all(count: int, evicted: list[str]) -> None:
    api = cluster([pod(f"dns-{number}", "cp1") for number in range(count)], [node("cp1"), node("cp2")])
    assert spread_dns(api) == {
        "changed": True, "node": "cp1", "evicted": [f"kube-system/{name}" for name in evicted], "refused": [],
    }  # fmt: skip
    assert evictions(api) == evicted


@pytest.mark.parametrize(
    "pods",
    [
        [],
        [pod("dns-0", "cp1")],
        [pod("dns-0", "cp1"), pod("dns-1", "cp2")],
        [pod("dns-0", "cp1"), pod("dns-1", "cp1", ends=True)],
        [pod("dns-0", "cp1"), pod("dns-1", "")],
    ],
    ids=["none", "one", "on two nodes", "one is ending", "one is not scheduled yet"],
)
def test_others_stay(pods: list[Object]) -> None:
    api = cluster(pods, [node("cp1"), node("cp2")])
    assert spread_dns(api)["changed"] is False
    assert (evictions(api), api.clock.time) == ([], 0), "nothing to wait for, either"


def test_pods_that_a_shutdown_has_ended_are_not_replicas() -> None:
    ended = {**pod("dns-0", "cp2"), "status": {"phase": "Succeeded"}}
    nodes = [node("cp1"), node("cp2")]
    assert spread_dns(cluster([ended, pod("dns-1", "cp2")], nodes))["changed"] is False
    pods = [ended, pod("dns-1", "cp1"), pod("dns-2", "cp1")]
    assert spread_dns(cluster(pods, nodes))["evicted"] == ["kube-system/dns-1"]
    (row,) = check_dns(pods, [read_node(raw) for raw in nodes])
    assert "all 2 pods run on cp1" in row.found


BOTH = [pod("dns-0", "cp1"), pod("dns-1", "cp1")]


def test_a_node_that_has_just_joined_is_waited_for() -> None:
    api = cluster(BOTH, [node("cp1")])
    api.clock.after(5, lambda: api.add("/api/v1/nodes", node("cp2")))
    assert spread_dns(api)["changed"] is True
    assert api.clock.time == 5


@pytest.mark.parametrize("other", [[], [node("cp2", ready=False)], [node("cp2", cordoned=True)]])
def test_without_another_node_they_stay(other: list[Object]) -> None:
    api = cluster(BOTH, [node("cp1"), *other])
    assert spread_dns(api)["changed"] is False
    assert api.clock.time == 30
    assert check_dns(BOTH, nodes(node("cp1"), *other)) == []


def test_a_refused_eviction_is_told() -> None:
    found = spread_dns(
        cluster(BOTH, [node("cp1"), node("cp2")]).on("POST */eviction", reply(429, {"message": "budget"}))
    )
    assert (found["changed"], found["refused"]) == (False, ["kube-system/dns-0"])


def nodes(*raw: Object) -> list[Node]:
    return [read_node(one) for one in raw]


def test_verify_warns_of_a_dns_that_ends_with_one_machine() -> None:
    (row,) = check_dns(BOTH, nodes(node("cp1"), node("cp2")))
    assert (row.status, row.found.split(":")[0]) == ("warn", "all 2 pods run on cp1")
    assert "rollout restart deployment coredns" in row.next_step
    assert check_dns([pod("dns-0", "cp1"), pod("dns-1", "cp2")], nodes(node("cp1"), node("cp2"))) == []
