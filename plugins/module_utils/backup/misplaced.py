# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find and delete control plane PKI archives that earlier versions copied to external etcd hosts."""

from __future__ import annotations

import contextlib
import hashlib
import os
from collections.abc import Collection

from ..errors import CommandError
from ..host.host import Host
from .config import BackupConfig
from .destinations import PART
from .manifest import ARCHIVE, ENCRYPTED, MANIFEST, PKI, parse_name

RECEIVED = "/var/lib/etcd-backup/sets"


def _is_pki_file(name: str) -> bool:
    parsed = parse_name(name)
    return parsed is not None and parsed.kind == PKI


def _archives(host: Host, directory: str) -> list[str]:
    names = [name for name in host.names(directory) if _is_pki_file(name) and name.endswith((ARCHIVE, ENCRYPTED))]
    return [f"{directory}/{name}" for name in names]


def _sha256(host: Host, path: str) -> str:
    content = host.read_bytes(path)
    return hashlib.sha256(content).hexdigest() if content else ""


def _manifest_of(path: str) -> str:
    return path.removesuffix(ENCRYPTED).removesuffix(ARCHIVE) + MANIFEST


def held_archives(host: Host, config: BackupConfig) -> list[str]:
    """The SHA-256 of each complete PKI backup on a control plane, whether its own or a copy."""
    if config.kind != PKI:
        return []
    paths = [*_archives(host, config.directory), *_archives(host, RECEIVED)]
    return sorted({_sha256(host, path) for path in paths if host.exists(_manifest_of(path))} - {""})


def misplaced_archives(host: Host, config: BackupConfig) -> list[str]:
    """The paths of control plane PKI archives on this etcd host."""
    return [] if config.kind == PKI else _archives(host, RECEIVED)


def purge(host: Host, config: BackupConfig, held: Collection[str], *, check_mode: bool) -> tuple[list[str], list[str]]:
    """Delete archives that also exist, identically, on a control plane. Return the deleted and the kept paths."""
    if config.kind == PKI:
        return [], []
    kept = [path for path in misplaced_archives(host, config) if _sha256(host, path) not in held]
    needed = {*kept, *map(_manifest_of, kept)}
    paths = [f"{RECEIVED}/{name}" for name in host.names(RECEIVED) if _is_pki_file(name.removeprefix(PART))]
    deleted = [path for path in paths if path not in needed]
    for path in () if check_mode else deleted:
        try:
            with contextlib.suppress(FileNotFoundError):
                os.unlink(host.real(path))
        except OSError as exc:
            raise CommandError(
                "A control plane node's PKI archive cannot be deleted from this etcd machine",
                where=path,
                found=str(exc),
                next_step="Delete it manually. A control plane node has a copy",
            ) from exc
    return deleted, kept
