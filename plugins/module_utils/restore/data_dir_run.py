# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restore etcd's data as a member of a new cluster, from a survivor's data or from a snapshot, and activate it."""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import asdict, dataclass
from typing import Any

from ..common.next_steps import THEN_RERUN, NextStep
from ..common.times import try_parse_stamp
from ..errors import KubeadmError, RefusedError
from ..snapshot.etcdutl import SnapshotStatus
from ..snapshot.file import LOG_SEGMENT, required_space
from ..snapshot.run import SnapshotIo, read_complete_snapshot, require_space
from .data_dir import DataDir
from .data_dir_plan import (
    ACTIVATED,
    PREPARED,
    DataDirStatus,
    RestoredMember,
    RestoreRecord,
    activate_steps,
    facts,
    is_prepared,
    is_started,
    log_identity,
    prepare_steps,
    require_single_member,
    require_stopped,
    snapshot_identity,
)
from .revisions import revision_bump
from .wal import USE_OTHER_SOURCE

TIME_IN_NAME = re.compile(r"-r\d+-(\d{8}T\d{6}Z)\.db$", re.ASCII)


@dataclass
class RestoreIo:
    """The I/O that a restore performs on a host."""

    data: DataDir
    snapshots: SnapshotIo
    # Takes a working directory, and provides the path of the etcd binary for the duration of the context.
    program: Callable[[str], AbstractContextManager[str]]
    apply_log: Callable[[str, str], None]  # runs etcd on a copy of the data until all log entries are applied
    snapshot_of: Callable[[str], Iterator[bytes]]  # a stopped member's database in the format of a snapshot
    new_token: Callable[[], str]
    snapshot_cas: Callable[[str], list[str]]  # fingerprints of the cluster CAs that a snapshot contains
    clock: Callable[[], float] = time.time


@dataclass(frozen=True)
class VerifiedSnapshot:
    """The `snapshot` result of etcd_restore."""

    path: str
    sha256: str
    size: int
    revision: int
    total_keys: int
    taken: float  # from the file name; otherwise when the file was last changed
    version: str = ""  # of the etcd that wrote it
    authorities: Sequence[str] = ()  # fingerprints of the cluster's CAs


def verify_snapshot(io: RestoreIo, path: str) -> VerifiedSnapshot:
    """Raises RefusedError when the file is not a complete snapshot."""
    io.snapshots.tools.require("status")
    contents, status = read_complete_snapshot(io.snapshots, path, path), io.snapshots.tools.status(path)
    stamp = TIME_IN_NAME.search(path)
    stamped = try_parse_stamp(stamp.group(1)) if stamp else None
    taken = stamped.timestamp() if stamped else io.data.modified_at(path)
    cas = tuple(io.snapshot_cas(path))
    return VerifiedSnapshot(
        path, contents.sha256, contents.size, status.revision, status.total_keys, taken, status.version, cas
    )


def _requested_snapshot(io: RestoreIo, params: Mapping[str, Any]) -> VerifiedSnapshot | None:
    """None when the restore is from this host's own data."""
    snapshot = verify_snapshot(io, params["snapshot"]) if params["snapshot"] else None
    if snapshot and params["sha256"] not in ("", snapshot.sha256):
        raise RefusedError(
            "This is not the snapshot that the plan chose",
            where=snapshot.path,
            found=f"SHA-256 {snapshot.sha256}, expected {params['sha256']}",
            next_step="Copy the file to this host again. If the checksum is still different, check the host's disk and "
            "memory",
        )
    return snapshot


def _source_identity(io: RestoreIo, status: DataDirStatus, snapshot: VerifiedSnapshot | None) -> str:
    """Empty when an interrupted run has already moved the survivor's data away."""
    if snapshot:
        return snapshot_identity(snapshot.sha256)
    if status.phase == ACTIVATED or (status.phase == PREPARED and not status.has_member):
        return ""
    if status.log is None:
        raise RefusedError(
            "This member's data is damaged and cannot be used" if status.damage else "This host has no etcd data",
            where=io.data.path,
            found=status.damage or "no log",
            next_step=USE_OTHER_SOURCE,
        )
    return log_identity(status.log)


def _needed_bytes(io: RestoreIo, snapshot: VerifiedSnapshot | None) -> int:
    if snapshot:
        return required_space(snapshot.size, "restore", can_save=False)
    size = io.data.size()
    # The copy, the two log segments that etcd reserves in it, and the snapshot and the new data made from it.
    return size + 2 * LOG_SEGMENT + required_space(size, "restore", can_save=True)


def _snapshot_own_data(io: RestoreIo, status: DataDirStatus) -> SnapshotStatus:
    """Turn the survivor's data into a snapshot that contains every entry of its log."""
    if status.log is None:
        raise AssertionError("a missing log was refused before")
    data = io.data
    data.copy_member(status.log)
    with io.program(data.work_dir) as program:
        io.apply_log(program, data.copy_dir)
    io.snapshots.store.write(data.snapshot_path, io.snapshot_of(data.copied_database()))
    read_complete_snapshot(io.snapshots, data.snapshot_path, data.snapshot_path)
    return io.snapshots.tools.status(data.snapshot_path)


def _restore_snapshot(io: RestoreIo, source: SnapshotStatus, path: str, member: RestoredMember, token: str) -> None:
    data, tools, bump = io.data, io.snapshots.tools, revision_bump(source.revision, token)
    restored = tools.restore(
        path,
        data.restored_dir,
        f"--name={member.name}",
        f"--initial-cluster={member.initial_cluster}",
        f"--initial-advertise-peer-urls={member.peer_url}",
        f"--initial-cluster-token={token}",
        f"--bump-revision={bump}",
        "--mark-compacted",
    )
    result = tools.status(restored)
    if result.revision < source.revision + bump:
        raise RefusedError(
            "The restored data does not match its source",
            where=path,
            found=f"revision {result.revision}, expected at least {source.revision} + {bump}",
            next_step=NextStep("Check this host's memory and disk, and the version of etcdutl, ", THEN_RERUN),
        )


def prepare(io: RestoreIo, params: Mapping[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Build the restored data next to the old data."""
    members = params["initial_members"] or {params["name"]: params["peer_url"]}
    member, from_log = RestoredMember(params["name"], members, params["token"]), not params["snapshot"]
    status = io.data.read_status(whole_log=from_log)
    if from_log:
        require_stopped(status, io.data.path)
        require_single_member(member)
    snapshot = _requested_snapshot(io, params)
    source = _source_identity(io, status, snapshot)
    if is_prepared(status, member, source):
        return _result(status, snapshot, [])
    if not source:
        raise RefusedError(
            "An earlier run prepared data for a different member, and the old data has been moved away already",
            where=io.data.path,
            found=f"prepared for {status.prepared_record.name if status.prepared_record else 'an unknown member'}, "
            f"now requested for {member.name}",
            next_step="Use the same name and members as before, or rename the archived data back to `member`",
        )
    io.snapshots.tools.require("status")
    require_space(io.snapshots.store.free(), _needed_bytes(io, snapshot), params["minimum_free_bytes"], io.data.path)
    origin = snapshot.path if snapshot else io.data.member_dir
    steps = prepare_steps(status, origin, member, from_log=snapshot is None)
    if not check_mode:
        # A snapshot can be restored next to a running member, since its data is not used.
        with nullcontext() if snapshot else io.data.locked():
            _prepare(io, status, snapshot, member, source)
    return _result(status if check_mode else io.data.read_status(whole_log=from_log), snapshot, steps)


def _prepare(
    io: RestoreIo, status: DataDirStatus, snapshot: VerifiedSnapshot | None, member: RestoredMember, source: str
) -> None:
    io.data.create_work_dir()
    token = member.token or io.new_token()
    if snapshot:
        contents, path, written = (
            SnapshotStatus(snapshot.revision, snapshot.total_keys, ""),
            snapshot.path,
            snapshot.taken,
        )
    else:
        contents, path, written = _snapshot_own_data(io, status), io.data.snapshot_path, status.last_write
    _restore_snapshot(io, contents, path, member, token)
    record = RestoreRecord(
        source,
        member.name,
        member.initial_cluster,
        token,
        contents.revision,
        contents.total_keys,
        written,
        log_identity(io.data.restored_log()),
    )
    io.data.mark_complete(record.text())


def activate(io: RestoreIo, token: str, *, check_mode: bool) -> dict[str, Any]:
    """Archive the old data and put the restored data in its place.

    With the token of the restored cluster, data that etcd already runs on is recognised as done.
    """
    status = io.data.read_status(always_read_log=False, whole_log=False)
    if is_started(status, token):
        return _result(status, None, [])
    require_stopped(status, io.data.path)
    archive = io.data.archive_name(io.clock())
    steps = activate_steps(status, archive)
    if not check_mode and steps:
        with io.data.locked():
            io.data.activate(archive)
    after = status if check_mode else io.data.read_status(always_read_log=False, whole_log=False)
    return _result(after, None, steps)


def examine(io: RestoreIo, params: Mapping[str, Any]) -> dict[str, Any]:
    """Report the available data. If the snapshot is refused, the result is failed but still has all other facts."""
    status, snapshot, refusal = io.data.read_status(whole_log=params["log"] == "whole"), None, {}
    try:
        snapshot = _requested_snapshot(io, params)
    except KubeadmError as exc:
        refusal = {"failed": True, **exc.result()}
    host = {"free_bytes": io.snapshots.store.free(), "etcdutl": io.snapshots.tools.version()}
    needed = _needed_bytes(io, snapshot) + params["minimum_free_bytes"] if snapshot or status.log else 0
    return {**_result(status, snapshot, []), **host, "needed_bytes": needed, **refusal}


def _result(status: DataDirStatus, snapshot: VerifiedSnapshot | None, steps: list[str]) -> dict[str, Any]:
    return {
        "changed": bool(steps),
        "steps": steps,
        "etcd": facts(status),
        "snapshot": asdict(snapshot) if snapshot else {},
    }
