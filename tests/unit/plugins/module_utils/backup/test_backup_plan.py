# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which host takes a backup, and which old backups are deleted."""

from __future__ import annotations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup import plan as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.manifest import files_by_set, is_complete
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.plan import (
    BackupSchedule,
    CoordinationStatus,
    LatestBackup,
    RetentionLimits,
)
from tests.backup_sets import etcd_stem

NOW = 1_780_000_000.0
HOUR, DAY = 3600.0, 86400.0
OFTEN = BackupSchedule(6 * HOUR, 1200.0)


def last(age: float) -> LatestBackup:
    return LatestBackup("etcd-prod-r1-20260101T000000Z", NOW - age, "cp2", 1)


@pytest.mark.parametrize(
    ("seen", "waited", "verdict"),
    [
        (CoordinationStatus(None), 0, subject.TAKE),
        (CoordinationStatus(last(10)), 0, subject.FRESH),
        (CoordinationStatus(last(3 * HOUR - 1), is_leader=True, has_others=True), 0, subject.FRESH),
        (CoordinationStatus(last(3 * HOUR + 1)), 0, subject.TAKE),
        (CoordinationStatus(last(-600)), 0, subject.FRESH),
        (CoordinationStatus(last(-4 * HOUR)), 0, subject.TAKE),
        (CoordinationStatus(None, holder="cp2"), 0, subject.WAIT),
        (CoordinationStatus(None, holder="cp2"), 1e6, subject.WAIT),
        (CoordinationStatus(None, holder="cp1"), 0, subject.TAKE),
        (CoordinationStatus(None, is_leader=True, has_others=True), 0, subject.WAIT),
        (CoordinationStatus(None, is_leader=True, has_others=True), 1199, subject.WAIT),
        (CoordinationStatus(None, is_leader=True, has_others=True), 1200, subject.TAKE),
        (CoordinationStatus(None, is_leader=True), 0, subject.TAKE),
        (CoordinationStatus(last(6 * HOUR), is_leader=True, has_others=True), 0, subject.WAIT),
    ],
)
def test_which_host_takes_the_backup(seen: CoordinationStatus, waited: float, verdict: str) -> None:
    assert subject.next_action(seen, "cp1", OFTEN, NOW, waited) == verdict


@pytest.mark.parametrize(
    "seen", [CoordinationStatus(last(10)), CoordinationStatus(None, is_leader=True, has_others=True)]
)
def test_requested_backup_only_waits_for_a_running_one(seen: CoordinationStatus) -> None:
    assert subject.next_action(seen, "cp1", BackupSchedule(0, 0), NOW, 0) == subject.TAKE
    assert (
        subject.next_action(CoordinationStatus(last(10), holder="cp2"), "cp1", BackupSchedule(0, 0), NOW, 0)
        == subject.WAIT
    )


@given(
    ages=st.lists(st.floats(-HOUR, 20 * HOUR), min_size=1, max_size=5, unique=True),
    leader=st.integers(0, 4),
)
def test_one_host_takes_the_backup(ages: list[float], leader: int) -> None:
    """Each host checks at a different time and sees what the others have recorded."""
    newest: LatestBackup | None = None
    takers = []
    for place in range(len(ages)):
        seen = CoordinationStatus(newest, is_leader=place == leader, has_others=len(ages) > 1)
        verdict = subject.next_action(seen, f"cp{place}", OFTEN, NOW + 60 * place, 0)
        if verdict == subject.WAIT:
            continue
        if verdict == subject.TAKE:
            takers.append(place)
            newest = LatestBackup("x", NOW + 60 * place, f"cp{place}", 1)
    assert len(takers) == 1
    assert takers[0] != leader or len(ages) == 1


def test_record_is_parsed_as_written_and_ignored_if_damaged() -> None:
    assert subject.parse_latest(last(5).text()) == last(5)
    for text in (None, "", "[]", "{}", '{"name": 1}', last(5).text()[:-3], '"x"'):
        assert subject.parse_latest(text) is None


def names_of(age: float, whole: bool = True, revision: int = 1, cluster: str = "prod") -> list[str]:
    stem = etcd_stem(cluster, revision, NOW - age)
    return [f"{stem}.db", f"{stem}.pki.tar.gz", *([f"{stem}.json"] if whole else [])]


NEW = etcd_stem("prod", 1, NOW)


def going(*others: list[str], keep: int = 2, days: int = 30, kept: str = NEW, new: bool = True) -> list[str]:
    names = [name for group in [*others, names_of(0) if new else []] for name in group]
    return subject.files_to_delete(names, "prod", kept, RetentionLimits(keep, days), NOW)


def test_old_backups_by_count() -> None:
    old, older = names_of(DAY), names_of(2 * DAY)
    assert going(old, older) == [older[2], older[0], older[1]]
    assert not going(old, older, keep=3)
    assert going(old, keep=0) == [old[2], old[0], old[1]], "of none the newest one stays"


def test_old_backups_by_age() -> None:
    old, older = names_of(29 * DAY), names_of(31 * DAY)
    assert set(going(old, older, keep=10)) == set(older)
    assert not going(old, older, keep=10, days=0)


def test_incomplete_backup_is_deleted_after_a_day() -> None:
    assert not going(names_of(DAY - 60, whole=False))
    assert set(going(names_of(DAY + 60, whole=False))) == set(names_of(DAY + 60, whole=False))


def test_nothing_is_deleted_if_the_new_backup_is_incomplete() -> None:
    many = [names_of(number * DAY) for number in range(1, 40)]
    assert not going(*many, new=False)
    assert not going(*many, names_of(0, whole=False), new=False)
    assert not going(*many, kept="etcd-prod-r9-20260101T000000Z")


def test_other_clusters_and_files_are_kept() -> None:
    foreign = [*names_of(90 * DAY, cluster="prod-2"), *names_of(90 * DAY, cluster="pro"), "notes.txt", "etcd-prod.db"]
    assert not going(foreign, keep=1)


@settings(max_examples=300)
@given(
    ages=st.lists(st.tuples(st.integers(-2, 60 * 24), st.booleans()), max_size=30),
    keep=st.integers(0, 40),
    days=st.integers(0, 60),
    index=st.integers(0, 29),
)
def test_verified_backup_and_at_least_one_are_kept(
    ages: list[tuple[int, bool]], keep: int, days: int, index: int
) -> None:
    """With clock skew, the verified backup may look older than the others."""
    groups = [names_of(hours * HOUR, whole, number) for number, (hours, whole) in enumerate(ages)]
    kept = groups[index][0].removesuffix(".db") if index < len(groups) else NEW
    names = [name for group in groups for name in group] + (names_of(0) if kept == NEW else [])
    gone = set(subject.files_to_delete(names, "prod", kept, RetentionLimits(keep, days), NOW))
    left = files_by_set([name for name in names if name not in gone], "prod")
    before = files_by_set(names, "prod")
    assert left[kept] == before[kept]
    assert all(left.get(stem) in (None, files) for stem, files in before.items()), "a set goes whole or not at all"
    whole = [stem for stem, files in left.items() if is_complete(files)]
    if is_complete(before[kept]):
        assert 1 <= len(whole) <= max(keep, 1)
    else:
        assert not gone


def test_deletion_order() -> None:
    assert subject.manifest_last(["a.json", "b.db", "a.db"]) == ["a.db", "b.db", "a.json"]
    assert subject.manifest_first(["a.db", "a.json", "b.db"]) == ["a.json", "a.db", "b.db"]
