# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""pod_network_rollout: DaemonSets that replace their pods in an in-memory cluster, with a fake clock."""

from __future__ import annotations

from datetime import datetime, timezone
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.rollout import (
    LATE_SECONDS,
    RolloutWatch,
    progress,
    workloads_of,
)
from ansible_collections.quorum.kubeadm.plugins.modules import pod_network_rollout
from tests.unit.doubles.api import ApiRequest, FakeApi

Object = dict[str, Any]
OBJECTS = [
    {"kind": "ConfigMap", "namespace": "kube-system", "name": "cilium-config"},
    {"kind": "DaemonSet", "namespace": "kube-system", "name": "cilium"},
    {"kind": "Deployment", "namespace": "kube-system", "name": "cilium-operator"},
]
BEGAN = datetime(2026, 1, 1, tzinfo=timezone.utc)
APPS = "/apis/apps/v1/namespaces/kube-system"


class RollingCluster(FakeApi):
    """Each sleep replaces the pod on the next of five nodes, until it reaches the pod that does not start."""

    def __init__(self, stuck: int = 5) -> None:
        status = {"observedGeneration": 2, "replicas": 2, "updatedReplicas": 2, "availableReplicas": 2}
        operator = {"metadata": {"generation": 2}, "spec": {"replicas": 2}, "status": status}
        super().__init__({f"{APPS}/deployments/cilium-operator": operator})
        self.stuck = stuck
        self.new = 0
        self.start_time, self.clock.on_sleep = BEGAN, self._replace_pod
        self.on(f"GET {APPS}/daemonsets/cilium", self._daemon_set).on("GET */pods", self._pods).on("PATCH *", {})

    def _replace_pod(self) -> None:
        self.new = min(self.new + 1, self.stuck)

    def _daemon_set(self, _request: ApiRequest) -> Object:
        meta = {"generation": 2}
        status = {"desiredNumberScheduled": 5, "updatedNumberScheduled": self.new, "numberAvailable": 5}
        selector = {"matchLabels": {"k8s-app": "cilium"}}
        return {"metadata": meta, "spec": {"selector": selector}, "status": {"observedGeneration": 2, **status}}

    def _pods(self, request: ApiRequest) -> list[Object]:
        assert (request.path, request.query) == (
            "/api/v1/namespaces/kube-system/pods",
            {"labelSelector": "k8s-app=cilium"},
        )
        ready = {"conditions": [{"type": "Ready", "status": "True"}]}
        meta = {"name": "cilium-x", "creationTimestamp": "2026-01-01T00:00:00Z"}
        waiting = {"conditions": [{"type": "Ready", "status": "False", "message": "containers with unready status"}]}
        return [
            {"metadata": meta, "spec": {"nodeName": f"w{number}"}, "status": waiting if number > self.new else ready}
            for number in range(1, 6)
        ]

    @property
    def patches(self) -> list[tuple[str, Object]]:
        return [(request.path.rpartition("/")[2], request.body) for request in self.writes]

    def watch(self, clients: Any = str, *, can_pause: bool = True) -> RolloutWatch:
        return RolloutWatch(self, workloads_of(OBJECTS), clients, can_pause, self.clock.now, self.clock.sleep)


def test_it_waits_for_all_nodes_in_slices() -> None:
    cluster = RollingCluster()
    first = cluster.watch().wait(4.0)
    assert (first["finished"], first["progress"][0]) == (
        False,
        "DaemonSet kube-system/cilium: 2 of 5 are new and ready",
    )
    assert cluster.watch().wait(60.0)["finished"]
    assert cluster.patches == []


def test_clients_that_suffer_stop_it_where_it_is() -> None:
    cluster = RollingCluster()
    with pytest.raises(RefusedError, match=r"The rollout is paused.*2 of 5.*waited 12 s.*to resume"):
        cluster.watch(lambda: "a client has waited 12 s" if cluster.new == 2 else "").wait(60.0)
    assert cluster.patches == [("cilium", {"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": None}}})]


def test_a_manifest_of_the_users_own_is_not_stopped_for_good() -> None:
    cluster = RollingCluster()
    with pytest.raises(RefusedError, match="The rollout was not paused"):
        cluster.watch(lambda: "a client has waited 12 s", can_pause=False).wait(60.0)
    assert cluster.patches == []


def test_a_pod_that_does_not_start_is_named() -> None:
    cluster = RollingCluster(stuck=3)
    assert not cluster.watch().wait(60.0)["finished"]
    cluster.clock.time = LATE_SECONDS
    with pytest.raises(RefusedError, match="cilium-x on w4: containers with unready status"):
        cluster.watch().wait(60.0)


def test_numbers_of_before_the_change_do_not_count() -> None:
    status = {"observedGeneration": 1, "desiredNumberScheduled": 1, "updatedNumberScheduled": 1, "numberAvailable": 1}
    assert not progress({"metadata": {"generation": 2}, "status": status}).is_done
    assert progress({"metadata": {"generation": 1}, "status": status}).is_done


def test_check_mode_waits_for_nothing() -> None:
    assert pod_network_rollout.call({"kubeconfig": "/nonexistent", "objects": OBJECTS}, check_mode=True)["finished"]
