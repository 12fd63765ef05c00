# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cache of facts about files, valid while size, mtime and inode are unchanged."""

from __future__ import annotations

import hashlib
import json
import os
from typing import Any

from .atomic_write import make_folders, new_file, sync_files
from .host import Host

BLOCK = 1024 * 1024


def json_object(text: str | None) -> dict[str, Any]:
    """Parse a JSON object; {} for anything else, so a damaged cache counts as empty."""
    try:
        value = json.loads(text or "{}")
    except ValueError:
        return {}
    return value if isinstance(value, dict) else {}


def file_sha256(path: str) -> str:
    digest = hashlib.sha256()
    with open(path, "rb", buffering=0) as stream:
        while block := stream.read(BLOCK):
            digest.update(block)
    return digest.hexdigest()


class FileCache:
    """Facts about files by path, in one JSON file on the host."""

    def __init__(self, host: Host, path: str) -> None:
        self.host = host
        self.path = path
        files = json_object(host.read_text(path)).get("files")
        self.files: dict[str, Any] = files if isinstance(files, dict) else {}
        self._saved = json.dumps(self.files, sort_keys=True)

    def get(self, path: str, key: str) -> Any:
        """The cached value, or None if there is none or the file has changed."""
        entry = self.files.get(path)
        if not isinstance(entry, dict) or entry.get("id") is None or entry["id"] != self.host.identity(path):
            return None
        return entry.get(key)

    def put(self, path: str, **facts: Any) -> None:
        """Store facts about the file. Facts from before its last change are dropped."""
        identity = self.host.identity(path)
        entry = self.files.get(path)
        old = entry if isinstance(entry, dict) and entry.get("id") == identity else {}
        self.files[path] = {**old, "id": identity, **facts}

    def sha256(self, path: str) -> str:
        """The file's checksum. It is computed only if the file has changed."""
        known = self.get(path, "sha256")
        if isinstance(known, str):
            return known
        computed = file_sha256(self.host.real(path))
        self.put(path, sha256=computed)
        return computed

    def save(self) -> None:
        """Write the cache if it has changed, dropping files that no longer exist.

        The files are synced first, because a power cut can lose their content but keep their size and mtime. So is the
        cache: its versions keep `site` from downgrading etcd and containerd.
        """
        files = {path: entry for path, entry in self.files.items() if self.host.identity(path)}
        if json.dumps(files, sort_keys=True) != self._saved:
            saved = json.loads(self._saved)
            hashed = [path for path, entry in files.items() if entry != saved.get(path) and "sha256" in entry]
            sync_files(os.path.realpath(self.host.real(path)) for path in hashed)
            write_json(self.host, self.path, {"files": files}, sync=True)


def write_json(host: Host, path: str, value: dict[str, Any], *, sync: bool = False) -> None:
    """Write a cache file. Errors are ignored, because the next run can compute the values again."""
    real = host.real(path)
    try:
        make_folders(os.path.dirname(real))
        with new_file(real, 0o644, sync=sync) as stream:
            stream.write(json.dumps(value).encode())
    except OSError:
        return
