# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Orphaned members: a member is kept if there is any evidence that it is in use."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace
from typing import Any, cast

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd import orphans as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.join_locks import JoinEntry
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.membership_run import MembershipRunner
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.orphan_cleanup import OrphanWatch
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.orphans import JoinEvidence
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import Cluster, Member

LOST = Member("a", "", ("https://192.0.2.14:2380",), learner=True)
CLUSTER = Cluster((Member("1", "e1", ("https://192.0.2.11:2380",), healthy=True), LOST))
PROVEN = JoinEvidence(record_member="a", name="e4")


@pytest.mark.parametrize(
    ("trace", "joining", "keep", "watch", "reason"),
    [
        (PROVEN, (), False, False, "no join has renewed its lock"),
        (replace(PROVEN, name=""), (), False, False, "no join has renewed its lock"),
        (replace(PROVEN, accepts_connections=True), (), True, False, "its peer URL responds"),
        (replace(PROVEN, lock="join", renewed=True), (), True, False, "renews its lock"),
        (replace(PROVEN, lock="join"), (), False, True, "its join may still be running"),
        (replace(PROVEN, lock="seen"), (), False, True, "its join may still be running"),
        (JoinEvidence(), (), False, True, "it has not been watched yet"),
        (replace(PROVEN, record_member="b"), (), False, True, "it has not been watched yet"),
        (PROVEN, ("e4",), True, False, "a join is running on its host"),
        (PROVEN, ("192.0.2.14",), True, False, "a join is running on its host"),
        (PROVEN, ("https://192.0.2.14:2380",), True, False, "a join is running on its host"),
        # The record names the member, so a join on another host is irrelevant. A member without a name could belong to
        # any join.
        (PROVEN, ("e40", "e", "192.0.2.1"), False, False, ""),
        (replace(PROVEN, name=""), ("e5",), True, False, "a join is running on its host"),
        (replace(PROVEN, name=""), ("e1",), False, False, ""),
    ],
)
def test_status_of_a_member_that_never_started(
    trace: JoinEvidence, joining: tuple[str, ...], keep: bool, watch: bool, reason: str
) -> None:
    answer = subject.assess_member(CLUSTER, LOST, trace, joining)
    assert (answer.keep, answer.watch, answer.orphan) == (keep, watch, not keep and not watch)
    assert reason in answer.reason


def test_a_started_member_is_always_kept() -> None:
    started = replace(LOST, name="e4")
    assert subject.assess_member(CLUSTER, started, PROVEN).keep
    assert subject.orphan_candidates(Cluster((started,))) == ()
    assert subject.orphan_candidates(CLUSTER) == (LOST,)


@given(
    st.builds(
        JoinEvidence,
        accepts_connections=st.booleans(),
        lock=st.sampled_from(["", "join", "sweep", "seen"]),
        renewed=st.booleans(),
        record_member=st.sampled_from(["", "a", "b"]),
        name=st.sampled_from(["", "e4", "e5"]),
    ),
    st.sets(st.sampled_from(["e1", "e4", "e5", "192.0.2.14"])),
    st.booleans(),
)
def test_an_orphan_does_not_respond_has_no_lock_and_has_a_record(
    trace: JoinEvidence, joining: set[str], started: bool
) -> None:
    answer = subject.assess_member(CLUSTER, replace(LOST, name="e4" if started else ""), trace, joining)
    assert answer.reason
    if answer.orphan:
        assert not started
        assert not trace.accepts_connections
        assert not trace.lock
        assert trace.record_member == "a"
        assert trace.name not in joining
        assert "192.0.2.14" not in joining


@pytest.mark.parametrize(
    ("looks", "cared"),
    [
        # Each sample: seconds since the first check, remaining TTL (out of three seconds), and the leader's term if it
        # changed.
        ([(0, 3), (1, 2), (2, 1), (3, 0)], False),
        ([(0, 2), (1, 3)], True),
        ([(0, 3), (5, 3)], True),
        # The lease has expired, but its keys still exist. For an unknown lease, etcd returns a TTL of -1 and a granted
        # TTL of 0.
        ([(0, 1), (3, 0), (9, 0)], False),
        ([(0, 1), (9, -1)], False),
        # A new leader resets the lease to its full TTL. That counts only if the holder renews the lease afterwards.
        ([(0, 1), (1, 3, 2), (4, 1, 2), (5, 0, 2)], False),
        ([(0, 1), (1, 3, 2), (2, 2, 2), (3, 3, 2)], True),
    ],
)
def test_an_expired_lease_does_not_keep_a_member(looks: list[tuple[int, ...]], cared: bool) -> None:
    clock, left = iter([look[0] for look in looks]), iter([look[1:] for look in looks])

    def call_any_member(_function: Any) -> tuple[int, int, int]:
        now, *term = next(left)
        return now, 0 if now < 0 else 3, term[0] if term else 1

    world = SimpleNamespace(clock=lambda: float(next(clock)), call_any_member=call_any_member)
    watch = OrphanWatch(cast(MembershipRunner, world), (), check_mode=True)
    answers = [watch.is_renewed(JoinEntry("join", lease=7)) for _ in looks]
    assert answers[-1] is cared
