# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read, copy and replace the data in an etcd data directory. Old data is renamed, never deleted."""

from __future__ import annotations

import fcntl
import glob
import os
import shutil
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from ..common import polling
from ..common.next_steps import THEN_RERUN, NextStep
from ..common.times import format_stamp
from ..errors import CommandError, RefusedError
from ..host.atomic_write import make_folders, move, new_file, remove, sync_files, sync_path
from ..host.host import Host
from ..host.kubernetes import KEPT_DATA
from .data_dir_plan import MEMBER_DIR, RECORD_FILE, WORK_DIR, DataDirStatus, parse_record
from .wal import SEGMENT_NAME, WalSummary, mark_committed, read_wal, read_wal_start

# While etcd runs, the last record may be incomplete when it is read.
READ_ATTEMPTS, RETRY_SECONDS = 3, 0.5
BLOCK = 1 << 20


def _text(path: str) -> str | None:
    try:
        with open(path, encoding="utf-8") as stream:
            return stream.read()
    except OSError:
        return None


@contextmanager
def _disk_errors(where: str) -> Iterator[None]:
    try:
        yield
    except OSError as exc:
        raise CommandError(
            "A disk operation failed during the restore",
            where=where,
            found=str(exc),
            next_step=NextStep("Check the disk, its free space and its file system, ", THEN_RERUN),
        ) from exc


class DataDir:
    """A data directory: etcd's data is in `member`, the data that is being restored in `member-restoring`."""

    def __init__(self, path: str) -> None:
        self.path = path
        self.member_dir = f"{path}/{MEMBER_DIR}"
        self.work_dir = f"{path}/{WORK_DIR}"
        self.copy_dir = f"{self.work_dir}/copy"
        self.snapshot_path = f"{self.work_dir}/snapshot.db"
        self.restored_dir = f"{self.work_dir}/restored"
        self._restored_member = f"{self.restored_dir}/{MEMBER_DIR}"
        # Cache the last result with the files that it came from, because a log can be hundreds of megabytes.
        self._cached_log: tuple[object, tuple[WalSummary | None, str]] | None = None

    def read_status(self, *, always_read_log: bool = True, whole_log: bool = True) -> DataDirStatus:
        """A damaged log is part of the status, not an error.

        always_read_log: read the log even if the data does not come from a restore. whole_log: read to the end instead
        of only the header. That is slow, because hundreds of megabytes may have to be checksummed.
        """
        record = parse_record(_text(f"{self.member_dir}/{RECORD_FILE}"))
        log, damage = self._log(whole_log) if always_read_log or record else (None, "")
        return DataDirStatus(
            has_member=os.path.isdir(self.member_dir),
            has_restored=os.path.isdir(self._restored_member),
            prepared_record=parse_record(_text(f"{self._restored_member}/{RECORD_FILE}")),
            active_record=record,
            log=log,
            damage=damage,
            last_write=self._last_write(),
            etcd_runs=self._is_in_use(),
            has_leftovers=os.path.isdir(self.work_dir),
        )

    def _segment_names(self, member: str = "") -> list[str]:
        try:
            return sorted(
                name for name in os.listdir(f"{member or self.member_dir}/wal") if SEGMENT_NAME.fullmatch(name)
            )
        except OSError:
            return []

    def _segments(self, member: str = "") -> Iterator[tuple[str, bytes]]:
        for name in self._segment_names(member):
            path = f"{member or self.member_dir}/wal/{name}"
            with _disk_errors(path), open(path, "rb") as stream:
                content = stream.read()
            yield name, content

    def _log(self, whole_log: bool) -> tuple[WalSummary | None, str]:
        state = (
            whole_log,
            [(name, Host().identity(f"{self.member_dir}/wal/{name}")) for name in self._segment_names()],
        )
        if self._cached_log is None or self._cached_log[0] != state:
            self._cached_log = (state, self._read_wal(read_wal if whole_log else read_wal_start))
        return self._cached_log[1]

    def _read_wal(self, read: Callable[[Iterator[tuple[str, bytes]]], WalSummary]) -> tuple[WalSummary | None, str]:
        if not os.path.isdir(self.member_dir):
            return None, ""
        for _attempt in polling.attempts_with_pauses([RETRY_SECONDS] * (READ_ATTEMPTS - 1)):
            try:
                return read(self._segments()), ""
            except RefusedError as exc:
                found = f"{exc.where}: {exc.found}"
                if not self._is_in_use():
                    break
        return None, found

    def restored_log(self) -> WalSummary:
        return read_wal(self._segments(self._restored_member))

    def _last_write(self) -> float:
        names = self._segment_names()
        return self.modified_at(f"{self.member_dir}/wal/{names[-1]}") if names else 0.0

    def modified_at(self, path: str) -> float:
        """Time of the last change; 0.0 when it is not known."""
        with suppress(OSError):
            return os.path.getmtime(path)
        return 0.0

    def _is_in_use(self) -> bool:
        try:
            with self.locked():
                return False
        except BlockingIOError:
            return True

    @contextmanager
    def locked(self) -> Iterator[None]:
        """Hold etcd's own lock on the database, so that etcd cannot start. Raises BlockingIOError when it runs."""
        try:
            descriptor = os.open(f"{self.member_dir}/snap/db", os.O_RDWR)
        except FileNotFoundError:
            yield
            return
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            yield
        finally:
            os.close(descriptor)

    def size(self) -> int:
        """Bytes that a copy needs."""
        return sum(os.path.getsize(path) for path in self._content())

    def _content(self) -> list[str]:
        logs = [f"{self.member_dir}/wal/{name}" for name in self._segment_names()]
        return [*logs, *sorted(glob.glob(f"{self.member_dir}/snap/*.snap*")), *glob.glob(f"{self.member_dir}/snap/db")]

    def create_work_dir(self) -> None:
        """An empty directory that only root can read, on the same file system."""
        with _disk_errors(self.work_dir):
            # Otherwise it would declare the remains of earlier data complete.
            remove(f"{self._restored_member}/{RECORD_FILE}")
            shutil.rmtree(self.work_dir, ignore_errors=True)
            for path in (self.path, self.work_dir):
                make_folders(path, 0o700)

    def copy_member(self, log: WalSummary) -> None:
        """Copy the data, with every log entry marked as committed."""
        with _disk_errors(self.copy_dir):
            for folder in ("wal", "snap"):
                os.makedirs(f"{self.copy_dir}/{MEMBER_DIR}/{folder}", mode=0o700)
            for source in self._content():
                target = f"{self.copy_dir}/{MEMBER_DIR}/{os.path.relpath(source, self.member_dir)}"
                shutil.copyfile(source, target)
            path = f"{self.copy_dir}/{MEMBER_DIR}/wal/{log.name}"
            with open(path, "rb") as stream:
                marked = mark_committed(stream.read(), log)
            with open(path, "wb") as stream:
                stream.write(marked)

    def copied_database(self) -> str:
        return f"{self.copy_dir}/{MEMBER_DIR}/snap/db"

    def mark_complete(self, record: str) -> None:
        """Sync all files, owned by etcd's user, and write the record last: it declares the data complete."""
        with _disk_errors(self._restored_member):
            owner = os.stat(self.path)
            for folder, _folders, names in os.walk(self._restored_member):
                for path in [*(f"{folder}/{name}" for name in names), folder]:
                    os.chown(path, owner.st_uid, owner.st_gid)
                    sync_path(path)
            sync_files([self._restored_member, self.restored_dir])
            with new_file(f"{self._restored_member}/{RECORD_FILE}", owner=(owner.st_uid, owner.st_gid)) as stream:
                stream.write(record.encode())
            shutil.rmtree(self.copy_dir, ignore_errors=True)
            with suppress(FileNotFoundError):
                os.unlink(self.snapshot_path)

    def archive_name(self, now: float) -> str:
        return f"{KEPT_DATA}{format_stamp(now)}"

    def activate(self, archive: str) -> None:
        """Two renames. After an interruption between them there is no `member`, and the next run does the second."""
        with _disk_errors(self.path):
            if os.path.isdir(self._restored_member):
                if os.path.isdir(self.member_dir):
                    move(self.member_dir, f"{self.path}/{archive}")
                move(self._restored_member, self.member_dir)
            shutil.rmtree(self.work_dir, ignore_errors=True)
            sync_files([self.work_dir])
