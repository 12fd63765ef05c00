# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stopping static pods and starting them again, including in interrupted runs."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import (
    API,
    COMPONENTS,
    ETCD,
    StaticPodRunner,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods_hold import (
    read_status,
    require_manifests,
    start_pods,
    start_steps,
    stop_pods,
    stop_steps,
)
from tests.unit.doubles.killed import Killed
from tests.unit.doubles.static_pods import FakeStaticPods
from tests.unit.plugins.module_utils.kubeadm.test_static_pods import OLD, TIMEOUT


def change(kubelet: FakeStaticPods) -> StaticPodRunner:
    return StaticPodRunner(kubelet, TIMEOUT, clock=kubelet.clock.now, sleep=kubelet.clock.sleep)


def test_stopped_pods_start_unchanged() -> None:
    kubelet = FakeStaticPods(OLD)
    assert stop_steps(read_status(kubelet), COMPONENTS)[-1] == "stop etcd"
    stop_pods(change(kubelet), COMPONENTS)
    assert (kubelet.running, read_status(kubelet).stopped) == ({}, list(COMPONENTS))
    assert stop_steps(read_status(kubelet), COMPONENTS) == []
    assert start_steps(read_status(kubelet), COMPONENTS)[0] == "start etcd"
    start_pods(change(kubelet), COMPONENTS)
    assert (kubelet.running, kubelet.files, kubelet.aside) == (OLD, OLD, {})
    assert start_steps(read_status(kubelet), COMPONENTS) == []


def test_etcd_stops_last_and_starts_first() -> None:
    kubelet = FakeStaticPods(OLD)
    stop_pods(change(kubelet), COMPONENTS)
    start_pods(change(kubelet), COMPONENTS)
    log = kubelet.log
    assert log.index(f"end {API}") < log.index(f"stop {ETCD}")
    assert log.index(f"begin {ETCD}") < log.index(f"start {API}")


@pytest.mark.parametrize(("names", "waits"), [(COMPONENTS, 10), ([API], 45)])
def test_api_server_without_etcd_is_stopped_soon(names: list[str], waits: int) -> None:
    kubelet = FakeStaticPods(OLD)
    kubelet.stuck.add(API)
    held = StaticPodRunner(kubelet, 120, clock=kubelet.clock.now, sleep=kubelet.clock.sleep)
    stop_pods(held, names)
    assert f"tell {API}" in kubelet.log
    assert waits <= kubelet.clock.time < waits + 5


def test_a_fence_kills_what_lingers_and_waits_only_once() -> None:
    kubelet = FakeStaticPods(OLD)
    kubelet.stuck = kubelet.frozen = {API, ETCD}
    stop_pods(change(kubelet), COMPONENTS, graceful=False)
    assert (kubelet.running, read_status(kubelet).stopped) == ({}, list(COMPONENTS))
    order = [f"{verb} {name}" for verb in ("stop", "tell", "kill") for name in (API, ETCD)]
    assert [line for line in dict.fromkeys(kubelet.log) if line in order] == order
    assert 4 <= kubelet.clock.time < 5


def test_some_pods_can_be_started_alone() -> None:
    kubelet = FakeStaticPods(OLD)
    stop_pods(change(kubelet), COMPONENTS)
    start_pods(change(kubelet), [ETCD])
    assert set(kubelet.running) == {ETCD}
    assert read_status(kubelet).stopped == [name for name in COMPONENTS if name != ETCD]
    start_pods(change(kubelet), COMPONENTS)
    assert (kubelet.running, kubelet.aside) == (OLD, {})


def test_member_that_needs_others_starts_without_waiting() -> None:
    kubelet = FakeStaticPods(OLD)
    stop_pods(change(kubelet), COMPONENTS)
    kubelet.ill.add(OLD[ETCD])
    start_pods(change(kubelet), [ETCD], wait=False)
    assert ETCD in kubelet.files
    assert kubelet.aside, "what is kept tells the next call that it was not waited for"
    kubelet.ill.clear()
    start_pods(change(kubelet), COMPONENTS)
    assert (kubelet.running, kubelet.files, kubelet.aside) == (OLD, OLD, {})


@pytest.mark.parametrize("dies_after", range(1, 25))
def test_interrupted_run_ends_like_an_undisturbed_one(dies_after: int) -> None:
    kubelet = FakeStaticPods(OLD)
    kubelet.dies_after = dies_after
    try:
        stop_pods(change(kubelet), COMPONENTS)
        start_pods(change(kubelet), COMPONENTS)
    except Killed:
        kubelet.wait_until_healthy(30)
        stop_pods(change(kubelet), COMPONENTS)
        assert kubelet.running == {}
        start_pods(change(kubelet), COMPONENTS)
    assert (kubelet.running, kubelet.files, kubelet.aside) == (OLD, OLD, {})


def test_pods_that_do_not_stop_or_start_are_reported() -> None:
    kubelet = FakeStaticPods(OLD)
    kubelet.stuck.add(ETCD)
    with pytest.raises(CommandError, match="did not stop etcd"):
        stop_pods(change(kubelet), COMPONENTS)
    kubelet.stuck.clear()
    kubelet.ill.add(OLD[API])
    stop_pods(change(kubelet), COMPONENTS)
    with pytest.raises(CommandError, match="kube-apiserver did not become healthy"):
        start_pods(change(kubelet), COMPONENTS)
    assert read_status(kubelet).saved_manifests == OLD, "nothing is forgotten before everything is back"


def test_process_without_a_manifest_counts_as_running() -> None:
    kubelet = FakeStaticPods(OLD)
    kubelet.files.clear()
    assert stop_steps(read_status(kubelet), [ETCD]) == ["stop etcd"]


def test_missing_manifest_cannot_be_started() -> None:
    with pytest.raises(RefusedError, match="no manifest for"):
        require_manifests(read_status(FakeStaticPods({ETCD: "x"})), COMPONENTS, "/etc/kubernetes/manifests")


def test_a_start_fails_if_the_kubelet_runs_another_manifest() -> None:
    kubelet = FakeStaticPods({})
    kubelet.aside["etcd"], kubelet.copies["etcd"] = "restored", "a copy"
    with pytest.raises(CommandError, match="etcd: it runs a copy"):
        start_pods(StaticPodRunner(kubelet, 5.0, kubelet.clock.now, kubelet.clock.sleep), ["etcd"])
    assert kubelet.aside == {"etcd": "restored"}
