# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The quorum recovery plan: whether quorum is really lost, which member survives, and the confirmation."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import quorum
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.recover_facts import (
    RECONCILE_STEP,
    EtcdHost,
    RecoverRequest,
    format_age,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.recover_plan import RecoverPlan, plan_recovery

NOW = 1_795_000_000.0
THREE = ("cp1", "cp2", "cp3")


def data(index: int = 100, term: int = 4, **more: Any) -> dict[str, Any]:
    return {"data": True, "runs": True, "cluster_id": "c1", "last_term": term, "last_index": index,
            "written": NOW - 3700, "phase": "none", **more}  # fmt: skip


def alive(name: str, index: int = 100, term: int = 4, **more: Any) -> EtcdHost:
    return EtcdHost(name, reachable=True, etcd=data(index, term), voters=THREE, **more)


def blank(name: str) -> EtcdHost:
    return EtcdHost(name, reachable=True, etcd={"data": False, "phase": "none"})


def away(name: str) -> EtcdHost:
    return EtcdHost(name, error="no route to host")


TWO_GONE = (alive("cp1"), away("cp2"), away("cp3"))
CONFIRMED = RecoverRequest(survivor="cp1", lost=("cp2", "cp3"))


def refusal(plan: RecoverPlan) -> str:
    assert plan.refusals
    assert not plan.confirmed
    return "; ".join(plan.refusals)


def test_without_confirmation_nothing_is_done() -> None:
    plan = plan_recovery(TWO_GONE, CONFIRMED, NOW)
    text = "\n".join(plan.report)
    assert (plan.refusals, plan.confirmed, plan.survivor) == ((), False, "cp1")
    assert "Quorum is lost: it needs 2 of 3 voters (cp1, cp2, cp3)." in text
    assert "entry 100 of term 4" in text
    assert "1 h 1 min ago" in text
    assert "Lost: cp2, cp3" in text
    assert plan.confirmation == "give-up-cp2,cp3-and-all-after-entry-4.100"
    assert plan.steps[0].startswith("cp1: stop")


def test_only_the_exact_confirmation_is_accepted() -> None:
    confirmation = plan_recovery(TWO_GONE, CONFIRMED, NOW).confirmation
    assert plan_recovery(TWO_GONE, replace(CONFIRMED, confirmation=confirmation), NOW).confirmed
    assert confirmation in refusal(plan_recovery(TWO_GONE, replace(CONFIRMED, confirmation=confirmation + "0"), NOW))


def test_confirmation_changes_with_the_facts() -> None:
    older = (alive("cp1", index=99), *TWO_GONE[1:])
    assert plan_recovery(older, CONFIRMED, NOW).confirmation != plan_recovery(TWO_GONE, CONFIRMED, NOW).confirmation
    fewer = (alive("cp1"), blank("cp2"), away("cp3"))
    assert (
        plan_recovery(fewer, replace(CONFIRMED, lost=("cp3",)), NOW).confirmation
        == plan_recovery(TWO_GONE, CONFIRMED, NOW).confirmation
    )


def test_working_quorum_is_not_recovered() -> None:
    hosts = (alive("cp1", has_quorum=True), alive("cp2"), away("cp3"))
    found = refusal(plan_recovery(hosts, RecoverRequest(lost=("cp3",), survivor="cp1", confirmation="x"), NOW))
    assert found == "etcd still has its majority: cp1 answers for 2 of 3 voters"


def test_members_that_can_be_started_are_not_lost() -> None:
    stopped = [replace(alive(name), etcd=data(runs=False)) for name in ("cp1", "cp2")]
    found = refusal(plan_recovery((*stopped, away("cp3")), RecoverRequest(lost=("cp3",)), NOW))
    assert "2 of 3 voters still have their data (cp1, cp2), and 2 are a majority" in found


def test_damaged_or_foreign_data_do_not_count() -> None:
    damaged = replace(alive("cp2"), etcd=data(damage="x.wal: a checksum is wrong"))
    plan = plan_recovery((alive("cp1"), damaged, away("cp3")), RecoverRequest(lost=("cp3",)), NOW)
    assert (plan.refusals, plan.survivor, plan.fence) == ((), "cp1", ("cp2",))
    foreign = replace(alive("cp2"), etcd=data(cluster_id="c2"))
    found = refusal(plan_recovery((alive("cp1"), foreign, away("cp3")), RecoverRequest(lost=("cp3",)), NOW))
    assert "more than one cluster: cp1 c1, cp2 c2" in found


def test_unreachable_hosts_have_to_be_named() -> None:
    found = refusal(plan_recovery(TWO_GONE, RecoverRequest(survivor="cp1", lost=("cp2",)), NOW))
    assert "cp3 cannot be reached and may still be running" in found
    assert "-e lost_nodes=cp2,cp3" in found


def test_unknown_member_has_to_be_named() -> None:
    survivor = replace(alive("cp1"), voters=(*THREE, "old"))
    found = refusal(plan_recovery((survivor, away("cp2"), away("cp3")), CONFIRMED, NOW))
    assert "old cannot be reached" in found


def test_running_member_is_not_lost() -> None:
    assert "its host is reachable" in refusal(plan_recovery((alive("cp1"), blank("cp2"), away("cp3")), CONFIRMED, NOW))
    still = replace(alive("cp1"), answering=("https://192.0.2.12:2380",))
    assert "still answers at https://192.0.2.12:2380" in refusal(plan_recovery((still, *TWO_GONE[1:]), CONFIRMED, NOW))
    assert "nobody, which is not a member" in refusal(
        plan_recovery(TWO_GONE, replace(CONFIRMED, lost=("cp2", "cp3", "nobody")), NOW)
    )


FIVE = tuple(f"e{number}" for number in range(1, 6))


def five(first: tuple[int, int], second: tuple[int, int]) -> list[EtcdHost]:
    usable = [replace(alive(name, index, term), voters=FIVE) for name, (term, index) in (("e1", first), ("e2", second))]
    return [*usable, *(away(name) for name in FIVE[2:])]


@pytest.mark.parametrize(("first", "second", "best"), [((4, 90), (4, 91), "e2"), ((5, 80), (4, 99), "e1")])
def test_survivor_with_the_newest_entry_is_used(first: tuple[int, int], second: tuple[int, int], best: str) -> None:
    request = RecoverRequest(lost=FIVE[2:])
    assert plan_recovery(five(first, second), request, NOW).survivor == best
    other = "e1" if best == "e2" else "e2"
    found = refusal(plan_recovery(five(first, second), replace(request, survivor=other), NOW))
    assert f"use -e survivor={best}" in found
    plan = plan_recovery(five(first, second), replace(request, survivor=best), NOW)
    assert plan.fence == (other,)
    assert plan.steps[0].startswith(f"{other}: stop etcd")


def test_requested_survivor_is_used_if_equal() -> None:
    for name in ("e1", "e2"):
        assert plan_recovery(five((4, 9), (4, 9)), RecoverRequest(survivor=name, lost=FIVE[2:]), NOW).survivor == name


def test_survivor_without_data_is_refused() -> None:
    found = refusal(
        plan_recovery((alive("cp1"), blank("cp2"), away("cp3")), RecoverRequest(survivor="cp2", lost=("cp3",)), NOW)
    )
    assert "cp2 has no usable data, but cp1 has" in found
    nothing = (blank("cp1"), blank("cp2"), blank("cp3"))
    assert "Recover from a snapshot" in refusal(plan_recovery(nothing, RecoverRequest(), NOW))


def test_snapshot_is_restored_on_its_host_and_its_age_is_reported() -> None:
    seen = {"path": "/b/x.db", "revision": 77, "taken": NOW - 90_000}
    hosts = (replace(blank("cp1"), snapshot=seen), blank("cp2"), away("cp3"))
    request = RecoverRequest(snapshot="/b/x.db", lost=("cp3",))
    plan = plan_recovery(hosts, request, NOW)
    assert (plan.survivor, plan.confirmation) == ("cp1", "give-up-cp2,cp3-and-all-after-revision-77")
    assert "revision 77, taken" in "\n".join(plan.report)
    assert "1 d 1 h ago" in "\n".join(plan.report)
    both = (hosts[0], replace(hosts[1], snapshot=seen), hosts[2])
    assert "choose one with -e survivor=cp1" in refusal(plan_recovery(both, request, NOW))
    assert plan_recovery(both, replace(request, survivor="cp2"), NOW).survivor == "cp2"
    assert "no host has a usable snapshot" in refusal(
        plan_recovery(TWO_GONE, replace(request, lost=("cp2", "cp3")), NOW)
    )


def test_interrupted_recovery_needs_the_same_confirmation() -> None:
    confirmation = plan_recovery(TWO_GONE, CONFIRMED, NOW).confirmation
    made = {"source": "log:c1:a1:4:100:0000beef", "written": NOW - 3700}
    for phase in ("prepared", "activated"):
        interrupted = replace(alive("cp1"), etcd=data(5, 1, runs=False, phase=phase, restored=made, cluster_id="c9"))
        plan = plan_recovery((interrupted, *TWO_GONE[1:]), replace(CONFIRMED, confirmation=confirmation), NOW)
        assert (plan.confirmation, plan.confirmed) == (confirmation, True)
        assert any("interrupted" in line for line in plan.report)
    assert plan.steps[1:] == (RECONCILE_STEP,)
    assert "start etcd on the restored data" in plan.steps[0]


def test_interrupted_snapshot_restore_needs_the_same_confirmation() -> None:
    seen = {"path": "/b/x.db", "revision": 77, "taken": NOW - 90, "sha256": "beef"}
    request = RecoverRequest(snapshot="/b/x.db", lost=("cp3",))
    confirmation = plan_recovery(
        (replace(blank("cp1"), snapshot=seen), blank("cp2"), away("cp3")), request, NOW
    ).confirmation
    made = {"source": "snapshot:beef", "revision": 77, "written": NOW - 90}
    interrupted = EtcdHost("cp1", True, data(5, 1, runs=False, phase="activated", restored=made), snapshot=seen)
    plan = plan_recovery((interrupted, blank("cp2"), away("cp3")), replace(request, confirmation=confirmation), NOW)
    assert (plan.confirmed, plan.confirmation) == (True, confirmation)
    other = replace(interrupted, snapshot={**seen, "sha256": "f00d"})
    assert "cp1 has data from another unfinished restore" in refusal(
        plan_recovery((other, blank("cp2"), away("cp3")), request, NOW)
    )


def test_interruption_between_the_two_renames() -> None:
    confirmation = plan_recovery(TWO_GONE, CONFIRMED, NOW).confirmation
    made = {"source": "log:c1:a1:4:100:0000beef", "written": NOW - 3700}
    interrupted = EtcdHost("cp1", True, {"data": False, "phase": "prepared", "restored": made})
    assert plan_recovery((interrupted, *TWO_GONE[1:]), replace(CONFIRMED, confirmation=confirmation), NOW).confirmed


def test_stopped_control_planes_are_started_without_confirmation() -> None:
    done = replace(alive("cp1", has_quorum=True), voters=("cp1",), etcd=data(was_restored=True))
    hosts = (done, replace(blank("cp2")), away("cp3"))
    held = {"cp1": ["kube-apiserver", "kube-scheduler"], "cp2": ["etcd"]}
    plan = plan_recovery(hosts, RecoverRequest(), NOW, held)
    assert (plan.confirmed, plan.finishes, plan.survivor) == (True, True, "cp1")
    assert plan.steps == ("cp1: start kube-apiserver, kube-scheduler: etcd has already been recovered", RECONCILE_STEP)
    assert (plan.fence, plan.others) == (("cp2",), ("cp2", "cp3"))
    plan = plan_recovery(hosts, RecoverRequest(), NOW, {"cp1": [], "cp2": ["etcd"]})
    assert (plan.confirmed, plan.refusals, plan.steps) == (False, (), ()), "who is fenced stays held"


def test_recovery_that_was_interrupted_after_the_start_is_finished() -> None:
    hosts = (EtcdHost("cp1", True, data(5, 9, was_restored=True), has_quorum=True, voters=("cp1",)), *TWO_GONE[1:])
    assert not plan_recovery(hosts, RecoverRequest(), NOW).confirmed
    plan = plan_recovery(hosts, RecoverRequest(), NOW, is_recorded=True)
    assert (plan.confirmed, plan.finishes, plan.steps) == (True, True, (RECONCILE_STEP,))


def test_control_planes_of_an_external_etcd_are_started() -> None:
    done = replace(alive("e1", has_quorum=True), voters=("e1",))
    plan = plan_recovery((done, away("e2"), away("e3")), RecoverRequest(), NOW, {"cp1": ["kube-apiserver"], "cp2": []})
    assert plan.steps == ("cp1: start kube-apiserver: etcd has already been recovered", RECONCILE_STEP)


@pytest.mark.parametrize(
    ("seconds", "said"),
    [(0, "0 s"), (59, "59 s"), (61, "1 min 1 s"), (7200, "2 h 0 min"), (200_000, "2 d 7 h"), (-5, "0 s")],
)
def test_ages(seconds: float, said: str) -> None:
    assert format_age(seconds) == said


MACHINES = st.lists(
    st.tuples(st.sampled_from(["away", "blank", "data", "damaged", "quorum"]), st.integers(1, 3), st.integers(1, 9)),
    min_size=1,
    max_size=7,
)


def build(drawn: list[tuple[str, int, int]]) -> list[EtcdHost]:
    names = tuple(f"m{number}" for number in range(len(drawn)))
    made = []
    for name, (kind, term, index) in zip(names, drawn, strict=True):
        own = {"data": kind not in ("away", "blank"), "damage": "x" if kind == "damaged" else ""}
        etcd = {} if kind == "away" else data(index, term, **own)
        voters = names if kind in ("data", "quorum") else ()
        made.append(EtcdHost(name, kind != "away", etcd, has_quorum=kind == "quorum", voters=voters))
    return made


@given(MACHINES, st.data())
def test_quorum_must_be_lost_and_every_other_host_named_or_stopped(
    drawn: list[tuple[str, int, int]], extra: st.DataObject
) -> None:
    hosts = build(drawn)
    names = [host.name for host in hosts]
    lost = tuple(extra.draw(st.lists(st.sampled_from(names), unique=True)))
    survivor = extra.draw(st.sampled_from(["", *names]))
    first = plan_recovery(hosts, RecoverRequest(survivor=survivor, lost=lost), NOW)
    assert not first.confirmed, "never without an acknowledgement"
    plan = plan_recovery(hosts, RecoverRequest(survivor=survivor, lost=lost, confirmation=first.confirmation), NOW)
    if not plan.confirmed:
        return
    chosen = next(host for host in hosts if host.name == plan.survivor)
    whole = [host for host in hosts if host.has_data]
    assert len(whole) < quorum(len(hosts))
    assert not any(host.has_quorum for host in hosts)
    assert {*plan.fence, *lost, chosen.name} == set(names)
    assert chosen.has_data
    assert chosen.last_entry == max(host.last_entry for host in whole)
