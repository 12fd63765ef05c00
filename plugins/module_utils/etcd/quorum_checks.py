# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What may be restarted, removed, added or promoted without losing the cluster. Pure.

Each safety check evaluates quorum AFTER the step, using the members that are healthy NOW. A member of unknown health
counts as unhealthy.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from .quorum import LAG_LIMIT, Cluster, Member, quorum

# In seconds. etcd's strict reconfiguration check also requires members to have been connected for 5 s.
SAMPLE_SPACING = 5.0
# Defragmentation blocks the member, so it requires at least this free fraction and this database size in bytes.
MIN_FREE_SHARE, MIN_DEFRAGMENT_SIZE = 0.3, 100 << 20


@dataclass(frozen=True)
class SafetyCheck:
    """Whether a step is safe now. Warnings are shown even if the step is allowed."""

    reasons: tuple[str, ...] = ()  # why it is not safe
    warnings: tuple[str, ...] = ()

    @property
    def allowed(self) -> bool:
        return not self.reasons


def _reasons(*checks: tuple[bool, str]) -> tuple[str, ...]:
    return tuple(text for wrong, text in checks if wrong)


def voter_counts(healthy: int, voters: int) -> str:
    """For example: 1 of 3 voters is healthy, 2 are needed."""
    needed, are = quorum(voters), {1: "is"}
    return f"{healthy} of {voters} voters {are.get(healthy, 'are')} healthy, {needed} {are.get(needed, 'are')} needed"


def _unknown_member(member_id: str) -> SafetyCheck:
    return SafetyCheck((f"no member has the ID {member_id}",))


def check_restart(
    cluster: Cluster, member_id: str, *, allow_downtime: bool = False, restarting: Iterable[str] = ()
) -> SafetyCheck:
    """Check whether this member can be restarted safely.

    `restarting` lists the IDs of members that are currently restarting. `allow_downtime` accepts the outage that a
    restart causes in a cluster of one or two voters.
    """
    member = cluster.find(member_id)
    if member is None:
        return _unknown_member(member_id)
    voters, left = len(cluster.voters), cluster.healthy(without=member_id)
    loses_quorum = left < quorum(voters)
    accepted = loses_quorum and allow_downtime and voters <= 2
    others = sorted(set(restarting) - {member_id})
    return SafetyCheck(
        _reasons(
            (loses_quorum and not accepted, f"without {member} {voter_counts(left, voters)}"),
            (bool(cluster.learners), f"a learner is joining: {_names(cluster.learners)}"),
            (bool(cluster.unstarted), f"a member was added but never started: {_names(cluster.unstarted)}"),
            (member.leader and voters > 1, f"{member} is the leader: transfer leadership first"),
            (bool(others), f"another member is being restarted: {', '.join(others)}"),
            *((True, f"the whole cluster has an active {alarm} alarm") for alarm in cluster.alarms),
        ),
        (f"etcd is unavailable while {member} restarts: {voter_counts(left, voters)}",) if accepted else (),
    )


def check_removal(cluster: Cluster, member_id: str) -> SafetyCheck:
    """Check whether this member can be removed safely. The caller must also run `check_agreement`."""
    member = cluster.find(member_id)
    if member is None:
        return _unknown_member(member_id)
    voters, now, left = len(cluster.voters), cluster.healthy(), cluster.healthy(without=member_id)
    votes = not member.learner
    after = voters - 1 if votes else voters
    return SafetyCheck(
        _reasons(
            (not cluster.has_quorum, f"quorum is lost, so start the failed members first: {voter_counts(now, voters)}"),
            (votes and voters <= 1, f"{member} is the only voter"),
            (votes and left < quorum(after), f"after the removal of {member} {voter_counts(left, after)}"),
            (member.leader, f"{member} is the leader: transfer leadership first"),
        ),
        _reasons(
            (votes and member.healthy, f"{member} is healthy"),
            (
                votes and left <= quorum(after),
                f"after the removal of {member} {voter_counts(left, after)}: no other member may fail until one is "
                "added or repaired",
            ),
        ),
    )


def check_add_learner(cluster: Cluster, name: str, peer_urls: Sequence[str], *, resumes: bool = False) -> SafetyCheck:
    """Check whether a learner with this name and these peer URLs can be added safely.

    `resumes` means an interrupted join is resuming on a host that has its etcd data, so the member may already exist.
    """
    now, voters = cluster.healthy(), len(cluster.voters)
    own = {m.id for m in cluster.members if resumes and m.name in ("", name) and set(m.peer_urls) == set(peer_urls)}
    others = Cluster(tuple(m for m in cluster.members if m.id not in own))
    down = tuple(m for m in others.voters if not m.healthy)
    old = sorted({m.version for m in cluster.members if m.version and not can_add_while_one_is_down(m.version)})
    return SafetyCheck(
        _reasons(
            (not cluster.has_quorum, f"quorum is lost: {voter_counts(now, voters)}"),
            (bool(others.learners), f"another learner is joining: {_names(others.learners)}"),
            (bool(others.unstarted), f"a member was added but never started: {_names(others.unstarted)}"),
            *((True, f"{m} has an active {', '.join(m.alarms)} alarm") for m in cluster.members if m.alarms),
            *((True, f"the whole cluster has an active {alarm} alarm") for alarm in cluster.alarms),
            *((True, f"{m} already has this name") for m in others.members if name and m.name == name),
            *((True, f"{m} already has this peer URL") for m in others.members if set(peer_urls) & set(m.peer_urls)),
            (
                bool(down) and not own and cluster.has_quorum and now < quorum(voters + 1),
                f"{_names(down)} is down, so with one more member {voter_counts(now, voters + 1)}, which etcd refuses: "
                "remove the dead member first",
            ),
            (
                bool(down and old),
                f"{_names(down)} is down, and etcd {', '.join(old)} cannot add a member in that state: "
                "remove the dead member first",
            ),
        )
    )


def check_promotion(cluster: Cluster, member_id: str, lags: Sequence[int]) -> SafetyCheck:
    """Check whether this learner can be promoted safely. `lags` holds its lag, in log entries, in each sample."""
    member = cluster.find(member_id)
    if member is None:
        return _unknown_member(member_id)
    voters, now = len(cluster.voters), cluster.healthy()
    return SafetyCheck(
        _reasons(
            (not member.learner, f"{member} is already a voter"),
            (not member.started, f"{member} never started"),
            (not cluster.has_quorum, f"quorum is lost: {voter_counts(now, voters)}"),
            (
                voters != 1 and now < quorum(voters + 1),
                f"if {member} failed right after its promotion, {voter_counts(now, voters + 1)}",
            ),
            (len(lags) < 2, f"two samples are needed to measure the lag of {member}"),
            (
                any(lag > LAG_LIMIT for lag in lags),
                f"{member} is {max(lags, default=0)} log entries behind, over the limit of {LAG_LIMIT}",
            ),
        )
    )


def check_defragmentation(
    cluster: Cluster, member_id: str, sizes: Mapping[str, tuple[int, int]], *, allow_downtime: bool = False
) -> SafetyCheck:
    """Check whether this member can be defragmented, which blocks it. `sizes` maps ID to (on disk, in use) bytes."""
    restart = check_restart(cluster, member_id, allow_downtime=allow_downtime)
    member = cluster.find(member_id)
    if member is None:
        return restart
    size, used = sizes.get(member_id, (0, 0))
    down = [m for m in cluster.members if not m.healthy]
    first = [m for m in cluster.voters if m.id != member_id and _is_fragmented(*sizes.get(m.id, (0, 0)))]
    usage = f"{member} uses {used >> 20} MiB of {size >> 20} MiB"
    return SafetyCheck(
        restart.reasons
        + _reasons(
            (bool(down), f"not healthy: {_names(down)}"),
            (
                not _is_fragmented(size, used),
                f"{usage}: defragmentation requires at least "
                f"{MIN_DEFRAGMENT_SIZE >> 20} MiB with {MIN_FREE_SHARE:.0%} free",
            ),
            (member.leader and bool(first), f"{member} is the leader and must go last: start with {_names(first)}"),
        ),
        restart.warnings,
    )


def _is_fragmented(size: int, used: int) -> bool:
    return size >= MIN_DEFRAGMENT_SIZE and size - used >= MIN_FREE_SHARE * size


def check_agreement(first: Cluster, second: Cluster, seconds: float, needed: float = SAMPLE_SPACING) -> SafetyCheck:
    """Check that two samples taken `seconds` apart show the same members in the same state."""
    state = {m.id: m for m in first.members}
    changed = [m for m in second.members if not _is_same(state.pop(m.id, None), m)]
    return SafetyCheck(
        _reasons(
            (seconds < needed, f"the two samples are {seconds:.1f} s apart, {needed:g} s are needed"),
            (bool(changed), f"changed between the two samples: {_names(changed)}"),
            (bool(state), f"removed between the two samples: {_names(list(state.values()))}"),
        )
    )


def can_add_while_one_is_down(version: str) -> bool:
    """Whether this etcd version can add a member while another one is down."""
    numbers = tuple(map(int, re.findall(r"\d+", version)[:3]))
    return numbers >= (3, 6, 11) or (3, 5, 30) <= numbers < (3, 6)


def _is_same(one: Member | None, other: Member) -> bool:
    states = [(m.peer_urls, m.learner, m.healthy, m.leader, m.started) for m in (one, other) if m]
    return len(states) == 2 and states[0] == states[1]


def _names(members: Iterable[Member]) -> str:
    return ", ".join(str(member) for member in members)
