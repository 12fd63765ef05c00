# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The host on which etcd is restored: its data directory, its binaries, and which cluster it belongs to."""

from __future__ import annotations

import glob
import mmap
import os
import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import asdict
from typing import Any

from ..certificates.inventory import (
    API_ETCD_CLIENT,
    CA,
    FORMER_CAS,
    KUBELET_PORT,
    ROTATION_RECORD,
    certificate_locations,
)
from ..common import pem
from ..common.background import in_background
from ..common.machine_roles import CONTROL_PLANE, ETCD
from ..common.paths import LEAK_RECORD
from ..common.x509 import expiry_of
from ..common.yaml_source import load_yaml
from ..errors import KubeadmError
from ..etcd.client import EtcdApi
from ..etcd.service import accepts_connections
from ..host.file_cache import json_object
from ..host.file_specs import check_path
from ..host.host import Host
from ..host.key_report import report_keys
from ..host.operations import read_unfinished
from ..host.second_manifests import report_second_manifests
from ..host.stopped_pods import RESTART, read_stopped_pods
from ..kubeadm.config import ENCRYPTION_CONFIG
from ..kubeadm.mounted_files import flag_file
from ..kubeadm.static_pod_host import StaticPodHost
from ..kubeadm.static_pods import API
from ..kubeadm.static_pods_hold import read_status
from ..snapshot import isolated_etcd
from ..snapshot.cluster_ca import cluster_ca_fingerprints, fingerprint, fingerprints
from ..snapshot.compressibility import is_compressible
from ..snapshot.directory import SnapshotStore
from ..snapshot.etcdutl import SnapshotTools
from ..snapshot.run import SnapshotIo
from .credentials import temporary_admin_group
from .data_dir import DataDir
from .data_dir_run import RestoreIo, examine
from .database import EtcdDatabase
from .keys import EncryptionFile, HostKeys
from .revisions import dated_token

CLUSTER_CA, ETCD_UNIT = "/etc/kubernetes/pki/ca.crt", "/etc/systemd/system/etcd.service"
RETIRED_KEYS = f"{os.path.dirname(ENCRYPTION_CONFIG)}/retired-*.yaml"
MAX_CONNECTIONS = 16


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
        snapshot_of=isolated_etcd.snapshot_of,
        new_token=lambda: dated_token(time.time(), os.urandom(8).hex()),
        snapshot_cas=snapshot_cas,
    )


def cluster_facts(host: Host | None = None) -> dict[str, Any]:
    """The fingerprints of the cluster's CAs on this host, and whether etcd runs here as a service."""
    host = host or Host()
    bundle, former = (host.read_bytes(path) or b"" for path in (CLUSTER_CA, FORMER_CAS))
    is_rotating = host.exists(ROTATION_RECORD)
    return {
        "ca": fingerprint(bundle),
        # At other times a second certificate can be a company's root, which other clusters share.
        "other_cas": [*(fingerprints(bundle)[1:] if is_rotating else []), *fingerprints(former)],
        "rotated": is_rotating or host.exists(FORMER_CAS),
        "service": host.exists(ETCD_UNIT),
    }


def expired_certificates(host: Host, now: float) -> list[str]:
    """The names of those that etcd or the API server cannot work without."""
    locations = [location for location in certificate_locations((CONTROL_PLANE, ETCD)) if location.port != KUBELET_PORT]
    needed = [location for location in locations if location.kind == CA or location.port or location == API_ETCD_CLIENT]
    texts = {location.name: host.read_text(location.path) or "" for location in needed if location.path}
    return [name for name, text in texts.items() if _has_expired(text, now)]


def _has_expired(text: str, now: float) -> bool:
    try:
        return any(expiry_of(block) <= now for block in pem.certificates(text)[:1])
    except (KubeadmError, ValueError):
        return False


@contextmanager
def open_database(path: str) -> Iterator[EtcdDatabase]:
    """Takes no lock, so etcd may be running on the file."""
    with open(path, "rb") as stream:
        yield EtcdDatabase(lambda offset, size: os.pread(stream.fileno(), size, offset), path)


def member_revision(data: DataDir) -> int:
    """The newest revision on this member's disk, whether or not it is running. 0 if there is none to read."""
    try:
        with open_database(f"{data.member_dir}/snap/db") as database:
            return database.revision()
    except (OSError, KubeadmError):
        return 0


def _key_file(path: str) -> EncryptionFile | None:
    try:
        with open(path, encoding="utf-8") as stream:
            return EncryptionFile.from_document(path, load_yaml(stream.read()))
    except (OSError, ValueError):
        return None


def read_host_keys(api_manifest: str, retired: str = RETIRED_KEYS) -> HostKeys:
    """The keys of this API server, and those that rotations have retired on this host."""
    path = flag_file(api_manifest, "encryption-provider-config")
    files = (_key_file(name) for name in sorted(glob.glob(retired)))
    return HostKeys(_key_file(path) if path else EncryptionFile(""), tuple(file for file in files if file))


def _answering(urls: Sequence[str]) -> list[str]:
    with ThreadPoolExecutor(max_workers=MAX_CONNECTIONS) as pool:
        return [url for url, accepts in zip(urls, pool.map(accepts_connections, urls)) if accepts]


def examine_host(io: RestoreIo, params: Mapping[str, Any]) -> dict[str, Any]:
    """The result of etcd_restore with `state: examined`."""
    answering = in_background(lambda: _answering(params["others"]))
    result, pods = examine(io, params), read_status(StaticPodHost())
    if result["snapshot"]:
        with open_database(params["snapshot"]) as database:
            result["snapshot"]["encryption_keys"] = database.encryption_keys()
            result["snapshot"]["admin_group"] = temporary_admin_group(database)
        result["snapshot"]["compressible"] = is_compressible(params["snapshot"])
    return {
        **result,
        **cluster_facts(),
        "expired": expired_certificates(Host(), time.time()),
        "leak_group": json_object(Host().read_text(LEAK_RECORD) or "").get("group", ""),
        "answering": answering.result(),
        "pods": pods.facts(),
        **report_second_manifests(Host()),
        **report_keys(Host()),
        "restart_interrupted": read_stopped_pods(Host(), read_unfinished(Host())).cause == RESTART,
        "encryption": asdict(read_host_keys({**pods.saved_manifests, **pods.manifests}.get(API, ""))),
        "revision": member_revision(io.data),
        "clock": time.time(),
        "unfinished": sorted(read_unfinished(Host())),
    }
