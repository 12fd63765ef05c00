# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide by when each Velero schedule needs its next successful backup.

This reads Velero's objects instead of its metrics, which lack the schedule's interval, omit a schedule that has never
succeeded, and disappear while Velero is down.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common.times import parse_time
from ..kube.client import KubeApi
from .cron import next_run

API = "/apis/velero.io/v1"
SCHEDULE_LABEL = "velero.io/schedule-name"
# Velero gives a backup's volume operations four hours by default.
LONGEST_BACKUP = 6 * 3600.0
Object = Mapping[str, Any]


@dataclass(frozen=True)
class VeleroSchedule:
    """Times are Unix timestamps. `last_success` is 0 if the schedule has no completed backup."""

    namespace: str
    name: str
    last_success: float
    deadline: float


def read_schedules(api: KubeApi) -> list[VeleroSchedule]:
    """The schedules that are not paused. A cluster without Velero has none."""
    schedules = (api.find(f"{API}/schedules") or {}).get("items") or []
    backups = api.list(f"{API}/backups", {"labelSelector": SCHEDULE_LABEL}) if schedules else []
    return [schedule_status(one, backups) for one in schedules if not one["spec"].get("paused")]


def schedule_status(schedule: Object, backups: Sequence[Object]) -> VeleroSchedule:
    """A backup has until the following run to complete, but no longer than LONGEST_BACKUP."""
    metadata = schedule["metadata"]
    last_success = max(_completions(metadata, backups), default=0.0)
    skipped = (schedule.get("status") or {}).get("lastSkipped")
    since = max(last_success, _seconds(metadata["creationTimestamp"]), _seconds(skipped))
    expression = schedule["spec"].get("schedule") or ""
    try:
        due = next_run(expression, since)
        deadline = min(next_run(expression, due), due + LONGEST_BACKUP)
    except ValueError:
        # Velero never runs an invalid schedule.
        deadline = since
    return VeleroSchedule(metadata["namespace"], metadata["name"], last_success, deadline)


def _completions(schedule: Object, backups: Sequence[Object]) -> Iterable[float]:
    """A partially failed backup does not count, because it lacks data."""
    for backup in backups:
        metadata, status = backup["metadata"], backup.get("status") or {}
        owner = metadata["namespace"], metadata["labels"][SCHEDULE_LABEL]
        if owner == (schedule["namespace"], schedule["name"]) and status.get("phase") == "Completed":
            yield _seconds(status.get("completionTimestamp"))


def _seconds(text: str | None) -> float:
    return parse_time(text).timestamp() if text else 0.0
