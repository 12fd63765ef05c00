# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts that hold the same keys keep copies of each other's backups, over SFTP.

Only the controller pairs hosts: it distributes their addresses and public keys, and each host stores them in PAIRED. A
host's record in etcd shows that it is still active, but never makes it a peer.
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterable
from contextlib import AbstractContextManager
from dataclasses import asdict

from ..common.next_steps import OR, NextStep, SetVariable, Shell
from ..errors import CommandError
from ..host.atomic_write import write_file
from ..host.host import Host
from ..host.lock import operation
from .config import HOST_KEY, BackupConfig
from .coordination import USER, BackupCoordinator, BackupPeer, parse_peer

KEY = "/etc/quorum-kubeadm/etcd-backup-key"
# The etcd_backup role points sshd at this file with a drop-in.
AUTHORIZED_KEYS = "/etc/quorum-kubeadm/etcd-backup.keys"
# This file holds one JSON peer per line. It is missing on hosts configured by an earlier version.
PAIRED = "/etc/quorum-kubeadm/etcd-backup.peers"
LOCK, LOCK_SECONDS = "/run/quorum-kubeadm/backup-peers.lock", 60.0
SSHD = "/etc/ssh"
SSHD_KEY = re.compile(r"ssh_host_[a-z0-9]+_key\.pub", re.ASCII)


def own_key(host: Host) -> str:
    """Return the public key, generating the key pair if needed. The private key never leaves the host."""
    if not host.exists(KEY):
        argv = ["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "quorum-kubeadm", "-f", host.real(KEY)]
        result = host.run(argv)
        if result.code:
            raise CommandError(
                "ssh-keygen could not generate a key",
                where=KEY,
                found=f"exit status {result.code}: {result.text[-300:]}",
                next_step=NextStep(
                    "Install openssh-client",
                    OR,
                    ", or ",
                    SetVariable("etcd_backup_peers", False).saying("set `etcd_backup_peers: false`"),
                ),
            )
    return without_comment(host.read_text(KEY + ".pub") or "")


def without_comment(line: str) -> str:
    return " ".join(line.split()[:2])


def host_keys(host: Host) -> tuple[str, ...]:
    names = [name for name in host.names(SSHD) if SSHD_KEY.fullmatch(name)]
    keys = [without_comment(host.read_text(f"{SSHD}/{name}") or "") for name in names]
    return tuple(key for key in keys if HOST_KEY.fullmatch(key))


def unlock(host: Host) -> None:
    """Replace the locked password with one that never matches: without PAM, sshd refuses locked accounts."""
    lines = [line.split(":") for line in (host.read_text("/etc/shadow") or "").splitlines()]
    if any(words[0] == USER and words[1:2] and words[1].startswith("!") for words in lines):
        result = host.run(["usermod", "-p", "*", USER])
        if result.code:
            found = f"exit status {result.code}: {result.text[-300:]}"
            raise CommandError(
                "usermod could not unlock the account",
                where=USER,
                found=found,
                next_step=NextStep("Run it manually: ", Shell(f"usermod -p '*' {USER}")),
            )


def authorized_keys(peers: list[BackupPeer]) -> str:
    """The role's sshd configuration restricts these keys further."""
    return "".join(f"restrict {peer.key} quorum-kubeadm:{peer.name.replace(' ', '_')}\n" for peer in peers)


def identity(host: Host, config: BackupConfig, now: float = 0.0) -> BackupPeer:
    """This host's address and public keys, for its peers. Contains no secrets."""
    return BackupPeer(config.host, config.kind, config.address, config.ssh_port, own_key(host), host_keys(host), now)


def read_paired(host: Host) -> list[BackupPeer]:
    return list(filter(None, map(parse_peer, (host.read_text(PAIRED) or "").splitlines())))


def _locked(host: Host) -> AbstractContextManager[int]:
    """Lock the peer files, because several hosts can pair with this one concurrently, even while its timer runs."""
    return operation(LOCK_SECONDS, host.real(LOCK))


def _update(host: Host, path: str, text: str) -> bool:
    changed = host.read_text(path) != text
    if changed:
        write_file(host.real(path), text, 0o644)
    return changed


def _store(host: Host, peers: Iterable[BackupPeer]) -> bool:
    ordered = sorted(peers, key=lambda peer: peer.name)
    changed = _update(host, PAIRED, "".join(json.dumps(asdict(peer), sort_keys=True) + "\n" for peer in ordered))
    _update(host, AUTHORIZED_KEYS, authorized_keys(ordered))
    return changed


def start_pairing(host: Host) -> bool:
    """Revoke the keys that an earlier version authorized from etcd records. Return whether anything changed."""
    with _locked(host):
        return not host.exists(PAIRED) and _store(host, [])


def pair(host: Host, config: BackupConfig, peers: Iterable[BackupPeer], only: Collection[str] = ()) -> bool:
    """Add or replace peers of this host's kind. If `only` is not empty, unpair all hosts that are not in it.

    A host that still has the timer of an earlier version is left alone, because that timer manages the keys itself.
    """
    with _locked(host):
        if not host.exists(PAIRED):
            return False
        by_name = {peer.name: peer for peer in (*read_paired(host), *peers)}
        allowed = [peer for peer in by_name.values() if peer.kind == config.kind and peer.name != config.host]
        return _store(host, [peer for peer in allowed if not only or peer.name in only])


def unpair(host: Host, names: Collection[str]) -> bool:
    """Stop sending copies to these hosts, and revoke their keys."""
    with _locked(host):
        if host.exists(PAIRED):
            return _store(host, [peer for peer in read_paired(host) if peer.name not in names])
        lines = (host.read_text(AUTHORIZED_KEYS) or "").splitlines(keepends=True)
        staying = [line for line in lines if line.strip().rpartition(" quorum-kubeadm:")[2] not in names]
        return staying != lines and _update(host, AUTHORIZED_KEYS, "".join(staying))


def recipients(host: Host, coordinator: BackupCoordinator, config: BackupConfig, now: float) -> list[BackupPeer]:
    """The paired hosts that are still active. Their addresses and keys are never taken from etcd."""
    if not config.address:
        return []
    active = {peer.name for peer in coordinator.peers(now)}
    return [peer for peer in read_paired(host) if peer.name in active and peer.kind == config.kind]


def check_in(host: Host, coordinator: BackupCoordinator, config: BackupConfig, now: float) -> list[BackupPeer]:
    """Record in etcd that this host is active, and return the recipients of its copies."""
    if not config.address:
        return []
    coordinator.register(identity(host, config, now))
    peers = recipients(host, coordinator, config, now)
    with _locked(host):
        still_paired = read_paired(host)
        _update(host, AUTHORIZED_KEYS, authorized_keys([peer for peer in peers if peer in still_paired]))
    return peers
