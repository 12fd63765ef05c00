# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of the images whose files are known to be complete on disk."""

from __future__ import annotations

import os
from dataclasses import dataclass

from ..host.file_cache import json_object, write_json
from ..host.host import Host

STATE = "/var/lib/quorum-kubeadm/synced-images.json"
BLOBS = "io.containerd.content.v1.content/blobs"
# A record notices later changes to this many of an image's largest files, which are its binaries.
WATCHED_FILES = 20
RECORDED_IMAGES = 200


@dataclass(frozen=True)
class UnpackedLayer:
    """An unpacked layer. chain: the name of its snapshot. digest: that of its archive."""

    chain: str
    digest: str
    folder: str

    @property
    def blob(self) -> str:
        """The archive's path. The folder is ROOT/PLUGIN/snapshots/NUMBER/fs."""
        return os.path.join(self.folder.rsplit("/", 4)[0], BLOBS, *self.digest.split(":"))


def _identity(path: str) -> list[int] | None:
    """Unlike the modification time, the change time does not come from the archive, so it differs for each copy."""
    try:
        info = os.lstat(path)
    except OSError:
        return None
    return [info.st_size, info.st_ctime_ns]


def _watched(layers: list[UnpackedLayer]) -> dict[str, list[int] | None]:
    walks = [step for layer in layers for step in os.walk(layer.folder)]
    paths = [f"{folder}/{name}" for folder, _folders, names in walks for name in names]
    files = {path: _identity(path) for path in paths}
    largest = sorted(files, key=lambda path: files[path] or [], reverse=True)[:WATCHED_FILES]
    return {path: files[path] for path in largest}


class ImageRecords:
    """The images that were intact, by digest, each with the identities of its largest files."""

    def __init__(self, host: Host, path: str = STATE) -> None:
        self.host = host
        self.path = path
        self.images = json_object(host.read_text(path))

    def has(self, digest: str) -> bool:
        files = self.images.get(digest)
        return isinstance(files, dict) and all(_identity(path) == known for path, known in files.items())

    def add(self, digest: str, layers: list[UnpackedLayer]) -> None:
        self.images.pop(digest, None)
        self.images[digest] = _watched(layers)
        write_json(self.host, self.path, dict(list(self.images.items())[-RECORDED_IMAGES:]))
