# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The etcd snapshot restore plan: refusals, the confirmation, and resuming an interrupted run."""

from __future__ import annotations

import itertools
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.data_dir_plan import initial_cluster
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_facts import (
    RestoreHost,
    RestoreRequest,
    find_progress,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_plan import (
    DISK_RESERVE,
    RestorePlan,
    plan_restore,
)

NOW = 1_795_000_000.0
NAMES = ("cp1", "cp2", "cp3")
URLS = {f"cp{number}": f"https://192.0.2.1{number}:2380" for number in range(1, 5)}
ALL = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
PATH = "/var/backups/etcd/etcd-production-r90-20261128T060000Z.db"
SHA, OURS = "5" * 64, "a" * 64
SNAPSHOT: dict[str, Any] = {
    "path": PATH, "sha256": SHA, "size": 100 << 20, "revision": 90, "total_keys": 80, "taken": NOW - 7300,
    "version": "3.6.0", "authorities": [OURS],
}  # fmt: skip
REQUEST = RestoreRequest(PATH, cluster="production")
INITIAL = initial_cluster({name: URLS[name] for name in NAMES})
OLD = {"data": True, "runs": True, "phase": "none", "cluster_id": "abcdef0123456789", "last_term": 4, "last_index": 100,
       "written": NOW - 60, "record": {}, "restored": {}}  # fmt: skip


def record(token: str = "t1", **more: Any) -> dict[str, Any]:
    return {"source": f"snapshot:{SHA}", "members": INITIAL, "token": token, **more}


def cp(name: str, etcd: Mapping[str, Any] = OLD, **more: Any) -> RestoreHost:
    given = {
        "name": name, "reachable": True, "etcd": etcd, "has_quorum": True, "voters": NAMES, "peer_url": URLS[name],
        "etcd_host": True, "control_plane": True, "ca": OURS, "etcdutl": "3.6.16", "free": 1 << 40, "components": ALL,
        "snapshot": SNAPSHOT if name == "cp1" else {}, **more,
    }  # fmt: skip
    return RestoreHost(**given)


def away(name: str) -> RestoreHost:
    return RestoreHost(name, error="no route to host", peer_url=URLS[name], etcd_host=True, control_plane=True)


THREE = tuple(cp(name) for name in NAMES)


def stopped(etcd: Mapping[str, Any], **more: Any) -> dict[str, Any]:
    return {**etcd, "runs": False, **more}


def plan_for(hosts: tuple[RestoreHost, ...] = THREE, **request: Any) -> RestorePlan:
    return plan_restore(hosts, replace(REQUEST, **request), NOW, "fresh")


def refusal(plan: RestorePlan) -> str:
    assert plan.refusals
    assert not plan.confirmed
    return "; ".join(plan.refusals)


def test_without_confirmation_nothing_is_done() -> None:
    plan = plan_for()
    text = "\n".join((*plan.report, *plan.steps))
    assert (plan.refusals, plan.confirmed, plan.source) == ((), False, "cp1")
    assert "revision 90 with 80 keys, taken 2026-11-18" in text
    assert "2 h 1 min ago" in text
    assert "The new cluster: cp1, cp2, cp3." in text
    assert plan.confirmation == "give-up-abcdef01-after-revision-90"
    assert dict(plan.members) == {name: URLS[name] for name in NAMES}


def test_only_the_exact_confirmation_is_accepted() -> None:
    plan = plan_for(confirmation="give-up-abcdef01-after-revision-90")
    assert plan.confirmed
    assert (plan.prepare, plan.stop, plan.start, plan.serve) == (NAMES, NAMES, NAMES, NAMES)
    assert plan.copies == ("cp2", "cp3")
    assert plan.token == "fresh"
    assert plan.confirmation in refusal(plan_for(confirmation="give-up-abcdef01-after-revision-89"))


def test_snapshot_is_checked_first() -> None:
    bad = replace(THREE[0], snapshot={}, error="it is truncated: 100 bytes of 200")
    found = refusal(plan_for((bad, *THREE[1:]), confirmation="x"))
    assert "it is truncated: 100 bytes of 200" in found
    two = replace(THREE[1], snapshot={**SNAPSHOT, "sha256": "6" * 64})
    assert "-e snapshot_host=cp1" in refusal(plan_for((THREE[0], two, THREE[2])))
    assert plan_for((THREE[0], two, THREE[2]), snapshot_host="cp2").sha256 == "6" * 64
    same = replace(THREE[1], snapshot=SNAPSHOT)
    assert plan_for((THREE[0], same, THREE[2]), confirmation=plan_for().confirmation).copies == ("cp3",)


@pytest.mark.parametrize(
    ("more", "found"),
    [
        ({"free": 100 << 20}, "cp2 has 104857600 bytes free"),
        ({"etcdutl": ""}, "cp2 has no etcdutl"),
        ({"etcdutl": "3.5.21"}, "the members have different minor versions of etcdutl"),
    ],
)
def test_member_that_cannot_restore_it_stops_all(more: dict[str, Any], found: str) -> None:
    assert found in refusal(plan_for((THREE[0], cp("cp2", **more), THREE[2])))


@pytest.mark.parametrize(
    ("written", "good"), [("3.6.0", True), ("3.5.0", True), ("", True), ("3.7.0", False), ("3.4.0", False)]
)
def test_incompatible_version_is_refused(written: str, good: bool) -> None:
    hosts = (cp("cp1", snapshot={**SNAPSHOT, "version": written}), *THREE[1:])
    assert (not plan_for(hosts).refusals) == good


def test_free_space_includes_the_copy() -> None:
    need = int(1.5 * (100 << 20)) + (64 << 20) + DISK_RESERVE
    assert not plan_for((cp("cp1", free=need), *THREE[1:])).refusals
    assert plan_for((THREE[0], cp("cp2", free=need), THREE[2])).refusals
    assert not plan_for((THREE[0], cp("cp2", free=need + (100 << 20)), THREE[2])).refusals


def test_unreachable_members_have_to_be_named() -> None:
    hosts = (*THREE[:2], away("cp3"))
    assert "-e lost_nodes=cp3" in refusal(plan_for(hosts))
    plan = plan_for(hosts, lost=("cp3",))
    assert list(plan.members) == ["cp1", "cp2"]
    assert plan.confirmation.endswith("-and-cp3")
    assert any("none may fail" in line for line in plan.report)
    assert "its host is reachable" in refusal(plan_for(lost=("cp3",)))
    still = replace(THREE[0], answering=("https://192.0.2.13:6443",))
    assert "still answers at https://192.0.2.13:6443" in refusal(
        plan_for((still, THREE[1], away("cp3")), lost=("cp3",))
    )


def test_unknown_member_is_never_given_up() -> None:
    known = replace(THREE[0], voters=(*NAMES, "old"), outsiders=("https://192.0.2.99:2380",))
    found = refusal(plan_for((known, *THREE[1:]), lost=("old",)))
    assert "a member is running at https://192.0.2.99:2380" in found
    assert "old cannot be reached" in refusal(plan_for((replace(known, outsiders=()), *THREE[1:])))
    assert not plan_for((replace(known, outsiders=()), *THREE[1:]), lost=("old",)).refusals


def test_blank_machine_joins_afterwards() -> None:
    blank = {"data": False, "phase": "none"}
    plan = plan_for((*THREE, cp("cp4", blank, components=(), ca="", snapshot={})), confirmation=plan_for().confirmation)
    assert (plan.confirmed, plan.later, plan.start) == (True, ("cp4",), NAMES)
    lost = tuple(cp(name, blank, components=(), snapshot=SNAPSHOT if name == "cp1" else {}) for name in NAMES)
    assert "pki_archive" in refusal(plan_for(lost))


def test_external_etcd_machines_are_the_members() -> None:
    urls = {f"etcd{number}": f"https://192.0.2.3{number}:2380" for number in (1, 2, 3)}
    machines = [
        replace(cp("cp1"), name=name, peer_url=url, control_plane=False, components=(), has_etcd_service=True,
                voters=tuple(urls), snapshot=SNAPSHOT if name == "etcd1" else {}) for name, url in urls.items()
    ]  # fmt: skip
    planes = [replace(cp(name), etcd_host=False, components=ALL[1:], snapshot={}, voters=()) for name in NAMES]
    plan = plan_for((*planes, *machines), confirmation="give-up-abcdef01-after-revision-90")
    assert plan.confirmed
    assert (plan.start, plan.serve) == (tuple(urls), NAMES)
    assert set(plan.stop) == {*urls, *NAMES}


@pytest.mark.parametrize(
    ("authorities", "path", "foreign"),
    [
        ([OURS], PATH, False),
        (["b" * 64], PATH, True),
        (["b" * 64, OURS], PATH, False),
        ([], PATH, False),
        ([], PATH.replace("production", "staging"), True),
        ([OURS], PATH.replace("production", "staging"), False),
    ],
)
def test_foreign_snapshot_needs_another_confirmation(authorities: list[str], path: str, foreign: bool) -> None:
    hosts = (cp("cp1", snapshot={**SNAPSHOT, "authorities": authorities, "path": path}), *THREE[1:])
    plan = plan_for(hosts)
    assert plan.confirmation.endswith("for-another-clusters-data") == foreign
    assert any("ANOTHER CLUSTER" in line for line in plan.report) == foreign
    if foreign:
        assert plan.confirmation in refusal(plan_for(hosts, confirmation=plan_for().confirmation))


# The stages that a member goes through. From `between` onwards, its old data has been moved aside.
STAGES: dict[str, dict[str, Any]] = {
    "old": OLD,
    "prepared": {**OLD, "phase": "prepared", "restored": record("t1")},
    "stopped": stopped(OLD, phase="prepared", restored=record("t1")),
    "between": stopped(OLD, data=False, cluster_id="", phase="prepared", restored=record("t1")),
    "placed": stopped(
        OLD, cluster_id="feedbeef00000000", phase="activated", restored=record("t1"), record=record("t1")
    ),
    "started": {**OLD, "cluster_id": "feedbeef00000000", "record": record("t1")},
}
FIRST = "give-up-abcdef01-after-revision-90"
# A play finishes on all hosts before the next one starts, so members are at most one step apart.
STEPS = list(STAGES)
MIXTURES = [
    mixture for first, second in itertools.pairwise(STEPS) for mixture in itertools.product((first, second), repeat=3)
]


@pytest.mark.parametrize("mixture", MIXTURES, ids="-".join)
def test_interrupted_run_is_finished_by_the_same_command(mixture: tuple[str, ...]) -> None:
    fenced = any(stage in ("stopped", "between", "placed") for stage in mixture)
    held = ALL if fenced else ()
    hosts = tuple(cp(name, STAGES[stage], stopped=held, has_quorum=not fenced) for name, stage in zip(NAMES, mixture))
    plan = plan_for(hosts, confirmation=FIRST)
    if set(mixture) == {"started"}:
        assert (plan.confirmed, plan.steps, plan.refusals) == (False, (), ())
        assert plan.report[-1] == "There is nothing to do."
        return
    assert plan.confirmed, plan.refusals
    if set(mixture) != {"old"}:
        assert plan.token == "t1", "all members of one cluster have one token"
    assert plan.start == NAMES
    made = {name for name, stage in zip(NAMES, mixture) if stage != "old"}
    assert set(plan.prepare) == set(NAMES) - made
    assert plan.finishes == all(stage in ("placed", "started") for stage in mixture)


def test_restoring_the_same_snapshot_again_needs_a_new_confirmation() -> None:
    hosts = tuple(cp(name, STAGES["started"]) for name in NAMES)
    again = plan_for(hosts)
    assert again.confirmation == "give-up-feedbeef-after-revision-90"
    assert not again.confirmed
    assert any("already been restored" in line for line in again.report)
    done = plan_for(hosts, confirmation=again.confirmation)
    assert (done.confirmed, done.token, done.prepare) == (True, "fresh", NAMES)


def test_restore_that_was_interrupted_after_the_start_is_finished_without_losing_data_again() -> None:
    plan = plan_for(tuple(cp(name, STAGES["started"], unfinished=("restore",)) for name in NAMES), confirmation=FIRST)
    assert (plan.confirmed, plan.finishes, plan.prepare, plan.stop, plan.serve) == (True, True, (), (), NAMES)


def test_abandoned_preparation_needs_no_confirmation() -> None:
    hosts = tuple(cp(name, STAGES["prepared"]) for name in NAMES)
    assert not plan_for(hosts).confirmed
    assert refusal(plan_for(hosts, confirmation="give-up-feedbeef-after-revision-90"))
    other = tuple(cp(name, {**STAGES["prepared"], "restored": record("t1", source="snapshot:other")}) for name in NAMES)
    plan = plan_for(other, confirmation=FIRST)
    assert (plan.token, plan.prepare) == ("fresh", NAMES)


def test_old_restore_is_not_an_interrupted_one() -> None:
    """cp3 has been replaced since the restore, and its data comes from a join."""
    hosts = (
        *(cp(name, STAGES["started"]) for name in ("cp1", "cp2")),
        cp("cp3", {**OLD, "cluster_id": "feedbeef00000000"}),
    )
    plan = plan_for(hosts, confirmation=FIRST)
    assert "but what would be lost now is" in refusal(plan)
    done = plan_for(hosts, confirmation=plan.confirmation)
    assert (done.token, done.prepare) == ("fresh", NAMES)


@given(
    st.lists(st.sampled_from(STEPS), min_size=3, max_size=3),
    st.lists(st.sampled_from(["t1", "t2"]), min_size=3, max_size=3),
)
def test_members_without_the_common_token_are_prepared(stages: list[str], tokens: list[str]) -> None:
    def of(stage: str, token: str) -> dict[str, Any]:
        etcd = STAGES[stage]
        return {**etcd, **{key: {**etcd[key], "token": token} for key in ("record", "restored") if etcd.get(key)}}

    hosts = [cp(name, of(stage, token)) for name, stage, token in zip(NAMES, stages, tokens)]
    found = find_progress(hosts, SHA, INITIAL, "fresh")
    for host in hosts:
        have = {str(found.get("token")) for found in (host.active_record, host.unstarted_record) if found}
        assert (host.name in found.restored) == (found.token in have)
    assert found.complete == (len(found.activated) == 3)


def test_refusal_cannot_be_confirmed_away() -> None:
    hosts = (*THREE[:2], away("cp3"))
    plan = plan_for(hosts, confirmation=plan_for(hosts, lost=("cp3",)).confirmation)
    assert refusal(plan)
