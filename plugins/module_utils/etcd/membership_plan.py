# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the steps from the current members to the desired ones, or explain why that is not safe. Pure.

Each step is checked against the state predicted after the previous steps, so nothing starts if a later step would be
refused. Each check is repeated immediately before its step. Members are identified by ID and peer URLs, not by name.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from typing import Union

from .membership_steps import (
    AddLearner,
    FinishFirstStart,
    MembershipStep,
    MoveLeader,
    PromoteLearner,
    RemoveMember,
    StartMember,
    must_be_removed_first,
)
from .quorum import Cluster, Member, quorum, tolerance

# Guards against endless planning. Even replacing nine members takes fewer steps.
MAX_STEPS = 99


@dataclass(frozen=True)
class TargetMember:
    """A voter of the desired cluster."""

    name: str
    peer_urls: tuple[str, ...]


@dataclass(frozen=True)
class JoinRequest:
    """Add one member."""

    name: str
    peer_urls: tuple[str, ...]
    vote: bool = True  # as a voter, otherwise as a learner
    starts: bool = False  # whether the caller starts etcd
    has_data: bool | None = None  # whether the host has etcd data; None if unknown
    first_start_pending: bool = False  # an earlier first start on the host is incomplete


@dataclass(frozen=True)
class LeaveRequest:
    """Remove one member."""

    member_id: str
    confirmed: bool = False  # proceed even if no failure tolerance remains
    joining: bool = False  # its join is running


@dataclass(frozen=True)
class CleanupRequest:
    """Remove members that orphans.py found to be left over from interrupted joins."""

    orphans: tuple[str, ...]


@dataclass(frozen=True)
class TargetRequest:
    """Change the cluster to exactly these voters."""

    members: tuple[TargetMember, ...]
    force_remove: frozenset[str] = frozenset()  # IDs of members to replace, even if they match a desired one
    joining: frozenset[str] = frozenset()  # IDs of members whose join is running
    confirmed: bool = False
    intermediate: bool = False  # one step of a larger change, so an even number of voters is accepted


MembershipRequest = Union[JoinRequest, LeaveRequest, CleanupRequest, TargetRequest]


@dataclass(frozen=True)
class MembershipPlan:
    """The steps to run, or the reasons for refusing the change."""

    current: Cluster
    after: Cluster  # the members after all steps
    steps: tuple[MembershipStep, ...] = ()
    reasons: tuple[str, ...] = ()
    warnings: tuple[str, ...] = field(default=())

    @property
    def allowed(self) -> bool:
        """Also true when there is nothing to do."""
        return not self.reasons


def quorum_summary(cluster: Cluster) -> str:
    """For example: 3 of 3 voters healthy, quorum 2, tolerance 1."""
    voters = len(cluster.voters)
    return f"{cluster.healthy()} of {voters} voters healthy, quorum {quorum(voters)}, tolerance {tolerance(voters)}"


def plan_membership(current: Cluster, request: MembershipRequest) -> MembershipPlan:
    if isinstance(request, TargetRequest):
        return _plan_target(current, request)
    if isinstance(request, JoinRequest):
        return _plan_join(current, request)
    if isinstance(request, CleanupRequest):
        return plan_steps(current, [RemoveMember(m, orphan=True) for m in current.members if m.id in request.orphans])
    return _plan_leave(current, request)


def plan_steps(current: Cluster, steps: Sequence[MembershipStep]) -> MembershipPlan:
    """Check each step against the state predicted after the previous steps."""
    state = current
    warnings: list[str] = []
    for step in steps:
        check = step.check(state)
        if not check.allowed:
            return MembershipPlan(
                current,
                current,
                (),
                tuple(f"{step.description}: {reason}" for reason in check.reasons),
                tuple(warnings),
            )
        warnings += [text for text in check.warnings if text not in warnings]
        state = step.after(state)
    return MembershipPlan(current, state, tuple(steps), (), tuple(warnings))


def refused_plan(current: Cluster, *reasons: str) -> MembershipPlan:
    return MembershipPlan(current, current, (), reasons)


def member_by_urls(cluster: Cluster, peer_urls: Iterable[str]) -> Member | None:
    """The member with exactly these peer URLs."""
    return next((m for m in cluster.members if set(m.peer_urls) == set(peer_urls)), None)


def _plan_join(current: Cluster, request: JoinRequest) -> MembershipPlan:
    own = member_by_urls(current, request.peer_urls)
    new: list[MembershipStep] = [AddLearner(request.name, request.peer_urls), *_steps_after_adding(request)]
    if own is None:
        if request.has_data:
            text = f'the host of "{request.name}" has etcd data that belongs to no member of this cluster'
            return refused_plan(current, f"{text}: find out which cluster it belongs to, then move it aside")
        return plan_steps(current, new)
    if own.started and own.name != request.name:
        return refused_plan(current, f'{own} already has the peer URL of "{request.name}"')
    if own.learner and own.started and request.has_data is False:
        # The learner has lost its raft log, and a member cannot resume with an empty one.
        return plan_steps(current, [RemoveMember(own), *new])
    return plan_steps(current, _steps_to_finish_join(own, request))


def _steps_after_adding(request: JoinRequest) -> list[MembershipStep]:
    start: list[MembershipStep] = [StartMember(request.name, request.peer_urls)] if request.starts else []
    return [*start, *([PromoteLearner(request.name, request.peer_urls)] if request.vote else [])]


def _steps_to_finish_join(own: Member, request: JoinRequest) -> list[MembershipStep]:
    """The remaining steps of an interrupted join."""
    if not own.learner:
        return [*_start_steps(own, request), *_finish_steps(own, request)]
    steps: list[MembershipStep] = [*_start_steps(own, request)]
    if request.vote:
        steps.append(PromoteLearner(request.name, request.peer_urls))
    return steps or _finish_steps(own, request)


def _start_steps(own: Member, request: JoinRequest) -> list[MembershipStep]:
    needed = own.learner or request.first_start_pending or not own.started
    return [StartMember(request.name, request.peer_urls)] if request.starts and needed and not own.healthy else []


def _finish_steps(own: Member, request: JoinRequest) -> list[MembershipStep]:
    return [FinishFirstStart(request.name)] if request.starts and request.first_start_pending and own.healthy else []


def _plan_leave(current: Cluster, request: LeaveRequest) -> MembershipPlan:
    member = current.find(request.member_id)
    if member is None:
        return MembershipPlan(current, current)
    if request.joining and (member.learner or not member.started):
        return refused_plan(current, f"remove {member}: its join is in progress")
    return plan_steps(current, removal_steps(current, member, request.confirmed))


def removal_steps(
    current: Cluster, member: Member, confirmed: bool, exclude: Iterable[str] = ()
) -> list[MembershipStep]:
    """Plan a removal. A leader first transfers leadership to a voter that is not in `exclude`."""
    steps: list[MembershipStep] = [RemoveMember(member, confirmed=confirmed)]
    avoided = {member.id, *exclude}
    candidates = sorted((m for m in current.voters if m.healthy and m.id not in avoided), key=lambda m: (m.name, m.id))
    if member.leader and candidates:
        # The transfer is part of the plan so that leadership stays put if the removal is refused.
        return [MoveLeader(member, candidates[0]), *steps]
    return steps


def _plan_target(current: Cluster, request: TargetRequest) -> MembershipPlan:
    count = len(request.members)
    if (
        len({url for m in request.members for url in m.peer_urls}) < count
        or len({m.name for m in request.members}) < count
    ):
        return refused_plan(current, "two of the desired members have the same name or peer URL")
    if not count:
        return refused_plan(current, "no member would be left: a cluster cannot be deleted by removing its members")
    if count % 2 == 0 and not request.intermediate:
        text = f"{count} voters (quorum {quorum(count)}) tolerate {tolerance(count)} failures, the same as {count - 1}"
        return refused_plan(current, f"{text}: use {count - 1} or {count + 1}")
    steps: list[MembershipStep] = []
    state = current
    while more := _next_steps(state, request):
        plan = (
            plan_steps(state, more)
            if len(steps) < MAX_STEPS
            else refused_plan(state, "the desired members contradict each other")
        )
        if not plan.allowed:
            return refused_plan(current, *plan.reasons)
        steps += more
        state = plan.after
    return plan_steps(current, steps)


def _unwanted_members(state: Cluster, request: TargetRequest) -> list[Member]:
    """The members that are not in the target, and then those that run under another name than the target's."""
    wanted_urls = {frozenset(target.peer_urls) for target in request.members}
    urls_by_name = {target.name: frozenset(target.peer_urls) for target in request.members}
    surplus, misnamed = [], []
    for member in state.members:
        urls = frozenset(member.peer_urls)
        if member.id in request.force_remove or urls not in wanted_urls:
            surplus.append(member)
        elif member.started and urls_by_name.get(member.name) != urls:
            misnamed.append(member)
    return [*surplus, *misnamed]


def _next_steps(state: Cluster, request: TargetRequest) -> list[MembershipStep]:
    """The steps for the next member: first learners and failed members, then new ones, then surplus ones."""
    unwanted = _unwanted_members(state, request)
    order = sorted(unwanted, key=lambda m: (not m.learner, m.healthy, m.leader, m.name, m.id))
    staying = Cluster(_without(state, unwanted))
    missing = [target for target in request.members if member_by_urls(staying, target.peer_urls) is None]
    # A member that blocks a new one is removed before it. A healthy one that is merely surplus is removed after it.
    for member in order:
        blocks_new_member = any(_conflicts_with(member, target) for target in missing)
        if member.learner or not member.healthy or blocks_new_member:
            return _steps_to_remove(state, member, unwanted, request)
    for member in state.members:
        if member.learner or not member.started:
            own = next(w for w in request.members if set(w.peer_urls) == set(member.peer_urls))
            return _steps_to_finish_join(member, JoinRequest(own.name, own.peer_urls, starts=True))
    if missing:
        return [
            AddLearner(missing[0].name, missing[0].peer_urls),
            *_steps_after_adding(JoinRequest(*_pair(missing[0]), starts=True)),
        ]
    return _steps_to_remove(state, order[0], unwanted, request) if order else []


def _steps_to_remove(
    state: Cluster, member: Member, unwanted: Sequence[Member], request: TargetRequest
) -> list[MembershipStep]:
    if member.id in request.joining:
        return [RemoveMember(member, joining=True)]
    unwanted_ids = [m.id for m in unwanted]
    candidates = [m for m in state.voters if m.healthy and m.id not in unwanted_ids]
    return removal_steps(state, member, request.confirmed, unwanted_ids if candidates else ())


def _pair(target: TargetMember) -> tuple[str, tuple[str, ...]]:
    return target.name, target.peer_urls


def _conflicts_with(member: Member, target: TargetMember) -> bool:
    return must_be_removed_first(member, target.name, target.peer_urls)


def _without(state: Cluster, unwanted: Sequence[Member]) -> tuple[Member, ...]:
    return tuple(m for m in state.members if m not in unwanted)
