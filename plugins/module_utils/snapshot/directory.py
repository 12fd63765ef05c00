# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Manage a snapshot directory: free space, private work directories, checksums and the final atomic rename."""

from __future__ import annotations

import hashlib
import os
import re
import shutil
import stat
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from ..errors import CommandError, RefusedError
from ..host.atomic_write import flushing_stream, make_folders, move, remove, sync_path
from .file import CHECKSUM_SIZE, HEAD, SECTOR, SnapshotContents

BLOCK = 1 << 20
WORK_PREFIX = ".quorum-snapshot"


@contextmanager
def _disk_errors(where: str, next_step: str = "Check the disk and its file system") -> Iterator[None]:
    try:
        yield
    except OSError as exc:
        raise CommandError("A disk operation failed", where=where, found=str(exc), next_step=next_step) from exc


class SnapshotStore:
    """A directory for snapshots. It may contain other files as well."""

    def __init__(self, directory: str) -> None:
        self.directory = directory
        # Hosts may share the directory, so each one cleans up only its own work directories.
        self._work_prefix = f"{WORK_PREFIX}.{os.uname().nodename}"

    def free(self) -> int:
        """Free bytes on the file system that holds the directory, or will hold it once created."""
        path = self.directory
        while not os.path.isdir(path) and os.path.dirname(path) != path:
            path = os.path.dirname(path)
        with _disk_errors(path):
            info = os.statvfs(path)
        return info.f_bavail * info.f_frsize

    def names(self) -> list[str]:
        """The names of all files. Empty when the directory does not exist."""
        try:
            return sorted(os.listdir(self.directory))
        except FileNotFoundError:
            return []
        except OSError as exc:
            raise RefusedError(
                "Snapshots cannot be stored in this directory",
                where=self.directory,
                found=str(exc),
                next_step="Specify a directory, and run this as root",
            ) from exc

    def leftovers(self) -> list[str]:
        """Work directories that interrupted runs on this host left behind."""
        pattern = re.compile(re.escape(self._work_prefix) + r"\.[0-9a-f]{16}")
        return [name for name in self.names() if pattern.fullmatch(name)]

    def require_private(self) -> None:
        """Refuse a directory that other users can write to."""
        try:
            info = os.stat(self.directory)
        except FileNotFoundError:
            return
        if info.st_mode & (stat.S_IWGRP | stat.S_IWOTH) or info.st_uid != os.geteuid():
            raise RefusedError(
                "Other users can write to the snapshot directory, and snapshots contain every Secret in the cluster",
                where=self.directory,
                found=f"mode {stat.S_IMODE(info.st_mode):04o}, owner {info.st_uid}",
                next_step="Correct its mode and owner, or specify a new directory, which is created with mode 0700",
            )

    def require_replaceable(self, path: str) -> None:
        """Only an older snapshot may be replaced."""
        try:
            info = os.lstat(path)
        except OSError:
            return
        if not stat.S_ISREG(info.st_mode) or info.st_size % SECTOR != CHECKSUM_SIZE:
            found = f"a file of {info.st_size} bytes" if stat.S_ISREG(info.st_mode) else "not a regular file"
            raise RefusedError(
                "The path already exists and is not a snapshot",
                where=path,
                found=found,
                next_step="Move it aside, or specify another path",
            )

    @contextmanager
    def work_directory(self) -> Iterator[str]:
        """Yield a temporary private directory on the same file system, after deleting those of interrupted runs."""
        with _disk_errors(self.directory):
            make_folders(self.directory, 0o700)
            for name in self.leftovers():
                shutil.rmtree(os.path.join(self.directory, name))
            work = os.path.join(self.directory, f"{self._work_prefix}.{os.urandom(8).hex()}")
            os.mkdir(work, 0o700)
        try:
            yield work
        finally:
            shutil.rmtree(work, ignore_errors=True)

    def write(self, path: str, blocks: Iterator[bytes]) -> None:
        """Write blocks to a new file as they arrive."""
        with _disk_errors(path, "Check the free disk space"):
            descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, 0o600)
            with flushing_stream(descriptor) as stream:
                for block in blocks:
                    stream.write(block)

    def read(self, path: str) -> SnapshotContents:
        """Read the whole file once."""
        before, head, last, size = hashlib.sha256(), b"", b"", 0
        with _disk_errors(path, "Specify a file that root can read"), open(path, "rb", buffering=0) as stream:
            while block := stream.read(BLOCK):
                head += block[: HEAD - len(head)]
                size += len(block)
                last += block
                before.update(last[:-CHECKSUM_SIZE])
                last = last[-CHECKSUM_SIZE:]
        whole = before.copy()
        whole.update(last)
        return SnapshotContents(size, head, whole.hexdigest(), before.digest() == last)

    def publish(self, work: str, path: str) -> None:
        """Atomically rename a finished snapshot to its final path."""
        with _disk_errors(path):
            os.chmod(work, 0o600)
            sync_path(work)
            move(work, path)

    def remove(self, names: Sequence[str]) -> None:
        for name in names:
            with _disk_errors(f"{self.directory}/{name}"):
                remove(os.path.join(self.directory, name))
