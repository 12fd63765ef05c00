# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd maintenance steps, each with its action, safety check and expected outcome."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable
from dataclasses import dataclass, replace

from ..errors import ApiError, UnreachableError
from . import operations as changes
from .client import EtcdApi
from .database_usage import MAX_QUOTA_SHARE, database_usage, to_mib
from .diagnosis import alarm_owner, data_differences
from .health import Sample
from .membership_run import NO_MAJORITY, MembershipRunner
from .quorum import LAG_LIMIT, Member, quorum
from .quorum_checks import SafetyCheck, check_restart, voter_counts

NOSPACE, CORRUPT = "NOSPACE", "CORRUPT"


def integrity_problems(sample: Sample) -> tuple[str, ...]:
    """Problems that rule out all maintenance: lost quorum or inconsistent data."""
    corrupt = [str(member) for member in sample.members if CORRUPT in member.alarms]
    corrupt += [alarm_owner(identity) for identity, alarm in sample.stray_alarms if alarm == CORRUPT]
    checks = (
        (not sample.linearizable, NO_MAJORITY),
        (bool(corrupt), f"{', '.join(corrupt)} has an active {CORRUPT} alarm"),
        *((True, f"{item.host} {item.found}".strip()) for item in data_differences(sample.cluster, sample.hashes)),
    )
    return tuple(text for wrong, text in checks if wrong)


@dataclass(frozen=True)
class MaintenanceStep:
    """One maintenance step."""

    needs_hashes = False  # the check compares the members' data
    runs_once = False  # never repeated, even after an error
    can_wait = True  # a refused check may succeed once the members have settled

    @property
    def description(self) -> str:
        """The description shown to the user, identical in check mode and in a real run."""
        raise NotImplementedError

    def check(self, sample: Sample) -> SafetyCheck:
        """Whether the step is safe now."""
        raise NotImplementedError

    def call(self, runner: MembershipRunner) -> None:
        """Perform the step. `runner.last_sample` is the sample that passed the check."""
        raise NotImplementedError

    def done(self, sample: Sample) -> bool:
        """Whether the step has taken effect or, for a step that runs once, whether the cluster has recovered."""
        return sample.linearizable

    def after(self, sample: Sample) -> Sample:
        """The expected state after the step."""
        return sample


def compact(api: EtcdApi, to: int, seconds: float) -> None:
    """Compact, or wait until this member has completed a compaction to this revision or a later one."""
    try:
        api.compact(to, seconds)
    except ApiError as exc:
        if "has been compacted" not in exc.found:
            raise


def finish_compaction(runner: MembershipRunner, to: int, members: Iterable[str]) -> None:
    """Wait for each member to finish an earlier compaction, which updates its size in use."""
    for member in members:
        probe = runner.last_sample.probes[member]
        # Learners do not support this call. The checks of later steps decide whether that matters.
        with contextlib.suppress(ApiError, UnreachableError):
            if probe.serves_reads:
                compact(runner.connect(probe.endpoint), to, runner.timeouts.wait)


@dataclass(frozen=True)
class Compact(MaintenanceStep):
    """Remove old versions of keys before a revision, on all members."""

    revision: int
    runs_once = True

    @property
    def description(self) -> str:
        return f"compact to revision {self.revision}"

    def check(self, sample: Sample) -> SafetyCheck:
        cluster = sample.without_alarm(NOSPACE)
        lost = f"quorum is lost: {voter_counts(cluster.healthy(), len(cluster.voters))}"
        return SafetyCheck((*integrity_problems(sample), *(() if cluster.has_quorum else (lost,))))

    def call(self, runner: MembershipRunner) -> None:
        runner.call_any_member(lambda api: compact(api, self.revision, runner.timeouts.wait))
        # The other members free their space slightly later. Defragmenting before then would gain nothing.
        finish_compaction(runner, self.revision, runner.last_sample.probes)


@dataclass(frozen=True)
class Defragment(MaintenanceStep):
    """Release unused space in a member's database. This normally requires all members to be healthy.

    While NOSPACE is active, etcd rejects writes anyway. In that case failed members and learners are ignored, and the
    user can accept downtime regardless of the cluster size.
    """

    member: Member
    fixes_nospace: bool = False
    allow_downtime: bool = False
    runs_once = True

    @property
    def description(self) -> str:
        return f"defragment {self.member}"

    def check(self, sample: Sample) -> SafetyCheck:
        if self.fixes_nospace:
            return self._check_nospace_fix(sample)
        check = check_restart(sample.cluster, self.member.id, allow_downtime=self.allow_downtime)
        down = ", ".join(str(member) for member in sample.members if not member.healthy)
        return SafetyCheck(
            (*integrity_problems(sample), *check.reasons, *((f"not healthy: {down}",) if down else ())), check.warnings
        )

    def _check_nospace_fix(self, sample: Sample) -> SafetyCheck:
        cluster = sample.without_alarm(NOSPACE)
        own = cluster.find(self.member.id)
        if own is None or not own.healthy:
            return SafetyCheck((*integrity_problems(sample), f"{self.member} is not healthy"))
        voters, left = len(cluster.voters), cluster.healthy(without=own.id)
        loses_quorum = not own.learner and left < quorum(voters)
        text = f"without {own} {voter_counts(left, voters)}"
        refused = (f"{text}; since etcd accepts no writes anyway, allow_downtime permits this",)
        return SafetyCheck(
            (
                *integrity_problems(sample),
                *(refused if loses_quorum and not self.allow_downtime else ()),
                *((f"{own} is the leader: transfer leadership first",) if own.leader and voters > 1 else ()),
            ),
            (f"etcd is unavailable while {own} is defragmented: {voter_counts(left, voters)}",) if loses_quorum else (),
        )

    def call(self, runner: MembershipRunner) -> None:
        runner.connect(runner.last_sample.probes[self.member.id].endpoint).defragment(runner.timeouts.wait)

    def done(self, sample: Sample) -> bool:
        now = (sample.without_alarm(NOSPACE) if self.fixes_nospace else sample.cluster).find(self.member.id)
        return now is not None and now.healthy

    def after(self, sample: Sample) -> Sample:
        probe = sample.probes[self.member.id]
        status = dict(probe.status or {})
        status["dbSize"] = status.get("dbSizeInUse", 0)
        return replace(sample, probes={**sample.probes, self.member.id: replace(probe, status=status)})


@dataclass(frozen=True)
class TransferLeadership(MaintenanceStep):
    """Make another voter the leader."""

    member: Member
    to: Member

    @property
    def description(self) -> str:
        return f"transfer leadership from {self.member} to {self.to}"

    def check(self, sample: Sample) -> SafetyCheck:
        cluster = sample.without_alarm(NOSPACE)
        new_leader, lag = cluster.find(self.to.id), sample.lag(self.to.id)
        checks = (
            (new_leader is None or not new_leader.healthy, f"{self.to} is not healthy"),
            (new_leader is not None and new_leader.learner, f"{self.to} is a learner and does not vote"),
            (lag is not None and lag > LAG_LIMIT, f"{self.to} is {lag} log entries behind"),
        )
        return SafetyCheck((*integrity_problems(sample), *(text for wrong, text in checks if wrong)))

    def call(self, runner: MembershipRunner) -> None:
        # A leadership transfer must be sent to the current leader.
        leader = next((member.id for member in runner.last_sample.members if member.leader), self.member.id)
        changes.move_leader(runner.connect(runner.last_sample.probes[leader].endpoint), self.to.id)

    def done(self, sample: Sample) -> bool:
        now = sample.cluster.find(self.to.id)
        return now is not None and now.leader

    def after(self, sample: Sample) -> Sample:
        return replace(sample, members=tuple(replace(m, leader=m.id == self.to.id) for m in sample.members))


@dataclass(frozen=True)
class Disarm(MaintenanceStep):
    """Clear an alarm whose cause is gone."""

    identity: str
    alarm: str
    member: Member | None = None  # None for a removed member
    needs_hashes = True
    can_wait = False

    @property
    def description(self) -> str:
        return f"disarm {self.alarm} of {self.member or alarm_owner(self.identity)}"

    def check(self, sample: Sample) -> SafetyCheck:
        reasons = [] if sample.linearizable else [NO_MAJORITY]
        if self.alarm == CORRUPT:
            reasons += [f"{item.host} {item.found}".strip() for item in data_differences(sample.cluster, sample.hashes)]
            unknown = [str(m) for m in sample.cluster.voters if m.id not in sample.hashes.by_member]
            reasons += [f"it is not known whether {', '.join(unknown)} has the same data"] if unknown else []
        else:
            reasons += _full_members(sample, self.member)
        return SafetyCheck(tuple(reasons))

    def call(self, runner: MembershipRunner) -> None:
        runner.call_any_member(lambda api: api.disarm(self.identity, self.alarm))

    def done(self, sample: Sample) -> bool:
        return (self.identity, self.alarm) not in alarms(sample)

    def after(self, sample: Sample) -> Sample:
        members = tuple(
            replace(m, alarms=tuple(a for a in m.alarms if a != self.alarm)) if m.id == self.identity else m
            for m in sample.members
        )
        stray = tuple(pair for pair in sample.stray_alarms if pair != (self.identity, self.alarm))
        return replace(sample, members=members, stray_alarms=stray)


def alarms(sample: Sample) -> list[tuple[str, str]]:
    """Return (member ID, alarm) pairs, including alarms of removed members, which also block writes."""
    return [(member.id, alarm) for member in sample.members for alarm in member.alarms] + list(sample.stray_alarms)


def _full_members(sample: Sample, raised_by: Member | None) -> list[str]:
    found = []
    for member in sample.members:
        own = database_usage(sample, member.id)
        if own is None and raised_by is not None and member.id == raised_by.id:
            found.append(f"{member} is not responding, so its free space is unknown")
        elif own is not None and own.is_full:
            found.append(
                f"{member} has {to_mib(own.size)} MiB on disk ({to_mib(own.used)} in use) of a quota of "
                f"{to_mib(own.quota)}; the limit is {MAX_QUOTA_SHARE:.0%}"
            )
    return found
