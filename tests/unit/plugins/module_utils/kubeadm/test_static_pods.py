# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Static pod changes with a slow simulated kubelet, including interrupted runs."""

from __future__ import annotations

from collections.abc import Mapping

import pytest
from hypothesis import assume, given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import (
    API,
    COMPONENTS,
    ETCD,
    RolledBackError,
    StaticPodRunner,
    plan_static_pods,
)
from tests.unit.doubles.killed import Killed
from tests.unit.doubles.static_pods import FakeStaticPods

MANAGER, SCHEDULER = "kube-controller-manager", "kube-scheduler"
OLD = {name: f"{name} 1" for name in COMPONENTS}
NEW = {name: f"{name} 2" for name in COMPONENTS}
TIMEOUT = 20.0


def bring(kubelet: FakeStaticPods, want: Mapping[str, str], restart: tuple[str, ...] = ()) -> StaticPodRunner:
    plan = plan_static_pods(kubelet.manifests(), want, restart)
    change = StaticPodRunner(kubelet, TIMEOUT, clock=kubelet.clock.now, sleep=kubelet.clock.sleep)
    change.run(plan, lambda: kubelet.effect("between"))
    return change


# The plan


def test_unchanged_manifests_need_no_steps() -> None:
    plan = plan_static_pods(OLD, OLD)
    assert (plan.stop, plan.start, plan.steps(), plan.touches_etcd) == ((), (), [], False)


def test_etcd_starts_first_and_stops_last() -> None:
    plan = plan_static_pods(OLD, NEW)
    assert plan.start == (ETCD, API, MANAGER, SCHEDULER)
    assert plan.stop == (SCHEDULER, MANAGER, API, ETCD)
    assert plan.touches_etcd
    assert plan.steps()[0] == "stop kube-scheduler"
    assert plan.steps()[-1] == "start kube-scheduler from its new manifest"


def test_only_changed_components_restart() -> None:
    plan = plan_static_pods(OLD, {**OLD, API: "kube-apiserver 2"})
    assert (plan.stop, plan.start, plan.touches_etcd) == ((API,), (API,), False)


def test_stopped_component_is_only_started() -> None:
    plan = plan_static_pods({ETCD: NEW[ETCD]}, NEW)
    assert (plan.stop, plan.start) == ((), (API, MANAGER, SCHEDULER))


def test_requested_restart() -> None:
    plan = plan_static_pods(OLD, OLD, [SCHEDULER])
    assert (plan.stop, plan.start) == ((SCHEDULER,), (SCHEDULER,))


def test_external_etcd_has_no_manifest() -> None:
    without = {name: text for name, text in NEW.items() if name != ETCD}
    assert ETCD not in plan_static_pods(OLD, without).start


# The change


def test_all_stop_before_any_starts() -> None:
    kubelet = FakeStaticPods(OLD)
    change = bring(kubelet, NEW)
    assert (kubelet.files, kubelet.running, kubelet.aside) == (NEW, NEW, {})
    log = kubelet.log
    assert max(log.index(f"end {name}") for name in (API, MANAGER, SCHEDULER)) < log.index(f"copy {ETCD}")
    assert log.index(f"end {ETCD}") < log.index("between") < log.index(f"start {ETCD}")
    assert [words for words in log if words.startswith("start")] == [f"start {name}" for name in COMPONENTS]
    assert log[-1] == "forget"
    assert change.seconds["stop"] >= 2.0
    # etcd starts first, then the others in parallel.
    assert 2.0 <= change.seconds["start"] <= 3.0


def test_api_server_starts_after_its_etcd() -> None:
    kubelet = FakeStaticPods(OLD)
    bring(kubelet, NEW)
    assert kubelet.log.index(f"begin {ETCD}") < kubelet.log.index(f"start {API}")


def test_rollback_starts_etcd_first_too() -> None:
    kubelet = FakeStaticPods(OLD)
    kubelet.ill.add(NEW[API])
    with pytest.raises(CommandError):
        bring(kubelet, NEW)
    log = kubelet.log[kubelet.log.index(f"remove {ETCD}") :]
    assert log.index(f"begin {ETCD}") < log.index(f"start {API}")
    assert kubelet.running == OLD


def test_unchanged_components_are_untouched() -> None:
    kubelet = FakeStaticPods(OLD)
    bring(kubelet, {**OLD, API: NEW[API]})
    assert not [words for words in kubelet.log if any(name in words for name in (ETCD, MANAGER, SCHEDULER))]
    assert kubelet.running == {**OLD, API: NEW[API]}


def test_without_steps_only_health_is_checked() -> None:
    kubelet = FakeStaticPods(OLD)
    bring(kubelet, OLD)
    assert kubelet.log == ["forget"]


def test_a_component_that_was_crashing_does_not_wait_for_its_backoff() -> None:
    kubelet = FakeStaticPods(OLD)
    del kubelet.running[API]
    kubelet.backed_off = {API}
    bring(kubelet, OLD, (API,))
    assert kubelet.running == OLD


def test_the_backoff_is_checked_once_and_only_if_a_start_is_slow() -> None:
    kubelet = FakeStaticPods(OLD)
    bring(kubelet, NEW)
    assert kubelet.backoff_checks == 0
    kubelet.ill = {OLD[API]}
    with pytest.raises(RolledBackError):
        bring(kubelet, OLD)
    assert kubelet.backoff_checks == 1


def test_unhealthy_components_are_rolled_back() -> None:
    kubelet = FakeStaticPods(OLD)
    kubelet.ill = {NEW[API]}
    with pytest.raises(CommandError) as caught:
        bring(kubelet, NEW)
    assert (
        caught.value.what == "kube-apiserver did not become healthy within 20 s; "
        "the control plane was rolled back to its previous manifests"
    )
    assert "503" in caught.value.found
    assert "the log of kube-apiserver" in caught.value.found
    assert (kubelet.files, kubelet.running) == (OLD, OLD)
    assert kubelet.aside == {}, "the rollback is over, so it must not undo later changes"


def test_rollback_restores_only_changed_manifests() -> None:
    kubelet = FakeStaticPods(OLD)
    kubelet.ill = {NEW[MANAGER]}
    with pytest.raises(CommandError, match="rolled back to its previous manifests"):
        bring(kubelet, {**OLD, MANAGER: NEW[MANAGER]})
    assert kubelet.running == OLD
    assert not [words for words in kubelet.log if ETCD in words or API in words]


def test_error_between_stop_and_start_is_rolled_back() -> None:
    kubelet = FakeStaticPods(OLD)

    def fails() -> None:
        raise CommandError("kubeadm could not renew the certificates", next_step="fix it")

    with pytest.raises(
        CommandError, match="renew the certificates; the control plane was rolled back to its previous manifests"
    ):
        StaticPodRunner(kubelet, TIMEOUT, kubelet.clock.now, kubelet.clock.sleep).run(plan_static_pods(OLD, NEW), fails)
    assert (kubelet.files, kubelet.running) == (OLD, OLD)


def test_fault_42_change_and_rollback_fail() -> None:
    kubelet = FakeStaticPods(OLD)
    kubelet.ill = {NEW[API], OLD[ETCD]}
    with pytest.raises(CommandError) as caught:
        bring(kubelet, NEW)
    error = caught.value
    assert error.what == "The control plane did not start with the new manifests, and the rollback also failed"
    first, back = error.found.split("--- rolling back")
    assert "the log of kube-apiserver" in first
    assert "the log of etcd" in back
    for words in (
        "other control planes are unchanged and still serving",
        "run the same playbook again",
        "quorum.kubeadm.replace_node -i INVENTORY",
    ):
        assert words in error.next_step
    assert kubelet.aside == OLD
    # Once the cause is fixed, the same call succeeds.
    kubelet.ill = set()
    bring(kubelet, NEW)
    assert (kubelet.files, kubelet.running, kubelet.aside) == (NEW, NEW, {})


def test_kubelet_that_stops_nothing_is_reported() -> None:
    kubelet = FakeStaticPods(OLD)
    kubelet.stuck = {MANAGER}
    with pytest.raises(CommandError, match="The kubelet did not stop kube-controller-manager within 20 s") as caught:
        bring(kubelet, NEW)
    assert "journalctl -u kubelet" in caught.value.next_step
    assert not [words for words in kubelet.log if words.startswith("start")]
    assert ETCD in kubelet.running
    kubelet.stuck = set()
    bring(kubelet, NEW)
    assert kubelet.running == NEW


@pytest.mark.parametrize("frozen", [False, True])
def test_pods_that_the_kubelet_leaves_running_are_stopped(frozen: bool) -> None:
    """A kubelet that started without an API server does not stop static pods when their manifest disappears."""
    kubelet = FakeStaticPods(OLD)
    kubelet.stuck, kubelet.frozen = {API}, {API} if frozen else set()
    change = StaticPodRunner(kubelet, 120, clock=kubelet.clock.now, sleep=kubelet.clock.sleep)
    kubelet.save_manifest(API)
    change.wait_until_stopped([API])
    # The pods are stopped only after the kubelet's own grace period.
    assert kubelet.clock.time > 40
    assert ("tell " + API in kubelet.log, "kill " + API in kubelet.log) == (True, frozen)
    assert kubelet.running.keys() == OLD.keys() - {API}


def test_only_working_manifests_are_saved() -> None:
    kubelet = FakeStaticPods(OLD)
    kubelet.dies_after = len(COMPONENTS) * 2 + 2
    with pytest.raises(Killed):
        bring(kubelet, NEW)
    newer = {name: f"{name} 3" for name in COMPONENTS}
    kubelet.ill = set(newer.values())
    kubelet.wait_until_healthy(10)
    with pytest.raises(CommandError, match="rolled back to its previous manifests"):
        bring(kubelet, newer)
    assert kubelet.running == OLD


def test_waits_for_a_process_that_is_still_stopping() -> None:
    """The old process still responds on its port and could be mistaken for the new one."""
    kubelet, want = FakeStaticPods(OLD), {**OLD, SCHEDULER: NEW[SCHEDULER]}
    kubelet.dies_after = 2
    with pytest.raises(Killed):
        bring(kubelet, want)
    assert (SCHEDULER in kubelet.files, SCHEDULER in kubelet.running) == (False, True)
    bring(kubelet, want)
    assert kubelet.running == want


CHANGED = st.sets(st.sampled_from(COMPONENTS), min_size=1)
IDLE = st.sampled_from([0.0, 0.5, 30.0])


def wanted(changed: set[str]) -> dict[str, str]:
    return {name: NEW[name] if name in changed else OLD[name] for name in COMPONENTS}


def outcome(
    kubelet: FakeStaticPods, want: Mapping[str, str]
) -> tuple[dict[str, str], dict[str, str], dict[str, str], str]:
    told = ""
    try:
        bring(kubelet, want)
    except CommandError as exc:
        told = exc.what
    return kubelet.files, kubelet.running, kubelet.aside, told


@given(CHANGED, st.integers(1, 40), IDLE, st.booleans(), st.data())
def test_interrupted_run_ends_like_an_undisturbed_one(
    changed: set[str], dies_after: int, idle: float, healthy: bool, data: st.DataObject
) -> None:
    want = wanted(changed)
    undisturbed, kubelet = FakeStaticPods(OLD), FakeStaticPods(OLD)
    if not healthy:
        undisturbed.ill = kubelet.ill = {NEW[data.draw(st.sampled_from(sorted(changed)))]}
    end = outcome(undisturbed, want)
    assume(dies_after <= undisturbed.effects)
    kubelet.dies_after = dies_after
    with pytest.raises(Killed):
        outcome(kubelet, want)
    kubelet.wait_until_healthy(idle)
    again = outcome(kubelet, want)
    if again[3] == "" and not healthy:
        pytest.fail("what is ill was taken for healthy")
    assert again == end


@given(CHANGED, st.lists(st.integers(1, 12), max_size=4), IDLE)
def test_repeatedly_interrupted_run(changed: set[str], kills: list[int], idle: float) -> None:
    kubelet, want = FakeStaticPods(OLD), wanted(changed)
    for dies_after in kills:
        kubelet.effects, kubelet.dies_after = 0, dies_after
        try:
            bring(kubelet, want)
        except Killed:
            kubelet.wait_until_healthy(idle)
    kubelet.dies_after = -1
    assert outcome(kubelet, want) == (want, want, {}, "")
    before = len(kubelet.log)
    assert plan_static_pods(kubelet.manifests(), want).steps() == []
    bring(kubelet, want)
    assert kubelet.log[before:] == ["forget"]


# What runs


def test_a_healthy_container_from_another_manifest_fails_the_restart() -> None:
    kubelet = FakeStaticPods(OLD)
    kubelet.copies[API] = OLD[API]
    with pytest.raises(RolledBackError, match="not running the manifests that were written") as error:
        bring(kubelet, NEW)
    assert error.value.found == f"{API}: it runs {OLD[API]}"
    assert (kubelet.files, kubelet.running, kubelet.aside) == (OLD, OLD, {})


def test_a_resumed_run_confirms_what_the_interrupted_one_has_started() -> None:
    kubelet = FakeStaticPods(OLD)
    kubelet.files[API], kubelet.aside[API], kubelet.copies[API] = NEW[API], OLD[API], OLD[API]
    with pytest.raises(RolledBackError, match="not running the manifests"):
        bring(kubelet, dict(kubelet.files))


def test_a_pending_edit_of_another_pod_does_not_fail_a_restart() -> None:
    kubelet = FakeStaticPods(OLD)
    kubelet.files[ETCD] = NEW[ETCD]
    kubelet.stuck.add(ETCD)
    bring(kubelet, dict(kubelet.files), restart=(SCHEDULER,))
    assert kubelet.running == OLD


def test_a_container_that_the_kubelet_is_still_replacing_is_awaited() -> None:
    kubelet = FakeStaticPods(OLD)
    kubelet.files[API] = NEW[API]
    StaticPodRunner(kubelet, TIMEOUT, kubelet.clock.now, kubelet.clock.sleep).confirm_running({API: NEW[API]})
    assert kubelet.running[API] == NEW[API]
