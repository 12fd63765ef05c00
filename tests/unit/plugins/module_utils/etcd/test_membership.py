# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Membership plans: the steps, their order, and the text of every refusal."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd import membership_plan as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.membership_plan import (
    CleanupRequest,
    JoinRequest,
    LeaveRequest,
    MembershipPlan,
    TargetMember,
    TargetRequest,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.membership_steps import (
    AddLearner,
    FinishFirstStart,
    MoveLeader,
    PromoteLearner,
    RemoveMember,
    StartMember,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import Cluster, Member


def urls(number: int) -> tuple[str, ...]:
    return (f"https://192.0.2.{number}:2380",)


def member(number: int, **more: object) -> Member:
    made = Member(id=f"{number:x}", name=f"e{number}", peer_urls=urls(number), healthy=True, version="3.6.16")
    return replace(made, **more)


def cluster(voters: int, unhealthy: int = 0, leader: int = 1, *more: Member) -> Cluster:
    """Return a cluster of voters 1 to n, of which the last ones are unhealthy."""
    made = [member(n, healthy=n <= voters - unhealthy, leader=n == leader) for n in range(1, voters + 1)]
    return Cluster((*made, *more))


def wanted(*numbers: int) -> tuple[TargetMember, ...]:
    return tuple(TargetMember(f"e{n}", urls(n)) for n in numbers)


def kinds(plan: MembershipPlan) -> list[type]:
    assert plan.allowed, plan.reasons
    assert plan.current.members or not plan.steps
    return [type(step) for step in plan.steps]


LEARNER = member(9, learner=True)
UNSTARTED = member(9, learner=True, name="", healthy=False, version="")
JOIN = JoinRequest("e9", urls(9), starts=True, has_data=False)


@pytest.mark.parametrize(
    ("have", "want", "steps"),
    [
        (cluster(3), JOIN, [AddLearner, StartMember, PromoteLearner]),
        (cluster(1), JOIN, [AddLearner, StartMember, PromoteLearner]),
        (cluster(3), JoinRequest("e9", urls(9)), [AddLearner, PromoteLearner]),
        (cluster(3), replace(JOIN, vote=False), [AddLearner, StartMember]),
        # The run was killed after the addition, after the start, after the promotion, or at the very end.
        (cluster(3, 0, 1, UNSTARTED), JOIN, [StartMember, PromoteLearner]),
        (
            cluster(3, 0, 1, UNSTARTED),
            replace(JOIN, has_data=True, first_start_pending=True),
            [StartMember, PromoteLearner],
        ),
        (cluster(3, 0, 1, LEARNER), replace(JOIN, has_data=True, first_start_pending=True), [PromoteLearner]),
        (
            cluster(3, 0, 1, replace(LEARNER, healthy=False)),
            replace(JOIN, has_data=True),
            [StartMember, PromoteLearner],
        ),
        (cluster(3, 0, 1, member(9)), replace(JOIN, has_data=True, first_start_pending=True), [FinishFirstStart]),
        (
            cluster(3, 0, 1, member(9, healthy=False)),
            replace(JOIN, has_data=True, first_start_pending=True),
            [StartMember],
        ),
        (cluster(3, 0, 1, member(9)), replace(JOIN, has_data=True), []),
        # A learner that has lost its data cannot continue as the same member.
        (cluster(3, 0, 1, LEARNER), JOIN, [RemoveMember, AddLearner, StartMember, PromoteLearner]),
        (cluster(3, 0, 1, LEARNER), replace(JOIN, vote=False, has_data=True), []),
        (
            cluster(3, 0, 1, LEARNER),
            replace(JOIN, vote=False, has_data=True, first_start_pending=True),
            [FinishFirstStart],
        ),
        # Restarting a voter that is down is not a membership change.
        (cluster(4, 1), JoinRequest("e4", urls(4), starts=True, has_data=True), []),
        (cluster(3), LeaveRequest("7"), []),
        (cluster(3, 1), LeaveRequest("3"), [RemoveMember]),
        (cluster(5), LeaveRequest("5"), [RemoveMember]),
        (cluster(5), LeaveRequest("1"), [MoveLeader, RemoveMember]),
        (cluster(3, 0, 1, UNSTARTED), LeaveRequest("9"), [RemoveMember]),
        (cluster(3, 0, 1, UNSTARTED), CleanupRequest(("9",)), [RemoveMember]),
        (cluster(3), CleanupRequest(()), []),
    ],
)
def test_steps(have: Cluster, want: subject.MembershipRequest, steps: list[type]) -> None:
    plan = subject.plan_membership(have, want)
    assert kinds(plan) == steps
    assert all(step.description and "->" in step.arithmetic(have) for step in plan.steps)


@pytest.mark.parametrize(
    ("have", "want", "reason"),
    [
        # A later step would be refused, so no step is started.
        (cluster(3, 1), JOIN, "with one more member 2 of 4 voters are healthy, 3 are needed, which etcd refuses"),
        (cluster(3, 2), JOIN, "quorum is lost: 1 of 3 voters is healthy, 2 are needed"),
        (cluster(3, 0, 1, member(8, learner=True)), JOIN, 'another learner is joining: "e8"'),
        (cluster(3), replace(JOIN, has_data=True), 'the host of "e9" has etcd data that belongs to no member'),
        (cluster(3), JoinRequest("e9", urls(2)), '"e2" already has the peer URL of "e9"'),
        (cluster(3), JoinRequest("e2", urls(9)), '"e2" already has this name'),
        (cluster(3), LeaveRequest("2"),
         "removal 2 of 2 voters are healthy, 2 are needed, leaving no failure tolerance"),
        (cluster(3), LeaveRequest("1"), "confirm_no_tolerance"),
        (cluster(5, 1), LeaveRequest("2"),
         "removal 3 of 4 voters are healthy, 3 are needed, leaving no failure tolerance"),
        (cluster(5, 2), LeaveRequest("2", confirmed=True), 'removal of "e2" 2 of 4 voters are healthy, 3 are needed'),
        (cluster(2, 1), LeaveRequest("2"), "start the failed members first"),
        (cluster(1), LeaveRequest("1", confirmed=True), '"e1" is the only voter'),
        (cluster(3, 0, 1, UNSTARTED), LeaveRequest("9", joining=True), "its join is in progress"),
        (cluster(3, 0, 1, LEARNER), LeaveRequest("9", joining=True), "its join is in progress"),
        (cluster(3, 0, 1, LEARNER), CleanupRequest(("9",)), "it has since started"),
        (cluster(3, 2, 1, UNSTARTED), CleanupRequest(("9",)), "start the failed members first"),
    ],
)  # fmt: skip
def test_a_refusal_has_no_steps_and_names_its_reason(
    have: Cluster, want: subject.MembershipRequest, reason: str
) -> None:
    plan = subject.plan_membership(have, want)
    assert not plan.allowed
    assert plan.steps == ()
    assert plan.after == have
    assert reason in "; ".join(plan.reasons)


def test_a_healthy_voter_of_three_is_removed_if_confirmed_with_a_warning() -> None:
    plan = subject.plan_membership(cluster(3), LeaveRequest("2", confirmed=True))
    assert kinds(plan) == [RemoveMember]
    assert plan.warnings[0] == '"e2" is healthy'
    assert "2 of 2 voters are healthy, 2 are needed: no other member may fail until one is added" in plan.warnings[1]


def test_the_leadership_goes_to_a_healthy_voter_that_stays() -> None:
    have = Cluster((member(1, leader=True), member(2, healthy=False), member(3), member(4), member(5)))
    plan = subject.plan_membership(have, LeaveRequest("1", confirmed=True))
    assert [step.description for step in plan.steps] == [
        'transfer leadership from "e1" to "e3"',
        'remove the member "e1" with the ID 1',
    ]
    shrink = subject.plan_membership(cluster(5, 0, 4), TargetRequest(wanted(1, 2, 5)))
    assert [step.description for step in shrink.steps] == [
        'remove the member "e3" with the ID 3',
        'transfer leadership from "e4" to "e1"',
        'remove the member "e4" with the ID 4',
    ]


def test_growing_adds_one_at_a_time_and_shrinking_removes_one_at_a_time() -> None:
    grow = subject.plan_membership(cluster(3), TargetRequest(wanted(1, 2, 3, 4, 5)))
    assert kinds(grow) == [AddLearner, StartMember, PromoteLearner] * 2
    assert kinds(subject.plan_membership(cluster(5), TargetRequest(wanted(1, 2, 3)))) == [RemoveMember, RemoveMember]
    assert subject.quorum_summary(grow.after) == "5 of 5 voters healthy, quorum 3, tolerance 2"


def test_replacing_removes_the_dead_one_first_then_adds() -> None:
    elsewhere = TargetRequest((*wanted(1, 2), TargetMember("e3", urls(33))))
    assert kinds(subject.plan_membership(cluster(3, 1), elsewhere)) == [
        RemoveMember,
        AddLearner,
        StartMember,
        PromoteLearner,
    ]
    same = TargetRequest(wanted(1, 2, 3), force_remove=frozenset({"3"}))
    plan = subject.plan_membership(cluster(3, 1), same)
    assert kinds(plan) == [RemoveMember, AddLearner, StartMember, PromoteLearner]
    assert plan.steps[0].member.id == "3"
    # Once the plan has been applied, the same request needs no further steps.
    assert kinds(subject.plan_membership(plan.after, same)) == []


def test_a_healthy_member_is_replaced_by_adding_first_if_possible() -> None:
    assert kinds(subject.plan_membership(cluster(3), TargetRequest(wanted(1, 2, 4)))) == [
        AddLearner,
        StartMember,
        PromoteLearner,
        RemoveMember,
    ]
    moved = (*wanted(1, 2), TargetMember("e3", urls(33)))
    assert "confirm_no_tolerance" in "".join(subject.plan_membership(cluster(3), TargetRequest(moved)).reasons)
    plan = subject.plan_membership(cluster(3), TargetRequest(moved, confirmed=True))
    assert kinds(plan) == [RemoveMember, AddLearner, StartMember, PromoteLearner]


@pytest.mark.parametrize(
    ("want", "reason"),
    [
        (
            TargetRequest(wanted(1, 2, 3, 4)),
            "4 voters (quorum 3) tolerate 1 failures, the same as 3: use 3 or 5",
        ),
        (TargetRequest(wanted(1, 2)), "2 voters (quorum 2) tolerate 0 failures, the same as 1: use 1 or 3"),
        (TargetRequest(()), "no member would be left"),
        (TargetRequest((*wanted(1, 2), TargetMember("e1", urls(7)))), "the same name or peer URL"),
        (TargetRequest((*wanted(1, 2), TargetMember("e7", urls(1)))), "the same name or peer URL"),
    ],
)
def test_invalid_target_clusters_are_refused(want: TargetRequest, reason: str) -> None:
    plan = subject.plan_membership(cluster(3), want)
    assert reason in "".join(plan.reasons)
    assert plan.steps == ()


def test_an_even_number_is_allowed_as_a_step_of_a_change() -> None:
    want = TargetRequest(wanted(1, 2, 3, 4), intermediate=True)
    assert kinds(subject.plan_membership(cluster(3), want)) == [AddLearner, StartMember, PromoteLearner]


def test_a_learner_of_a_running_join_is_not_removed_for_a_target() -> None:
    have = cluster(3, 0, 1, UNSTARTED)
    plan = subject.plan_membership(have, TargetRequest(wanted(1, 2, 3), joining=frozenset({"9"})))
    assert "its join is in progress" in "".join(plan.reasons)
    assert kinds(subject.plan_membership(have, TargetRequest(wanted(1, 2, 3)))) == [RemoveMember]


def test_names_that_contain_one_another_are_different_members() -> None:
    have = Cluster((member(1, leader=True), member(2), member(10)))
    plan = subject.plan_membership(have, TargetRequest(wanted(2, 10, 100), confirmed=True))
    assert [getattr(step, "member", None) and step.member.name for step in plan.steps][-1] == "e1"
    assert {m.name for m in plan.after.members} == {"e2", "e10", "e100"}
