# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One backup run on a host, from the timer or the backup_etcd playbook: coordinate, back up, write the status."""

from __future__ import annotations

import itertools
import os
import time
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, suppress
from dataclasses import dataclass, replace
from typing import Any

from ..common import polling
from ..common.next_steps import NextStep, Shell
from ..errors import CommandError, KubeadmError
from ..etcd.client import EtcdApi
from ..etcd.options import connector
from ..host.atomic_write import make_folders, write_file
from ..host.host import Host
from ..host.lock import operation
from ..snapshot.directory import SnapshotStore
from . import status as backup_status
from .config import CONFIG_PATH, BackupConfig, DestinationConfig, parse_config
from .coordination import BackupCoordinator, BackupPeer
from .create import (
    BackupSet,
    connect_any_member,
    copy_backup,
    create_backup,
    delete_old_backups,
    memory_directory,
    take_snapshot,
)
from .destinations import open_destination
from .peers import KEY, check_in, recipients, unlock
from .plan import FRESH, TAKE, BackupSchedule, LatestBackup, next_action
from .status import AHEAD, FAILED, SKIPPED, TAKEN, BackupResult, BackupStatus, next_status, parse_status

# Seconds between checks for this host's turn.
POLL_SECONDS = 20.0


@dataclass
class BackupIo:
    host: Host
    clock: Callable[[], float] = time.time
    sleep: Callable[[float], None] = time.sleep
    lock: Callable[[float], AbstractContextManager[Any]] = operation


def read_config(host: Host, path: str = CONFIG_PATH) -> BackupConfig:
    return parse_config(host.read_text(path), path)


def connect_etcd(config: BackupConfig) -> EtcdApi:
    return connect_any_member(config.endpoints, connector(config.snapshot_params()))


def run(io: BackupIo, config: BackupConfig, *, forced: bool = False) -> BackupStatus:
    """Run a backup and report errors in the status. `forced` takes one even if a fresh backup exists."""
    initial = BackupStatus(config.host, config.cluster, config.kind, io.clock(), FAILED, old_after=config.old_after)
    try:
        status = _run(io, config, initial, forced)
    except (KubeadmError, OSError) as exc:
        # OSError is caught too, so that verify reports a failing disk wherever the error occurs.
        status = replace(initial, error=str(exc))
    return write_status(io, config, replace(status, at=io.clock()))


def _run(io: BackupIo, config: BackupConfig, initial: BackupStatus, forced: bool) -> BackupStatus:
    coordinator = BackupCoordinator(connect_etcd(config), config)
    peers = check_in(io.host, coordinator, config, io.clock())
    if not wait_for_turn(io, config, coordinator, forced):
        return replace(initial, result=SKIPPED, newest=coordinator.last())
    try:
        with io.lock(float(config.wait_seconds)):
            return _back_up(io, config, coordinator, peers, initial)
    finally:
        coordinator.end_turn()


def wait_for_turn(io: BackupIo, config: BackupConfig, coordinator: BackupCoordinator, forced: bool) -> bool:
    """Wait for this host's turn. Return False if another host has already taken this round's backup."""
    schedule = BackupSchedule(0.0 if forced else config.interval, 0.0 if forced else config.leader_wait)
    started = io.clock()
    for _attempt in polling.attempts_with_pauses(itertools.repeat(POLL_SECONDS), io.sleep):
        waited = io.clock() - started
        status = coordinator.read_status()
        action = next_action(status, config.host, schedule, io.clock(), waited)
        if action == FRESH:
            return False
        if action == TAKE and coordinator.take_turn():
            return True
        if waited > config.leader_wait + config.wait_seconds:
            break
    raise CommandError(
        "Another host's backup is taking too long",
        where=status.holder,
        found=f"not finished after {waited:.0f} s",
        next_step=NextStep(
            f"Check its log on {status.holder}: ", Shell("journalctl -u quorum-kubeadm-etcd-backup", status.holder)
        ),
    )


def _back_up(
    io: BackupIo,
    config: BackupConfig,
    coordinator: BackupCoordinator,
    peers: list[BackupPeer],
    initial: BackupStatus,
) -> BackupStatus:
    started = io.clock()
    backup = create_backup(config, io.host, connect_etcd(config), started)
    manifest = backup.manifest
    latest = LatestBackup(backup.stem, manifest.seconds, config.host, manifest.revision)
    # The backup is already valid, so other hosts need not wait for its copies.
    coordinator.publish_latest(latest)
    delete_old_backups(config, backup.stem, io.clock())
    copies = copy_to_all(io, config, peers, backup)
    seconds = round(io.clock() - started, 1)
    result = BackupResult(
        backup.stem, manifest.seconds, manifest.revision, manifest.size, seconds, manifest.verified, tuple(copies)
    )
    return replace(initial, result=TAKEN, newest=latest, taken=result)


def destinations(config: BackupConfig, peers: list[BackupPeer], key: str) -> list[DestinationConfig]:
    """List the destinations, peers first because they are closest."""
    return [*(peer.destination(key) for peer in peers), *config.destinations]


def copy_to_all(
    io: BackupIo, config: BackupConfig, peers: list[BackupPeer], backup: BackupSet
) -> list[backup_status.CopyResult]:
    """Copy the backup to every destination. One failure does not stop the other copies."""
    key = io.host.read_text(KEY) or ""
    copies = []
    with SnapshotStore(config.directory).work_directory() as work, memory_directory(work) as memory:
        for settings in destinations(config, peers, key):
            try:
                destination = open_destination(settings, io.host, work, config, memory)
            except KubeadmError as exc:
                copies.append(backup_status.CopyResult(settings.name, str(exc)))
            else:
                copies.append(copy_backup(backup, destination, config, io.clock))
    return copies


def register_host(io: BackupIo, config: BackupConfig) -> list[str]:
    """Register this host in etcd and return the names of its peers. From then on, verify expects a backup."""
    if parse_status(io.host.read_text(status_path(config))) is None:
        now = io.clock()
        status = BackupStatus(config.host, config.cluster, config.kind, now, AHEAD, old_after=config.old_after)
        write_status(io, config, status)
    if not config.address:
        return []
    unlock(io.host)
    coordinator = BackupCoordinator(connect_etcd(config), config)
    return [peer.name for peer in check_in(io.host, coordinator, config, io.clock())]


def unregister_hosts(config: BackupConfig, names: Sequence[str]) -> None:
    """Delete the records of removed hosts from etcd, which stops copies from peers that still have them paired."""
    # The records expire anyway, so an unresponsive etcd must not block a node removal.
    with suppress(KubeadmError):
        BackupCoordinator(connect_etcd(config), config).unregister(names)


def plan_backup(io: BackupIo, config: BackupConfig) -> dict[str, Any]:
    """Describe a forced run without changing anything."""
    coordinator = BackupCoordinator(connect_etcd(config), config)
    peers = recipients(io.host, coordinator, config, io.clock())
    snapshot: dict[str, Any]
    snapshot = take_snapshot(config, io.host, check_mode=True) if config.snapshot else {"steps": [], "needed_bytes": 0}
    archive = [f"archive {', '.join(config.pki)}{' and encrypt it' if config.recipient else ''}"] if config.pki else []
    steps = [
        *snapshot["steps"],
        *archive,
        "write the manifest",
        *(f"copy it to {settings.name}, and read it back" for settings in destinations(config, peers, "")),
    ]
    return {"steps": steps, "needed_bytes": snapshot["needed_bytes"]}


def status_path(config: BackupConfig) -> str:
    return f"{config.state_dir}/{backup_status.FILE}"


def write_status(io: BackupIo, config: BackupConfig, status: BackupStatus) -> BackupStatus:
    """Write the status file for verify and the metrics file for node_exporter."""
    merged = next_status(parse_status(io.host.read_text(status_path(config))), status)
    _write(io.host.real(status_path(config)), merged.text(), 0o600)
    if config.metrics_dir:
        _write(io.host.real(f"{config.metrics_dir}/{backup_status.METRICS}"), backup_status.metrics(merged), 0o644)
    return merged


def _write(path: str, text: str, mode: int) -> None:
    try:
        make_folders(os.path.dirname(path))
        write_file(path, text, mode)
    except OSError as exc:
        raise CommandError(
            "The backup status cannot be written",
            where=path,
            found=str(exc),
            next_step="Check the free disk space",
        ) from exc


def problems(status: BackupStatus) -> list[str]:
    """Errors of this run, and of its copies."""
    copies = status.taken.copies if status.taken and status.result == TAKEN else ()
    return [*([status.error] if status.error else []), *(f"{one.name}: {one.error}" for one in copies if one.error)]
