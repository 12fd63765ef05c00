# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of a run's lock. The lock process writes it, and every task reads it before it changes something.

The state is stored in Ansible's per-run temporary directory, which all workers share. If it exists, the run uses a
lock. This file does not import Ansible, because the lock process does not need it.
"""

from __future__ import annotations

import contextlib
import getpass
import hashlib
import json
import os
import secrets
import socket
import time
from collections.abc import Callable, Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.atomic_write import new_file
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock import lock as run_lock

STATE_FILE, LOCK_FILES_MARKER = "held.json", "claims"
# A task waits this long for the lock to be confirmed again, for example while the only control plane restarts.
WAIT_SECONDS, POLL_SECONDS = 60.0, 0.2
# This clock also runs while the controller is suspended. macOS lacks it, but its CLOCK_MONOTONIC does the same.
CLOCK = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC)


def now() -> float:
    """Read a monotonic clock that all processes on this machine share."""
    return time.clock_gettime(CLOCK)


def state_directory(local_tmp: str) -> str:
    """The state directory within the run's temporary directory."""
    return os.path.join(local_tmp, "quorum-kubeadm")


def write(directory: str, state: Mapping[str, Any]) -> None:
    """Replace the state atomically. Does nothing once the run has exited and its directory is gone."""
    path = os.path.join(directory, STATE_FILE)
    try:
        with new_file(path, sync=False) as stream:
            stream.write(json.dumps(state).encode())
    except FileNotFoundError:
        return


def read(directory: str) -> dict[str, Any] | None:
    """Read the state. Returns None if this run has no lock."""
    try:
        with open(os.path.join(directory, STATE_FILE), encoding="utf-8") as stream:
            state: dict[str, Any] = json.load(stream)
    except FileNotFoundError:
        return None
    return state


def note_lock_files(directory: str) -> None:
    """Tell the lock process that hosts are locked with files. The lock is then valid without the API."""
    with open(os.path.join(directory, LOCK_FILES_MARKER), "w", encoding="utf-8"):
        return


def has_lock_files(directory: str) -> bool:
    return os.path.exists(os.path.join(directory, LOCK_FILES_MARKER))


def forget_lock_files(directory: str) -> None:
    """Stop relying on the lock files, because the Lease has replaced them."""
    with contextlib.suppress(FileNotFoundError):
        os.unlink(os.path.join(directory, LOCK_FILES_MARKER))


def process_start_time(pid: int) -> str:
    """Return a process's start time, to detect PID reuse. Empty if it has exited or there is no /proc."""
    try:
        with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as stream:
            fields = stream.read().rpartition(")")[2].split()
    except OSError:
        return ""
    return "" if fields[0] in "ZX" else fields[19]


def is_alive(pid: int, started: str = "") -> bool:
    """Whether the process exists and, if `started` is given, is still the same one."""
    try:
        os.kill(pid, 0)
    except OSError:
        return False
    has_proc = bool(process_start_time(os.getpid()))
    return not has_proc or (process_start_time(pid) == started if started else bool(process_start_time(pid)))


def process_space() -> str:
    """Identify this boot and PID namespace, which stay the same if site renames the controller. "" if unknown."""
    try:
        with open("/proc/sys/kernel/random/boot_id", encoding="ascii") as stream:
            space = stream.read() + os.readlink("/proc/self/ns/pid")
    except OSError:
        return ""
    return hashlib.sha256(space.encode()).hexdigest()[:12]


def run_name(pid: int) -> str:
    """A unique name for a run of this user on this machine: user@controller:process:random-space."""
    return f"{getpass.getuser()}@{socket.gethostname()}:{pid}:{secrets.token_hex(4)}-{process_space()}"


def has_ended(run: str) -> bool:
    """Whether this run (see run_name) was on this machine and has ended."""
    rest, _colon, suffix = run.rpartition(":")
    user, _colon, process = rest.partition(":")
    space = suffix.partition("-")[2]
    here = user.rpartition("@")[2] == socket.gethostname() or bool(space and space == process_space())
    return here and process.isdigit() and not is_alive(int(process))


def require_held(
    directory: str, *, clock: Callable[[], float] = now, sleep: Callable[[float], None] = time.sleep
) -> dict[str, Any] | None:
    """The state, or None when this run uses no lock. Raises RefusedError when the lock is lost."""
    for _attempt in polling.attempts(WAIT_SECONDS, POLL_SECONDS, polling.Clock(clock, sleep)):
        state = read(directory)
        if state is None:
            return None
        if state["lost"]:
            raise run_lock.lost_error(state["cluster"], state["lost"])
        if not run_lock.is_stale(state, clock()):
            return state
        confirmed = f"it was confirmed {clock() - state['confirmed']:.0f} s ago"
        if not is_alive(state["pid"]):
            raise run_lock.lost_error(state["cluster"], f"{confirmed}, and the process that renews it has exited")
        cluster = state["cluster"]
    raise run_lock.lost_error(cluster, f"{confirmed}, and no API server renews it")
