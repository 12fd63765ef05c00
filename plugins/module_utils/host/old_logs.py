# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find and measure the logs on a host that nothing writes to any longer."""

from __future__ import annotations

import glob
import os
from collections.abc import Iterable
from contextlib import suppress

from ..common.light_repair import JOURNAL_MIB
from .host import Host

LOGS, JOURNALS = "/var/log", "/var/log/journal"
# The kubelet appends a time to a log when it rotates it, and no longer writes to that file.
ROTATED_LOGS = "/var/log/pods/*/*/*.log.*"
BLOCK_BYTES = 512


def is_on(path: str, mount: str) -> bool:
    try:
        return os.stat(path).st_dev == os.stat(mount).st_dev
    except OSError:
        return False


def rotated_logs(host: Host, mount: str) -> list[str]:
    """The real paths of those on this file system."""
    return _files(host, ROTATED_LOGS, mount)


def old_log_bytes(host: Host) -> int:
    """How much space repair_node can free on the file system of LOGS."""
    journals = _files(host, f"{JOURNALS}/*/*.journal*", LOGS)
    # journalctl deletes only archived files.
    archived = _size(path for path in journals if "@" in os.path.basename(path))
    excess = max(0, _size(journals) - (JOURNAL_MIB << 20))
    return _size(rotated_logs(host, LOGS)) + min(archived, excess)


def _files(host: Host, pattern: str, mount: str) -> list[str]:
    return [path for path in glob.glob(host.real(pattern)) if is_on(path, host.real(mount))]


def _size(paths: Iterable[str]) -> int:
    total = 0
    for path in paths:
        with suppress(OSError):
            total += os.lstat(path).st_blocks * BLOCK_BYTES
    return total
