# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Work out the progress of a restore from the files in the etcd data directory. Pure.

The restored data is built inside the same directory, because that may be a dedicated file system. The record that
declares it complete is written last and moves together with it, so an interrupted run can always be resumed.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import asdict, dataclass, fields
from typing import Any

from ..common.next_steps import OR, NextStep, Shell
from ..common.urls import is_base_url
from ..errors import InputError, RefusedError
from .wal import WalSummary

MEMBER_DIR = "member"
# etcd ignores other names in its data directory.
WORK_DIR = "member-restoring"
RECORD_FILE = "quorum-restore.json"
MEMBER_NAME = re.compile(r"[A-Za-z0-9](?:[-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?", re.ASCII)
NONE, PREPARED, ACTIVATED = "none", "prepared", "activated"


@dataclass(frozen=True)
class RestoreRecord:
    """The source of restored data. It is stored next to the data as JSON."""

    source: str  # identity of the log or the snapshot
    name: str
    members: str  # all members, as passed to etcdutl
    token: str  # the cluster token, unique to this restore
    revision: int  # of the source
    total_keys: int  # of the source
    written: float  # time of the last write in the source
    log: str  # identity of the restored log, before etcd was started on it

    def text(self) -> str:
        return json.dumps(asdict(self), sort_keys=True) + "\n"


def parse_record(text: str | None) -> RestoreRecord | None:
    """None when there is no record, or an incomplete one."""
    try:
        values = json.loads(text or "")
        return RestoreRecord(**{item.name: values[item.name] for item in fields(RestoreRecord)})
    except (ValueError, TypeError, KeyError):
        return None


@dataclass(frozen=True)
class DataDirStatus:
    """The contents of a data directory."""

    has_member: bool = False  # etcd's data, in `member`
    has_restored: bool = False  # restored data that is not activated yet
    prepared_record: RestoreRecord | None = None  # of this restored data; None while it is incomplete
    active_record: RestoreRecord | None = None  # of the data in `member`, if it was restored
    log: WalSummary | None = None  # None when there is no log, or a damaged one
    damage: str = ""
    last_write: float = 0.0
    etcd_runs: bool = False
    has_leftovers: bool = False

    @property
    def phase(self) -> str:
        """ACTIVATED until etcd is started on the restored data."""
        if self.has_restored and self.prepared_record:
            return PREPARED
        never_started = self.active_record and self.log and self.active_record.log == log_identity(self.log)
        return ACTIVATED if never_started else NONE


def log_identity(log: WalSummary) -> str:
    """An identifier that changes whenever a record is appended to the log."""
    return f"log:{log.cluster_id}:{log.member_id}:{log.last_term}:{log.last_index}:{log.checksum:08x}"


def snapshot_identity(sha256: str) -> str:
    return f"snapshot:{sha256}"


def initial_cluster(members: Mapping[str, str]) -> str:
    """etcd's --initial-cluster. Every member has to get the same text, so the names are sorted."""
    return ",".join(f"{name}={members[name]}" for name in sorted(members))


@dataclass(frozen=True)
class RestoredMember:
    """One member of the restored cluster."""

    name: str
    members: Mapping[str, str]  # all members, name to peer URL
    token: str = ""  # the same for all members; a single member can generate one

    def __post_init__(self) -> None:
        wrong = [f"invalid name {name!r}" for name in sorted({self.name, *self.members}) if not _is_name(name)]
        wrong += [f"invalid peer URL {url!r}" for url in sorted(self.members.values()) if not _is_peer_url(url)]
        if self.name not in self.members:
            wrong.append(f"{self.name!r} is not in the list of members")
        if len(set(self.members.values())) < len(self.members):
            wrong.append("two members have the same peer URL")
        if len(self.members) > 1 and not self.token:
            wrong.append("several members without a cluster token")
        if wrong:
            raise InputError(
                "The members of the restored cluster are not valid",
                where="etcd_restore",
                found=", ".join(wrong),
                next_step="Use the inventory's host names and peer URLs like https://192.0.2.11:2380, and give all "
                "members the same token",
            )

    @property
    def peer_url(self) -> str:
        return self.members[self.name]

    @property
    def initial_cluster(self) -> str:
        return initial_cluster(self.members)

    def matches(self, record: RestoreRecord | None) -> bool:
        """Whether the record belongs to this member and this cluster."""
        if record is None or (record.name, record.members) != (self.name, self.initial_cluster):
            return False
        return self.token in ("", record.token)


def _is_name(name: str) -> bool:
    return MEMBER_NAME.fullmatch(name) is not None


def _is_peer_url(url: str) -> bool:
    return is_base_url(url, "http", "https")


def require_stopped(status: DataDirStatus, where: str) -> None:
    """Data cannot be copied while it is changing, and is never moved while a member is running on it."""
    if status.etcd_runs:
        raise RefusedError(
            "etcd is running on this data directory",
            where=where,
            found="a process holds the lock on its database",
            next_step=NextStep(
                "Stop etcd: move its static pod manifest away",
                OR,
                ", or run ",
                Shell("systemctl stop etcd"),
            ),
        )


def require_single_member(member: RestoredMember) -> None:
    """Each survivor's data differs, so several members cannot be restored from their own data."""
    if member.members.keys() - {member.name}:
        raise InputError(
            "A cluster of several members can only be restored from a snapshot",
            where="etcd_restore",
            found=f"members {', '.join(sorted(member.members))}, and no snapshot",
            next_step="Give every member the same snapshot",
        )


def is_prepared(status: DataDirStatus, member: RestoredMember, source: str) -> bool:
    """Whether nothing is left to prepare. `source` is empty when the original data has already been moved away."""
    if status.phase == ACTIVATED:
        record = status.active_record
        return member.matches(record) and source in ("", record.source if record else "")
    prepared = status.prepared_record if status.phase == PREPARED else None
    return prepared is not None and member.matches(prepared) and source in ("", prepared.source)


def is_started(status: DataDirStatus, token: str) -> bool:
    """Whether an interrupted run has already activated the data of this restore and started etcd on it."""
    same = status.active_record is not None and bool(token) and status.active_record.token == token
    return same and status.phase != PREPARED and (status.etcd_runs or status.phase == NONE)


def prepare_steps(status: DataDirStatus, origin: str, member: RestoredMember, *, from_log: bool) -> list[str]:
    steps = ["delete the leftovers of an interrupted restore"] if status.has_leftovers else []
    if from_log:
        steps += [
            f"copy {origin}, and mark every entry of the copied log as committed",
            "start etcd on the copy, without a network, until all entries are applied, and take a snapshot of it",
        ]
    else:
        steps.append(f"verify the snapshot {origin}")
    others = member.members.keys() - {member.name}
    cluster = f"a cluster of {', '.join(sorted(member.members))}" if others else "a cluster of one member"
    return [*steps, f"restore it as {member.name} of {cluster}, with new IDs and higher revisions"]


def activate_steps(status: DataDirStatus, archive: str) -> list[str]:
    """Empty when everything is done. `archive` is the new name of the old data."""
    if status.phase == ACTIVATED:
        return ["delete the leftovers of the restore"] if status.has_leftovers else []
    if status.phase != PREPARED:
        raise RefusedError(
            "There is no restored data to activate",
            where=WORK_DIR,
            found="no complete restored data",
            next_step="Run etcd_restore with `state: prepared` first",
        )
    old = [f"rename {MEMBER_DIR} to {archive}"] if status.has_member else []
    return [*old, f"rename the restored data to {MEMBER_DIR}", "delete the leftovers of the restore"]


def facts(status: DataDirStatus) -> dict[str, Any]:
    """The `etcd` result of etcd_restore."""
    log = status.log
    shown: Mapping[str, Any] = asdict(log) if log else {}
    restored = {PREPARED: status.prepared_record, ACTIVATED: status.active_record}.get(status.phase)
    keys = ("cluster_id", "member_id", "last_index", "last_term", "term", "commit", "torn")
    return {
        "data": status.has_member,
        "runs": status.etcd_runs,
        "phase": status.phase,
        "damage": status.damage,
        "written": status.last_write,
        "uncommitted": log.uncommitted if log else 0,
        **{key: shown.get(key, "" if key.endswith("_id") else 0) for key in keys},
        "was_restored": status.active_record is not None,
        "record": asdict(status.active_record) if status.active_record else {},
        "restored": asdict(restored) if restored else {},
    }
