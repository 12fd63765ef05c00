# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A per-user, per-cluster flock on the controller. It needs no API and is released when its process exits.

The directory holds one file per cluster, and a `place` file with the directory's random ID. A run with that ID has
ended unless it holds one of the flocks.
"""

from __future__ import annotations

import fcntl
import hashlib
import json
import os
import secrets
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.lock import LockHolder


@contextmanager
def _exclusive(directory: str) -> Iterator[None]:
    """Make locking a file and writing its holder atomic, so that readers always find the holder."""
    os.makedirs(directory, mode=0o700, exist_ok=True)
    descriptor = os.open(directory, os.O_RDONLY | os.O_CLOEXEC)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)


def _open(directory: str, cluster: str) -> int:
    name = hashlib.sha256(cluster.encode()).hexdigest()[:16]
    return os.open(os.path.join(directory, f"{name}.lock"), os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)


def _try_lock(descriptor: int) -> bool:
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def _read_file(descriptor: int) -> LockHolder:
    holder = json.loads(os.pread(descriptor, 4096, 0) or b"{}")
    return LockHolder(holder.get("run", "unknown"), holder.get("playbook", ""), holder.get("since", "unknown"))


def acquire(directory: str, cluster: str, holder: Mapping[str, Any]) -> int | LockHolder:
    """Lock the cluster until the returned descriptor is closed, or return the run that holds the lock."""
    with _exclusive(directory):
        descriptor = _open(directory, cluster)
        if not _try_lock(descriptor):
            other = _read_file(descriptor)
            os.close(descriptor)
            return other
        os.ftruncate(descriptor, 0)
        os.pwrite(descriptor, json.dumps(holder).encode(), 0)
        return descriptor


def read_holder(directory: str, cluster: str) -> LockHolder | None:
    """The run that has locked the cluster."""
    if not os.path.isdir(directory):
        return None
    with _exclusive(directory):
        return _holder(_open(directory, cluster))


def running(directory: str) -> list[str]:
    """The runs that have locked any cluster."""
    with _exclusive(directory):
        holders = [_holder(os.open(path, os.O_RDWR | os.O_CLOEXEC)) for path in Path(directory).glob("*.lock")]
    return [holder.run for holder in holders if holder]


def _holder(descriptor: int) -> LockHolder | None:
    """Closes the descriptor."""
    try:
        return None if _try_lock(descriptor) else _read_file(descriptor)
    finally:
        os.close(descriptor)


def directory_id(directory: str) -> str:
    """The random ID of the directory, created on first use."""
    with _exclusive(directory):
        descriptor = os.open(os.path.join(directory, "place"), os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
        try:
            identity = os.pread(descriptor, 64, 0).decode()
            if not identity:
                identity = secrets.token_hex(8)
                os.pwrite(descriptor, identity.encode(), 0)
            return identity
        finally:
            os.close(descriptor)
