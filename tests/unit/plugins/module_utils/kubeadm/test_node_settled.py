# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When a node is stable: what the API reports, and for how long."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.node_settled import (
    MIRROR_ANNOTATION,
    POLL_SECONDS,
    NodeHealth,
    node_problems,
    pod_problems,
    unready_pods,
    wait_until_settled,
)
from tests.unit.doubles.clock import FakeClock

# 2026-01-01T00:00:00Z
NEW_YEAR = 1767225600


def node(version: str = "v1.36.3", ready: str = "True", beat: Any = "2026-01-01T00:00:00Z") -> dict[str, Any]:
    condition = {"type": "Ready", "status": ready, "message": "kubelet is posting", "lastHeartbeatTime": beat}
    return {"status": {"nodeInfo": {"kubeletVersion": version}, "conditions": [{"type": "Other"}, condition]}}


@pytest.mark.parametrize(
    ("seen", "since", "lacks"),
    [
        (node(), 0.0, ""),
        (node(), NEW_YEAR - 5.0, ""),
        # API timestamps have a resolution of one second.
        (node(), NEW_YEAR + 0.9, ""),
        (node(), NEW_YEAR + 1.0, "the kubelet has not reported since its restart"),
        (node(beat=None), 0.0, ""),
        (node(beat=None), 1.0, "the kubelet has not reported since its restart"),
        (node(beat="soon"), 1.0, "the kubelet has not reported since its restart"),
        (node("v1.35.4"), 0.0, "the node's kubelet is 1.35.4, not 1.36.3"),
        (node("v1.36.30"), 0.0, "the node's kubelet is 1.36.30, not 1.36.3"),
        (node(ready="False"), NEW_YEAR + 9.0, "the node is not Ready: kubelet is posting"),
        (node(ready="Unknown"), 0.0, "the node is not Ready: kubelet is posting"),
        ({}, 0.0, "the node's kubelet is unknown, not 1.36.3; the node is not Ready: the kubelet has not reported"),
        ({"status": {"nodeInfo": None, "conditions": None}}, 0.0,
         "the node's kubelet is unknown, not 1.36.3; the node is not Ready: the kubelet has not reported"),
    ],
)  # fmt: skip
def test_node_problems(seen: dict[str, Any], since: float, lacks: str) -> None:
    assert "; ".join(node_problems(seen, "1.36.3", since)) == lacks


IMAGES = {"etcd": "etcd:2", "kube-apiserver": "api:2"}


def pod(component: str, image: str, ready: bool = True, mirror: bool = True) -> dict[str, Any]:
    return {
        "metadata": {"annotations": {MIRROR_ANNOTATION: "hash"} if mirror else {}, "labels": {"component": component}},
        "spec": {"containers": [{"image": image}]},
        "status": {"conditions": [{"type": "Ready", "status": str(ready)}]},
    }


@pytest.mark.parametrize(
    ("pods", "lacks"),
    [
        ([pod("etcd", "etcd:2"), pod("kube-apiserver", "api:2")], []),
        (
            [pod("etcd", "etcd:2"), pod("kube-apiserver", "api:1")],
            ["the API shows kube-apiserver with api:1, not api:2"],
        ),
        ([pod("etcd", "etcd:2")], ["the API shows kube-apiserver with no image, not api:2"]),
        ([pod("etcd", "etcd:2", ready=False), pod("kube-apiserver", "api:2")], []),
        # A pod with that label but a different owner is not a static pod.
        (
            [pod("etcd", "etcd:2"), pod("kube-apiserver", "api:2", mirror=False)],
            ["the API shows kube-apiserver with no image, not api:2"],
        ),
        (
            [{}, {"metadata": {}}],
            [f"the API shows {name} with no image, not {image}" for name, image in IMAGES.items()],
        ),
    ],
)
def test_static_pod_problems(pods: list[dict[str, Any]], lacks: list[str]) -> None:
    assert pod_problems(pods, IMAGES) == lacks


def test_additional_pods_do_not_matter() -> None:
    assert pod_problems([pod("kube-proxy", "x", ready=False)], {}) == []
    assert unready_pods([pod("kube-proxy", "x", ready=False)], {}) == []


@pytest.mark.parametrize(
    ("pods", "unready"),
    [
        ([pod("etcd", "etcd:2"), pod("kube-apiserver", "api:2")], []),
        ([pod("etcd", "etcd:2", ready=False), pod("kube-apiserver", "api:2")], ["the API does not show etcd as ready"]),
        (
            [pod("etcd", "etcd:2", mirror=False), pod("kube-apiserver", "api:2")],
            ["the API does not show etcd as ready"],
        ),
        ([], ["the API does not show etcd as ready", "the API does not show kube-apiserver as ready"]),
    ],
)
def test_unready_pods(pods: list[dict[str, object]], unready: list[str]) -> None:
    assert unready_pods(pods, IMAGES) == unready


# Staying healthy


class Probes:
    """Returns these results in turn. The last repeats."""

    def __init__(self, *looks: NodeHealth) -> None:
        self.clock = FakeClock(100.0)
        self.looks = list(looks)
        self.count = 0

    def look(self) -> NodeHealth:
        self.count += 1
        return self.looks.pop(0) if len(self.looks) > 1 else self.looks[0]

    def settle(self, stable: float, timeout: float) -> float:
        return wait_until_settled(
            self.look, stable, timeout, lambda: "its log", clock=self.clock.now, sleep=self.clock.sleep
        )


LATE = NodeHealth((), {"etcd": (1,)}, ("the API does not show etcd as ready",))
WELL, RESTARTED, ILL = (
    NodeHealth((), {"etcd": (1,)}),
    NodeHealth((), {"etcd": (2,)}),
    NodeHealth(("etcd: 503",), {"etcd": (1,)}),
)


def test_one_good_check_is_not_enough() -> None:
    probes = Probes(WELL)
    assert probes.settle(15, 60) == 0.0
    assert probes.clock.time - 100 == 15
    assert probes.count == 15 / POLL_SECONDS + 1


def test_reports_seconds_until_healthy() -> None:
    probes = Probes(ILL, ILL, WELL)
    assert probes.settle(5, 60) == 2 * POLL_SECONDS
    assert probes.clock.time - 100 == 5 + 2 * POLL_SECONDS


def test_problem_restarts_the_wait() -> None:
    probes = Probes(*[WELL] * 9, ILL, WELL)
    assert probes.settle(5, 60) == 10 * POLL_SECONDS


def test_new_process_restarts_the_wait() -> None:
    probes = Probes(*[WELL] * 9, RESTARTED)
    assert probes.settle(5, 60) == 9 * POLL_SECONDS


def test_late_process_restarts_the_wait() -> None:
    probes = Probes(NodeHealth((), {"kubelet": (1,)}), NodeHealth((), {"kubelet": (1,), "etcd": (2,)}))
    assert probes.settle(5, 60) == POLL_SECONDS


def test_pending_reports_do_not_restart_the_wait() -> None:
    probes = Probes(*[LATE] * 8, WELL)
    assert probes.settle(5, 60) == 0.0
    assert probes.clock.time - 100 == 5


def test_waits_for_pending_reports() -> None:
    probes = Probes(*[LATE] * 20, WELL)
    assert probes.settle(5, 60) == 0.0
    assert probes.clock.time - 100 == 20 * POLL_SECONDS


def test_missing_report_fails() -> None:
    with pytest.raises(CommandError) as caught:
        Probes(LATE).settle(5, 60)
    assert caught.value.found == "the API does not show etcd as ready\nits log"


def test_last_problem_is_reported_with_the_log() -> None:
    probes = Probes(NodeHealth(("the node is not Ready",)), ILL)
    with pytest.raises(CommandError, match="was not stable within 60 s") as caught:
        probes.settle(15, 60)
    assert caught.value.found == "etcd: 503\nits log"
    assert probes.clock.time - 100 == 60


def test_may_become_healthy_just_in_time() -> None:
    probes = Probes(*[ILL] * int(59 / POLL_SECONDS), WELL)
    assert probes.settle(15, 60) == 59.0
    assert probes.clock.time - 100 == 59 + 15


def test_restarting_processes_are_named() -> None:
    probes = Probes(*[WELL, RESTARTED] * 500)
    with pytest.raises(CommandError) as caught:
        probes.settle(5, 60)
    assert caught.value.found.startswith("etcd was restarted\n")
    assert probes.clock.time - 100 == 65


@given(st.lists(st.sampled_from([WELL, RESTARTED, ILL, LATE]), max_size=200), st.integers(0, 20), st.integers(1, 60))
def test_ends_in_time_and_only_after_good_checks(looks: list[NodeHealth], stable: int, timeout: int) -> None:
    probes, taken = Probes(*looks, WELL), []
    real = probes.look
    probes.look = lambda: taken.append(real()) or taken[-1]
    try:
        probes.settle(stable, timeout)
    except CommandError:
        pass
    else:
        last = taken[-(int(stable / POLL_SECONDS) + 1) :]
        assert not any(seen.problems for seen in last)
        assert not last[-1].pending
        assert len({str(seen.processes) for seen in last}) == 1
    assert probes.clock.time - 100 <= timeout + stable
