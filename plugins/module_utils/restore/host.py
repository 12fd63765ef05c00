# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The host on which etcd is restored: its data directory, its programs, and which cluster it belongs to."""

from __future__ import annotations

import mmap
import os
import time
from typing import Any

from ..etcd.client import EtcdApi
from ..host.file_specs import check_path
from ..host.host import Host
from ..snapshot import isolated_etcd
from ..snapshot.cluster_ca import cluster_ca_fingerprints, fingerprint
from ..snapshot.directory import SnapshotStore
from ..snapshot.etcdutl import SnapshotTools
from ..snapshot.run import SnapshotIo
from .data_dir import DataDir
from .data_dir_run import RestoreIo
from .revisions import dated_token

CLUSTER_CA, ETCD_UNIT = "/etc/kubernetes/pki/ca.crt", "/etc/systemd/system/etcd.service"


def no_client(url: str) -> EtcdApi:
    """A restore reads a file and never connects to etcd."""
    raise AssertionError(f"a restore connects to {url}")


def no_save(url: str, path: str) -> None:
    """A restore never takes a snapshot from a member."""
    raise AssertionError(f"a restore takes a snapshot from {url} to {path}")


def snapshot_cas(path: str) -> list[str]:
    """Fingerprints of the cluster CAs that a snapshot contains."""
    with open(path, "rb") as stream, mmap.mmap(stream.fileno(), 0, access=mmap.ACCESS_READ) as content:
        return cluster_ca_fingerprints(content)


def restore_io(params: dict[str, Any]) -> RestoreIo:
    host, seconds = Host(), params["wait_seconds"]
    data = DataDir(check_path(params["data_dir"]))
    tools = SnapshotTools(host, "", check_path(params["etcdutl"]), seconds)
    return RestoreIo(
        data=data,
        snapshots=SnapshotIo(SnapshotStore(data.work_dir), tools, no_client, no_save),
        program=lambda folder: isolated_etcd.etcd_program(host, params["etcd"], params["ctr"], folder),
        apply_log=lambda program, folder: isolated_etcd.apply_log(host, program, folder, seconds),
        read_snapshot=isolated_etcd.snapshot_of,
        new_token=lambda: dated_token(time.time(), os.urandom(8).hex()),
        snapshot_cas=snapshot_cas,
    )


def cluster_facts(host: Host | None = None) -> dict[str, Any]:
    """The fingerprint of the cluster's CA on this host, and whether etcd runs here as a service."""
    host = host or Host()
    return {"ca": fingerprint((host.read_text(CLUSTER_CA) or "").encode()), "service": host.exists(ETCD_UNIT)}
