# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace certificates together with their keys, so that every pair matches after a power cut at any moment.

Two files cannot be renamed at once. For a moment, the files of a directory therefore become links through one more
link, which a single rename switches from the old files to the new ones:

    apiserver.crt -> .quorum-switch/current/apiserver.crt
    .quorum-switch/current -> old

The links work as they are, so a boot needs no recovery. The next change in the directory turns them into files again.
"""

from __future__ import annotations

import os
import shutil
import stat
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field

from .atomic_write import KEEP, make_folders, new_file, remove, sync_path

SWITCH = ".quorum-switch"
CURRENT = f"{SWITCH}/current"


@dataclass(frozen=True)
class NewFile:
    content: bytes = field(repr=False)
    mode: int
    owner: tuple[int, int] = (KEEP, KEEP)
    modified_ns: int | None = None

    @classmethod
    def replacing(cls, path: str, content: bytes, mode: int) -> NewFile:
        """An existing file keeps its owner and mode."""
        if not os.path.exists(path):
            return cls(content, mode)
        info = os.stat(path)
        return cls(content, stat.S_IMODE(info.st_mode), (info.st_uid, info.st_gid))

    @classmethod
    def copy_of(cls, source: str) -> NewFile:
        """With the source's owner, mode and modification time."""
        with open(source, "rb") as stream:
            info = os.fstat(stream.fileno())
            return cls(stream.read(), stat.S_IMODE(info.st_mode), (info.st_uid, info.st_gid), info.st_mtime_ns)

    def write(self, path: str) -> None:
        with new_file(path, self.mode, owner=self.owner, finish=self._set_time) as stream:
            stream.write(self.content)

    def _set_time(self, path: str) -> None:
        if self.modified_ns is not None:
            os.utime(path, ns=(self.modified_ns, self.modified_ns))


def replace_files(files: Mapping[str, NewFile | None]) -> None:
    """Write the files in order. None deletes a file, and a symbolic link keeps its target.

    If a `.key` file is among them, all files of its directory change at once.
    """
    pending = {_resolve(path): file for path, file in files.items()}
    while pending:
        path = next(iter(pending))
        folder = os.path.dirname(path)
        finish_switch(folder)
        siblings = [other for other in pending if os.path.dirname(other) == folder]
        if len(siblings) > 1 and any(other.endswith(".key") for other in siblings):
            _switch(folder, {os.path.basename(other): pending.pop(other) for other in siblings})
        elif file := pending.pop(path):
            make_folders(folder, 0o755)
            file.write(path)
        else:
            remove(path)


def _resolve(path: str) -> str:
    """Follow all links except those of a switch."""
    real = os.path.realpath(path)
    folder, is_switched, _rest = real.partition(f"/{SWITCH}/")
    return os.path.join(folder, os.path.basename(real)) if is_switched else real


def _switch(folder: str, files: Mapping[str, NewFile | None]) -> None:
    make_folders(folder, 0o755)
    try:
        _prepare(folder, files)
        for name in files:
            _set_link(folder, name, f"{CURRENT}/{name}")
        sync_path(folder)
        _set_link(folder, CURRENT, "new")
    finally:
        finish_switch(folder)


def _prepare(folder: str, files: Mapping[str, NewFile | None]) -> None:
    switch = f"{folder}/{SWITCH}"
    for path in (switch, f"{switch}/old", f"{switch}/new"):
        os.mkdir(path)
        os.chmod(path, 0o755)  # noqa: S103 - an external etcd does not run as root, and each file has its own mode
    for name, file in files.items():
        with suppress(FileNotFoundError):
            os.link(f"{folder}/{name}", f"{switch}/old/{name}")
        if file:
            file.write(f"{switch}/new/{name}")
    _set_link(folder, CURRENT, "old")
    for path in (f"{switch}/old", switch, folder):
        sync_path(path)


def _unused_name(folder: str) -> str:
    path = f"{folder}/{SWITCH}/next"
    with suppress(FileNotFoundError):
        os.unlink(path)
    return path


def _set_link(folder: str, name: str, target: str) -> None:
    temporary = _unused_name(folder)
    os.symlink(target, temporary)
    os.rename(temporary, f"{folder}/{name}")


def is_switch_link(target: str) -> bool:
    return target.startswith(f"{CURRENT}/")


def finish_switch(folder: str) -> None:
    """Replace the links of a switch with the files that they lead to. The caller holds the host's lock."""
    if not os.path.isdir(f"{folder}/{SWITCH}"):
        return
    # Otherwise a power cut could leave one file new, and take the link of another one back to the old files.
    sync_path(f"{folder}/{SWITCH}")
    for name in sorted(os.listdir(folder)):
        path = f"{folder}/{name}"
        if not (os.path.islink(path) and is_switch_link(os.readlink(path))):
            continue
        if os.path.exists(path):
            temporary = _unused_name(folder)
            os.link(os.path.realpath(path), temporary)
            os.rename(temporary, path)
        else:
            os.unlink(path)
    sync_path(folder)
    shutil.rmtree(f"{folder}/{SWITCH}")
    sync_path(folder)
