# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a layer that containerd's overlayfs snapshotter has unpacked with its archive, and repair it in place.

Importing the image again would not help: containerd reuses a snapshot for as long as any image or container refers
to it. Removing those would stop pods that work, such as etcd.
"""

from __future__ import annotations

import os
import shutil
import stat
import tarfile
from collections.abc import Iterator
from functools import partial

from ..host.atomic_write import new_file
from ..host.file_cache import BLOCK

WHITEOUT, OPAQUE = ".wh.", ".wh..wh..opq"
XATTR = "SCHILY.xattr."


def is_readable(blob: str) -> bool:
    """Whether the archive can be compared. containerd may have discarded it, and Python 3.9 cannot read zstd."""
    return os.path.isfile(blob) and tarfile.is_tarfile(blob)


def damaged_entries(blob: str, folder: str) -> list[str]:
    """The paths in the image that are missing from the folder, or differ from the archive."""
    with tarfile.open(blob) as tar:
        # If an archive has a path twice, the last entry counts.
        intact = {name: _is_intact(tar, entry, folder, name) for name, entry in _entries(tar, folder)}
        linked = {name: _name(entry.linkname) for name, entry in _entries(tar, folder) if entry.islnk()}
    return [name for name in intact if not intact[name] or not intact.get(linked.get(name, name), True)]


def repair_entries(blob: str, folder: str, names: list[str]) -> None:
    """Unpack these paths again. Files are replaced by a rename, because a container may be running them."""
    wanted = set(names)
    with tarfile.open(blob) as tar:
        for name, entry in _entries(tar, folder):
            if name in wanted:
                os.makedirs(os.path.dirname(folder + name), mode=0o755, exist_ok=True)
                _restore(tar, entry, folder, name)


def _name(name: str) -> str:
    return os.path.normpath("/" + name.lstrip("/"))


def _is_direct(folder: str, name: str) -> bool:
    """Whether no parent is a link, which could lead out of the folder. containerd resolves those inside the image."""
    parent = os.path.dirname(name).rstrip("/")
    return os.path.realpath(folder + parent) == os.path.realpath(folder) + parent


def _entries(tar: tarfile.TarFile, folder: str) -> Iterator[tuple[str, tarfile.TarInfo]]:
    """The entries with their paths, except for devices and pipes, which have no content to lose."""
    for entry in tar:
        name = _name(entry.name)
        paths = (name, _name(entry.linkname)) if entry.islnk() else (name,)
        if name != "/" and not entry.isdev() and all(_is_direct(folder, path) for path in paths):
            yield name, entry


def _is_intact(tar: tarfile.TarFile, entry: tarfile.TarInfo, folder: str, name: str) -> bool:
    parent, base = os.path.split(folder + name)
    if base.startswith(WHITEOUT):
        return base == OPAQUE or os.path.lexists(os.path.join(parent, base.removeprefix(WHITEOUT)))
    try:
        info = os.lstat(folder + name)
        if entry.isreg():
            return stat.S_ISREG(info.st_mode) and info.st_size == entry.size and _is_equal(tar, entry, folder + name)
        if entry.issym():
            return os.readlink(folder + name) == entry.linkname
        return not entry.islnk() or os.path.samestat(info, os.lstat(folder + _name(entry.linkname)))
    except OSError:
        return False


def _is_equal(tar: tarfile.TarFile, entry: tarfile.TarInfo, path: str) -> bool:
    with tarfile.ExFileObject(tar, entry) as expected, open(path, "rb") as actual:
        return all(block == actual.read(len(block)) for block in iter(partial(expected.read, BLOCK), b""))


def _restore(tar: tarfile.TarFile, entry: tarfile.TarInfo, folder: str, name: str) -> None:
    path = folder + name
    parent, base = os.path.split(path)
    if base.startswith(WHITEOUT):
        os.mknod(os.path.join(parent, base.removeprefix(WHITEOUT)), stat.S_IFCHR, 0)
    elif entry.isreg():
        finish = partial(_set_attributes, entry)
        with tarfile.ExFileObject(tar, entry) as source, new_file(path, entry.mode, finish=finish) as target:
            shutil.copyfileobj(source, target, BLOCK)
    elif entry.isdir():
        os.makedirs(path, exist_ok=True)
        _set_attributes(entry, path)
        os.chmod(path, entry.mode)
    else:
        _restore_link(entry, folder, path)


def _restore_link(entry: tarfile.TarInfo, folder: str, path: str) -> None:
    if os.path.lexists(path):
        os.unlink(path)
    if entry.issym():
        os.symlink(entry.linkname, path)
    else:
        os.link(folder + _name(entry.linkname), path, follow_symlinks=False)


def _set_attributes(entry: tarfile.TarInfo, path: str) -> None:
    """The owner comes first, because changing it removes file capabilities, which CoreDNS needs."""
    os.chown(path, entry.uid, entry.gid)
    for key, value in entry.pax_headers.items():
        # Like containerd, this does not let an image set the attributes that control overlayfs.
        if key.startswith(XATTR) and not key.startswith(f"{XATTR}trusted."):
            os.setxattr(path, key.removeprefix(XATTR), value.encode("utf-8", "surrogateescape"))
    os.utime(path, (entry.mtime, entry.mtime))
