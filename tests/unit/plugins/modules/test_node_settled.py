# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""node_settled: a single pass over all checks, and when the kubelet is restarted."""

from __future__ import annotations

import time
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.systemd import Unit
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import kubelet
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import node_health as node_look
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.kubelet import RECENT_SECONDS, UNIT
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.node_settled import MIRROR_ANNOTATION, NodeHealth
from ansible_collections.quorum.kubeadm.plugins.modules import node_settled as subject
from tests.unit.doubles.api import ApiRequest, FakeApi
from tests.unit.doubles.processes import run_container, run_namesakes
from tests.unit.doubles.static_pods import FakeStaticPods
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok
from tests.unit.plugins.modules.support import run_module

PARAMS = {"node": "cp1", "version": "1.36.3", "restart": False, "stable_seconds": 0.0, "timeout": 5.0}


class Api(FakeApi):
    """The API as the kubelet sees it."""

    def __init__(self) -> None:
        super().__init__()
        self.beat = "2026-01-01T00:00:00Z"
        self.image = "etcd:2"
        self.ready = "True"
        self.opened: list[dict[str, Any]] = []
        self.on("GET /api/v1/nodes/*", self._node).on("GET /api/v1/pods", self._pods)

    @property
    def asked(self) -> list[tuple[str, Any]]:
        return [(request.path, request.query or None) for request in self.requests]

    def open(self, params: dict[str, Any], dry_run: bool) -> Api:
        assert dry_run
        self.opened.append(params)
        return self

    def _node(self, _request: ApiRequest) -> dict[str, Any]:
        conditions = [{"type": "Ready", "status": "True", "lastHeartbeatTime": self.beat}]
        return {"status": {"nodeInfo": {"kubeletVersion": "v1.36.3"}, "conditions": conditions}}

    def _pods(self, _request: ApiRequest) -> list[dict[str, Any]]:
        metadata = {"annotations": {MIRROR_ANNOTATION: "x"}, "labels": {"component": "etcd"}}
        status = {"conditions": [{"type": "Ready", "status": self.ready}]}
        return [{"metadata": metadata, "spec": {"containers": [{"image": self.image}]}, "status": status}]


class FakeNode:
    def __init__(self) -> None:
        self.pods, self.api = FakeStaticPods({"etcd": "    image: etcd:2\n"}), Api()
        self.reason = ""
        self.restarts = 0
        self.started = 0.0

    def restart_reason(self) -> str:
        return self.reason

    def recent_start(self) -> float:
        return self.started

    def restart(self) -> None:
        self.restarts += 1
        self.reason = ""
        # Without an argument, gmtime uses a coarser clock, which can be a second behind.
        self.api.beat = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time()))

    def recent_log(self) -> str:
        return "its log"


@pytest.fixture(name="fake_node")
def replace_node(monkeypatch: pytest.MonkeyPatch) -> FakeNode:
    fake_node = FakeNode()
    monkeypatch.setattr(node_look, "StaticPodHost", lambda: fake_node.pods)
    monkeypatch.setattr(subject, "KubeletService", lambda: fake_node)
    monkeypatch.setattr(node_look, "open_api", fake_node.api.open)
    monkeypatch.setattr(node_look, "main_pids", lambda name: [len(name)])
    return fake_node


def test_healthy_control_plane(fake_node: FakeNode) -> None:
    seen = node_look.NodeHealthCheck("cp1", "1.36.3", 0.0)()
    assert seen == NodeHealth((), {"kubelet": (7,), "etcd": (4,)})
    assert fake_node.api.asked == [
        ("/api/v1/nodes/cp1", None),
        ("/api/v1/pods", {"fieldSelector": "spec.nodeName=cp1"}),
    ]
    assert fake_node.api.opened == [{"kubeconfig": "/etc/kubernetes/kubelet.conf", "endpoints": [], "timeout": 5}]


def test_local_problems_come_before_the_api(fake_node: FakeNode) -> None:
    fake_node.pods.problems = {"etcd": "it is not running"}
    assert node_look.NodeHealthCheck("cp1", "1.36.3", 0.0)().problems == ("etcd: it is not running",)
    assert fake_node.api.asked == []


def test_problems_in_the_api_count(fake_node: FakeNode) -> None:
    fake_node.api.image = "etcd:1"
    assert node_look.NodeHealthCheck("cp1", "1.36.3", 0.0)().problems == ("the API shows etcd with etcd:1, not etcd:2",)
    assert node_look.NodeHealthCheck("cp1", "1.36.4", 0.0)().problems == ("the node's kubelet is 1.36.3, not 1.36.4",)


def test_readiness_in_the_api_may_be_late(fake_node: FakeNode) -> None:
    fake_node.api.ready = "False"
    assert node_look.NodeHealthCheck("cp1", "1.36.3", 0.0)() == NodeHealth(
        (), {"kubelet": (7,), "etcd": (4,)}, ("the API does not show etcd as ready",)
    )


def test_worker_has_no_static_pods(fake_node: FakeNode) -> None:
    fake_node.pods.files = {}
    assert node_look.NodeHealthCheck("w1", "1.36.3", 0.0)() == NodeHealth((), {"kubelet": (7,)})
    assert fake_node.api.asked == [("/api/v1/nodes/w1", None)]


def test_credentials_are_read_again_after_a_failure(fake_node: FakeNode) -> None:
    read_status = node_look.NodeHealthCheck("cp1", "1.36.3", 0.0)
    fake_node.api.on("GET *", UnreachableError("no endpoint answered"), None)
    assert read_status().problems == ("no endpoint answered.",)
    assert read_status().problems == read_status().problems == ()
    assert len(fake_node.api.opened) == 2


def test_outdated_kubelet_is_restarted_once(fake_node: FakeNode) -> None:
    fake_node.reason = "/usr/bin/kubelet changed"
    predicted = subject.run(PARAMS, check_mode=True)
    assert (predicted["changed"], predicted["restarted"], fake_node.restarts) == (True, "/usr/bin/kubelet changed", 0)
    assert fake_node.api.asked == []
    result = subject.run(PARAMS, check_mode=False)
    assert (result["changed"], result["restarted"], fake_node.restarts) == (True, "/usr/bin/kubelet changed", 1)
    again = subject.run(PARAMS, check_mode=False)
    assert (again["changed"], again["restarted"], fake_node.restarts) == (False, "", 1)


def test_requested_restart(fake_node: FakeNode) -> None:
    assert subject.run({**PARAMS, "restart": True}, check_mode=False)["restarted"] == "requested"
    assert fake_node.restarts == 1


def test_report_from_before_the_restart_does_not_count(fake_node: FakeNode, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(fake_node, "restart", lambda: None)
    with pytest.raises(CommandError) as caught:
        subject.run({**PARAMS, "restart": True, "timeout": 0.0}, check_mode=False)
    assert caught.value.found == "the kubelet has not reported since its restart\nits log"


def test_report_from_before_a_handlers_restart_does_not_count(fake_node: FakeNode) -> None:
    fake_node.started = time.time()
    with pytest.raises(CommandError, match="has not reported since its restart"):
        subject.run({**PARAMS, "timeout": 0.0}, check_mode=False)


def test_a_static_pod_must_run_its_manifest_unless_it_has_a_fixed_uid(fake_node: FakeNode) -> None:
    fake_node.pods.running["etcd"] = "a copy"
    with pytest.raises(CommandError, match="etcd: it runs a copy"):
        subject.run({**PARAMS, "timeout": 0.0}, check_mode=False)
    fake_node.pods.files["etcd"] += '\n  uid: "1"\n'
    subject.run(PARAMS, check_mode=False)


def test_main_processes_are_found_by_unit_and_container(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    host = FakeHost(tmp_path, {"systemctl show": ok("Id=kubelet.service\nMainPID=0\n")})
    monkeypatch.setattr(node_look, "Host", lambda: host)
    run_namesakes(host, "kubelet")
    run_container(host, 8, "etcd")
    assert (node_look.main_pids("kubelet"), node_look.main_pids("etcd")) == ([], [8])
    host.programs["systemctl show"] = ok("Id=kubelet.service\nMainPID=7\n")
    assert node_look.main_pids("kubelet") == [7]


def test_crashed_kubelet_is_not_stable_while_its_node_is_still_ready(
    fake_node: FakeNode, monkeypatch: pytest.MonkeyPatch
) -> None:
    fake_node.pods.files = {}
    monkeypatch.setattr(node_look, "main_pids", lambda name: [])
    with pytest.raises(CommandError, match="the kubelet is not running"):
        subject.run({**PARAMS, "timeout": 0.0}, check_mode=False)


@pytest.mark.parametrize(("age", "is_recent"), [(2.0, True), (RECENT_SECONDS + 1, False), (None, False)])
def test_only_a_recent_start_needs_a_new_report(
    monkeypatch: pytest.MonkeyPatch, age: float | None, is_recent: bool
) -> None:
    unit = Unit(UNIT, changed_at=None if age is None else time.clock_gettime(time.CLOCK_MONOTONIC) - age)
    monkeypatch.setattr(kubelet, "read_units", lambda host, names: {UNIT: unit})
    assert kubelet.KubeletService().recent_start() == pytest.approx(time.time() - 2 if is_recent else 0, abs=1)


def test_module_result() -> None:
    assert "node, version" in run_module("node_settled", {})["msg"]
