# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Retried checks: which ones are waited for, for how long, and what is read through the API."""

from __future__ import annotations

import base64
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import cluster as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import (
    BootstrapTokenStatus,
    ExpectedCluster,
    ReadyzResponse,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.probe_manifests import ProbeSpec
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.probe_pods import ProbePods
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.service_endpoints import (
    SLICE,
    without_private_endpoints,
)
from tests.unit.doubles.api import FakeApi
from tests.unit.doubles.clock import FakeClock


def fail(check: str, patience: float) -> Row:
    return Row(check, "w1", "fail", "x", patience=patience)


def well(check: str) -> Row:
    return Row(check, "w1", "ok", "x")


def settle(
    run_checks: Callable[[float], list[Row]], timeout: float = 60
) -> tuple[subject.VerificationResult, FakeClock]:
    clock = FakeClock(100.0)
    return subject.wait_until_settled(run_checks, clock.now, clock.sleep, timeout), clock


def test_no_waiting_when_all_checks_pass() -> None:
    outcome, clock = settle(lambda _elapsed: [well("nodes")])
    assert clock.slept == []
    assert outcome.seconds == {"nodes": 0.0}


def test_checks_that_may_recover_are_repeated() -> None:
    outcome, clock = settle(lambda elapsed: [well("api"), fail("nodes", 999) if elapsed < 3 else well("nodes")])
    assert sum(clock.slept) == pytest.approx(3, abs=0.5)
    assert outcome.seconds["api"] == 0.0
    assert outcome.seconds["nodes"] >= 3
    assert all(row.status == "ok" for row in outcome.rows)


def test_checks_that_cannot_recover_are_not_repeated() -> None:
    outcome, clock = settle(lambda _elapsed: [fail("tokens", 0), well("api")])
    assert clock.slept == []
    assert outcome.seconds == {"api": 0.0}


@pytest.mark.parametrize(("patience", "timeout", "waited"), [(999, 10, 10), (20, 60, 20)])
def test_waiting_ends_with_the_patience_or_the_timeout(patience: float, timeout: float, waited: float) -> None:
    outcome, clock = settle(lambda _elapsed: [fail("nodes", patience)], timeout)
    assert sum(clock.slept) == pytest.approx(waited, abs=0.5)
    assert outcome.rows[0].status == "fail"


def test_a_slow_round_is_not_the_last_one() -> None:
    clock = FakeClock(100.0)
    looks = []

    def run_checks(_elapsed: float) -> list[Row]:
        clock.time += 30
        looks.append(clock.time)
        return [fail("api", 20)]

    subject.wait_until_settled(run_checks, clock.now, clock.sleep, 600)
    assert len(looks) == subject.MIN_ROUNDS


def test_patience_starts_with_the_first_failure() -> None:
    def run_checks(elapsed: float) -> list[Row]:
        if elapsed < 30:
            return [well("api"), fail("nodes", 999)]
        return [fail("api", 20) if elapsed < 45 else well("api"), well("nodes")]

    outcome, _time = settle(run_checks)
    assert all(row.status == "ok" for row in outcome.rows)


def test_a_check_that_fails_again_has_not_passed() -> None:
    script = iter([[well("api"), fail("nodes", 9)], [fail("api", 9), well("nodes")], [well("api"), well("nodes")]])
    outcome, _time = settle(lambda _elapsed: next(script))
    assert outcome.seconds == {"api": 1.0, "nodes": 0.5}


def encoded(**values: str) -> dict[str, str]:
    return {key.replace("_", "-"): base64.b64encode(value.encode()).decode() for key, value in values.items()}


def test_a_token_is_parsed_without_its_secret() -> None:
    data = encoded(token_id="abcdef", token_secret="0123456789abcdef", description="quorum.kubeadm",
                   expiration="1970-01-01T00:01:00Z")  # fmt: skip
    seen = subject.parse_token({"metadata": {"name": "bootstrap-token-abcdef"}, "data": data})
    assert seen == BootstrapTokenStatus("abcdef", "quorum.kubeadm", 60.0)
    assert "0123456789abcdef" not in repr(seen)
    assert subject.parse_token({"metadata": {"name": "bootstrap-token-abcdef"}}) == BootstrapTokenStatus("abcdef")
    offset = encoded(expiration="1970-01-01T02:01:00+02:00")
    assert subject.parse_token({"data": offset}).expires == 60.0
    broken = {"metadata": {"name": "bootstrap-token-abcdef"}, "data": encoded(expiration="soon")}
    assert subject.parse_token(broken) == BootstrapTokenStatus("abcdef", expires=0.0), "it has expired"


def api_with(nodes: list[dict[str, Any]]) -> FakeApi:
    return FakeApi().add("/api/v1/nodes", *nodes).read_only()


def node(name: str, address: str, ready: bool = True) -> dict[str, Any]:
    return {
        "metadata": {"name": name},
        "status": {
            "addresses": [{"type": "InternalIP", "address": address}],
            "conditions": [{"type": "Ready", "status": "True" if ready else "False"}],
            "nodeInfo": {"kubeletVersion": "v1.36.3"},
        },
    }


def checks(api: FakeApi, probe: ProbePods | None = None) -> tuple[subject.ClusterChecks, list[tuple[str, str]]]:
    asked: list[tuple[str, str]] = []

    def check_readyz(name: str, url: str) -> ReadyzResponse:
        asked.append((name, url))
        return ReadyzResponse(name, url, 200, "ready")

    want = ExpectedCluster("1.36.3", ("cp1", "cp2"), ("w1",))
    return subject.ClusterChecks(
        lambda: api, check_readyz, want, "https://192.0.2.10:8443", 6443, lambda: 0.0, probe
    ), asked


NODES = [node("cp1", "192.0.2.11"), node("cp2", "2001:db8::12"), node("w1", "192.0.2.21")]


def test_one_round_on_a_healthy_cluster() -> None:
    made, asked = checks(api_with(NODES))
    rows = made.run_checks(0)
    assert {row.status for row in rows} == {"ok"}
    assert [row.check for row in rows] == ["nodes", "api", "api", "api", "leases", "tokens", "kubeadm-certs"]
    assert sorted(asked) == [
        ("VIP", "https://192.0.2.10:8443"),
        ("cp1", "https://192.0.2.11:6443"),
        ("cp2", "https://[2001:db8::12]:6443"),
    ]
    assert [one["name"] for one in subject.node_summaries(made.nodes)] == ["cp1", "cp2", "w1"]


def test_leftovers_are_reported() -> None:
    api = api_with(NODES).on("GET */secrets", [{"data": encoded(token_id="abcdef", description="quorum.kubeadm")}])
    api.objects[subject.CERTS] = {}
    rows = checks(api)[0].run_checks(0)
    assert [(row.check, row.status) for row in rows if row.status == "fail"] == [
        ("tokens", "fail"),
        ("kubeadm-certs", "fail"),
    ]


def test_leftovers_of_removed_machines_fail_and_others_are_warnings() -> None:
    api = api_with([*NODES, node("w2", "192.0.2.22"), node("w20", "192.0.2.23")])
    api.add(
        "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases",
        *({"metadata": {"name": name}} for name in ("cp1", "w3", "w30")),
    )
    made, _asked = checks(api)
    made.expected = replace(made.expected, absent=("w2", "w3"))
    rows = [row for row in made.run_checks(0) if row.status != "ok"]
    assert [(row.check, row.subject, row.status) for row in rows] == [
        ("nodes", "w2", "fail"),
        ("nodes", "w20", "warn"),
        ("leases", "w3", "fail"),
        ("leases", "w30", "warn"),
    ]


@pytest.mark.parametrize(
    "lost",
    [UnreachableError("No API endpoint answered", where="https://x", found="refused"), ApiError("x", status=403)],
)
def test_an_unreachable_api_is_one_row_and_the_servers_are_still_checked(lost: Exception) -> None:
    api = api_with(NODES)
    made, asked = checks(api)
    made.run_checks(0)
    api.on("*", lost)
    asked.clear()
    rows = made.run_checks(1)
    assert [row.check for row in rows] == ["api"] * 4
    assert rows[0].status == "fail"
    assert rows[0].next_step
    assert len(asked) == 3


class Seen(ProbePods):
    """Records the nodes on which probe pods would start."""

    def rows(self, choose: Any, ready: Any, late: bool) -> list[Row]:
        self.called = (choose(()), set(ready), late)
        return [well("probe pods")]


def probed(nodes: list[dict[str, Any]], elapsed: float, *joined: str) -> Any:
    api = api_with(nodes)
    probe = Seen(lambda: api, ProbeSpec("x", "y"))
    made = checks(api, probe)[0]
    made.joined = joined
    made.run_checks(elapsed)
    return getattr(probe, "called", None)


def test_probe_pods_wait_for_all_nodes_with_a_limit() -> None:
    assert probed(NODES, 0) == (["cp1", "w1", "cp2"], {"cp1", "cp2", "w1"}, False)
    assert probed(NODES[:2], 0) is None
    assert probed(NODES[:2], subject.LATE_SECONDS) == (["cp1", "cp2"], {"cp1", "cp2"}, True)


def test_a_node_that_never_becomes_ready_gets_no_pod_later_on() -> None:
    nodes = [*NODES[:2], node("w1", "192.0.2.21", ready=False)]
    assert probed(nodes, 0)[0] == ["cp1", "w1", "cp2"]
    assert probed(nodes, subject.LATE_SECONDS)[0] == ["cp1", "cp2"]


def test_a_node_that_has_joined_is_probed_without_waiting_for_others() -> None:
    assert probed([NODES[0], NODES[2]], 0, "w1") == (["w1", "cp1"], {"cp1", "w1"}, False)
    assert probed(NODES[:2], 0, "w1") is None


@pytest.mark.parametrize("ready", [True, False])
def test_a_node_outside_the_inventory_gets_no_pod(ready: bool) -> None:
    assert probed([*NODES, node("virtual", "192.0.2.99", ready)], 0)[0] == ["cp1", "w1", "cp2"]


def test_machines_that_await_their_replacement_are_neither_probed_nor_reported() -> None:
    api = api_with([NODES[0], node("cp2", "192.0.2.12", ready=False), NODES[2]])
    api.add(subject.LEASES, *({"metadata": {"name": name}} for name in ("cp1", "cp2", "w1")))
    made, asked = checks(api)
    made.expected = ExpectedCluster("1.36.3", ("cp1",), ("w1",), due=("cp2",))
    assert {row.status for row in made.run_checks(0)} == {"ok"}
    assert "cp2" not in dict(asked)


@pytest.mark.parametrize(("nodes", "status"), [(["cp2", "cp3"], "warn"), (["cp1", "cp2"], "fail"), ([], "fail")])
def test_dns_may_be_down_only_if_all_its_pods_are_on_lost_nodes(nodes: list[str], status: str) -> None:
    pods = [{"spec": {"nodeName": name}} for name in nodes]
    rows = subject.excuse_stranded_dns([fail("dns", 999), fail("service", 999)], pods, {"cp2", "cp3"})
    assert [row.status for row in rows] == [status, "fail"]


def test_the_service_kubernetes_must_not_list_a_dead_address() -> None:
    api, dead, behind_nat = api_with(NODES), "192.0.2.99", "198.51.100.1"
    endpoints = [{"addresses": [address]} for address in ("192.0.2.11", dead, behind_nat)]
    api.objects[SLICE] = {"endpoints": endpoints, "ports": [{"port": 6443}]}
    spec = {"nodeName": "cp2", "containers": [{"command": [f"--advertise-address={dead}"]}]}
    api.add(
        "/api/v1/namespaces/kube-system/pods",
        {"metadata": {"name": "a", "labels": {"tier": "control-plane"}}, "spec": spec},
    )
    made, _asked = checks(api)
    made.check_readyz = lambda name, url: ReadyzResponse(name, url, 0 if dead in url else 200, "")
    (row,) = [row.result() for row in made.run_checks(0) if row.status == "fail"]
    assert (row["subject"], "kube-apiserver.yaml on cp2" in row["next_step"]) == (dead, True)
    assert without_private_endpoints([row], [None]) == [row]
    assert without_private_endpoints([row], [{"addresses": [{"address": dead}]}]) == []
