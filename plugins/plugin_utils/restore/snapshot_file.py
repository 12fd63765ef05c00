# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Verify and describe a snapshot on the controller, which has no etcdutl. Nothing is unpacked or written."""

from __future__ import annotations

import os
from dataclasses import asdict, dataclass
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.manifest import (
    DB,
    ETCD,
    MANIFEST,
    BackupManifest,
    parse_manifest,
    parse_name,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.credentials import temporary_admin_group
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.host import open_database, snapshot_cas
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_facts import CONTROLLER, RestoreHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot.directory import SnapshotStore
from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot.file import SnapshotContents, find_defect

# The first bytes of each format. Backups are never compressed, but a user's own scripts may have done that.
COMPRESSED = {
    b"\x1f\x8b": "gzip",
    b"\xfd7zXZ\x00": "xz",
    b"\x28\xb5\x2f\xfd": "zstd",
    b"BZh": "bzip2",
    b"PK\x03\x04": "zip",
}


@dataclass(frozen=True)
class SnapshotFile:
    """The fields are those of the `snapshot` result of etcd_restore."""

    path: str
    sha256: str
    size: int
    revision: int
    total_keys: int  # 0 without a manifest
    taken: float  # from the file name; otherwise when the file was last changed
    version: str
    authorities: list[str]
    encryption_keys: dict[str, int]
    admin_group: str


def _manifest(snapshot: Path) -> BackupManifest | None:
    """A snapshot has its own checksum, so a missing or damaged manifest must not prevent a restore."""
    try:
        text = snapshot.with_suffix(MANIFEST).read_text(encoding="utf-8", errors="replace")
        manifest = parse_manifest(text, f"{snapshot.parent}/")
    except (OSError, KubeadmError):
        return None
    return manifest if manifest.snapshot == snapshot.name else None


def _defect(snapshot: Path, contents: SnapshotContents, manifest: BackupManifest | None) -> str:
    defect, name = find_defect(contents), parse_name(snapshot.name)
    if defect and name and name.kind == ETCD and snapshot.suffix != DB:
        return f"it is another file of the backup set: the snapshot is {name.stem}{DB}"
    for magic, compression in COMPRESSED.items():
        if contents.head.startswith(magic):
            return f"it is compressed with {compression}: unpack it first"
    if not defect and manifest and manifest.files[snapshot.name].sha256 != contents.sha256:
        return f"its SHA-256 is not the one in {snapshot.with_suffix(MANIFEST).name}: download both files again"
    return defect


def read_snapshot_file(path: str) -> SnapshotFile:
    """Raises RefusedError unless the file is a complete snapshot that matches the manifest next to it, if any."""
    snapshot = Path(path)
    contents = SnapshotStore(str(snapshot.parent)).read(path)
    manifest, name = _manifest(snapshot), parse_name(snapshot.name)
    if defect := _defect(snapshot, contents, manifest):
        raise RefusedError(
            "This is not a complete etcd snapshot", where=path, found=defect, next_step="Use another snapshot"
        )
    with open_database(path) as database:
        return SnapshotFile(
            path=path,
            sha256=contents.sha256,
            size=contents.size,
            revision=database.revision(),
            total_keys=manifest.total_keys if manifest else 0,
            taken=name.taken if name else snapshot.stat().st_mtime,
            version=database.storage_version(),
            authorities=snapshot_cas(path),
            encryption_keys=database.encryption_keys(),
            admin_group=temporary_admin_group(database),
        )


def examine_controller(path: str) -> RestoreHost:
    """The controller as a possible source of the snapshot. Like a host, it has either the file or an error."""
    try:
        snapshot = read_snapshot_file(os.path.abspath(os.path.expanduser(path)))
    except KubeadmError as exc:
        return RestoreHost(CONTROLLER, reachable=True, error=exc.found)
    return RestoreHost(CONTROLLER, reachable=True, snapshot=asdict(snapshot))
