# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups, restores, encryption keys, stopped pods and records after a power cut at any moment."""

from __future__ import annotations

import hashlib
from collections.abc import Callable
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.config import DestinationConfig
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.destinations import DirectoryDestination
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.files import CertificateFiles
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates import host as renewal
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import paths
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.host import archive_config
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import atomic_write
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.stopped_pods import record_hold
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import static_pod_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.power import record as power
from ansible_collections.quorum.kubeadm.plugins.module_utils.reconcile.host import writer
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.data_dir import DataDir
from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot.directory import SnapshotStore
from tests.unit.doubles.power_cuts import PowerCuts
from tests.unit.doubles.syncs import record_syncs
from tests.unit.plugins.module_utils.host.test_key_pairs import put


def test_simulation_loses_what_is_not_synced(tmp_path: Path) -> None:
    put(tmp_path, {"marker": "old"})

    def careless() -> None:
        (tmp_path / "marker").unlink()
        put(tmp_path, {"file": "new"})

    disks = PowerCuts(tmp_path, careless).after
    assert {(disk.read("marker"), disk.read("file")) for disk in disks} == {
        (marker, file) for marker in ("old", None) for file in ("", None)
    }


def save_snapshot(folder: Path, name: str, content: bytes) -> SnapshotStore:
    store = SnapshotStore(str(folder))
    with store.work_directory() as work:
        store.write(f"{work}/db", iter([content]))
        store.publish(f"{work}/db", str(folder / name))
    return store


def copy_backup(folder: Path, name: str, content: bytes) -> DirectoryDestination:
    source = folder.parents[1] / "source"
    source.write_bytes(content)
    destination = DirectoryDestination(DestinationConfig("disk", "directory", str(folder), mounted=False))
    destination.store(str(source), name, hashlib.sha256(content).hexdigest())
    return destination


Save = Callable[[Path, str, bytes], SnapshotStore | DirectoryDestination]


@pytest.mark.parametrize("save", [save_snapshot, copy_backup])
def test_first_backup_is_on_disk_with_its_directory(tmp_path: Path, save: Save) -> None:
    cuts = PowerCuts(tmp_path, lambda: save(tmp_path / "backups/etcd", "new.db", b"new"))
    assert {disk.read("backups/etcd/new.db") for disk in cuts.during} == {None, "new"}
    assert {disk.read("backups/etcd/new.db") for disk in cuts.after} == {"new"}


@pytest.mark.parametrize("save", [save_snapshot, copy_backup])
def test_retention_always_leaves_a_backup_and_no_manifest_without_data(tmp_path: Path, save: Save) -> None:
    folder = put(tmp_path / "backups/etcd", {"old.json": "old", "old.db": "old"})
    cuts = PowerCuts(folder, lambda: save(folder, "new.db", b"new").remove(["old.json", "old.db"]))
    assert {tuple(map(disk.read, ("old.json", "old.db", "new.db"))) for disk in cuts.during} == {
        ("old", "old", None),
        ("old", "old", "new"),
        (None, "old", "new"),
        (None, None, "new"),
    }


@pytest.mark.parametrize("save", [save_snapshot, copy_backup])
def test_large_backup_is_flushed_in_steps(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, save: Save) -> None:
    monkeypatch.setattr(atomic_write, "FLUSH_BYTES", 1000)
    synced = record_syncs(monkeypatch)
    save(tmp_path / "backups/etcd", "new.db", bytes(10_000))
    assert len([path for path in synced if path.name.endswith("db")]) >= 10


def test_restore_always_has_the_old_data_and_the_new_data_once_the_old_has_moved(tmp_path: Path) -> None:
    put(tmp_path, {"member/snap/db": "old"})
    data = DataDir(str(tmp_path))

    def restore() -> None:
        data.create_work_dir()
        put(Path(data.restored_dir), {"member/snap/db": "new"})
        data.mark_complete("record")
        data.activate("kept")

    cuts = PowerCuts(tmp_path, restore)
    restored = "member-restoring/restored/member"
    for disk in cuts.during:
        assert "old" in (disk.read("member/snap/db"), disk.read("kept/snap/db"))
        if disk.exists(f"{restored}/{paths.ETCD_RESTORED}") or not disk.exists("member"):
            assert (disk.read(f"{restored}/{paths.ETCD_RESTORED}"), disk.read(f"{restored}/snap/db")) == (
                "record",
                "new",
            )
    assert {(disk.read("member/snap/db"), disk.exists("member-restoring")) for disk in cuts.after} == {("new", False)}


def test_discarded_restore_never_looks_complete(tmp_path: Path) -> None:
    record, database = (f"member-restoring/restored/member/{name}" for name in (paths.ETCD_RESTORED, "snap/db"))
    put(tmp_path, {record: "record", database: "data"})
    cuts = PowerCuts(tmp_path, DataDir(str(tmp_path)).create_work_dir)
    assert (True, False) not in {(disk.exists(record), disk.exists(database)) for disk in cuts.during}


def test_retired_keys_are_on_disk_before_they_are_dropped(tmp_path: Path) -> None:
    put(tmp_path, {"config.yaml": "keys"})
    cuts = PowerCuts(tmp_path, lambda: archive_config(str(tmp_path / "config.yaml"), 0))
    assert {disk.read("retired-19700101T000000Z.yaml") for disk in cuts.after} == {"keys"}


ACTIVE, SAVED = (f"{folder[1:]}/etcd.yaml" for folder in (paths.STATIC_PODS, paths.STATIC_PODS_KEPT))


@pytest.fixture
def pods(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> static_pod_host.StaticPodHost:
    put(tmp_path, {ACTIVE: "old"})
    monkeypatch.setattr(static_pod_host, "MANIFESTS", f"{tmp_path}{paths.STATIC_PODS}")
    monkeypatch.setattr(static_pod_host, "SAVED_MANIFESTS", f"{tmp_path}{paths.STATIC_PODS_KEPT}")
    return static_pod_host.StaticPodHost()


@pytest.mark.parametrize("is_held", [False, True])
def test_stopped_pod_keeps_a_manifest_and_stays_stopped(
    tmp_path: Path, pods: static_pod_host.StaticPodHost, is_held: bool
) -> None:
    def stop() -> None:
        if is_held:
            record_hold(Host(str(tmp_path)), temporary=False)
        pods.save_manifest("etcd")

    cuts = PowerCuts(tmp_path, stop)
    assert all("old" in (disk.read(ACTIVE), disk.read(SAVED)) for disk in cuts.during)
    assert {(disk.exists(ACTIVE), disk.exists(paths.STATIC_PODS_HOLD[1:])) for disk in cuts.after} == {(False, is_held)}


def test_finished_restart_is_not_rolled_back_at_boot(tmp_path: Path, pods: static_pod_host.StaticPodHost) -> None:
    put(tmp_path, {SAVED: "older"})
    assert not any(disk.exists(SAVED) for disk in PowerCuts(tmp_path, pods.delete_saved).after)


def test_kubelet_conf_is_never_lost_when_it_is_moved(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    source = put(tmp_path, {"kubelet.conf": "old"}) / "kubelet.conf"
    monkeypatch.setattr(renewal, "BACKUP_DIR", str(tmp_path / "kept"))
    host = renewal.RenewalHost(renewal.RenewalSettings((), "192.0.2.1", []), 1.0)
    cuts = PowerCuts(tmp_path, lambda: host.move_away(str(source)))
    kept = f"kept/{Path(host.backups()[0]).name}{source}"
    assert all("old" in (disk.read("kubelet.conf"), disk.read(kept)) for disk in cuts.during)
    assert not any(disk.exists("kubelet.conf") for disk in cuts.after)


@pytest.mark.parametrize(
    ("path", "delete"),
    [
        (paths.MARKER, lambda host: KubeadmHost().remove(host.real(paths.MARKER))),
        (paths.CA_ROTATION, lambda host: CertificateFiles(host, ()).forget()),
        (paths.POWER_RECORD, power.delete_record),
        (paths.RESTORE_RECORD, lambda host: writer(host, check_mode=False)(paths.RESTORE_RECORD, None)),
        (f"{paths.RESTORE_COPIES}/pki", lambda host: writer(host, check_mode=False)(paths.RESTORE_COPIES, None)),
    ],
)
def test_deleted_record_does_not_return(tmp_path: Path, path: str, delete: Callable[[Host], None]) -> None:
    put(tmp_path, {path[1:]: "{}"})
    cuts = PowerCuts(tmp_path, lambda: delete(Host(str(tmp_path))))
    assert not any(disk.exists(path[1:]) for disk in cuts.after)


@pytest.mark.parametrize(
    ("path", "write"),
    [
        (paths.MARKER, lambda host: KubeadmHost().write(host.real(paths.MARKER), "{}", 0o600)),
        (paths.LEAK_RECORD, lambda host: CertificateFiles(host, ()).write_leak_group("group")),
        (paths.POWER_RECORD, lambda host: power.write_record(host, power.PowerRecord())),
        (paths.RESTORE_RECORD, lambda host: writer(host, check_mode=False)(paths.RESTORE_RECORD, "{}")),
    ],
)
def test_record_is_on_disk_with_its_directory(tmp_path: Path, path: str, write: Callable[[Host], None]) -> None:
    cuts = PowerCuts(tmp_path, lambda: write(Host(str(tmp_path))))
    assert all(disk.read(path[1:]) for disk in cuts.after)
