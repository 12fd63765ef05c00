# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Membership plan steps, each with its description, safety check and resulting member list."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from .quorum import Cluster, Member, quorum
from .quorum_checks import SafetyCheck, check_add_learner, check_promotion, check_removal, voter_counts


@dataclass(frozen=True)
class MembershipStep:
    """One membership change."""

    @property
    def description(self) -> str:
        """The description shown to the user, identical in check mode and in a real run."""
        raise NotImplementedError

    def check(self, state: Cluster) -> SafetyCheck:
        """Whether the step is safe in this state."""
        raise NotImplementedError

    def after(self, state: Cluster) -> Cluster:
        """The members after the step, if it succeeds."""
        raise NotImplementedError

    def arithmetic(self, state: Cluster) -> str:
        """The voters before and after the step."""
        done = self.after(state)
        return f"{_summary(state)} -> {_summary(done)}"


@dataclass(frozen=True)
class MoveLeader(MembershipStep):
    """Transfer leadership to another voter."""

    member: Member
    to: Member

    @property
    def description(self) -> str:
        return f"transfer leadership from {self.member} to {self.to}"

    def check(self, state: Cluster) -> SafetyCheck:
        new_leader = state.find(self.to.id)
        reasons = []
        if new_leader is None or new_leader.learner or not new_leader.healthy:
            reasons.append(f"{self.to} is not a healthy voter")
        if not state.has_quorum:
            reasons.append(f"quorum is lost: {voter_counts(state.healthy(), len(state.voters))}")
        return SafetyCheck(tuple(reasons))

    def after(self, state: Cluster) -> Cluster:
        return replace(state, members=tuple(replace(m, leader=m.id == self.to.id) for m in state.members))


@dataclass(frozen=True)
class RemoveMember(MembershipStep):
    """Remove a member."""

    member: Member
    confirmed: bool = False  # proceed even if no failure tolerance remains
    orphan: bool = False  # left over from an interrupted join
    joining: bool = False  # its join is running, which forbids the removal

    @property
    def description(self) -> str:
        kind = "learner" if self.member.learner else "member"
        why = ", which never started and whose join was abandoned" if self.orphan else ""
        return f"remove the {kind} {self.member} with the ID {self.member.id}{why}"

    def check(self, state: Cluster) -> SafetyCheck:
        check = check_removal(state, self.member.id)
        now = state.find(self.member.id)
        if now is None:
            return check
        reasons = list(check.reasons)
        voters, left = len(state.voters), state.healthy(without=now.id)
        if self.joining:
            reasons.append("its join is in progress")
        if self.orphan and now.started:
            reasons.append("it has since started")
        if not reasons and now.healthy and not now.learner and left <= quorum(voters - 1) and not self.confirmed:
            text = (
                f"it is healthy, and after its removal {voter_counts(left, voters - 1)}, leaving no failure tolerance"
            )
            reasons.append(f"{text}: add another member first, or confirm this with confirm_no_tolerance")
        return SafetyCheck(tuple(reasons), check.warnings)

    def after(self, state: Cluster) -> Cluster:
        return replace(state, members=tuple(m for m in state.members if m.id != self.member.id))


@dataclass(frozen=True)
class AddLearner(MembershipStep):
    """Add a member that replicates the log but does not vote yet."""

    name: str
    peer_urls: tuple[str, ...]

    @property
    def description(self) -> str:
        return f'add the learner "{self.name}" ({", ".join(self.peer_urls)})'

    def check(self, state: Cluster) -> SafetyCheck:
        return check_add_learner(state, self.name, self.peer_urls)

    def after(self, state: Cluster) -> Cluster:
        return replace(state, members=(*state.members, Member(f"new {self.name}", "", self.peer_urls, learner=True)))


@dataclass(frozen=True)
class StartMember(MembershipStep):
    """Start etcd on the member's host."""

    name: str
    peer_urls: tuple[str, ...]

    @property
    def description(self) -> str:
        return f'start etcd on "{self.name}"'

    def check(self, state: Cluster) -> SafetyCheck:
        return SafetyCheck() if _member_at(state, self.peer_urls) else SafetyCheck((f'"{self.name}" is not a member',))

    def after(self, state: Cluster) -> Cluster:
        version = max((m.version for m in state.members), default="")
        return _with_changes(state, self.peer_urls, name=self.name, healthy=True, version=version)


@dataclass(frozen=True)
class PromoteLearner(MembershipStep):
    """Promote a learner to voter. The plan assumes it has caught up; that is verified just before the step."""

    name: str
    peer_urls: tuple[str, ...]

    @property
    def description(self) -> str:
        return f'promote the learner "{self.name}"'

    def check(self, state: Cluster, lags: Sequence[int] = (0, 0)) -> SafetyCheck:
        own = _member_at(state, self.peer_urls)
        if own is None:
            return SafetyCheck((f'"{self.name}" is not a member',))
        # If the plan does not start the member, the caller does, and this step waits for it.
        return check_promotion(_with_changes(state, self.peer_urls, name=self.name), own.id, lags)

    def after(self, state: Cluster) -> Cluster:
        return _with_changes(state, self.peer_urls, name=self.name, learner=False, healthy=True)


@dataclass(frozen=True)
class FinishFirstStart(MembershipStep):
    """Remove the initial cluster file once the member is healthy."""

    name: str

    @property
    def description(self) -> str:
        return f'remove the initial cluster file of "{self.name}"'

    def check(self, state: Cluster) -> SafetyCheck:
        return (
            SafetyCheck()
            if state.has_quorum
            else SafetyCheck((f'quorum is lost, so "{self.name}" may still need the file',))
        )

    def after(self, state: Cluster) -> Cluster:
        return state


def must_be_removed_first(member: Member, name: str, peer_urls: Sequence[str]) -> bool:
    """Whether this member has to be removed before a new one with this name and these peer URLs can be added."""
    return member.name == name or bool(set(member.peer_urls) & set(peer_urls))


def _member_at(state: Cluster, peer_urls: Sequence[str]) -> Member | None:
    return next((m for m in state.members if set(m.peer_urls) == set(peer_urls)), None)


def _with_changes(state: Cluster, peer_urls: Sequence[str], **change: object) -> Cluster:
    request = set(peer_urls)
    return Cluster(
        tuple(replace(m, **change) if set(m.peer_urls) == request else m for m in state.members)  # type: ignore[arg-type] # - fields by name
    )


def _summary(state: Cluster) -> str:
    return voter_counts(state.healthy(), len(state.voters))
