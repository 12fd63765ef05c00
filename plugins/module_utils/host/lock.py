# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Allow only one operation at a time on a host. An operation keeps running even if its controller dies."""

from __future__ import annotations

import fcntl
import os
from collections.abc import Iterator
from contextlib import contextmanager

from ..common import polling
from ..common.next_steps import NextStep, Rerun, Shell
from ..errors import RefusedError

LOCK = "/run/quorum-kubeadm/operation.lock"
PAUSE = 0.2


def _acquire(descriptor: int, seconds: float) -> bool:
    """Try to acquire the lock until the timeout. The kernel releases it when its last holder exits."""
    try:
        polling.retry(lambda: fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB), BlockingIOError, seconds, PAUSE)
    except BlockingIOError:
        return False
    return True


@contextmanager
def operation(seconds: float, path: str = LOCK) -> Iterator[int]:
    """Hold the host's lock and yield its file descriptor. A process that inherits it also holds the lock."""
    os.makedirs(os.path.dirname(path), mode=0o700, exist_ok=True)
    descriptor = os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
    try:
        if not _acquire(descriptor, seconds):
            raise RefusedError(
                "Another quorum.kubeadm operation is still running on this host",
                where=path,
                found=f"it did not finish within {seconds:.0f} s",
                next_step=NextStep(
                    "Check it with ", Shell("ps -ef | grep kubeadm"), ", and ", Rerun(), " when it has finished"
                ),
            )
        yield descriptor
    finally:
        os.close(descriptor)


def still_busy(seconds: float, path: str = LOCK) -> bool:
    """Wait for the running operation, if any. Returns True if it is still running after the timeout."""
    try:
        descriptor = os.open(path, os.O_RDWR | os.O_CLOEXEC)
    except OSError:
        return False
    try:
        return not _acquire(descriptor, seconds)
    finally:
        os.close(descriptor)
