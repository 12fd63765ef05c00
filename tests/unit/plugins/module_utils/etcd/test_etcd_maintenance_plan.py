# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd maintenance without a real cluster: the steps, their order and their safety checks."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd import maintenance as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.client import EtcdApi, JsonResponse
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.database_usage import DEFAULT_QUOTA, database_usage
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.hashes import DataHashes
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.health import Sample, build_sample
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.member_probe import MemberProbe
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.membership_run import (
    MembershipRunner,
    MembershipTimeouts,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum_checks import check_add_learner, check_restart

MIB = 1 << 20
Alarms = tuple[tuple[int, str], ...]


class Etcd:
    """A cluster of members e1, e2, ... that executes requests. Sizes are in MiB, on disk and in use."""

    def __init__(self, voters: int = 3, *, size: int = 200, used: int = 50, quota: int = 1000, leader: int = 1,
                 alarms: Alarms = (), dead: tuple[int, ...] = (), learner: int = 0,
                 hashes: Mapping[int, int] | None = None) -> None:  # fmt: skip
        self.ids = list(range(1, voters + 1)) + ([learner] if learner else [])
        self.sizes = {n: [size, used] for n in self.ids}
        self.quota, self.leader, self.learner = quota, leader, learner
        self.alarms, self.dead = list(alarms), set(dead)
        self.hashes = {n: 7 for n in self.ids if n not in dead and n != learner} if hashes is None else dict(hashes)
        self.revision, self.compacted_to = 5000, 0
        self.garbage = 0
        # Space that is already free but is reported as in use for this many more writes. Real etcd updates the figure
        # only when it writes.
        self.uncounted = dict.fromkeys(self.ids, (0, 0))
        self.done: list[str] = []
        self.waited: list[int] = []

    def look(self) -> Sample:
        listed = {
            "members": [
                {"ID": str(n), "name": f"e{n}", "peerURLs": [f"https://e{n}:2380"], "clientURLs": [f"https://e{n}"],
                 "isLearner": n == self.learner}
                for n in self.ids
            ]
        }  # fmt: skip
        probes = {
            f"{n:x}": MemberProbe(f"https://e{n}", self._status(n), serves_reads=True)
            if n not in self.dead
            else MemberProbe(error="gone")
            for n in self.ids
        }
        raised = [(f"{n:x}", alarm) for n, alarm in self.alarms]
        return build_sample(listed, probes, raised, hashes=DataHashes(9, {f"{n:x}": v for n, v in self.hashes.items()}))

    def _status(self, n: int) -> JsonResponse:
        size, used = self.sizes[n]
        return {
            "header": {"revision": str(self.revision)}, "version": "3.6.16", "leader": str(self.leader),
            "raftTerm": "2", "raftIndex": "100", "raftAppliedIndex": "100", "dbSize": str(size * MIB),
            "dbSizeInUse": str(used * MIB), "dbSizeQuota": str(self.quota * MIB),
        }  # fmt: skip

    def compacted(self, to: int) -> bool:
        return to <= self.compacted_to

    def connect(self, url: str) -> EtcdApi:
        return Talk(self, url)

    def world(self) -> MembershipRunner:
        clock = iter(range(10_000))
        made = MembershipRunner(
            self.look, self.connect, lambda _url: False, MembershipTimeouts(wait=20), clock=lambda: float(next(clock))
        )
        made.sleep = lambda _seconds: None
        made.last_sample = self.look()
        return made

    def plan(self, action: str, **args: Any) -> subject.MaintenancePlan:
        return subject.plan_maintenance(self.look(), subject.MaintenanceRequest(action, **args), self.compacted)

    def run(self, action: str, **args: Any) -> dict[str, Any]:
        world, asked = self.world(), subject.MaintenanceRequest(action, **args)
        plan = subject.plan_maintenance(
            subject.sample_for_plan(world, asked, self.look, self.compacted), asked, self.compacted
        )
        return subject.plan_result(plan, subject.run_plan(plan, world, self.look) if plan.steps else None)

    def commit(self, n: int) -> None:
        garbage, writes = self.uncounted[n]
        self.uncounted[n] = (garbage, writes - 1) if writes > 1 else (0, 0)
        self.sizes[n][1] -= garbage if writes == 1 else 0


class Talk(EtcdApi):
    def __init__(self, etcd: Etcd, url: str) -> None:
        super().__init__(url, lambda *_args: (200, b"{}"))
        self.etcd, self.own = etcd, int(url.removeprefix("https://e"))

    def call(self, path: str, body: Mapping[str, object] | None = None, timeout: float = 0) -> JsonResponse:
        etcd, asked = self.etcd, body or {}
        if path == "kv/compaction":
            assert asked["physical"] is True
            assert self.own not in etcd.dead
            etcd.waited.append(self.own)
            if etcd.compacted(int(str(asked["revision"]))):
                etcd.commit(self.own)
                raise ApiError(
                    "etcd refused", status=400, found="etcdserver: mvcc: required revision has been compacted"
                )
            etcd.compacted_to = int(str(asked["revision"]))
            etcd.sizes = {n: [size, used - etcd.garbage] for n, (size, used) in etcd.sizes.items()}
            etcd.done.append("compact")
        elif path == "maintenance/defragment":
            assert self.own in etcd.waited or not etcd.garbage, "its pages are not free yet"
            etcd.sizes[self.own][0] = etcd.sizes[self.own][1] = etcd.sizes[self.own][1] - etcd.uncounted[self.own][0]
            etcd.uncounted[self.own] = (0, 0)
            etcd.done.append(f"defragment e{self.own}")
        elif path == "maintenance/transfer-leadership":
            assert self.own == etcd.leader, "only the leader can"
            etcd.leader = int(str(asked["targetID"]))
            etcd.done.append(f"lead e{etcd.leader}")
        elif path == "maintenance/alarm":
            etcd.alarms.remove((int(str(asked["memberID"])), str(asked["alarm"])))
            etcd.done.append(f"disarm e{asked['memberID']}")
        return {}


WORTH = {"min_size": 100 * MIB, "min_share": 0.3}
FULL: dict[str, Any] = {"size": 950, "used": 800, "quota": 1000}


def reasons(etcd: Etcd, action: str, **args: Any) -> str:
    with pytest.raises(RefusedError) as caught:
        etcd.plan(action, **args)
    assert etcd.done == []
    return caught.value.found


def test_members_are_defragmented_one_at_a_time_the_leader_last() -> None:
    etcd = Etcd(leader=2)
    result = etcd.run("defragment", **WORTH)
    assert etcd.done == ["defragment e1", "defragment e3", "lead e1", "defragment e2"]
    assert result["steps"][2] == 'transfer leadership from "e2" to "e1"'
    assert result["freed"] == 3 * 150 * MIB
    assert etcd.run("defragment", **WORTH)["changed"] is False


def test_check_mode_predicts_sizes_and_leader() -> None:
    etcd = Etcd(leader=2)
    predicted = subject.plan_result(etcd.plan("defragment", **WORTH))
    assert etcd.done == []
    done = etcd.run("defragment", **WORTH)
    assert predicted == done


@pytest.mark.parametrize(
    ("size", "used", "worth"), [(200, 50, True), (99, 1, False), (100, 71, False), (100, 70, True), (100, 100, False)]
)
def test_only_fragmented_members_are_defragmented(size: int, used: int, worth: bool) -> None:
    assert bool(Etcd(size=size, used=used).plan("defragment", **WORTH).steps) is worth


@pytest.mark.parametrize(
    ("etcd", "why"),
    [
        (Etcd(dead=(3,)), 'not healthy: "e3"'),
        (Etcd(dead=(3,)), 'without "e1" 1 of 3 voters is healthy, 2 are needed'),
        (Etcd(5, dead=(5,)), 'not healthy: "e5"'),
        (Etcd(2), 'without "e1" 1 of 2 voters is healthy, 2 are needed'),
        (Etcd(1), 'without "e1" 0 of 1 voters are healthy, 1 is needed'),
        (Etcd(learner=9), 'a learner is joining: "e9"'),
        (Etcd(alarms=((1, "NOSPACE"),)), 'not healthy: "e1"'),
        (Etcd(alarms=((1, "CORRUPT"),)), "has an active CORRUPT alarm"),
        (Etcd(hashes={1: 7, 2: 8, 3: 7}), '"e2" has different data than "e1", "e3"'),
    ],
)
def test_a_defragmentation_needs_the_same_safety_check_as_a_restart(etcd: Etcd, why: str) -> None:
    assert why in reasons(etcd, "defragment", **WORTH)


def test_allow_downtime_with_one_or_two_members() -> None:
    for voters in (1, 2):
        result = Etcd(voters).run("defragment", allow_downtime=True, **WORTH)
        assert result["safety_warnings"]
    assert "without" in reasons(Etcd(3, dead=(3,)), "defragment", allow_downtime=True, **WORTH)


def test_the_safety_check_is_repeated_before_every_step() -> None:
    etcd = Etcd()
    plan = etcd.plan("defragment", **WORTH)
    etcd.dead.add(3)
    with pytest.raises(RefusedError, match="not healthy"):
        subject.run_plan(plan, etcd.world(), etcd.look)
    assert etcd.done == []


def test_compact() -> None:
    etcd = Etcd(dead=(3,), alarms=((1, "NOSPACE"),))
    assert etcd.run("compact", keep=100)["steps"] == ["compact to revision 4900"]
    assert etcd.run("compact", keep=100)["steps"] == etcd.run("compact", revision=4900)["steps"] == []
    assert etcd.run("compact")["steps"] == ["compact to revision 5000"]
    with pytest.raises(InputError, match="5001 does not exist yet"):
        etcd.plan("compact", revision=5001)
    assert etcd.plan("compact", keep=9999).steps == ()
    assert "quorum is lost" in reasons(Etcd(dead=(2, 3)), "compact")
    assert "CORRUPT" in reasons(Etcd(alarms=((2, "CORRUPT"),)), "compact")


def test_a_compaction_by_another_client_counts_as_well() -> None:
    class Late(Talk):
        def compact(self, to: int, timeout: float = 0) -> None:
            raise ApiError("etcd refused", status=400, found="mvcc: required revision has been compacted")

    etcd = Etcd()
    etcd.connect = lambda url: Late(etcd, url)
    assert etcd.run("compact")["changed"]


def test_move_leader() -> None:
    assert Etcd(leader=1).run("move_leader")["steps"] == ['transfer leadership from "e1" to "e2"']
    assert Etcd(leader=1).run("move_leader", name="e3")["steps"] == ['transfer leadership from "e1" to "e3"']
    assert Etcd(leader=3).run("move_leader", name="e3")["steps"] == []
    assert Etcd(leader=3).run("move_leader", away_from="e1")["steps"] == []
    assert Etcd(leader=3, dead=(1,)).run("move_leader", away_from="e3")["steps"] == [
        'transfer leadership from "e3" to "e2"'
    ]
    assert '"e2" is not healthy' in reasons(Etcd(dead=(2,)), "move_leader", name="e2")
    assert '"e9" is a learner' in reasons(Etcd(learner=9), "move_leader", name="e9")
    assert "no other healthy voter" in reasons(Etcd(1), "move_leader")
    assert "there is currently no leader" in reasons(Etcd(leader=0), "move_leader")
    with pytest.raises(InputError, match='exactly one etcd member named "e"'):
        Etcd().plan("move_leader", name="e")


def test_nospace_is_repaired_in_the_right_order() -> None:
    etcd = Etcd(leader=2, alarms=((1, "NOSPACE"), (2, "NOSPACE")), **FULL)
    etcd.garbage = 700
    result = etcd.run("auto")
    assert etcd.done == ["compact", "defragment e1", "defragment e3", "lead e1", "defragment e2",
                         "disarm e1", "disarm e2"]  # fmt: skip
    assert result["arithmetic"].startswith("3 of 3")
    assert etcd.run("auto")["steps"] == []


def test_an_interrupted_run_is_completed() -> None:
    etcd = Etcd(leader=2, alarms=((1, "NOSPACE"),), size=100, used=90, quota=1000)
    assert [step.description for step in etcd.plan("auto").steps] == ['disarm NOSPACE of "e1"']
    etcd.sizes[3] = [950, 100]
    assert [step.description for step in etcd.plan("auto", keep=5000).steps] == [
        'defragment "e3"',
        'disarm NOSPACE of "e1"',
    ]


@pytest.mark.parametrize(
    ("first", "allow_downtime", "defragmented"),
    [(990, False, ["e1", "e3"]), (850, True, ["e1", "e3"]), (850, False, []), (790, True, ["e3"])],
)
def test_no_member_is_left_with_the_warning_that_asks_for_this_run(
    first: int, allow_downtime: bool, defragmented: list[str]
) -> None:
    etcd = Etcd(leader=2, alarms=((1, "NOSPACE"),), size=790, used=90, quota=1000)
    etcd.sizes |= {1: [first, 90], 3: [810, 90]}
    etcd.run("auto", allow_downtime=allow_downtime)
    assert [one.split()[1] for one in etcd.done if one.startswith("defragment")] == defragmented
    assert etcd.alarms == []


def test_too_much_data_is_refused() -> None:
    etcd = Etcd(alarms=((1, "NOSPACE"),), size=990, used=980, quota=1000)
    assert "raise the quota" in reasons(etcd, "auto", keep=5000)
    assert "the limit is 90%" in reasons(etcd, "disarm")


@pytest.mark.parametrize("writes", [1, 2, 5])
@pytest.mark.parametrize("dead", [0, 3])
def test_a_size_from_before_the_compaction_is_read_again(writes: int, dead: int) -> None:
    """A member was down or a run was killed after a compaction, and nothing has been written since."""
    etcd = Etcd(size=60, used=50, alarms=((1, "NOSPACE"),))
    etcd.sizes[1], etcd.uncounted[1], etcd.compacted_to = [990, 950], (900, writes), 5000
    assert "raise the quota" in reasons(etcd, "auto"), "by what it tells"
    world, asked = etcd.world(), subject.MaintenanceRequest("auto", allow_downtime=True)
    if dead:
        etcd.dead.add(dead)
    sample = subject.sample_for_plan(world, asked, etcd.look, etcd.compacted)
    assert (etcd.done, set(etcd.waited), etcd.compacted_to) == ([], {1}, 5000), "asked is not done"
    assert sample.hashes.by_member
    predicted = subject.plan_maintenance(sample, asked, etcd.compacted)
    assert etcd.run("auto", allow_downtime=True)["steps"] == [step.description for step in predicted.steps]
    assert [done for done in etcd.done if not done.startswith("lead")] == ["defragment e1", "disarm e1"]
    assert etcd.sizes[1] == [50, 50]


def test_the_size_of_a_full_database_is_read_a_limited_number_of_times() -> None:
    etcd = Etcd(alarms=((1, "NOSPACE"),), size=990, used=980, quota=1000)
    etcd.compacted_to = 5000
    with pytest.raises(RefusedError, match=r"uses 980\.0 of 1000\.0 MiB"):
        etcd.run("auto")
    assert etcd.waited == [1, 2, 3] * subject.MAX_RECOUNTS
    assert etcd.done == []


@pytest.mark.parametrize(("action", "used"), [("disarm", 980), ("compact", 980), ("auto", 100)])
def test_the_size_is_not_read_again_without_need(action: str, used: int) -> None:
    etcd = Etcd(alarms=((1, "NOSPACE"),), size=990, used=used, quota=1000)
    etcd.compacted_to = 5000
    subject.sample_for_plan(etcd.world(), subject.MaintenanceRequest(action), etcd.look, etcd.compacted)
    assert etcd.waited == []


def test_a_compaction_waits_for_every_member_that_responds() -> None:
    etcd = Etcd(dead=(3,), leader=2)
    etcd.run("compact")
    assert etcd.done == ["compact"]
    assert set(etcd.waited) == {1, 2}


def test_the_alarm_stays_if_not_enough_space_is_freed() -> None:
    etcd = Etcd(alarms=((1, "NOSPACE"),), size=990, used=980, quota=1000)
    with pytest.raises(RefusedError, match="the limit is 90%"):
        etcd.run("auto")
    assert etcd.alarms == [(1, "NOSPACE")]


def test_during_nospace_a_dead_member_does_not_prevent_a_defragmentation_with_allow_downtime() -> None:
    etcd = Etcd(dead=(3,), alarms=((1, "NOSPACE"),), **FULL)
    assert "allow_downtime" in reasons(etcd, "auto")
    etcd.garbage = 700
    assert etcd.run("auto", allow_downtime=True)["safety_warnings"]
    assert etcd.alarms == []
    assert '"e3" is not responding' in reasons(Etcd(dead=(3,), alarms=((3, "NOSPACE"),)), "disarm")


def test_the_alarm_of_a_removed_member_is_cleared() -> None:
    etcd = Etcd(alarms=((66, "NOSPACE"),))
    assert any("removed member" in finding.found for finding in etcd.look().findings)
    assert etcd.run("auto")["steps"] == ["disarm NOSPACE of the removed member 42"]
    assert etcd.look().findings == ()


def test_corrupt_is_cleared_only_when_all_members_have_the_same_data() -> None:
    assert Etcd(alarms=((1, "CORRUPT"),)).run("disarm")["steps"] == ['disarm CORRUPT of "e1"']
    assert Etcd(alarms=((1, "CORRUPT"),)).plan("auto").steps == ()
    assert 'it is not known whether "e3" has the same data' in reasons(
        Etcd(alarms=((1, "CORRUPT"),), hashes={1: 7, 2: 7}), "disarm"
    )
    differs = Etcd(alarms=((1, "CORRUPT"),), hashes={1: 8, 2: 7, 3: 7})
    assert '"e1" has different data than "e2", "e3"' in reasons(differs, "disarm")


def test_corrupt_of_no_member_is_of_the_whole_cluster_and_every_change_is_refused() -> None:
    """etcd raises the alarm for member 0 when no majority agrees on the data and it cannot tell which is corrupt."""
    etcd = Etcd(alarms=((0, "CORRUPT"),))
    (finding,) = etcd.look().findings
    assert "the CORRUPT alarm of the whole cluster" in finding.found
    assert "quorum.kubeadm.restore_etcd -i INVENTORY -e snapshot=PATH" in finding.next_step
    refused = "the whole cluster has an active CORRUPT alarm"
    assert refused in reasons(etcd, "compact")
    assert refused in reasons(etcd, "defragment", **WORTH)
    cluster = etcd.look().cluster
    assert refused in check_add_learner(cluster, "e4", ["https://e4:2380"]).reasons
    assert refused in check_restart(cluster.without_leader(), "1").reasons
    assert "no majority agrees" in reasons(Etcd(alarms=((0, "CORRUPT"),), hashes={1: 7, 2: 8, 3: 9}), "disarm")
    assert etcd.run("disarm")["steps"] == ["disarm CORRUPT of the whole cluster"]
    assert check_add_learner(etcd.look().cluster, "e4", ["https://e4:2380"]).allowed


def test_both_alarms_are_cleared_one_after_the_other() -> None:
    """etcd does not compact while CORRUPT is active, and NOSPACE stays active until space has been freed."""
    etcd = Etcd(alarms=((1, "CORRUPT"), (2, "NOSPACE"), (66, "CORRUPT")), **FULL)
    etcd.garbage = 700
    assert "the removed member 42 has an active CORRUPT alarm" in reasons(etcd, "auto")
    assert "the limit is 90%" in reasons(etcd, "disarm")
    done = etcd.run("disarm", alarm="CORRUPT")
    assert done["steps"] == ['disarm CORRUPT of "e1"', "disarm CORRUPT of the removed member 42"]
    done = etcd.run("auto")
    assert etcd.alarms == []
    assert done["summary"] == [f'"e{n}": 850.0 MiB freed, 100.0 MiB on disk' for n in (1, 2, 3)]


def test_too_much_data_names_what_makes_room() -> None:
    with pytest.raises(RefusedError) as caught:
        Etcd(alarms=((1, "NOSPACE"),), size=990, used=980, quota=1000).plan("auto", keep=5000)
    assert "kubectl delete events -A --all" in caught.value.next_step
    assert "quorum.kubeadm.free_etcd_space -i INVENTORY" in caught.value.next_step


def test_a_leader_that_has_changed_since_is_looked_up_again() -> None:
    etcd = Etcd(leader=1)

    class Moved(Talk):
        def call(self, path: str, body: Mapping[str, object] | None = None, timeout: float = 0) -> JsonResponse:
            if path == "maintenance/transfer-leadership" and etcd.leader == 1:
                etcd.leader = 3
                raise ApiError("etcd refused", status=400, found="etcdserver: not leader")
            return super().call(path, body, timeout)

    etcd.connect = lambda url: Moved(etcd, url)
    etcd.run("move_leader", name="e2")
    assert (etcd.leader, etcd.done) == (2, ["lead e2"])


def test_without_a_quota_nothing_is_full() -> None:
    etcd = Etcd(quota=-1, alarms=((1, "NOSPACE"),))
    assert not [finding for finding in etcd.look().findings if "MiB" in finding.found]
    assert etcd.run("auto")["steps"] == ['disarm NOSPACE of "e1"']


def test_without_a_reported_quota_the_default_of_etcd_is_used() -> None:
    own = database_usage(Etcd(quota=0).look(), "1")
    assert own is not None
    assert own.quota == DEFAULT_QUOTA
    assert database_usage(Etcd(dead=(1,)).look(), "1") is None
