# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backup sets taken by earlier releases (tests/released) can be restored with all their objects."""

from __future__ import annotations

import hashlib
import lzma
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.manifest import (
    BackupManifest,
    ManifestFile,
    parse_manifest,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.pki_archive import (
    ENCRYPTION_CONFIG,
    KUBERNETES_DIR,
    check_archive,
    missing_files,
    read_archive,
    write_files,
)
from tests.backup_sets import defects
from tests.integration.etcd_cluster import EtcdCluster, Make
from tests.integration.servers import Cluster, Etcd, client_context, program, start_cluster
from tests.integration.support import ROOT, run_module

RELEASED = ROOT / "tests" / "released"


class BlankMachine(KubeadmHost):
    """A machine without a cluster, whose files live under one directory."""

    def __init__(self, root: Path) -> None:
        super().__init__()
        self.root = str(root)

    def read(self, path: str) -> str:
        return super().read(self.real(path))

    def write(self, path: str, text: str, mode: int) -> None:
        super().write(self.real(path), text, mode)


def unpack(source: Path, target: Path) -> BackupManifest:
    """Unpack the set as it was on its host, complete and undamaged."""
    shutil.copytree(source, target)
    (packed,) = target.glob("*.db.xz")
    packed.with_suffix("").write_bytes(lzma.decompress(packed.read_bytes()))
    packed.unlink()
    (path,) = target.glob("*.json")
    manifest = parse_manifest(path.read_text(), str(path))
    contents = {name: (target / name).read_bytes() for name in manifest.files}
    files = {name: ManifestFile(len(data), hashlib.sha256(data).hexdigest()) for name, data in contents.items()}
    assert not defects(manifest, files)
    return manifest


def restore_etcd(cluster: EtcdCluster, snapshot: Path, sha256: str) -> Etcd:
    """Start a new single-member etcd with the snapshot's data."""
    member = cluster.members["cp1"]
    cluster.stop()
    data = cluster.directory / "cp1"
    shutil.rmtree(data)
    data.mkdir()
    asked = {
        "data_dir": str(data),
        "minimum_free_bytes": 0,
        "etcd": str(program("etcd", "etcd")),
        "etcdutl": str(program("etcd", "etcdutl")),
        "snapshot": str(snapshot),
        "sha256": sha256,
        "name": "cp1",
        "initial_members": {"cp1": member.peer_url},
        "token": "t1",
    }
    for state in ("prepared", "activated"):
        done = run_module("etcd_restore", {"state": state, **asked})
        assert not done.get("failed"), done
    cluster.start("cp1")
    cluster.wait("cp1")
    assert member.server is not None
    return Etcd(member.server, cluster.authority.pair, cluster.client, member.peer_url, data)


def restore_pki(archive: Path, root: Path) -> Path:
    """Restore the cluster's keys to a fresh machine, under the returned directory."""
    host, files = BlankMachine(root), read_archive(str(archive))
    check_archive(files, host, str(archive))
    write_files(files, host, missing_files(files, host))
    return Path(host.real(KUBERNETES_DIR))


@pytest.fixture(params=sorted(path.name for path in RELEASED.glob("backup-*")))
def restored(request: pytest.FixtureRequest, make: Make, tmp_path: Path) -> Iterator[tuple[Cluster, Path]]:
    """An API server running on the restored data and keys, and the location of those keys."""
    taken = tmp_path / "set"
    manifest = unpack(RELEASED / request.param, taken)
    etcd = restore_etcd(make("cp1"), taken / manifest.snapshot, manifest.files[manifest.snapshot].sha256)
    kubernetes = restore_pki(taken / manifest.pki, tmp_path / "machine")
    keys = {
        "encryption-provider-config": kubernetes / ENCRYPTION_CONFIG,
        "service-account-key-file": kubernetes / "pki/sa.pub",
        "service-account-signing-key-file": kubernetes / "pki/sa.key",
    }
    cluster = start_cluster(tmp_path / "api", etcd, keys)
    try:
        cluster.server.wait(client_context(cluster.authority.pair, cluster.admin), "/readyz")
        yield cluster, kubernetes
    finally:
        cluster.server.stop()


def test_objects_of_a_released_backup_are_there(restored: tuple[Cluster, Path]) -> None:
    cluster, kubernetes = restored
    assert cluster.kubectl_json("get", "configmap", "before-replace")["data"] == {"a": "1"}
    trusted = cluster.kubectl_json("get", "configmap", "kube-root-ca.crt")["data"]["ca.crt"]
    assert trusted.strip() == (kubernetes / "pki/ca.crt").read_text().strip(), "snapshot and keys are of one cluster"
    # A new Secret is encrypted with the restored key, like the old cluster's Secrets.
    cluster.kubectl("create", "secret", "generic", "new", "--from-literal=a=1")
    assert cluster.kubectl_json("get", "secret", "new")["data"] == {"a": "MQ=="}
