"""Safety checks against the current state of a cluster."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd import safety_checks as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.control_plane_check import ControlPlane
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.health import Sample
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.member_probe import MemberProbe
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import Member

JOIN = subject.CheckRequest("add_learner", "cp4", "https://192.0.2.14:2380")


def sample(*healthy: bool, learner: bool = False, linearizable: bool = True) -> Sample:
    members = tuple(
        Member(id=str(i), name=f"cp{i}", peer_urls=(f"https://192.0.2.1{i}:2380",), healthy=ok, version="3.6.16")
        for i, ok in enumerate(healthy, 1)
    )
    if learner:
        members += (Member(id="9", name="cp9", learner=True, version="3.6.16"),)
    return Sample(members, {}, linearizable=linearizable)


def test_a_safety_check_waits_until_a_learner_is_promoted() -> None:
    samples = [sample(True, True, learner=True), sample(True, True, learner=True), sample(True, True, True)]
    slept: list[float] = []
    seen, gate = subject.wait_until_allowed(lambda: samples.pop(0), JOIN, 60, clock=lambda: 0.0, sleep=slept.append)
    assert gate.allowed
    assert len(seen.members) == 3
    assert len(slept) == 2


def test_a_lasting_refusal_contains_the_quorum_numbers() -> None:
    now = iter([0.0, 1.0, 3.0])
    with pytest.raises(RefusedError, match=r"1 of 3 voters is healthy, 2 are needed") as caught:
        subject.wait_until_allowed(
            lambda: sample(True, False, False), JOIN, 2, clock=lambda: next(now), sleep=lambda _: None
        )
    assert "cp4" in str(caught.value)


def test_a_member_list_without_a_majority_allows_nothing() -> None:
    with pytest.raises(RefusedError, match="cannot be confirmed without quorum"):
        subject.wait_until_allowed(lambda: sample(True, True, True, linearizable=False), JOIN, 0, clock=lambda: 0.0)


@pytest.mark.parametrize(
    ("action", "healthy", "allowed"),
    [
        ("restart", (True, True, True), True),
        ("restart", (True, True, False), False),
        ("remove", (True, True, True), True),
        ("remove", (True, False), False),
    ],
)
def test_restart_and_remove_use_their_safety_checks(action: str, healthy: tuple[bool, ...], allowed: bool) -> None:
    assert subject.check_step([sample(*healthy)], subject.CheckRequest(action, "cp1")).allowed is allowed


def test_names_are_exact() -> None:
    with pytest.raises(InputError, match='exactly one etcd member named "cp"'):
        subject.check_step([sample(True, True, True)], subject.CheckRequest("restart", "cp"))


def lagging(*lags: int) -> list[Sample]:
    """Return one sample for each given lag of the learner cp9."""
    made = []
    for lag in lags:
        seen = sample(True, True, True, learner=True)
        leads = MemberProbe(status={"raftIndex": "100000", "raftAppliedIndex": "100000"}, serves_reads=True)
        follows = MemberProbe(status={"raftIndex": "100000", "raftAppliedIndex": str(100000 - lag)}, serves_reads=True)
        made.append(Sample(seen.members, {"1": leads, "9": follows}, newest_index=100000))
    return made


@pytest.mark.parametrize(
    ("lags", "allowed"), [((0, 0), True), ((5000, 5000), True), ((5001, 0), False), ((0, 5001), False)]
)
def test_a_promotion_needs_two_samples_of_the_lag(lags: tuple[int, ...], allowed: bool) -> None:
    samples, slept = lagging(*lags), []
    question = subject.CheckRequest("promote", "cp9")
    if allowed:
        seen, _gate = subject.wait_until_allowed(
            lambda: samples.pop(0), question, 0, clock=lambda: 0.0, sleep=slept.append
        )
        assert seen.members
    else:
        with pytest.raises(RefusedError, match="is 5001 log entries behind, over the limit of 5000"):
            subject.wait_until_allowed(lambda: samples.pop(0), question, 0, clock=lambda: 0.0, sleep=slept.append)
    assert slept == [subject.LAG_SPACING]


def test_an_unknown_lag_is_not_a_small_one() -> None:
    seen = sample(True, True, True, learner=True)
    gate = subject.check_step([seen, seen], subject.CheckRequest("promote", "cp9"))
    assert 'two samples are needed to measure the lag of "cp9"' in gate.reasons


def sized(**sizes: tuple[int, int]) -> Sample:
    seen = sample(True, True, True)
    told = {
        name[2:]: MemberProbe(status={"dbSize": str(a << 20), "dbSizeInUse": str(b << 20)})
        for name, (a, b) in sizes.items()
    }
    return Sample(seen.members, told)


@pytest.mark.parametrize(
    ("size", "used", "allowed"), [(100, 70, True), (99, 10, False), (1000, 701, False), (0, 0, False)]
)
def test_a_defragmentation_has_to_be_worth_it(size: int, used: int, allowed: bool) -> None:
    gate = subject.check_step([sized(cp1=(size, used))], subject.CheckRequest("defragment", "cp1"))
    assert gate.allowed is allowed
    assert allowed or "requires at least 100 MiB with 30% free" in gate.reasons[0]


def test_restarts_are_one_at_a_time() -> None:
    gate = subject.check_step([sample(True, True, True)], subject.CheckRequest("restart", "cp1", restarting=("cp2",)))
    assert gate.reasons == ("another member is being restarted: 2",)


PLANES = tuple(ControlPlane(name, True, True, True, True) for name in ("cp1", "cp2", "cp3", "out1"))


@pytest.mark.parametrize(
    ("healthy", "name", "reason"),
    [
        ((True, True, True), "cp1", ""),
        ((True, True, False), "cp1", "1 of 3 voters is healthy, 2 are needed"),
        # etcd runs on other machines, so no member goes down with this host.
        ((True, True, False), "out1", ""),
    ],
)
def test_taking_down_a_control_plane_also_checks_its_etcd_member(
    healthy: tuple[bool, ...], name: str, reason: str
) -> None:
    question = subject.CheckRequest("take_down", name, control_planes=PLANES, backends_up=3)
    gate = subject.check_step([sample(*healthy)], question)
    assert gate.allowed is not bool(reason)
    assert reason in "".join(gate.reasons)


def led(leader: str) -> Sample:
    seen = sample(True, True, True)
    return replace(seen, members=tuple(replace(m, leader=m.name == leader) for m in seen.members))


@pytest.mark.parametrize(
    ("leader", "moves", "reason"),
    [
        ("cp1", False, '"cp1" is the leader: transfer leadership first'),
        ("cp1", True, ""),
        ("cp2", False, ""),
        ("cp2", True, ""),
    ],
)
def test_the_leader_may_be_taken_down_if_its_leadership_is_moved_first(leader: str, moves: bool, reason: str) -> None:
    question = subject.CheckRequest("take_down", "cp1", control_planes=PLANES, backends_up=3, moves_leader=moves)
    assert subject.check_step([led(leader)], question).reasons == ((reason,) if reason else ())


def test_moving_the_leadership_does_not_change_the_quorum() -> None:
    question = subject.CheckRequest("take_down", "cp1", control_planes=PLANES, backends_up=3, moves_leader=True)
    assert not subject.check_step([sample(True, True, False)], question).allowed


def test_the_leader_restarts_after_its_leadership_has_moved() -> None:
    assert not subject.check_step([led("cp1")], subject.CheckRequest("restart", "cp1")).allowed
    # This is an advance check by a run that transfers leadership first and then checks again.
    in_advance = subject.CheckRequest("restart", "cp1", moves_leader=True)
    assert subject.check_step([led("cp1")], in_advance).allowed
    assert not subject.check_step([sample(True, True, False)], in_advance).allowed
