# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a power cut can leave of a directory tree, at every moment of an action that changes it.

A file's content is on disk once the file was synced, and a name once its directory was. Every other change may be lost,
independently of the others, except that a directory is renamed in one step.
"""

from __future__ import annotations

import os
import stat
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from unittest.mock import patch

CALLS = ("rename", "unlink", "link", "symlink", "mkdir", "rmdir")
# The inode of each name, by the inode of its directory.
Names = dict[tuple[int, str], int]


@dataclass(frozen=True)
class Disk:
    """The tree after a boot. Paths are relative to its root."""

    root: int
    names: Names
    contents: dict[int, bytes]
    links: dict[int, str]

    def _find(self, path: str) -> int | None:
        inode, parts = self.root, path.split("/")
        while parts:
            found = self.names.get((inode, parts.pop(0)))
            if found is None:
                return None
            if found in self.links:
                parts = self.links[found].split("/") + parts
            else:
                inode = found
        return inode

    def exists(self, path: str) -> bool:
        return self._find(path) is not None

    def read(self, path: str) -> str | None:
        inode = self._find(path)
        return None if inode is None else self.contents.get(inode, b"").decode()


class PowerCuts:
    """Runs the action. `during` has the disks that a cut at any moment can leave, `after` those of a cut at its end."""

    def __init__(self, root: Path, action: Callable[[], object]) -> None:
        self._root = root
        self._open: dict[int, int] = {}
        self._links: dict[int, str] = {}
        self._folders: set[int] = set()
        self._names, self._contents = self._scan()
        self.during: list[Disk] = []
        with ExitStack() as stack:
            stack.callback(lambda: [os.close(descriptor) for descriptor in self._open.values()])
            stack.enter_context(patch.object(os, "fsync", self._sync))
            for name in CALLS:
                stack.enter_context(patch.object(os, name, self._observed(getattr(os, name))))
            action()
            self.after = list(self._disks())
        self.during += self.after

    def _observed(self, call: Callable[..., None]) -> Callable[..., None]:
        def observed(*arguments: Any, **options: Any) -> None:
            call(*arguments, **options)
            self.during += self._disks()

        return observed

    def _scan(self) -> tuple[Names, dict[int, bytes]]:
        names, contents = {}, {}
        for path in self._root.rglob("*"):
            info = path.lstat()
            names[path.parent.stat().st_ino, path.name] = info.st_ino
            if info.st_ino not in self._open:
                # The number of an inode that is open is not used again.
                self._open[info.st_ino] = os.open(path, os.O_PATH | os.O_NOFOLLOW)
            if stat.S_ISLNK(info.st_mode):
                self._links[info.st_ino] = os.readlink(path)
            elif stat.S_ISDIR(info.st_mode):
                self._folders.add(info.st_ino)
            else:
                contents[info.st_ino] = path.read_bytes()
        return names, contents

    def _sync(self, descriptor: int) -> None:
        self.during += self._disks()
        inode, (names, contents) = os.fstat(descriptor).st_ino, self._scan()
        if inode in contents:
            self._contents[inode] = contents[inode]
        for group in self._unsynced(names):
            if any(folder == inode for folder, _name in group):
                self._names = _with(self._names, names, group)

    def _unsynced(self, live: Names) -> list[set[tuple[int, str]]]:
        """The names that differ from those on disk, in groups that change together."""
        groups: list[set[tuple[int, str]]] = []

        def folders(keys: set[tuple[int, str]]) -> set[int | None]:
            return {names.get(key) for key in keys for names in (live, self._names)} & self._folders

        for key in sorted({key for key, _inode in live.items() ^ self._names.items()}):
            related = [group for group in groups if folders(group) & folders({key})]
            groups = [*(group for group in groups if group not in related), {key}.union(*related)]
        return groups

    def _disks(self) -> Iterator[Disk]:
        """Each unsynced change survives alone, is lost alone, or shares the fate of all others."""
        live, _contents = self._scan()
        groups = self._unsynced(live)
        kept = [_with(self._names, live, group) for group in groups]
        lost = [_with(live, self._names, group) for group in groups]
        for names in (self._names, live, *kept, *lost):
            yield Disk(self._root.stat().st_ino, names, dict(self._contents), self._links)


def _with(names: Names, other: Names, keys: set[tuple[int, str]]) -> Names:
    unchanged = {key: inode for key, inode in names.items() if key not in keys}
    return unchanged | {key: other[key] for key in keys if key in other}
