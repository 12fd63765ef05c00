# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The etcd_backup module states that do not take a backup. Each function returns the module result."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping, Sequence
from dataclasses import asdict
from typing import Any

from ..cluster import backup_encryption
from ..errors import InputError
from ..host.file_cache import json_object
from ..host.host import Host
from . import misplaced, peers
from .config import BackupConfig
from .coordination import BackupPeer, parse_peer
from .manifest import files_by_set, is_complete, parse_name
from .plan import LatestBackup
from .run import BackupIo, read_config, register_host, status_path, unregister_hosts
from .status import misplaced_text, parse_status

TIMER_LINK = "/etc/systemd/system/timers.target.wants/quorum-kubeadm-etcd-backup.timer"


def _identity(host: Host, config: BackupConfig) -> dict[str, Any] | None:
    return asdict(peers.identity(host, config)) if config.address else None


def _parse_identity(raw: Mapping[str, Any]) -> BackupPeer:
    peer = parse_peer(json.dumps(raw))
    if peer is None:
        raise InputError(
            "This is not the identity of a backup host",
            where="peers",
            found=f"an entry named {str(raw.get('name'))[:80]!r}",
            next_step="Pass `identity` as etcd_backup returned it on that host",
        )
    return peer


def registered(io: BackupIo, params: Mapping[str, Any], *, check_mode: bool) -> dict[str, Any]:
    if check_mode and not io.host.exists(params["config"]):
        return {"changed": False, "hosts": [], "identity": None, "archives": [], "misplaced": []}
    config = read_config(io.host, params["config"])
    # Refreshing the registration time in etcd is not reported as a change.
    changed = not check_mode and bool(config.address) and peers.start_pairing(io.host)
    return {
        "changed": changed,
        "hosts": [] if check_mode else register_host(io, config),
        "identity": None if check_mode else _identity(io.host, config),
        "archives": misplaced.held_archives(io.host, config),
        "misplaced": misplaced.misplaced_archives(io.host, config),
    }


def paired(io: BackupIo, params: Mapping[str, Any], *, check_mode: bool) -> dict[str, Any]:
    others = [_parse_identity(raw) for raw in params["peers"]]
    if check_mode or not io.host.exists(params["config"]):
        return {"changed": False, "identity": None}
    config = read_config(io.host, params["config"])
    changed = bool(config.address) and peers.pair(io.host, config, others, params["hosts"])
    return {"changed": changed, "identity": _identity(io.host, config)}


def unpaired(io: BackupIo, params: Mapping[str, Any], *, check_mode: bool) -> dict[str, Any]:
    names = params["hosts"]
    if check_mode or not io.host.exists(params["config"]):
        return {"changed": any(peer.name in names for peer in peers.read_paired(io.host))}
    changed = peers.unpair(io.host, names)
    unregister_hosts(read_config(io.host, params["config"]), names)
    return {"changed": changed}


def purged(io: BackupIo, params: Mapping[str, Any], *, check_mode: bool) -> dict[str, Any]:
    config = read_config(io.host, params["config"])
    deleted, kept = misplaced.purge(io.host, config, params["archives"], check_mode=check_mode)
    return {"changed": bool(deleted), "misplaced": kept}


def _timer_enabled_at(host: Host) -> float | None:
    """systemd creates this link when the timer is enabled. Unlike the unit's state, its time survives a reboot."""
    try:
        return os.lstat(host.real(TIMER_LINK)).st_mtime
    except OSError:
        return None


def _newest_stored(host: Host, config: BackupConfig, since: float) -> dict[str, Any] | None:
    """The newest complete set on this host. One from before `since` may belong to an earlier cluster of this name."""
    backups = [
        LatestBackup(name.stem, name.taken, by, name.revision)
        for directory, by in ((config.directory, config.host), (misplaced.RECEIVED, "another host"))
        for stem, files in files_by_set(host.names(directory), config.owner).items()
        if is_complete(files) and (name := parse_name(stem)) and name.kind == config.kind and name.taken >= since
    ]
    return asdict(max(backups, key=lambda backup: backup.at)) if backups else None


def queried(io: BackupIo, params: Mapping[str, Any], *, check_mode: bool) -> dict[str, Any]:  # noqa: ARG001 - as in STATES
    config = read_config(io.host, params["config"])
    exposed = (backup_encryption.configured(io.host.read_text(params["config"])) or {}).get("unencrypted", {})
    text = io.host.read_text(status_path(config))
    status = parse_status(text)
    return {
        "changed": False,
        "status": json_object(text) or None,
        "stored": _newest_stored(io.host, config, status.since) if status else None,
        "timer_enabled_at": _timer_enabled_at(io.host),
        "misplaced": misplaced.misplaced_archives(io.host, config),
        "unencrypted": [] if config.allow_unencrypted_pki else sorted(exposed.values()),
    }


def only_copies_warning(paths: Sequence[str]) -> str:
    return (
        f"Not deleted, because no control plane node in this run has a copy: {misplaced_text(paths)}. "
        "Next: Move these archives to a safe place, or delete them"
    )


STATES = {"registered": registered, "paired": paired, "unpaired": unpaired, "purged": purged, "queried": queried}
