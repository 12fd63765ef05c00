# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API server's shutdown delay: who gets it, when it is no difference, and that etcd outlasts it."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import input_differences
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_settings import extra_args
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.manifests import compare_manifests
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import config, shutdown_delay
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import (
    API,
    ETCD,
    RolledBackError,
    StaticPodRunner,
    plan_static_pods,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods_hold import stop_pods
from tests.unit.doubles.static_pods import FakeStaticPods

FLAG, PROXY, VIP = "shutdown-delay-duration", "127.0.0.1:7445", "192.0.2.10:6443"


def cluster(endpoint: str, delay: str = "") -> dict[str, Any]:
    own = {FLAG: delay} if delay else {}
    inputs = config.ClusterInputs(
        "1.37.3", "", 6443, "10.244.0.0/16", "10.96.0.0/12", [], endpoint=endpoint, api_server_args=own
    )
    return config.cluster_configuration(inputs)


def manifest(delay: str = "") -> str:
    flags = f"    - --{FLAG}={delay}\n" if delay else ""
    return f"spec:\n  containers:\n  - name: {API}\n    command:\n    - {API}\n{flags}"


def runner(pods: FakeStaticPods) -> StaticPodRunner:
    return StaticPodRunner(pods, 120, pods.clock.now, pods.clock.sleep)


@pytest.mark.parametrize(
    ("endpoint", "own", "running", "restarted", "otherwise"),
    [
        (VIP, "", "", None, None),
        (VIP, "5s", "", "5s", "5s"),
        (PROXY, "", "", "5s", None),
        (PROXY, "", "5s", "5s", "5s"),
        (PROXY, "9s", "", "9s", "9s"),
    ],
)
def test_only_a_restart_adds_the_default(endpoint, own, running, restarted, otherwise):
    document = cluster(endpoint, own)
    assert extra_args(document, API).get(FLAG) == restarted
    assert extra_args(shutdown_delay.without_pending([document], manifest(running))[0], API).get(FLAG) == otherwise


@pytest.mark.parametrize(
    ("endpoint", "own", "running", "differs"),
    [
        (PROXY, "", "", False),
        (VIP, "", "5s", False),
        (VIP, "5s", "", True),
        (PROXY, "9s", "", True),
        (PROXY, "", "9s", True),
    ],
)
def test_a_move_to_proxies_or_back_is_no_pending_setting(endpoint, own, running, differs):
    stored = cluster(VIP, running)
    settings = SimpleNamespace(
        desired=SimpleNamespace(cluster=cluster(endpoint, own), local_endpoint=PROXY if endpoint == PROXY else ""),
        running=SimpleNamespace(cluster=stored, flags={API: extra_args(stored, API)}),
    )
    assert bool(list(input_differences.flags(API)(settings))) is differs


@pytest.mark.parametrize(("stored", "differs"), [("5s", False), ("", True)])
def test_diff_tells_a_leftover_from_a_manual_edit(stored: str, differs: bool) -> None:
    manifests = {"running": {API: manifest("5s")}, "stored": {API: manifest(stored)}, "desired": {API: manifest()}}
    assert bool(list(compare_manifests("cp1", manifests))) is differs


@pytest.mark.parametrize(("delay", "stopped"), [("5s", (API, ETCD)), ("", (ETCD,))])
def test_an_api_server_with_a_delay_stops_before_its_etcd_restarts(delay: str, stopped: tuple[str, ...]) -> None:
    manifests = {ETCD: "etcd", API: manifest(delay)}
    assert plan_static_pods(manifests, manifests, [ETCD]).stop == stopped


def test_a_hold_sends_no_second_signal_during_the_delay(monkeypatch: pytest.MonkeyPatch) -> None:
    pods = FakeStaticPods({ETCD: "etcd", API: manifest("0m12.5s")})
    pods.ends_after = 16.0
    monkeypatch.setattr(pods, "stop_processes", lambda component, by_force: pytest.fail(f"{component} was signaled"))
    stop_pods(runner(pods), [ETCD, API])
    assert pods.running == {}


def test_a_rollback_keeps_etcd_until_the_api_server_has_exited() -> None:
    old = {ETCD: "etcd", API: manifest("5s"), "kube-scheduler": "scheduler"}
    pods, new = FakeStaticPods(old), {name: f"{text} " for name, text in old.items()}
    pods.ill = {new["kube-scheduler"]}
    remove, had_api_server = pods.remove, {}

    def record(component: str) -> None:
        had_api_server[component] = API in pods.running
        remove(component)

    pods.remove = record
    with pytest.raises(RolledBackError):
        runner(pods).run(plan_static_pods(old, new))
    assert (had_api_server[API], had_api_server[ETCD]) == (True, False)
