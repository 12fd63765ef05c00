# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A lock file on a host, used while no API server is available to store the run lock's Lease."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from ..common.next_steps import OR, NextStep, Wait
from ..host.atomic_write import write_file
from ..host.lock import operation
from . import lock as run_lock
from .lock import LockHolder

LOCK_FILE = "/run/quorum-kubeadm/run.json"
WAIT_SECONDS = 3.0
RECORDED = ("run", "playbook", "place", "cluster")


def _read(path: str) -> dict[str, Any] | None:
    try:
        with open(path, encoding="utf-8") as stream:
            lock_file = json.load(stream)
    except (OSError, ValueError):
        return None
    return lock_file if isinstance(lock_file, dict) else None


def read_holder(run: Mapping[str, Any], now: float, path: str = LOCK_FILE) -> LockHolder | None:
    """Return the other run that has locked this host, if any."""
    return run_lock.lock_file_holder(_read(path), run, now)


def _require_free(run: Mapping[str, Any], now: float, path: str) -> None:
    other = read_holder(run, now, path)
    if other:
        step = NextStep(Wait("the lock has expired"), OR, ". If that run has ended, delete this file on the host")
        raise run_lock.refused_error(other, path, step)


def lock_host(run: Mapping[str, Any], now: float, *, check_mode: bool, path: str = LOCK_FILE) -> None:
    """Lock the host for a run, which has RECORDED and `running`. Raises RefusedError when another run has locked it."""
    _require_free(run, now, path)
    if check_mode:
        return
    with operation(WAIT_SECONDS, f"{path}.lock"):
        _require_free(run, now, path)
        recorded = {key: run[key] for key in RECORDED}
        write_file(path, json.dumps({**recorded, "since": now, "until": now + run_lock.LOCK_FILE_SECONDS}))
