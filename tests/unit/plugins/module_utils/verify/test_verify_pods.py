# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe pods: their nodes, their connection tests, and that nothing is left behind."""

from __future__ import annotations

import threading
from collections.abc import Callable, Collection, Mapping
from dataclasses import replace
from itertools import permutations
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Response
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import Node
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import old_probes, probe_network, probe_search
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import probe_pods as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.cluster import wait_until_settled
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.probe_dial import connection_error
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.probe_manifests import ProbeSpec, pod_object
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.probe_status import ProbePod
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.probe_workload import check_workload, probe_workload
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_steps import Trial, run_trials
from tests.unit.doubles.api import ApiRequest, FakeApi, reply

NAMESPACE = "quorum-verify-1"
BASE = f"/api/v1/namespaces/{NAMESPACE}"
SPEC = ProbeSpec(NAMESPACE, "example.test/agnhost:1")
READY = {"cp1", "w1", "w2"}
OLD = "2026-01-01T00:00:00Z"
OLD_EPOCH = 1767225600.0


def among(*nodes: str, sample: int = 100) -> Callable[[Collection[str]], list[str]]:
    return lambda excluded: [name for name in nodes if name not in excluded][:sample]


def node(name: str, zone: str = "") -> Node:
    return Node(name, True, "v1.36.3", zone=zone)


@pytest.mark.parametrize(
    ("nodes", "sample", "chosen"),
    [
        ([node("w1"), node("cp1"), node("w2")], 6, ["cp1", "w1", "w2"]),
        ([node("w1"), node("cp1"), node("w2")], 2, ["cp1", "w1"]),
        ([node(f"w{n}") for n in range(1, 1000)] + [node("cp1")], 3, ["cp1", "w1", "w10"]),
        ([node("cp1", "a"), node("cp2", "b"), node("w1", "a"), node("w2", "b")], 3, ["cp1", "w1", "cp2"]),
        ([], 6, []),
        ([node("w1")], 0, []),
    ],
)
def test_the_sample_crosses_roles_and_zones(nodes: list[Node], sample: int, chosen: list[str]) -> None:
    assert subject.choose_nodes(nodes, ["cp1", "cp2"], sample) == chosen


@pytest.mark.parametrize(
    ("sample", "joined", "chosen"),
    [
        (6, ["w999"], ["w999", "cp1"]),
        (6, ["cp1", "w998", "w999"], ["cp1", "w998", "w999", "w1"]),
        (2, ["w997", "w998", "w999"], ["w997", "cp1"]),
        (1, ["w999"], ["w999"]),
        (2, ["elsewhere"], ["cp1", "w1"]),
    ],
)
def test_only_joined_nodes_and_one_other_get_probe_pods(sample: int, joined: list[str], chosen: list[str]) -> None:
    nodes = [node(f"w{number}") for number in range(1, 1000)] + [node("cp1")]
    assert subject.choose_nodes(nodes, ["cp1"], sample, joined) == chosen


def test_every_pod_connects_to_its_peer_the_service_and_its_dns_name() -> None:
    pods = [ProbePod(f"probe-{n}", name, f"10.244.{n}.2") for n, name in enumerate(["cp1", "w1"])]
    asked = probe_network.connection_tests(pods, ["10.96.0.9"], replace(SPEC, dns_domain="cluster.test"))
    assert [(dial.check, dial.subject, dial.source.name, dial.host, dial.port) for dial in asked] == [
        ("pod network", "cp1 -> w1", "probe-0", "10.244.1.2", 8080),
        ("service", "cp1", "probe-0", "10.96.0.9", 80),
        ("dns", "cp1", "probe-0", f"probe.{NAMESPACE}.svc.cluster.test.", 80),
        ("pod network", "w1 -> cp1", "probe-1", "10.244.0.2", 8080),
        ("service", "w1", "probe-1", "10.96.0.9", 80),
        ("dns", "w1", "probe-1", f"probe.{NAMESPACE}.svc.cluster.test.", 80),
    ]
    alone = probe_network.connection_tests(pods[:1], ["10.96.0.9"], replace(SPEC, dns_domain="cluster.test"))
    assert [dial.check for dial in alone] == ["service", "dns"]


def test_with_both_families_each_is_tested() -> None:
    raw = {
        "metadata": {"name": "probe-0"},
        "spec": {"nodeName": "cp1"},
        "status": {
            "podIP": "10.244.0.2",
            "podIPs": [{"ip": "10.244.0.2"}, {"ip": "fd00:10:244::2"}],
            "containerStatuses": [{"ready": True}],
        },
    }
    pods = [ProbePod.parse(raw), ProbePod("probe-1", "w1", "10.244.1.2", second="fd00:10:244:1::2")]
    asked = probe_network.connection_tests(
        pods, ["10.96.0.9", "fd00:10:96::9"], replace(SPEC, dns_domain="cluster.test")
    )
    assert [(dial.subject, dial.host) for dial in asked if dial.check != "dns"] == [
        ("cp1 -> w1", "10.244.1.2"),
        ("cp1 -> w1 (IPv6)", "fd00:10:244:1::2"),
        ("cp1", "10.96.0.9"),
        ("cp1 (IPv6)", "fd00:10:96::9"),
        ("w1 -> cp1", "10.244.0.2"),
        ("w1 -> cp1 (IPv6)", "fd00:10:244::2"),
        ("w1", "10.96.0.9"),
        ("w1 (IPv6)", "fd00:10:96::9"),
    ]


@pytest.mark.parametrize(
    ("answer", "error"),
    [
        ({"responses": ["probe-1"]}, ""),
        ({"errors": ["connection refused"]}, "connection refused"),
        ({}, "no response"),
        ({"responses": [], "errors": ["a", "b"]}, "a, b"),
    ],
)
def test_connection_errors(answer: Mapping[str, Any], error: str) -> None:
    assert connection_error(answer) == error


class ProbeCluster(FakeApi):
    """Pods are ready at once unless their node is in `stuck`. `deaf`: the answers of failing connections."""

    def __init__(self) -> None:
        super().__init__()
        self.dialled: list[tuple[str, str]] = []
        self.stuck: dict[str, str] = {}
        self.full: set[str] = set()
        self.deaf: dict[tuple[str, str], Exception | dict[str, Any]] = {}
        self.on("GET */proxy/dial", self._dial)
        self.on(f"GET {BASE}/pods", lambda _request: [self._shown(pod) for pod in self.pods])
        self.on(
            f"GET {BASE}/services/probe",
            lambda request: {**self.objects[request.path], "spec": {"clusterIP": "10.96.0.9"}},
        )

    @property
    def pods(self) -> list[dict[str, Any]]:
        return [obj for obj in self.objects.values() if obj["kind"] == "Pod"]

    @property
    def deleted(self) -> list[str]:
        return [request.path for request in self.sent("DELETE *")]

    def _shown(self, pod: dict[str, Any]) -> dict[str, Any]:
        where = pod["spec"]["nodeName"]
        if where in self.full:
            return {**pod, "status": {"phase": "Failed", "reason": "OutOfpods"}}
        if where in self.stuck:
            waiting = {"state": {"waiting": {"reason": self.stuck[where]}}, "ready": False}
            return {**pod, "status": {"phase": "Pending", "containerStatuses": [waiting]}}
        address = f"10.244.0.{pod['metadata']['name'][-1]}"
        return {**pod, "status": {"phase": "Running", "podIP": address, "containerStatuses": [{"ready": True}]}}

    def _dial(self, request: ApiRequest) -> Exception | dict[str, Any]:
        source, host = request.path.split("/")[6].partition(":")[0], request.query["host"]
        self.dialled.append((source, host))
        return self.deaf.get((source, host), {"responses": [host]})


@pytest.fixture
def api() -> ProbeCluster:
    return ProbeCluster()


def start(api: ProbeCluster) -> subject.ProbePods:
    return subject.ProbePods(lambda: api, SPEC)


def test_all_connections_work(api: ProbeCluster) -> None:
    probe = start(api)
    rows = probe.rows(among("cp1", "w1", "w2"), READY, late=False)
    assert [(row.check, row.status) for row in rows] == [
        ("probe pods", "ok"),
        ("pod network", "ok"),
        ("service", "ok"),
        ("dns", "ok"),
    ]
    assert rows[1].subject == "cp1 -> w1, cp1 -> w2, w1 -> w2, w1 -> cp1, w2 -> cp1, w2 -> w1"
    assert {obj["spec"]["nodeName"] for obj in api.objects.values() if obj["kind"] == "Pod"} == READY
    probe.close(api)
    assert api.deleted == [BASE]


def problems(rows: list[Row]) -> list[tuple[str, str, str]]:
    return [(row.status, row.check, row.subject) for row in rows if row.status != "ok"]


def placed(api: ProbeCluster) -> list[str]:
    return [obj["spec"]["nodeName"] for obj in api.objects.values() if obj["kind"] == "Pod"]


def test_the_number_of_pods_that_start_at_once_is_limited(api: ProbeCluster) -> None:
    probe = subject.ProbePods(lambda: api, replace(SPEC, at_once=1))
    api.stuck["cp1"] = "ContainerCreating"
    for _look in range(2):
        rows = probe.rows(among("cp1", "w1", "w2"), READY, late=False)
        assert [(row.subject, row.status) for row in rows] == [("cp1", "fail"), ("w1, w2", "warn")]
        assert placed(api) == ["cp1"]
    del api.stuck["cp1"]
    assert [row.subject for row in probe.rows(among(), READY, late=False)] == ["w1, w2"]
    assert [row.subject for row in probe.rows(among(), READY, late=False)] == ["w2"]
    rows = probe.rows(among(), READY, late=False)
    assert placed(api) == ["cp1", "w1", "w2"]
    assert all(row.status == "ok" for row in rows)


def test_the_number_of_pods_that_end_at_once_is_limited(api: ProbeCluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(subject, "DELETE_SECONDS", 0.5)
    probe = subject.ProbePods(lambda: api, replace(SPEC, at_once=1))
    for _look in range(3):
        probe.rows(among("cp1", "w1", "w2"), READY, late=False)
    api.on(f"DELETE {BASE}/pods/probe-1", reply(200))
    probe.close(api)
    assert api.deleted == [f"{BASE}/pods/probe-0", f"{BASE}/pods/probe-1", BASE]


def test_a_hanging_pod_does_not_block_the_others(api: ProbeCluster) -> None:
    probe = subject.ProbePods(lambda: api, replace(SPEC, at_once=1))
    api.stuck["cp1"] = "ContainerCreating"
    probe.rows(among("cp1", "w1", "w2"), READY, late=False)
    (row,) = probe.rows(among(), READY, late=True)
    assert (row.subject, placed(api)) == ("cp1", ["cp1", "w1", "w2"])


def test_successful_tests_are_not_repeated_and_nothing_is_created_twice(api: ProbeCluster) -> None:
    probe = start(api)
    broken = ("probe-1", f"probe.{NAMESPACE}.svc.cluster.local.")
    api.deaf[broken] = ApiError("x", status=400, found="no such host")
    rows = probe.rows(among("cp1", "w1"), READY, late=False)
    assert [(row.check, row.subject, row.found) for row in rows if row.status == "fail"] == [
        ("dns", "w1", "no such host")
    ]
    assert rows[-1].patience > 600
    del api.deaf[broken]
    api.dialled.clear()
    created = dict(api.objects)
    rows = probe.rows(among("other"), READY, late=False)
    assert all(row.status == "ok" for row in rows)
    assert api.dialled == [broken, ("probe-1", f"probe.{NAMESPACE}")]
    assert api.objects == created


def test_the_reason_why_a_pod_does_not_start_is_reported(api: ProbeCluster) -> None:
    api.stuck["w1"] = "ContainerCreating"
    (row,) = start(api).rows(among("cp1", "w1"), READY, late=False)
    assert (row.check, row.subject, row.status, row.found) == ("probe pods", "w1", "fail", "ContainerCreating")
    assert "pod network" in row.next_step
    assert row.patience > 600
    assert not api.dialled


def test_a_missing_image_is_not_waited_for(api: ProbeCluster) -> None:
    api.stuck["w1"] = "ImagePullBackOff"
    (row,) = start(api).rows(among("cp1", "w1"), READY, late=False)
    assert row.patience < 60
    assert "example.test/agnhost:1" in row.next_step
    assert "kube_verify_image" in row.next_step


def test_a_private_repository_may_lack_the_image(api: ProbeCluster) -> None:
    api.stuck["w1"] = "ImagePullBackOff"
    spec = ProbeSpec(SPEC.namespace, "example.test/k8s/e2e-test-images/agnhost:1")
    *_passed, row = subject.ProbePods(lambda: api, spec).rows(among("cp1", "w1"), READY, late=False)
    assert (row.status, row.subject) == ("warn", "w1")
    assert "were not tested" in row.found


def test_a_node_that_is_not_ready_is_waited_for_with_a_limit(api: ProbeCluster) -> None:
    api.stuck["w2"] = "ContainerCreating"
    probe = start(api)
    chosen = among("cp1", "w1", "w2")
    assert [row.subject for row in probe.rows(chosen, {"cp1", "w1"}, late=False)] == ["w2"]
    rows = probe.rows(chosen, {"cp1", "w1"}, late=True)
    assert all(row.status == "ok" for row in rows)
    assert rows[0].subject == "cp1, w1"


def test_no_node_at_all(api: ProbeCluster) -> None:
    assert start(api).rows(among(), set(), late=False)[0].status == "fail"
    (row,) = start(api).rows(among("w1"), set(), late=True)
    assert (row.status, row.found) == ("fail", "no node is Ready")


@pytest.mark.parametrize("error", [ApiError("x", status=503, found="no route"), UnreachableError("x", found="timeout")])
def test_no_pair_fails_because_the_api_server_cannot_reach_its_source(api: ProbeCluster, error: Exception) -> None:
    api.on("GET */probe-1:8080/*", error)
    rows = start(api).rows(among("cp1", "w1", "w2"), READY, late=False)
    assert problems(rows) == [("fail", "pod network", "API -> w1")]
    assert "connections from w1 were not tested" in rows[-1].found


def test_creation_continues_after_an_error(api: ProbeCluster) -> None:
    api.on("POST */pods", ApiError("refused", status=403, found="the namespace is being terminated"))
    probe = start(api)
    (row,) = probe.rows(among("cp1", "w1"), READY, late=False)
    assert (row.status, row.found) == ("fail", "the namespace is being terminated")
    assert 0 < row.patience < 60
    api.on("POST */pods", api.serve)
    assert all(row.status == "ok" for row in probe.rows(among("cp1", "w1"), READY, late=False))


@pytest.mark.parametrize("is_proof", [False, True])
@pytest.mark.parametrize(("resumes", "status"), [(60, "ok"), (600, "fail")])
def test_pods_wait_for_the_controller_manager(api: ProbeCluster, is_proof: bool, resumes: int, status: str) -> None:
    message = (
        f'pods "probe-0" is forbidden: error looking up service account {NAMESPACE}/default: '
        'serviceaccount "default" not found'
    )
    clock, probe = api.clock, start(api)
    until = clock.now() + resumes
    api.on("POST */pods", lambda asked: reply(403, {"message": message}) if clock.now() < until else api.serve(asked))

    def create_pod() -> None:
        api.create(f"{BASE}/pods", pod_object("probe-0", "w1", SPEC.image))

    def one_round(_elapsed: float) -> list[Row]:
        return probe.rows(among("w1"), READY, late=False)

    if is_proof:
        rows = run_trials([Trial("ingress", "a pod runs", [create_pod])], clock.now, clock.sleep, 120)
    else:
        rows = wait_until_settled(one_round, clock.now, clock.sleep, 120).rows
    assert {row.status for row in rows} == {status}
    assert ("component=kube-controller-manager" in rows[0].next_step) == (status == "fail")


def test_a_namespace_is_deleted_even_if_the_response_to_its_creation_was_lost(api: ProbeCluster) -> None:
    api.on("POST */namespaces", UnreachableError("x", found="connection reset"))
    probe = start(api)
    assert probe.rows(among("cp1"), READY, late=False)[0].status == "fail"
    probe.close(api)
    assert api.deleted == [BASE]


def test_a_failed_deletion_is_left_to_a_later_run(api: ProbeCluster) -> None:
    probe = start(api)
    probe.rows(among("cp1"), READY, late=False)
    api.on("DELETE *", UnreachableError("x", found="refused"))
    probe.close(api)


def test_nothing_is_deleted_that_was_not_created(api: ProbeCluster) -> None:
    start(api).close(api)
    assert api.deleted == []


def namespace(name: str, created: str, label: str | None = "probe") -> dict[str, Any]:
    labels = {old_probes.LABEL: label} if label else {}
    return {"kind": "Namespace", "metadata": {"name": name, "creationTimestamp": created, "labels": labels}}


@pytest.mark.parametrize(
    ("item", "seconds", "left"),
    [
        (namespace("quorum-verify-1", OLD), 601, ["quorum-verify-1"]),
        (namespace("quorum-verify-1", OLD), 599, []),
        (namespace("somebody's", OLD, None), 601, []),
    ],
)
def test_old_namespaces_of_killed_runs_are_deleted(item: dict[str, Any], seconds: int, left: list[str]) -> None:
    assert old_probes.old_namespaces([item], OLD_EPOCH + seconds) == left
    api = ProbeCluster()
    api.add("/api/v1/namespaces", item)
    assert old_probes.delete_old_namespaces(api, OLD_EPOCH + seconds) == left
    assert api.deleted == [f"/api/v1/namespaces/{name}" for name in left]


def test_the_turns_cover_all_nodes() -> None:
    nodes = [node(f"w{number}", "abc"[number % 3]) for number in range(18)] + [node("cp1", "a")]
    samples = [subject.choose_nodes(nodes, ["cp1"], 2, turn=turn) for turn in range(24)]
    assert {name for sample in samples for name in sample} == {known.name for known in nodes}
    assert {len(set(sample)) for sample in samples} == {2}


def test_the_event_of_a_stuck_pod_is_its_evidence_and_selects_the_repair(api: ProbeCluster) -> None:
    api.stuck["w1"] = "ContainerCreating"
    message = "open /run/flannel/subnet.env: no such file or directory"
    api.on("GET */events", [{"involvedObject": {"name": "probe-1"}, "message": message}])
    (row,) = start(api).rows(among("cp1", "w1"), READY, late=False)
    assert row.evidence == (message,)
    assert "delete pod -l app=flannel --field-selector spec.nodeName=w1" in row.next_step


def test_large_packets_are_sent_only_where_small_ones_arrive(api: ProbeCluster) -> None:
    api.deaf["probe-1", "10.244.0.0"] = {"errors": ["no route"]}
    api.on(
        "GET */proxy/dial",
        lambda request: {"errors": [f"{asked}: timeout"]} if len(asked := request.query["request"]) > 9000 else None,
    )
    rows = subject.ProbePods(lambda: api, replace(SPEC, large_packets=True)).rows(among("cp1", "w1"), READY, late=False)
    assert [(row.check, row.subject, row.found) for row in rows if row.status == "fail"] == [
        ("pod network", "w1 -> cp1", "no route"),
        ("large packets", "cp1 -> w1", "echo?msg=...: timeout"),
    ]


@pytest.mark.parametrize(
    ("answer", "status"),
    [({"errors": ["invalid URL escape"]}, "ok"), (ApiError("x", status=400, found="server misbehaving"), "fail")],
)
def test_an_external_name_must_only_resolve(api: ProbeCluster, answer: Any, status: str) -> None:
    api.deaf["probe-0", "example.test"] = answer
    rows = subject.ProbePods(lambda: api, replace(SPEC, external_name="example.test")).rows(
        among("cp1"), READY, late=False
    )
    assert (rows[-1].check, rows[-1].subject, rows[-1].status) == ("upstream dns", "example.test", status)


def test_a_deployment_must_pass_the_controllers_and_the_scheduler() -> None:
    api = FakeApi()
    assert probe_workload(api, SPEC).found == "kube-controller-manager has not processed it"
    (deployment,) = api.objects.values()
    pod = {"metadata": {"name": "workload-1", **deployment["spec"]["template"]["metadata"]}, "status": {}}
    api.add(f"{BASE}/pods", pod)
    assert probe_workload(api, SPEC).found == "kube-scheduler has not processed its pod"
    pod["status"] = {"conditions": [{"type": "PodScheduled", "status": "False"}]}
    assert probe_workload(api, SPEC).status == "ok"
    assert len(api.writes) == 1


@pytest.mark.parametrize(("message", "status"), [("denied the request", "warn"), ("failed calling webhook", "fail")])
def test_a_deployment_that_admission_rejects(message: str, status: str) -> None:
    assert probe_workload(FakeApi().on("POST *", reply(403, {"message": message})), SPEC).status == status
    deployment = {"status": {"conditions": [{"type": "ReplicaFailure", "message": message}]}}
    assert check_workload(deployment, []).status == status


@pytest.mark.parametrize(("count", "pairs"), [(2, 2), (6, 30), (8, 56), (9, 54), (100, 200)])
def test_pairs_are_bounded_and_tested_in_both_directions(count: int, pairs: int) -> None:
    pods = [ProbePod(f"probe-{number}", f"w{number}") for number in range(count)]
    tested = {(pod, peer) for index, pod in enumerate(pods) for peer in probe_network.peers(pods, index)}
    assert len(tested) == pairs
    assert tested == {(peer, pod) for pod, peer in tested}


@pytest.mark.parametrize(("source", "target"), list(permutations(range(3), 2)))
def test_one_broken_direction_is_found(api: ProbeCluster, source: int, target: int) -> None:
    nodes = sorted(READY)
    api.deaf[f"probe-{source}", f"10.244.0.{target}"] = {"errors": ["timeout"]}
    rows = start(api).rows(among(*nodes), READY, late=False)
    assert problems(rows) == [("fail", "pod network", f"{nodes[source]} -> {nodes[target]}")]


def test_the_tests_of_the_default_sample_time_out_together(api: ProbeCluster) -> None:
    nodes, barrier = [f"w{number}" for number in range(6)], threading.Barrier(42, timeout=30)
    api.on("GET */proxy/dial", lambda _request: reply(400, {"message": f"timeout {barrier.wait()}"}))
    assert len(problems(start(api).rows(among(*nodes), nodes, late=False))) == 42


def test_a_failing_round_leaves_the_remaining_tests_to_the_next_one(
    api: ProbeCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(probe_network, "MAX_PARALLEL_TESTS", 1)
    api.on("GET */proxy/dial", reply(400)).on("GET */proxy/dial", lambda _request: api.clock.sleep(6))
    probe = subject.ProbePods(lambda: api, SPEC, clock=api.clock.now)
    assert [len(problems(probe.rows(among(*READY), READY, late=False))) for _round in range(2)] == [2, 4]


def test_the_other_pods_are_tested_while_one_is_stuck(api: ProbeCluster) -> None:
    api.stuck["w1"] = "ContainerCreating"
    api.deaf["probe-2", "10.244.0.0"] = {"errors": ["timeout"]}
    probe = subject.ProbePods(lambda: api, SPEC, clock=api.clock.now)
    probe.rows(among("cp1", "w1", "w2"), READY, late=False)
    api.clock.sleep(SPEC.start_seconds)
    rows = probe.rows(among(), READY, late=False)
    assert problems(rows) == [("fail", "probe pods", "w1"), ("fail", "pod network", "w2 -> cp1")]


@pytest.mark.parametrize(("sample", "required", "warns"), [(2, (), False), (2, ("w1",), True), (3, (), True)])
def test_another_node_stands_in_for_a_full_one(
    api: ProbeCluster, sample: int, required: tuple[str, ...], warns: bool
) -> None:
    api.full = {"w1"}
    probe = subject.ProbePods(lambda: api, SPEC, required=required)
    for _round in range(2):
        rows = probe.rows(among("cp1", "w1", "w2", sample=sample), READY, late=False)
    assert rows[1].subject == "cp1 -> w2, w2 -> cp1"
    assert problems(rows) == [("warn", "probe pods", "w1")] * warns


def test_the_search_for_room_ends_in_a_full_cluster(api: ProbeCluster) -> None:
    api.full = {f"w{number}" for number in range(100)}
    probe = start(api)
    for _round in range(5):
        rows = probe.rows(among(*api.full, sample=6), api.full, late=False)
    assert [(row.status, row.patience) for row in rows] == [("warn", 0)]
    assert len(api.pods) == 6 + subject.MAX_SUBSTITUTES


def test_a_pod_is_fitted_to_a_limit_range(api: ProbeCluster) -> None:
    limit = {"type": "Container", "min": {"cpu": "250m"}, "max": {"cpu": "4", "memory": "48Mi"}}
    api.on("GET */limitranges", [{"spec": {"limits": [limit]}}])
    api.on("POST */pods", reply(403, {"message": "minimum cpu usage per Container is 250m"}), None)
    assert not problems(start(api).rows(among("w1"), READY, late=False))
    amounts = {"cpu": "250m", "memory": "48Mi"}
    assert api.pods[0]["spec"]["containers"][0]["resources"] == {"requests": amounts, "limits": amounts}


def test_the_pods_that_a_quota_admits_are_tested(api: ProbeCluster) -> None:
    api.on("POST */pods", None, None, reply(403, {"message": "exceeded quota: pods"}))
    rows = start(api).rows(among("cp1", "w1", "w2"), READY, late=False)
    assert (rows[1].subject, problems(rows)) == ("cp1 -> w1, w1 -> cp1", [("warn", "probe pods", "w2")])


@pytest.mark.parametrize("denied", ["POST */namespaces", "POST */services", "GET */proxy/dial"])
def test_a_denial_is_a_warning_in_every_round(api: ProbeCluster, denied: str) -> None:
    probe = start(api.on(denied, reply(400, {"message": "denied the request"})))
    for _round in range(2):
        assert problems(probe.rows(among(*READY), READY, late=False)) == [("warn", "probe pods", NAMESPACE)]


def resolved(address: str) -> dict[str, Any]:
    return {"errors": [f'parse "http://{address}:80/%": invalid URL escape "%"']}


@pytest.mark.parametrize("answer", [resolved("[2001:db8::1]"), ApiError("x", status=400), UnreachableError("x")])
def test_the_short_name_of_the_service_must_resolve_to_it(api: ProbeCluster, answer: Any) -> None:
    api.deaf = {("probe-0", f"probe.{NAMESPACE}"): resolved("10.96.0.9"), ("probe-1", f"probe.{NAMESPACE}"): answer}
    rows = start(api).rows(among("cp1", "w1"), READY, late=False)
    assert problems(rows) == [("fail", "dns", "w1")]
    assert "search list" in rows[-1].next_step


def searching(api: ProbeCluster, external_name: str = "") -> probe_search.WildcardSearch:
    search = probe_search.WildcardSearch(lambda: api, replace(SPEC, external_name=external_name), api.clock)
    search.start([ProbePod("probe-0", "cp1"), ProbePod("probe-1", "w1")])
    return search


@pytest.mark.parametrize(("external_name", "status"), [("", "warn"), ("example.test", "fail")])
def test_a_wildcard_search_domain_is_named(api: ProbeCluster, external_name: str, status: str) -> None:
    for name in (f"{NAMESPACE}.cluster.local", f"{NAMESPACE}.cluster.local.home.test.", "example.test"):
        api.deaf["probe-1", name] = resolved("192.0.2.80")
    log = b'content of file "/etc/resolv.conf": search cluster.local office.test home.test\nnameserver 10.96.0.10\n'
    api.on("GET */log", reply(400), Response(200, "OK", log, {}))
    (row,) = searching(api, external_name).rows()
    assert (row.status, row.subject) == (status, "w1")
    assert row.found.startswith("the search domain home.test has a wildcard record")
    assert "resolvConf" in row.next_step
    assert {request.query["request"] for request in api.sent("GET */dial")} == {"%"}


def test_a_silent_upstream_server_only_leaves_a_note(api: ProbeCluster) -> None:
    released = threading.Event()
    search = searching(api.on("GET */dial", lambda _request: {"released": released.wait(30)}))
    api.clock.sleep(probe_search.LOOKUP_SECONDS)
    assert (search.rows(), api.writes) == ([], [])
    assert "not checked on cp1, w1" in search.notes[0]
    released.set()
