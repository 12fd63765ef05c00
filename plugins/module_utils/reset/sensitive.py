# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The keys, credentials and cluster data that a reset leaves on a host, so that its report can list them."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ..common.paths import CA_ROTATION
from ..host.file_cache import json_object
from ..host.host import Host
from . import owned
from .services import BACKUP_CONFIG, RECEIVED_BACKUPS

BACKUP_DIRS = ("/var/backups/kubernetes", RECEIVED_BACKUPS, "/var/backups/etcd")
# Other backup directories, one per line. Only the backup configuration names them, and a reset deletes that.
NOTED_DIRS = "/var/lib/quorum-kubeadm/kept-backups"
METRICS_FILE = "quorum_kubeadm_etcd_backup.prom"
CONTENTS = (
    (".pki.tar.gz", "PKI archive", " with unencrypted CA keys"),
    (".pki.tar.gz.cms", "encrypted PKI archive", ""),
    (".db", "etcd snapshot", " with all Secrets"),
)
ETCD_DATA = "etcd data with all Secrets"


def _config(host: Host) -> Mapping[str, Any]:
    return json_object(host.read_text(BACKUP_CONFIG))


def _destinations(host: Host) -> list[Mapping[str, Any]]:
    return [entry for entry in _config(host).get("destinations") or () if isinstance(entry, Mapping)]


def _noted(host: Host) -> list[str]:
    return (host.read_text(NOTED_DIRS) or "").splitlines()


def _configured_dirs(host: Host) -> list[str]:
    paths = [entry.get("path") for entry in _destinations(host) if entry.get("type") == "directory"]
    return [path.rstrip("/") for path in (_config(host).get("directory"), *paths) if isinstance(path, str)]


def dirs_to_note(host: Host) -> tuple[str, ...]:
    """The new content of NOTED_DIRS; empty if it needs no update."""
    noted = _noted(host)
    missing = [path for path in _configured_dirs(host) if path not in (*BACKUP_DIRS, *noted)]
    return tuple(dict.fromkeys([*noted, *missing])) if missing else ()


def backup_metrics(host: Host) -> list[str]:
    directory = _config(host).get("metrics_dir")
    return [f"{directory}/{METRICS_FILE}"] if directory else []


def describe_backups(names: Iterable[str]) -> str:
    listed = list(names)
    counts = [(sum(name.endswith(suffix) for name in listed), noun, what) for suffix, noun, what in CONTENTS]
    parts = [f"{count} {noun}{'s' if count > 1 else ''}{what}" for count, noun, what in counts if count]
    return ", ".join(parts) or "backup files that may contain keys"


def backups(host: Host) -> list[str]:
    """Backups on this host, and the remote destinations that it has sent copies to."""
    directories = dict.fromkeys([*BACKUP_DIRS, *_noted(host), *_configured_dirs(host)])
    local = [f"{path}: {describe_backups(names)}" for path in directories if (names := host.names(path))]
    remote = [entry for entry in _destinations(host) if entry.get("type") != "directory"]
    return [*local, *(f"backup destination {entry.get('name')}: its copies are not deleted" for entry in remote)]


def unknown_files(host: Host) -> list[str]:
    """Unrecognized files in the Kubernetes and etcd directories. They may be keys or copies of data."""
    known = {*owned.TREES, *owned.CONFIGS, CA_ROTATION}
    paths = [path for name in host.names(owned.ETC) if (path := f"{owned.ETC}/{name}") not in known]
    found = [f"{path}: not from this collection, may contain credentials" for path in paths]
    return found + ([f"{owned.RESTORING}: {ETCD_DATA}"] if host.exists(owned.RESTORING) else [])


def runtime_logins(paths: Iterable[str]) -> list[str]:
    return [f"{path}: may contain a password; other software still uses containerd" for path in paths]
