# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace files atomically: a reader sees the old or the new content, also after a kill or a power failure."""

from __future__ import annotations

import errno
import io
import os
import re
import shutil
import stat
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from typing import Any, BinaryIO, Callable

# The writer's PID is appended, so that two processes never write the same file and leftovers can be identified.
TEMPORARY = ".{}.quorum-new-"
KEEP = -1
# Some file systems cannot sync a directory, and a directory that cannot be listed cannot be opened.
NO_DIRECTORY_SYNC = (errno.EINVAL, errno.EACCES)
# etcd's own syncs queue behind whatever is being flushed, so a large file is flushed in steps of this size.
FLUSH_BYTES = 8 << 20


class _FlushingFile(io.FileIO):
    """A file that never has more than FLUSH_BYTES waiting for the disk."""

    pending = 0

    def write(self, data: Any, /) -> int:
        written = super().write(memoryview(data)[: FLUSH_BYTES - self.pending])
        self.pending += written
        if self.pending == FLUSH_BYTES:
            os.fsync(self.fileno())
            self.pending = 0
        return written


def flushing_stream(descriptor: int) -> BinaryIO:
    """Like os.fdopen for writing, but a large file reaches the disk in steps. The caller syncs the rest."""
    return io.BufferedWriter(_FlushingFile(descriptor, "wb"))


def leftovers(path: str, folder: str = "") -> list[str]:
    """Temporary files that killed processes have left behind. folder: see new_file."""
    folder = folder or os.path.dirname(path)
    pattern = re.compile(re.escape(TEMPORARY.format(os.path.basename(path))) + r"(\d{1,9})")
    names: list[str] = []
    with suppress(OSError):
        names = sorted(os.listdir(folder or "."))
    found = [match for match in map(pattern.fullmatch, names) if match]
    return [os.path.join(folder, match.group()) for match in found if not _is_written(int(match.group(1)))]


def _is_written(pid: int) -> bool:
    """Whether another running process may be writing the file."""
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    except PermissionError:
        return True
    return pid != os.getpid()


@contextmanager
def new_file(
    path: str,
    mode: int | None = 0o600,
    *,
    owner: tuple[int, int] = (KEEP, KEEP),
    finish: Callable[[str], None] | None = None,
    folder: str = "",
    sync: bool = True,
) -> Iterator[BinaryIO]:
    """Yield a stream whose content replaces `path` on success. On error, the temporary file is removed.

    mode: the final mode, or None to follow the umask. With a mode, only the writer can read the incomplete file.
    owner: user and group IDs.
    finish: called with the temporary path once the file is complete.
    folder: an alternative directory for the temporary file, on the same file system as `path`.
    sync: False for files that may be lost in a power failure.
    """
    for leftover in leftovers(path, folder):
        # In a directory like /tmp another user's file cannot be removed.
        with suppress(OSError):
            os.unlink(leftover)
    temporary = os.path.join(folder or os.path.dirname(path), TEMPORARY.format(os.path.basename(path)))
    temporary += str(os.getpid())
    flags = os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW
    descriptor = os.open(temporary, flags, 0o666 if mode is None else 0o600)
    try:
        with flushing_stream(descriptor) if sync else os.fdopen(descriptor, "wb") as stream:
            yield stream
            stream.flush()
            if owner != (KEEP, KEEP):
                os.fchown(descriptor, *owner)
            if finish:
                finish(temporary)
            if mode is not None:
                os.fchmod(descriptor, mode)
            if sync:
                os.fsync(descriptor)
        os.rename(temporary, path)
    except BaseException:
        with suppress(OSError):
            os.unlink(temporary)
        raise
    if sync:
        sync_path(os.path.dirname(path) or ".")


def write_file(path: str, content: str | bytes, mode: int | None = 0o600) -> None:
    """Create or replace a small file."""
    with new_file(path, mode) as stream:
        stream.write(content.encode() if isinstance(content, str) else content)


def copy_file(source: str, path: str) -> None:
    """Replace a file with a copy of another one, including owner, mode and times."""
    with open(source, "rb") as stream:
        content, info = stream.read(), os.fstat(stream.fileno())
    owner = info.st_uid, info.st_gid
    with new_file(
        path, stat.S_IMODE(info.st_mode), owner=owner, finish=lambda new: shutil.copystat(source, new)
    ) as copy:
        copy.write(content)


def move(source: str, path: str) -> None:
    """Rename a file or directory, and wait until both directories are on disk."""
    os.rename(source, path)
    for folder in dict.fromkeys((os.path.dirname(path), os.path.dirname(source))):
        sync_path(folder or ".")


def remove(path: str) -> None:
    """Remove a file or link if it exists, and wait until its absence is on disk."""
    with suppress(FileNotFoundError):
        os.unlink(path)
        sync_path(os.path.dirname(path) or ".")


def make_folders(path: str, mode: int = 0o755) -> None:
    """Like os.makedirs with exist_ok, and wait until the new names are on disk."""
    missing, folder = [], os.path.abspath(path)
    while not os.path.lexists(folder):
        missing.append(folder)
        folder = os.path.dirname(folder)
    os.makedirs(path, mode=mode, exist_ok=True)
    sync_files(missing)


def sync_path(path: str) -> None:
    """Wait until a file's content, or the names in a directory, are on disk."""
    folder = os.path.isdir(path)
    try:
        # Some file systems sync only files that are open for writing.
        descriptor = os.open(path, os.O_RDONLY if folder else os.O_RDWR)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)
    except OSError as exc:
        if not folder or exc.errno not in NO_DIRECTORY_SYNC:
            raise


def sync_trees(*paths: str) -> None:
    """Wait until what another program wrote at or below these paths is on disk. Missing paths are skipped.

    Each file is synced on its own, because syncing the whole file system would stall etcd. Links are not followed,
    unless they are given as one of the paths.
    """
    for path in paths:
        for folder, _folders, names in os.walk(path, topdown=False):
            for name in names:
                _sync_if_regular(os.path.join(folder, name))
            with suppress(FileNotFoundError):
                sync_path(folder)
        _sync_if_regular(os.path.realpath(path))
        with suppress(FileNotFoundError):
            sync_path(os.path.dirname(os.path.abspath(path)))


def sync_files(paths: Iterable[str]) -> None:
    """Like sync_trees for a list of names: it does not descend into directories, and syncs each parent once."""
    folders = set()
    for path in paths:
        _sync_if_regular(path)
        folders.add(os.path.dirname(os.path.abspath(path)))
    for folder in sorted(filter(os.path.isdir, folders), reverse=True):
        with suppress(FileNotFoundError):
            sync_path(folder)


def _sync_if_regular(path: str) -> None:
    with suppress(FileNotFoundError, NotADirectoryError):
        if stat.S_ISREG(os.lstat(path).st_mode):
            # Read-only, because a running program cannot be opened for writing, and a writer would trigger inotify.
            descriptor = os.open(path, os.O_RDONLY | os.O_NOFOLLOW)
            try:
                os.fsync(descriptor)
            finally:
                os.close(descriptor)
