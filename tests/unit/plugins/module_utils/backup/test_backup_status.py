# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backup status: rows for verify, metrics and the results of earlier runs."""

from __future__ import annotations

import json
from dataclasses import asdict, replace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup import status as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.plan import LatestBackup
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.status import BackupResult, BackupStatus, CopyResult

NOW = 1_780_000_000.0
HOUR = 3600.0
OLD = 13 * HOUR
LAST = LatestBackup("etcd-prod-r7-20260528T000000Z", NOW - HOUR, "cp2", 7)
COPIES = (CopyResult("host cp1"), CopyResult("vault", seconds=2.0))
TAKEN = BackupResult(LAST.name, LAST.at, 7, 20_000, 9.5, "drill", COPIES)
TAKER = BackupStatus("cp2", "prod", "etcd", NOW - HOUR, subject.TAKEN, "", LAST, TAKEN, OLD, NOW - 99 * HOUR)
OTHER = BackupStatus("cp1", "prod", "etcd", NOW - HOUR, subject.SKIPPED, "", LAST, None, OLD, NOW - 99 * HOUR)
IDLE = replace(OTHER, newest=None, result=subject.AHEAD, since=NOW - HOUR)


def seen(*statuses: BackupStatus, **more: Any) -> dict[str, Any]:
    return {
        status.host: {"status": json.loads(status.text()), "timer_enabled_at": status.since, **more}
        for status in statuses
    }


def reported(*statuses: BackupStatus, **more: Any) -> list[tuple[str, str]]:
    return [(row.status, row.found) for row in subject.check_backups(seen(*statuses, **more), NOW)]


def test_status_is_parsed_as_written() -> None:
    for status in (TAKER, OTHER, replace(OTHER, newest=None)):
        assert subject.parse_status(status.text()) == status
    for text in (None, "", "[]", '{"host": 1}', TAKER.text()[:-5]):
        assert subject.parse_status(text) is None


def test_one_row_if_all_is_well() -> None:
    assert reported(TAKER, OTHER) == [("ok", f"60 min old, {LAST.name}, verified by drill, 2 copies elsewhere")]
    assert reported(OTHER) == [("ok", "60 min old, by cp2")]


@pytest.mark.parametrize(
    ("statuses", "words"),
    [
        ([replace(TAKER, result=subject.FAILED, error="the disk is full")], "failed 60 min ago: the disk is full"),
        ([TAKER, replace(OTHER, at=NOW - 20 * HOUR)], "its timer has not run for 20 h"),
        ([replace(TAKER, taken=replace(TAKEN, copies=(CopyResult("vault", "no route"),)))],
         "no valid copy of etcd-prod-r7"),
        ([replace(TAKER, taken=replace(TAKEN, at=0), newest=replace(LAST, at=NOW - 60 * HOUR))], "2 days old"),
        ([replace(OTHER, newest=None)], "no backup has ever been taken"),
    ],
)  # fmt: skip
def test_problems_fail(statuses: list[BackupStatus], words: str) -> None:
    rows = subject.check_backups(seen(*statuses), NOW)
    failing = [row for row in rows if row.status == "fail"]
    assert any(words in row.found for row in failing), rows
    assert all(row.next_step for row in failing)


def test_host_without_a_status_is_named() -> None:
    rows = subject.check_backups({"cp3": {"msg": "unreachable"}, "cp4": {"status": None}, **seen(TAKER)}, NOW)
    assert [(row.subject, row.status, row.found) for row in rows][:2] == [
        ("cp3", "fail", "unreachable"),
        ("cp4", "fail", "this host has never taken a backup"),
    ]


def test_backup_without_copies_warns() -> None:
    ((status, found),) = reported(replace(TAKER, taken=replace(TAKEN, copies=())))
    assert (status, "if its host is lost, the backup is lost" in found) == ("warn", True)


def test_new_timer_has_some_time() -> None:
    new = replace(OTHER, newest=None, result=subject.AHEAD, since=NOW - HOUR)
    assert reported(new) == [("warn", "none yet, the timer is new")]
    assert reported(replace(new, since=NOW - 14 * HOUR))[-1] == ("fail", "no backup has ever been taken")


def test_a_disabled_timer_is_not_called_new() -> None:
    assert reported(IDLE, timer_enabled_at=None) == [("warn", "none yet, and no timer is enabled")]


def test_a_copy_counts_if_the_host_that_took_it_is_down() -> None:
    assert reported(IDLE, stored=asdict(LAST)) == [("ok", "60 min old, by cp2")]


def test_a_timer_that_follows_manual_backups_has_missed_no_run() -> None:
    idle = replace(IDLE, at=NOW - 99 * HOUR, since=NOW - 99 * HOUR)
    assert [status for status, _found in reported(TAKER, idle, timer_enabled_at=NOW - 60)] == ["ok"]
    for enabled_at in (None, NOW - 20 * HOUR):
        assert reported(TAKER, idle, timer_enabled_at=enabled_at)[0] == ("fail", "its timer has not run for 4 days")


LINE = f"60 min old, {LAST.name}"
OLDER = replace(OTHER, newest=LatestBackup("older", NOW - 7 * HOUR, "cp3", 5))


@pytest.mark.parametrize(
    ("results", "unread", "line"),
    [
        ({}, [], "none found; no timer is enabled"),
        (seen(IDLE, timer_enabled_at=None), [], "none found; no timer is enabled"),
        (seen(IDLE), [], "none found"),
        (seen(IDLE, TAKER, timer_enabled_at=None), [], f"{LINE}; no timer is enabled"),
        (seen(OLDER, TAKER), [], LINE),
        (seen(replace(TAKER, taken=replace(TAKEN, copies=(COPIES[0], CopyResult("s3", "no route"))))), [], LINE),
        (seen(OLDER, stored=asdict(LAST)), ["cp2"], f"{LINE}; could not check cp2"),
        (seen(IDLE) | {"cp2": {"msg": "failed"}}, [], "none found; could not check cp2"),
        ({"cp2": {"msg": "failed"}}, [], "unknown"),
        ({}, ["cp1"], "no reachable host is set up for backups"),
    ],
)
def test_the_last_backup_with_and_without_a_timer(results: dict[str, Any], unread: list[str], line: str) -> None:
    assert subject.last_backup(results, unread, NOW) == line


def test_each_control_plane_of_an_external_etcd_has_a_row() -> None:
    first = replace(TAKER, host="cp1", kind="pki")
    second = replace(TAKER, host="cp2", kind="pki", newest=None, taken=None)
    etcd = replace(TAKER, host="e1")
    rows = subject.check_backups(seen(first, second, etcd), NOW)
    assert [(row.subject, row.status) for row in rows] == [("newest", "ok"), ("cp1", "ok"), ("cp2", "fail")]


def test_no_rows_without_hosts() -> None:
    assert subject.check_backups({}, NOW) == []


def test_run_without_a_backup_keeps_the_last_result() -> None:
    failed = BackupStatus("cp2", "prod", "etcd", NOW, subject.FAILED, "no majority", old_after=OLD)
    kept = subject.next_status(TAKER, failed)
    assert (kept.taken, kept.newest, kept.error, kept.since) == (TAKEN, LAST, "no majority", TAKER.since)
    assert subject.next_status(None, failed).since == NOW
    assert subject.next_status(replace(TAKER, cluster="other"), failed).taken is None


def test_metrics() -> None:
    status = replace(TAKER, taken=replace(TAKEN, copies=(CopyResult('va"u\nlt'), CopyResult("s3", "no route"))))
    lines = subject.metrics(status).splitlines()
    of = 'cluster="prod",kind="etcd"'
    assert f"quorum_kubeadm_etcd_backup_newest_timestamp_seconds{{{of}}} 1779996400" in lines
    assert f"quorum_kubeadm_etcd_backup_last_run_failed{{{of}}} 0" in lines
    assert f'quorum_kubeadm_etcd_backup_copy_failed{{{of},destination="va\\"u\\nlt"}} 0' in lines
    assert f'quorum_kubeadm_etcd_backup_copy_failed{{{of},destination="s3"}} 1' in lines
    names = [line.split()[2] for line in lines if line.startswith("# TYPE")]
    assert len(names) == len(set(names))
    for line in lines:
        assert line.startswith("# ") or len(line.rsplit(" ", 1)) == 2
    failed = subject.metrics(replace(OTHER, result=subject.FAILED))
    assert f"last_run_failed{{{of}}} 1" in failed
