# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Joins and removals against an in-memory etcd, with kills at any point, lost responses and lost locks."""

from __future__ import annotations

import json
import time

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import (
    ApiError,
    InputError,
    KubeadmError,
    RefusedError,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd import join_locks as etcd_claims
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.health import Sample
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.member_join import join
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.member_remove import remove_member
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.membership_plan import JoinRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.membership_run import MembershipResult
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.operations import is_transient
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.orphan_cleanup import remove_orphans
from tests.unit.doubles.killed import Killed
from tests.unit.plugins.module_utils.fake_etcd import Fake, FakeUnit, peer

WANT = JoinRequest("e4", (peer(4),))
CLAIM, RECORD = etcd_claims.LOCKS + peer(4), etcd_claims.RECORDS + peer(4)


def joined(etcd: Fake, unit: FakeUnit) -> None:
    assert etcd.voting() == {"e1", "e2", "e3", "e4"}
    assert len(etcd.members) == 4
    assert etcd.keys == {}, "neither claim nor record is left"
    assert unit.marker is False


def killed(etcd: Fake, unit: FakeUnit, before: int) -> bool:
    """Return whether the join was killed before that call, or False if it finished earlier."""
    etcd.kill_before, etcd.count = before, 0
    try:
        join(etcd.world(unit, orphan=8), WANT, check_mode=False)
    except Killed:
        return True
    finally:
        etcd.kill_before = -1
    return False


@pytest.mark.slow
@pytest.mark.parametrize("swept_in_between", [False, True])
def test_a_join_killed_at_any_moment_is_completed_by_the_next_call(swept_in_between: bool) -> None:
    ends = set()
    before = 0
    while True:
        etcd = Fake()
        unit = FakeUnit(etcd, 4)
        if not killed(etcd, unit, before):
            break
        ends.add(tuple(sorted((m["name"], m["learner"]) for m in etcd.members.values())))
        if swept_in_between:
            swept = remove_orphans(etcd.world(host="another", orphan=8), (), check_mode=False)
            own = etcd.by_number(4)
            assert own is None or own["name"], "an orphan was left"
            assert len(swept.steps) <= 1
            # A learner that another run removed cannot have left data on its host, because it never wrote any.
            assert not (swept.steps and unit.data)
        predicted = join(etcd.world(unit), WANT, check_mode=True)
        done = join(etcd.world(unit), WANT, check_mode=False)
        assert done.steps == predicted.steps
        if swept_in_between:
            etcd.keys.pop(RECORD, None)
        joined(etcd, unit)
        before += 1
    assert before > 30
    learner = {("e1", False), ("e2", False), ("e3", False), ("e4", True)}
    assert {len(end) for end in ends} == {3, 4}, "it was killed before and after the addition"
    assert tuple(sorted(learner)) in ends, "and as a learner that had started"


@pytest.mark.parametrize("path", ["cluster/member/add", "cluster/member/promote", "lease/grant", "kv/txn"])
def test_a_lost_response_is_not_a_failure(path: str) -> None:
    etcd = Fake()

    def lose() -> None:
        raise OSError("timed out")

    etcd.after[path] = lose
    unit = FakeUnit(etcd, 4)
    done = join(etcd.world(unit), WANT, check_mode=False)
    assert len(done.steps) == 3
    assert etcd.voting() == {"e1", "e2", "e3", "e4"}
    assert len(etcd.members) == 4
    assert CLAIM not in etcd.keys


@pytest.mark.parametrize(
    ("path", "said"),
    [
        ("cluster/member/add", "etcdserver: unhealthy cluster"),
        ("cluster/member/promote", "etcdserver: can only promote a learner member which is in sync with leader"),
        ("cluster/member/promote", "etcdserver: can only promote a learner member"),
        ("cluster/member/add", "etcdserver: request timed out"),
        ("cluster/member/add", "etcdserver: leader changed"),
    ],
)
def test_transient_errors_are_retried(path: str, said: str) -> None:
    etcd = Fake(refuse={path: [said, said]})
    unit = FakeUnit(etcd, 4)
    join(etcd.world(unit), WANT, check_mode=False)
    joined(etcd, unit)


def test_a_learner_removed_in_the_same_second_is_added_again_one_second_later() -> None:
    etcd = Fake()
    with pytest.raises(KubeadmError, match="the disk is broken"):
        join(etcd.world(FakeUnit(etcd, 4, broken="the disk is broken")), WANT, check_mode=False)
    assert etcd.by_number(4) is None
    began, unit = etcd.clock.time, FakeUnit(etcd, 4)
    assert (4, int(began)) in etcd.removed, "the two joins are within one second"
    join(etcd.world(unit), WANT, check_mode=False)
    joined(etcd, unit)
    assert etcd.clock.time > began


def test_an_addition_with_a_lost_response_counts() -> None:
    """When the request is retried through another member, etcd compares the ID before the peer URLs."""
    etcd = Fake(refuse={"cluster/member/add": ["etcdserver: member ID already exist"]})
    unit = FakeUnit(etcd, 4)
    join(etcd.world(unit), WANT, check_mode=False)
    joined(etcd, unit)


@pytest.mark.parametrize("path", ["cluster/member/promote", "maintenance/transfer-leadership"])
def test_a_member_that_is_not_found_is_not_added_again(path: str) -> None:
    assert not is_transient(ApiError(f"etcd refused {path}", status=404, found="etcdserver: member not found"))


def test_permanent_errors_are_reported() -> None:
    etcd = Fake(refuse={"cluster/member/add": ["etcdserver: too many learner members in cluster"]})
    with pytest.raises(KubeadmError) as caught:
        join(etcd.world(FakeUnit(etcd, 4)), WANT, check_mode=False)
    assert "too many learner" in caught.value.found
    assert etcd.voting() == {"e1", "e2", "e3"}
    assert CLAIM not in etcd.keys


@pytest.mark.slow
@pytest.mark.parametrize(
    ("unit", "words"),
    [
        ({"lag": 5001}, "its lag is 5001 log entries, over the limit of 5000"),
        ({"never": True}, "etcd is not responding on that host: never started"),
        ({"broken": "etcd.service failed; last log lines: no space left"}, "no space left"),
    ],
)
def test_a_learner_that_never_catches_up_is_removed_and_the_voters_stay(unit: dict[str, object], words: str) -> None:
    etcd = Fake(index=100_000)
    host = FakeUnit(etcd, 4, **unit)
    with pytest.raises(KubeadmError, match='"e4" did not join') as caught:
        join(etcd.world(host), WANT, check_mode=False)
    assert words in caught.value.found
    assert "the learner was removed and the voters were not affected (3 of 3 voters healthy)" in caught.value.found
    assert etcd.clock.time <= 60 + 16, "the wait is bounded"
    assert len(etcd.members) == 3
    assert etcd.keys == {}
    assert host.data is host.marker is False
    # Once the fault is fixed, an ordinary second run converges.
    host.lag, host.never, host.broken = 0, False, ""
    join(etcd.world(host), WANT, check_mode=False)
    joined(etcd, host)


def test_a_member_with_a_lag_is_promoted_when_it_has_caught_up_in_two_samples() -> None:
    etcd = Fake(index=100_000)
    unit = FakeUnit(etcd, 4, lag=9000)
    world = etcd.world(unit)
    lags: list[int] = []

    def sleep(seconds: float) -> None:
        etcd.clock.sleep(seconds)
        own = etcd.by_number(4)
        if own is not None and own["up"] and own["lag"]:
            own["lag"] = max(own["lag"] - 1500, 0)
            lags.append(own["lag"])

    world.sleep = sleep
    join(world, WANT, check_mode=False)
    joined(etcd, unit)
    assert sum(lag <= 5000 for lag in lags) >= 2


def test_the_lock_of_another_join_is_waited_for_and_then_refused() -> None:
    etcd = Fake()
    etcd.keys[CLAIM] = (json.dumps({"kind": "join", "name": "e4", "host": "another"}), 99, 1)
    etcd.leases[99] = (9999, 9999)
    with pytest.raises(RefusedError, match="Another join or a cleanup"):
        join(etcd.world(FakeUnit(etcd, 4)), WANT, check_mode=False)
    assert len(etcd.members) == 3
    etcd.leases[99] = (20, etcd.clock.time + 20)
    unit = FakeUnit(etcd, 4)
    join(etcd.world(unit), WANT, check_mode=False)
    joined(etcd, unit)


@pytest.mark.parametrize("kind", ["seen", "join"])
def test_the_lock_of_a_watcher_or_of_this_hosts_killed_call_is_taken_over(kind: str) -> None:
    etcd = Fake()
    etcd.keys[CLAIM] = (json.dumps({"kind": kind, "host": "here" if kind == "join" else "another"}), 99, 1)
    etcd.leases[99] = (9999, 9999)
    unit = FakeUnit(etcd, 4)
    join(etcd.world(unit), WANT, check_mode=False)
    joined(etcd, unit)
    assert etcd.clock.time < 10


def test_a_join_that_lost_its_lock_changes_nothing_more(monkeypatch: pytest.MonkeyPatch) -> None:
    etcd = Fake()
    monkeypatch.setattr(etcd_claims.JoinLock, "keep_renewing", lambda claim: setattr(claim, "lost", True))
    with pytest.raises(KubeadmError, match="has lost its lock"):
        join(etcd.world(FakeUnit(etcd, 4)), WANT, check_mode=False)
    assert len(etcd.members) == 3


def test_a_join_lock_is_renewed_until_its_lease_ends() -> None:
    etcd = Fake()
    world = etcd.world()
    world.sample()
    claim = etcd_claims.JoinLock(world.call_any_member, [peer(4)], etcd_claims.JoinEntry("join", "e4", "here"), 1)
    assert claim.acquire()
    claim.keep_renewing()
    first = etcd.leases[claim.lease]
    etcd.clock.time = 0.5
    deadline = 100
    while etcd.leases[claim.lease] == first and deadline:
        time.sleep(0.05)
        deadline -= 1
    assert etcd.leases[claim.lease][1] == 1.5
    etcd.clock.sleep(10)
    while not claim.lost and deadline:
        time.sleep(0.05)
        deadline -= 1
    assert claim.lost
    claim.release(done=True)
    assert etcd.keys == {}


def test_a_learner_that_others_start_is_kept_for_one_lease() -> None:
    etcd = Fake()
    join(etcd.world(host="here"), JoinRequest("e4", (peer(4),), vote=False), check_mode=False)
    assert {CLAIM, RECORD} == set(etcd.keys)
    outcome = remove_orphans(etcd.world(host="another"), (), check_mode=False)
    assert etcd.clock.time > 119, "its claim was waited for"
    assert len(outcome.steps) == 1
    assert etcd.keys == {}
    join(etcd.world(host="here"), JoinRequest("e4", (peer(4),), vote=False), check_mode=False)
    FakeUnit(etcd, 4).start()
    assert [step.split()[0] for step in join(etcd.world(), WANT, check_mode=False).steps] == ["promote"]
    assert etcd.keys == {}


def test_a_learner_without_its_data_is_removed_after_two_samples_and_added_again() -> None:
    etcd = Fake()
    unit = FakeUnit(etcd, 4)
    join(etcd.world(unit), JoinRequest("e4", (peer(4),), vote=False), check_mode=False)
    old = next(i for i, m in etcd.members.items() if m["number"] == 4)
    unit.data, began = False, etcd.clock.time
    etcd.members[old]["up"] = False
    done = join(etcd.world(unit), WANT, check_mode=False)
    assert [step.split()[0] for step in done.steps] == ["remove", "add", "start", "promote"]
    assert etcd.clock.time - began >= 5
    assert old not in etcd.members
    joined(etcd, unit)


def test_a_leader_moves_its_leadership_before_it_is_removed() -> None:
    etcd = Fake(voters=5)
    leader = format(etcd.leader, "x")
    done = remove_member(etcd.world(), name="e1", check_mode=False)
    assert done.steps == (
        'transfer leadership from "e1" to "e2"',
        f'remove the member "e1" with the ID {leader}',
    )
    assert etcd.voting() == {"e2", "e3", "e4", "e5"}
    assert etcd.clock.time >= 5, "two samples"


def test_a_removal_of_a_missing_member_succeeds() -> None:
    etcd = Fake(voters=5)
    etcd.after["cluster/member/remove"] = lambda: (_ for _ in ()).throw(OSError("timed out"))
    assert remove_member(etcd.world(), name="e5", check_mode=False).steps
    assert etcd.voting() == {"e1", "e2", "e3", "e4"}


@pytest.mark.parametrize(
    ("chosen", "error"),
    [
        ({"name": "e2", "member_id": "100"}, "Specify only member_id"),
        ({"member_id": "102", "peer_urls": [peer(1)]}, "Specify only member_id"),
    ],
)
def test_contradicting_options_are_refused(chosen: dict[str, object], error: str) -> None:
    with pytest.raises(InputError, match=error):
        remove_member(Fake(voters=5).world(), **chosen)


@pytest.mark.parametrize("chosen", [{"name": "e"}, {"name": "e22"}, {"member_id": "ff"}, {"peer_urls": [peer(22)]}])
def test_without_a_member_there_is_nothing_to_remove(chosen: dict[str, object]) -> None:
    etcd = Fake()
    outcome = remove_member(etcd.world(), **chosen)
    assert outcome.result()["changed"] is False
    assert etcd.clock.time == 0


def test_nothing_is_removed_when_two_samples_differ() -> None:
    etcd = Fake(voters=5)
    world = etcd.world(wait=20)
    member = etcd.by_number(5)
    assert member is not None

    def sleep(seconds: float) -> None:
        etcd.clock.sleep(seconds)
        member["up"] = not member["up"]

    world.sleep = sleep
    with pytest.raises(RefusedError, match='changed between the two samples: "e5"'):
        remove_member(world, name="e5")
    assert len(etcd.members) == 5


def orphan(etcd: Fake) -> int:
    etcd._cluster_member_add(0, {"peerURLs": [peer(4)]})
    return next(i for i, m in etcd.members.items() if m["number"] == 4)


def swept(etcd: Fake, *joining: str, check_mode: bool = False) -> MembershipResult:
    return remove_orphans(etcd.world(host="another"), joining, check_mode=check_mode)


def test_an_orphan_without_a_record_is_watched_for_a_lease_and_then_removed() -> None:
    etcd = Fake()
    orphan(etcd)
    predicted = swept(etcd, check_mode=True)
    assert etcd.keys == {}
    done = swept(etcd)
    assert etcd.clock.time >= 120 + 5
    assert done.steps == predicted.steps
    assert len(done.steps) == 1
    assert len(etcd.members) == 3
    assert etcd.keys == {}


def test_a_record_of_another_member_proves_nothing() -> None:
    etcd = Fake()
    orphan(etcd)
    etcd.keys[RECORD] = (json.dumps({"kind": "join", "member": "abc"}), 0, 1)
    swept(etcd)
    assert etcd.clock.time >= 120


def test_a_record_without_a_lock_proves_an_orphan_at_once() -> None:
    etcd = Fake()
    identity = orphan(etcd)
    etcd.keys[RECORD] = (json.dumps({"kind": "join", "name": "e4", "member": format(identity, "x")}), 0, 1)
    assert swept(etcd, "e4").steps == (), "it joins"
    assert swept(etcd, "e5", "e40").steps, "others join"
    assert etcd.clock.time < 60


def test_a_member_that_responds_or_starts_meanwhile_is_kept() -> None:
    etcd = Fake()
    identity = orphan(etcd)
    etcd.members[identity]["up"] = True
    assert "about to start" in swept(etcd).warnings[0]
    etcd.members[identity]["up"] = False
    world = etcd.world()

    def sleep(seconds: float) -> None:
        etcd.clock.sleep(seconds)
        if etcd.clock.time > 60:
            etcd.members[identity].update(name="e4", up=True)

    world.sleep = sleep
    assert remove_orphans(world, (), check_mode=False).steps == ()
    assert len(etcd.members) == 4


def test_a_join_that_comes_back_at_the_last_moment_wins() -> None:
    etcd = Fake()
    identity = orphan(etcd)
    etcd.keys[RECORD] = (json.dumps({"kind": "join", "member": format(identity, "x")}), 0, 1)
    world = etcd.world(host="another")
    look, looks = world.observe, []

    def claimed_late() -> Sample:
        looks.append(1)
        if len(looks) == 3:
            etcd.leases[99] = (120, etcd.clock.time + 120)
            etcd.keys[CLAIM] = (json.dumps({"kind": "join", "host": "here"}), 99, 5)
        return look()

    world.observe = claimed_late
    outcome = remove_orphans(world, (), check_mode=False)
    assert outcome.steps == ()
    assert len(etcd.members) == 4
    assert outcome.warnings
