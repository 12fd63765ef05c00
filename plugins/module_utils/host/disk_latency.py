# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure how long a disk takes to make a small write durable, which etcd does for every request."""

from __future__ import annotations

import os
import tempfile
import time
from collections.abc import Callable

WRITES = 100
# About the size of an entry in etcd's log.
ENTRY_BYTES = 2300
LIMIT_SECONDS = 1.0


def sync_milliseconds(directory: str, clock: Callable[[], float] = time.monotonic) -> float | None:
    """The 90th percentile of fdatasync in this directory or its nearest parent. None if it cannot be written to.

    The file has no name, so not even a killed process leaves it behind.
    """
    while not os.path.isdir(directory):
        directory = os.path.dirname(directory)
    durations: list[float] = []
    try:
        with tempfile.TemporaryFile(dir=directory, buffering=0) as log:
            # etcd also allocates its log in advance.
            os.posix_fallocate(log.fileno(), 0, WRITES * ENTRY_BYTES)
            while len(durations) < WRITES and sum(durations) < LIMIT_SECONDS:
                log.write(os.urandom(ENTRY_BYTES))
                started = clock()
                os.fdatasync(log.fileno())
                durations.append(clock() - started)
    except OSError:
        return None
    return round(1000 * sorted(durations)[len(durations) * 9 // 10], 1)
