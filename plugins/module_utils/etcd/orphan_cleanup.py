# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove members left behind by interrupted joins: watch each for one lease TTL, lock it, then recheck it."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field

from . import operations as changes
from .join_locks import LOCKS, RECORDS, JoinEntry, JoinLock, peer_key, read_entries
from .member_remove import remove_and_wait
from .membership_plan import CleanupRequest
from .membership_run import (
    POLL_SECONDS,
    MembershipResult,
    MembershipRunner,
    plan_from_sample,
    plan_result,
    refused_error,
)
from .membership_steps import RemoveMember
from .orphans import CLEANUP, WATCH, JoinEvidence, OrphanStatus, assess_member, orphan_candidates
from .quorum import Cluster, Member

# Maximum seconds between samples while watching a member.
MAX_PAUSE = 2.0


def remove_orphans(runner: MembershipRunner, joining: Collection[str], *, check_mode: bool) -> MembershipResult:
    """Remove the orphans. The result's warnings explain why other members are kept."""
    sample = runner.sample()
    if not sample.linearizable or not orphan_candidates(sample.cluster):
        return _apply(runner, {}, joining, check_mode=check_mode)
    watch = OrphanWatch(runner, joining, check_mode=check_mode)
    statuses = watch.assess()
    deadline = runner.clock() + runner.timeouts.wait + 2 * runner.timeouts.orphan
    pause = max(POLL_SECONDS, min(MAX_PAUSE, runner.timeouts.orphan / 20))
    for attempt in runner.attempts_until(deadline, pause):
        if attempt:
            runner.sample(deadline)
            statuses = watch.assess()
        if not any(status.watch for status in statuses.values()):
            break
    if any(v.orphan for v in statuses.values()):
        runner.stable_sample()
        statuses = watch.assess()
    return _apply(runner, statuses, joining, check_mode=check_mode)


def _apply(
    runner: MembershipRunner, statuses: Mapping[str, OrphanStatus], joining: Collection[str], *, check_mode: bool
) -> MembershipResult:
    orphans = tuple(member for member, status in statuses.items() if status.orphan)
    plan = plan_from_sample(runner.last_sample, CleanupRequest(orphans))
    if not plan.allowed:
        raise refused_error(plan)
    kept = [
        f"{runner.last_sample.cluster.find(member)} is kept: {v.reason}"
        for member, v in statuses.items()
        if not v.orphan
    ]
    if check_mode:
        return plan_result(plan, None, *kept)
    done, have = [], plan.current
    for step in plan.steps:
        if isinstance(step, RemoveMember) and _remove_orphan(runner, step, joining):
            done.append(step.description)
        else:
            kept.append(f"{step.description}: skipped because its join is still running")
    return MembershipResult(have, runner.last_sample.cluster, tuple(done), (*plan.warnings, *kept))


def _remove_orphan(runner: MembershipRunner, step: RemoveMember, joining: Collection[str]) -> bool:
    """Remove the member while holding its lock. Return False if a join holds the lock or the member is running."""
    member = step.member
    lock = JoinLock(
        runner.call_any_member, member.peer_urls, JoinEntry(CLEANUP, "", runner.host), runner.timeouts.orphan
    )
    if not lock.acquire() and not lock.is_own(lock.holder()):
        lock.release(done=False)
        return False
    lock.keep_renewing()
    done = False
    try:
        now = runner.sample().cluster
        record = _read_record(runner, member)
        evidence = JoinEvidence(
            accepts_connections=_accepts_connections(runner, member), record_member=record.member, name=record.name
        )
        if assess_member(now, now.find(member.id) or member, evidence, joining).orphan and not lock.lost:
            remove_and_wait(runner, step, runner.clock() + runner.timeouts.wait)
            done = True
    finally:
        lock.release(done)
    return done


def _accepts_connections(runner: MembershipRunner, member: Member) -> bool:
    return any(runner.accepts_connections(url) for url in member.peer_urls)


def _read_record(runner: MembershipRunner, member: Member) -> JoinEntry:
    found: dict[str, JoinEntry] = runner.call_any_member(lambda api: read_entries(api, RECORDS))
    return found.get(peer_key(member.peer_urls), JoinEntry(""))


@dataclass
class OrphanWatch:
    """Tracks unstarted members across samples."""

    runner: MembershipRunner
    joining: Collection[str]
    check_mode: bool
    since: dict[int, float] = field(default_factory=dict)  # when each lease was first seen
    left: dict[int, int] = field(default_factory=dict)  # last remaining TTL of each lease
    term: dict[int, int] = field(default_factory=dict)  # raft term in which each lease was seen
    renewed: set[int] = field(default_factory=set)  # leases known to have been renewed

    def assess(self) -> dict[str, OrphanStatus]:
        """The status of each member that never started, by its ID."""
        cluster = self.runner.last_sample.cluster
        locks: dict[str, JoinEntry] = self.runner.call_any_member(lambda api: read_entries(api, LOCKS))
        return {member.id: self._assess(cluster, member, locks) for member in orphan_candidates(cluster)}

    def _assess(self, cluster: Cluster, member: Member, locks: Mapping[str, JoinEntry]) -> OrphanStatus:
        lock, record = locks.get(peer_key(member.peer_urls)), _read_record(self.runner, member)
        evidence = JoinEvidence(
            accepts_connections=_accepts_connections(self.runner, member),
            lock=lock.kind if lock else "",
            renewed=bool(lock and self.is_renewed(lock)),
            record_member=record.member,
            name=(lock.name if lock else "") or record.name,
        )
        status = assess_member(cluster, member, evidence, self.joining)
        if status.watch and not evidence.lock:
            # Check mode must not write a lock, so it predicts that no join will claim the member.
            return OrphanStatus(status.reason) if self.check_mode else self._start_watching(member, evidence)
        return status

    def _start_watching(self, member: Member, evidence: JoinEvidence) -> OrphanStatus:
        """Lock the member without renewing the lease. A join that is still running takes the lock over."""
        entry = JoinEntry(WATCH, evidence.name, self.runner.host, member.id)
        lock = JoinLock(self.runner.call_any_member, member.peer_urls, entry, self.runner.timeouts.orphan)
        if lock.acquire():
            lock.write_record(member.id)
        return OrphanStatus("it is being watched", watch=True)

    def is_renewed(self, lock: JoinEntry) -> bool:
        """Whether the lease was renewed: its remaining TTL went up, or it has outlived its granted TTL.

        A lease with no time left has expired, even if a busy etcd deletes its keys seconds later. A new leader resets
        every lease to its full TTL. That is not a renewal, so the watch starts over.
        """
        lease, now = lock.lease, self.runner.clock()
        left, granted, term = self.runner.call_any_member(lambda api: changes.lease_seconds(api, lease))
        if term != self.term.setdefault(lease, term):
            self.term[lease], self.left[lease], self.since[lease] = term, left, now
        before = self.left.get(lease, left)
        self.left[lease] = left
        first_seen = self.since.setdefault(lease, now)
        if left > 0 and (left > before or now - first_seen > granted + 1):
            self.renewed.add(lease)
        return lease in self.renewed
