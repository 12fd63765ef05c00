# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host's backup status: the record stored after each run, verify rows, and node_exporter metrics. Pure."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from typing import Any

from ..cluster.backup_findings import ENCRYPT_STEP, EXPOSED
from ..common.next_steps import OR, NextStep, Playbook, SetVariable, Shell, Wait
from ..common.prometheus import Sample, gauge
from ..common.report_rows import Row, names
from .plan import LatestBackup, parse_latest

# This file is stored in BackupConfig.state_dir.
FILE = "etcd-backup.json"
# AHEAD means that the host is set up for backups, but has not run one yet.
TAKEN, SKIPPED, FAILED, AHEAD = "taken", "fresh", "failed", "ahead"
PREFIX = "quorum_kubeadm_etcd_backup"
METRICS = "quorum_kubeadm_etcd_backup.prom"
BACK_UP_NOW = NextStep(Playbook("backup_etcd"))
MISPLACED_STEP = NextStep(
    "run ", BACK_UP_NOW, ", which deletes the archives that a control plane also has. Move the others to a safe place"
)


@dataclass(frozen=True)
class CopyResult:
    name: str  # destination name
    error: str = ""  # empty when the copy was read back and is identical
    seconds: float = 0.0


@dataclass(frozen=True)
class BackupResult:
    """The latest backup taken by this host."""

    name: str
    at: float  # seconds since the epoch
    revision: int
    size: int
    seconds: float
    verified: str
    copies: tuple[CopyResult, ...] = ()

    def summary(self) -> list[str]:
        """Describe the backup for people."""
        lines = [f"Took {self.name} in {self.seconds:.0f} s."]
        # With an external etcd, a control plane node backs up only its PKI.
        if self.size:
            lines.append(f"The snapshot has {self.size / 2**20:.1f} MiB, and was verified by {self.verified}.")
        copied = ", ".join(copy.name for copy in self.copies if not copy.error)
        return [*lines, f"Copied to {copied}." if copied else "It was not copied to any other place."]


@dataclass(frozen=True)
class BackupStatus:
    """The result of a host's last run, stored on the host as JSON."""

    host: str
    cluster: str
    kind: str
    at: float
    result: str
    error: str = ""
    newest: LatestBackup | None = None  # latest backup by any host
    taken: BackupResult | None = None  # latest backup by this host
    old_after: float = 0.0
    since: float = field(default=0.0)  # when the host's backups were set up

    def text(self) -> str:
        return json.dumps(asdict(self), indent=2, sort_keys=True) + "\n"

    @property
    def newest_at(self) -> float:
        """Time of the newest backup that this host knows of; 0 when there is none."""
        return max(self.newest.at if self.newest else 0.0, self.taken.at if self.taken else 0.0)


def parse_status(text: str | None) -> BackupStatus | None:
    """Return None if the status is missing or damaged."""
    try:
        raw = dict(json.loads(text or ""))
        if raw.get("newest"):
            raw["newest"] = LatestBackup(**raw["newest"])
        if raw.get("taken"):
            copies = tuple(CopyResult(**copy) for copy in raw["taken"].pop("copies"))
            raw["taken"] = BackupResult(**raw["taken"], copies=copies)
        return BackupStatus(**raw)
    except (ValueError, TypeError, KeyError, AttributeError):
        return None


def next_status(previous: BackupStatus | None, current: BackupStatus) -> BackupStatus:
    """Merge two statuses, so that a run that took no backup keeps the earlier results."""
    if previous is None or (previous.cluster, previous.kind) != (current.cluster, current.kind):
        return replace(current, since=current.at)
    return replace(
        current,
        since=previous.since or current.at,
        taken=current.taken or previous.taken,
        newest=current.newest or previous.newest,
    )


def format_age(seconds: float) -> str:
    minutes = max(seconds, 0) / 60
    if minutes < 120:
        return f"{minutes:.0f} min"
    return f"{minutes / 60:.0f} h" if minutes < 2880 else f"{minutes / 1440:.0f} days"


@dataclass(frozen=True)
class BackupReport:
    """A host's `state: queried` result."""

    status: BackupStatus
    stored: LatestBackup | None  # newest set on its disk
    timer_enabled_at: float  # 0 if the timer is disabled

    def is_overdue(self, last: float, now: float) -> bool:
        """A timer that was enabled long after a manual backup has not missed the runs in between."""
        return now - max(last, self.timer_enabled_at) > self.status.old_after


def _report_in(result: Mapping[str, Any]) -> BackupReport | None:
    status = parse_status(json.dumps(result.get("status")))
    stored = parse_latest(json.dumps(result.get("stored")))
    return BackupReport(status, stored, result.get("timer_enabled_at") or 0.0) if status else None


def check_backups(results: Mapping[str, Mapping[str, Any]], now: float) -> list[Row]:
    """Build the verify rows. `results` maps each host to its `state: queried` result, which may be a failure."""
    rows: list[Row] = []
    reports: list[BackupReport] = []
    for host, result in results.items():
        report = _report_in(result)
        if report is None:
            found = str(result.get("msg") or "this host has never taken a backup")
            step = NextStep(
                "check the timer with ", Shell("systemctl list-timers", host), f" on {host}, then run ", BACK_UP_NOW
            )
            rows.append(Row("backups", host, "fail", found, step))
        else:
            reports.append(report)
            rows += _host_rows(host, report, now)
    rows += _exposure_rows(results)
    for kind in sorted({report.status.kind for report in reports}):
        rows += _newest_rows([report for report in reports if report.status.kind == kind], now)
    return rows


def last_backup(results: Mapping[str, Mapping[str, Any]], unread: Sequence[str], now: float) -> str:
    """One line about the newest backup, manual or scheduled. unread: backup hosts that did not respond."""
    reports = {host: report for host, result in results.items() if (report := _report_in(result))}
    unread = [*unread, *(host for host in results if host not in reports)]
    known = [
        (backup.at, backup.name)
        for report in reports.values()
        for backup in (report.status.newest, report.status.taken, report.stored)
        if backup
    ]
    if not reports and unread:
        return "unknown" if results else "no reachable host is set up for backups"
    parts = [f"{format_age(now - max(known)[0])} old, {max(known)[1]}" if known else "none found"]
    parts += [] if any(report.timer_enabled_at for report in reports.values()) else ["no timer is enabled"]
    parts += [f"could not check {names(unread)}"] if unread else []
    return "; ".join(parts)


def _exposure_rows(results: Mapping[str, Mapping[str, Any]]) -> list[Row]:
    """Warn about cluster keys that are stored where they should not be."""
    rows = [
        Row("backups", host, "warn", misplaced_text(result["misplaced"]), MISPLACED_STEP)
        for host, result in results.items()
        if result.get("misplaced")
    ]
    exposed = sorted({name for result in results.values() for name in result.get("unencrypted") or ()})
    return rows + [Row("backups", name, "warn", f"it receives {EXPOSED}", ENCRYPT_STEP) for name in exposed]


def misplaced_text(paths: Sequence[str]) -> str:
    more = f" and {len(paths) - 1} more" if len(paths) > 1 else ""
    return f"this etcd machine has a control plane's keys in {paths[0]}{more}"


def _host_rows(host: str, report: BackupReport, now: float) -> list[Row]:
    status = report.status
    step = NextStep(
        f"check the log on {host}: ",
        Shell("journalctl -u quorum-kubeadm-etcd-backup", host),
        ". To back up now: ",
        BACK_UP_NOW,
    )
    if status.result == FAILED:
        return [Row("backups", host, "fail", f"failed {format_age(now - status.at)} ago: {status.error}", step)]
    if report.is_overdue(status.at, now):
        return [Row("backups", host, "fail", f"its timer has not run for {format_age(now - status.at)}", step)]
    return []


def _newest_rows(reports: Sequence[BackupReport], now: float) -> list[Row]:
    """One row for the cluster's newest backup. With an external etcd, each control plane has its own PKI backup."""
    if reports[0].status.kind == "pki":
        return [row for report in reports for row in _newest_backup([report], report.status.host, now)]
    return _newest_backup(reports, "newest", now)


def _newest_backup(reports: Sequence[BackupReport], subject: str, now: float) -> list[Row]:
    statuses = [report.status for report in reports]
    if not any(status.newest_at for status in statuses):
        # Only the host that took a manual backup records it. If that host is down, its peers still have the copies.
        statuses = [replace(report.status, newest=report.stored) for report in reports]
    latest = max(statuses, key=lambda status: status.newest_at)
    if not latest.newest_at and not any(report.is_overdue(report.status.since, now) for report in reports):
        if not any(report.timer_enabled_at for report in reports):
            return [Row("backups", subject, "warn", "none yet, and no timer is enabled", BACK_UP_NOW)]
        step = NextStep(Wait().saying("wait for the timer"), OR, ", or back up now: ", BACK_UP_NOW)
        return [Row("backups", subject, "warn", "none yet, the timer is new", step)]
    if not latest.newest_at:
        return [Row("backups", subject, "fail", "no backup has ever been taken", BACK_UP_NOW)]
    taken = [status.taken for status in statuses if status.taken and status.taken.at == latest.newest_at]
    text = f"{format_age(now - latest.newest_at)} old"
    if now - latest.newest_at > latest.old_after:
        return [Row("backups", subject, "fail", text, BACK_UP_NOW)]
    if not taken:
        return [Row("backups", subject, "ok", f"{text}, by {latest.newest.by if latest.newest else 'another host'}")]
    return _copy_rows(taken[0], subject, text)


def _copy_rows(backup: BackupResult, subject: str, text: str) -> list[Row]:
    rows = [
        Row("backups", copy.name, "fail", f"no valid copy of {backup.name}: {copy.error}", "see docs/backups.md")
        for copy in backup.copies
        if copy.error
    ]
    good = sum(not copy.error for copy in backup.copies)
    summary = f"{text}, {backup.name}, verified by {backup.verified}, {good} copies elsewhere"
    if not good:
        step = NextStep(
            SetVariable("etcd_backup_destinations").saying("set etcd_backup_destinations"),
            OR,
            ", or use more than one etcd host",
        )
        found = f"{summary}: if its host is lost, the backup is lost, too"
        rows.append(Row("backups", subject, "fail" if rows else "warn", found, step))
    return rows or [Row("backups", subject, "ok", summary)]


def metrics(status: BackupStatus) -> str:
    """Export timestamps rather than ages, because an age would freeze if the timer stopped running."""
    labels = {"cluster": status.cluster, "kind": status.kind}
    gauges = [
        _gauge("last_run_timestamp_seconds", "When this host last ran, successfully or not.", (labels, status.at)),
        _gauge("last_run_failed", "Whether the last run failed.", (labels, status.result == FAILED)),
        _gauge("newest_timestamp_seconds", "Time of the cluster's newest backup.", (labels, status.newest_at)),
        _gauge(
            "old_after_seconds", "Age at which the newest backup is considered too old.", (labels, status.old_after)
        ),
    ]
    if status.taken:
        taken = status.taken
        copies = [({**labels, "destination": copy.name}, bool(copy.error)) for copy in taken.copies]
        gauges += [
            _gauge("taken_timestamp_seconds", "Time of the last backup taken by this host.", (labels, taken.at)),
            _gauge("taken_size_bytes", "Snapshot size of this host's last backup.", (labels, taken.size)),
            _gauge(
                "taken_duration_seconds",
                "Duration of this host's last backup, including copies.",
                (labels, taken.seconds),
            ),
            _gauge("copy_failed", "Whether the copy at this destination is missing or differs.", *copies),
        ]
    return "".join(gauges)


def _gauge(name: str, text: str, *samples: Sample) -> str:
    return gauge(f"{PREFIX}_{name}", text, samples)
