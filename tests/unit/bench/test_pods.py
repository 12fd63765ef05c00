# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pod traffic benchmark: its measuring script, the objects it creates in the cluster, and its table."""

from __future__ import annotations

import contextlib
import socket
import threading
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import pytest

from bench import pod_objects, pod_traffic, pods, store
from bench.cluster import BenchCluster, MeasuredRun
from bench.report import render
from lab import settings
from lab.errors import LabError

HERE = "127.0.0.1"


@pytest.fixture
def server(monkeypatch: pytest.MonkeyPatch) -> Iterator[socket.socket]:
    """The script's own server, on a free local port."""
    with socket.create_server((HERE, 0)) as listener:
        monkeypatch.setattr(pod_traffic, "PORT", listener.getsockname()[1])

        def serve() -> None:
            # When the test ends, the listener is closed.
            with contextlib.suppress(OSError):
                pod_traffic.serve(listener)

        threading.Thread(target=serve, daemon=True).start()
        yield listener


def test_the_client_measures_connections_requests_and_data(
    server: socket.socket, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name, value in {"CONNECTIONS": 5, "REQUESTS": 5, "DATA_SECONDS": 0.05}.items():
        monkeypatch.setattr(pod_traffic, name, value)
    found = pod_traffic.measure([HERE])
    assert sorted(found) == ["data", "kept", "new"]
    assert min(found.values()) > 0
    assert pod_traffic.reach([HERE, HERE]) == 2, "the server goes on after a client that has taken data"


def test_addresses_are_reached_up_to_the_first_that_does_not_answer(server: socket.socket) -> None:
    assert pod_traffic.reach([HERE, "127.0.0.2", HERE]) == 1


def test_the_nodes_python_can_run_the_program() -> None:
    """The script is copied into the cluster by itself, so it cannot import anything from this repository."""
    program, client, serving = pod_objects.pods("image", {"client": "cp1", "server": "w1"})
    (text,) = program["data"].values()
    assert "\nfrom bench" not in text
    assert "\nimport bench" not in text
    assert client["spec"]["containers"][0]["args"] == ["pause"]
    container = serving["spec"]["containers"][0]
    assert container["command"] == ["/usr/bin/python3", "/bench/pod_traffic.py", "serve"]
    assert {mount["name"] for mount in container["volumeMounts"]} == {one["name"] for one in serving["spec"]["volumes"]}


def test_only_the_last_policy_admits_the_client() -> None:
    others = pod_objects.policies(999)
    assert len({one["spec"]["ingress"][0]["from"][0]["ipBlock"]["cidr"] for one in others}) == 999
    last = pod_objects.client_policy()
    assert last["spec"]["ingress"][0]["from"] == [{"podSelector": {"matchLabels": {"bench": "client"}}}]
    assert len({one["metadata"]["name"] for one in (*others, last)}) == 1000


class Cluster:
    """Fakes kubectl. Policies block the client immediately if the pod network enforces them."""

    def __init__(self, *, enforces: bool) -> None:
        self.enforces = enforces
        self.objects: list[dict[str, Any]] = []
        self.measured: list[tuple[str, int]] = []

    def kubectl(self, *words: str, given: Any = None) -> str:
        if words[0] == "create":
            self.objects += given["items"]
        if words[:2] == ("get", "services"):
            return " ".join(f"10.96.0.{number}" for number in range(self.count("Service")))
        return "10.244.1.2" if words[0] == "get" else ""

    def count(self, kind: str) -> int:
        return sum(one["kind"] == kind for one in self.objects)

    def traffic(self, pod: str, command: str, addresses: Sequence[str]) -> Any:
        if command == "measure":
            self.measured.append((pod, len(addresses)))
            return {"new": 100.0, "kept": 50.0, "data": 8.0}
        names = {one["metadata"]["name"] for one in self.objects if one["kind"] == "NetworkPolicy"}
        return 0 if self.enforces and names and "bench-client" not in names else len(addresses)


def measured(
    network: str, monkeypatch: pytest.MonkeyPatch, tmp_path: Path, *, enforces: bool
) -> tuple[Cluster, list[dict[str, Any]]]:
    cluster = Cluster(enforces=enforces)
    monkeypatch.setattr(
        pods.PodTraffic, "kubectl", lambda _self, *words, given=None: cluster.kubectl(*words, given=given)
    )
    monkeypatch.setattr(pods.PodTraffic, "traffic", lambda _self, *words: cluster.traffic(*words))
    monkeypatch.setattr(pods, "build", lambda *_words: None)
    monkeypatch.setattr(pods, "wait_quiet", lambda: 0.9)
    monkeypatch.setattr(pods, "inside", lambda *_words, **_more: "iptables")
    monkeypatch.setattr(pods, "ROUNDS", 1)
    monkeypatch.setattr(pods, "READY_SECONDS", 0.0)
    lab = settings.load({"XDG_CACHE_HOME": str(tmp_path)})
    return cluster, list(pods.measured(BenchCluster(lab, ["cp1", "w1"], "pods1"), network, {}))


@pytest.mark.parametrize(("network", "enforces"), [("flannel", False), ("cilium", True)])
def test_a_cluster_is_measured_empty_and_full(
    network: str, enforces: bool, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    cluster, found = measured(network, monkeypatch, tmp_path, enforces=enforces)
    assert [run["load"] for run in found] == ["empty", "services", "policies"]
    assert not any(run["failed"] for run in found)
    assert (cluster.count("Service"), cluster.count("NetworkPolicy")) == (1000, 1000)
    first, full = [("server", 1), ("client", 1), ("client", 1)], [("server", 1), ("client", 1), ("client", 1000)]
    assert cluster.measured == [*first, *full, *full]


def test_policies_that_are_not_enforced_end_the_measurement(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    _cluster, found = measured("cilium", monkeypatch, tmp_path, enforces=False)
    assert [run["failed"] for run in found] == [False, False, True]
    assert "the NetworkPolicies was not ready" in found[-1]["error"]


def test_pairs_alternate_and_a_failure_ends_only_its_cluster(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    def one(_cluster: object, network: str, variables: object) -> Iterator[dict[str, Any]]:
        assert variables == {"kube_cni": network}
        yield {"failed": network == "cilium", "error": "site.yml failed"}

    monkeypatch.setattr(pods.cilium, "variables", lambda _settings: {"kube_cni": "cilium"})
    monkeypatch.setattr(pods, "measured", one)
    monkeypatch.setattr(pods, "Results", lambda name, command: store.Results(name, command, tmp_path))
    pods.compare(settings.load({"XDG_CACHE_HOME": str(tmp_path)}), 2)
    kept = store.load("pods", tmp_path)
    assert kept is not None
    order = [(run["pair"], run["kind"]) for run in kept["runs"]]
    assert order == [(0, "flannel"), (0, "cilium"), (1, "cilium"), (1, "flannel")]


def test_a_cluster_that_site_cannot_build_is_not_measured(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    cluster = BenchCluster(settings.load({"XDG_CACHE_HOME": str(tmp_path)}), ["cp1", "w1"], "pods1")
    monkeypatch.setattr(cluster, "recreate", lambda: None)
    monkeypatch.setattr(cluster, "site", lambda *_words: (MeasuredRun(9.0, 2, ["fatal: cp1"], 1.0), {}))
    with pytest.raises(LabError, match="fatal: cp1"):
        pods.build(cluster, {"kube_cni": "flannel"})


def run(network: str, pair: int, new: float, load: str = "empty") -> dict[str, Any]:
    figures = {way: {"new": new, "kept": 50.0, "data": 8.0} for way in ("same", "pod", "service")}
    proxy = "iptables" if network == "flannel" else ""
    return {"kind": network, "pair": pair, "load": load, "figures": figures, "proxy": proxy, "failed": False}


def test_the_ratio_is_that_of_the_pairs() -> None:
    machine = {"cores": 2, "memory_gib": 24, "processor": "p", "kernel": "6.1", "system": "Debian", "python": "3.11"}
    # The machine was busy during the second pair, and the third pair is incomplete.
    runs = [run("flannel", 0, 100.0), run("cilium", 0, 80.0), run("cilium", 1, 300.0), run("flannel", 1, 300.0)]
    runs += [run("flannel", 2, 100.0), {"kind": "cilium", "pair": 2, "failed": True, "error": "no pod started"}]
    text = render({"pods": {"command": "c", "date": "today", "machine": machine, "runs": runs}})
    assert "| new connection, µs: pod to Service | 100.0 | 190.0 | 0.9 | 0.80, 1.00 |" in text
    assert "| new connection, µs: pod to Service; 1,000 Services | - | - | - |  |" in text
    assert "kube-proxy with iptables" in text
    assert "- cilium 3: no pod started" in text
