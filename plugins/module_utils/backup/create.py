# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create one backup on a host: a verified snapshot, a PKI archive, the manifest, and copies at other destinations."""

from __future__ import annotations

import os
import shutil
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from ..common.next_steps import Manual, NextStep, Playbook
from ..common.times import format_time
from ..errors import CommandError, KubeadmError
from ..etcd.client import EtcdApi, member_id
from ..etcd.options import connector
from ..host.host import Host
from ..host.kubernetes import manifest_image, parse_version
from ..snapshot.directory import SnapshotStore
from ..snapshot.etcdutl import SnapshotTools
from ..snapshot.isolated_etcd import etcd_starter
from ..snapshot.run import SnapshotIo, choose_saver, save
from . import manifest as backup_set
from . import pki as backup_pki
from .config import BackupConfig
from .destinations import PART, Destination, private_file, sha256_of
from .manifest import BackupManifest, ManifestFile
from .plan import RetentionLimits, files_to_delete, manifest_last
from .status import CopyResult

MEMORY_DIR, PLAIN_PREFIX = "/run/quorum-kubeadm", "backup-pki-"
API_SERVER = "/etc/kubernetes/manifests/kube-apiserver.yaml"


@dataclass(frozen=True)
class BackupSet:
    """A complete backup in the host's local backup directory."""

    stem: str
    manifest: BackupManifest
    hashes: Mapping[str, str]  # file name to SHA-256


def take_snapshot(config: BackupConfig, host: Host, *, check_mode: bool = False) -> dict[str, Any]:
    """Take a snapshot as the etcd_snapshot module does. In check mode, only report what it would need."""
    params = config.snapshot_params()
    store = SnapshotStore(config.directory)
    tools = SnapshotTools(host, config.etcdctl, config.etcdutl, params["wait_seconds"])
    start = etcd_starter(host, params) if config.verify == "drill" else None
    return save(
        SnapshotIo(store, tools, connector(params), choose_saver(tools, store, params), start=start),
        params,
        check_mode=check_mode,
    )


def kube_version(host: Host, config: BackupConfig) -> str:
    """The version of this host's API server, falling back to the inventory's version."""
    image = manifest_image(host.read_text(API_SERVER) or "") or ""
    return parse_version(image.rpartition(":")[2]) or config.kube_version


@contextmanager
def memory_directory(work: str) -> Iterator[str]:
    """Yield an in-memory directory for unencrypted keys, or `work` on a system without /run."""
    if not os.path.isdir("/run"):
        yield work
        return
    os.makedirs(MEMORY_DIR, mode=0o700, exist_ok=True)
    # Delete the leftovers of interrupted runs. They cannot be in use, because this run holds the host lock.
    for name in os.listdir(MEMORY_DIR):
        if name.startswith(PLAIN_PREFIX):
            shutil.rmtree(os.path.join(MEMORY_DIR, name), ignore_errors=True)
    with tempfile.TemporaryDirectory(dir=MEMORY_DIR, prefix=PLAIN_PREFIX) as folder:
        yield folder


def archive_pki(config: BackupConfig, host: Host, stem: str, work: str) -> str:
    """Returns the name of the archive in `work`."""
    if not config.recipient:
        backup_pki.archive(config.pki, os.path.join(work, stem + backup_set.ARCHIVE))
        return stem + backup_set.ARCHIVE
    with memory_directory(work) as folder:
        plain = os.path.join(folder, "pki.tar.gz")
        backup_pki.archive(config.pki, plain)
        target = os.path.join(work, stem + backup_set.ENCRYPTED)
        backup_pki.encrypt(host, plain, config.recipient, target, folder)
    return stem + backup_set.ENCRYPTED


def create_backup(config: BackupConfig, host: Host, api: EtcdApi, now: float) -> BackupSet:
    """Create a backup set. It is complete once its manifest has its final name."""
    store = SnapshotStore(config.directory)
    snapshot: Mapping[str, Any] = {}
    if config.snapshot:
        snapshot = take_snapshot(config, host)
        stem = os.path.basename(snapshot["path"]).removesuffix(backup_set.DB)
    else:
        store.require_private()
        stem = backup_set.pki_stem(config.cluster, config.host, now)
    with store.work_directory() as work:
        names = [archive_pki(config, host, stem, work)] if config.pki else []
        files = {name: ManifestFile(os.path.getsize(f"{work}/{name}"), sha256_of(f"{work}/{name}")) for name in names}
        if snapshot:
            files[stem + backup_set.DB] = ManifestFile(snapshot["size_bytes"], snapshot["sha256"])
        manifest = _manifest(config, host, api, snapshot, files)
        text = manifest.text()
        path = private_file(f"{work}/{stem}{backup_set.MANIFEST}", text.encode())
        backup_set.parse_manifest(text, os.path.basename(path))
        for name in [*names, os.path.basename(path)]:
            store.publish(f"{work}/{name}", os.path.join(config.directory, name))
    own = os.path.join(config.directory, stem + backup_set.MANIFEST)
    hashes = {**{name: file.sha256 for name, file in files.items()}, os.path.basename(own): sha256_of(own)}
    return BackupSet(stem, manifest, hashes)


def _manifest(
    config: BackupConfig, host: Host, api: EtcdApi, snapshot: Mapping[str, Any], files: dict[str, ManifestFile]
) -> BackupManifest:
    status = api.status()
    name = backup_set.parse_name(next(iter(files)))
    return BackupManifest(
        kind=config.kind,
        cluster=config.cluster,
        cluster_id=member_id((status.get("header") or {}).get("cluster_id")),
        revision=int(snapshot.get("revision") or 0),
        total_keys=int(snapshot.get("total_keys") or 0),
        hash=str(snapshot.get("etcdutl_hash") or ""),
        taken_at=format_time(name.taken if name else 0.0),
        taken_by=config.host,
        etcd_version=str(status.get("version") or ""),
        kube_version=kube_version(host, config),
        files=files,
        size=int(snapshot.get("size_bytes") or 0),
        verified=config.verify if snapshot else "",
    )


def delete_old_backups(config: BackupConfig, stem: str, now: float) -> list[str]:
    store = SnapshotStore(config.directory)
    deleted = files_to_delete(store.names(), config.owner, stem, RetentionLimits(config.keep, config.max_age_days), now)
    store.remove(deleted)
    return deleted


def incomplete_copies(names: Sequence[str], owner: str) -> list[str]:
    """Files left by interrupted copies. None is still being written, because only one backup runs at a time."""
    temporary = [name for name in names if name.startswith(PART)]
    return [name for name in temporary if (path := backup_set.parse_name(name[len(PART) :])) and path.cluster == owner]


def copy_backup(
    backup: BackupSet, destination: Destination, config: BackupConfig, clock: Callable[[], float]
) -> CopyResult:
    """Copy a backup, manifest last. Old backups are deleted only after a successful copy."""
    started = clock()
    try:
        for name in manifest_last(backup.hashes):
            destination.store(os.path.join(config.directory, name), name, backup.hashes[name])
        limits, names = RetentionLimits(config.keep, config.max_age_days), destination.names()
        destination.remove(
            [
                *incomplete_copies(names, config.owner),
                *files_to_delete(names, config.owner, backup.stem, limits, clock()),
            ]
        )
    except KubeadmError as exc:
        return CopyResult(destination.settings.name, str(exc), round(clock() - started, 1))
    return CopyResult(destination.settings.name, "", round(clock() - started, 1))


def connect_any_member(endpoints: Sequence[str], connect: Callable[[str], EtcdApi]) -> EtcdApi:
    """Connect to the first member that serves a linearizable read, which requires quorum."""
    errors = []
    for url in endpoints:
        api = connect(url)
        try:
            api.read()
        except KubeadmError as exc:
            errors.append(f"{url}: {exc.found or exc.what}")
        else:
            return api
    raise CommandError(
        "No etcd member answers a linearizable read, so etcd has no majority",
        where=", ".join(endpoints),
        found="; ".join(errors),
        next_step=NextStep(Manual("Start the other members"), ". To see what is wrong: ", Playbook("verify")),
    )
