# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the SSH session that this process runs in."""

from __future__ import annotations

import os
import re
from typing import NamedTuple

from .host import Host

_CONNECTION = re.compile(r"(?:^|\0)SSH_CONNECTION=([0-9a-fA-F.:]+)\S* \d+ \S+ (\d+)")


class SshSession(NamedTuple):
    client: str = ""
    port: int = 0  # on the server, after any NAT


def read_ssh_session(host: Host) -> SshSession:
    """Empty without SSH. sudo drops SSH_CONNECTION, so this also looks in the parent processes."""
    pid = os.getpid()
    while pid > 1:
        if match := _CONNECTION.search(host.read_text(f"/proc/{pid}/environ") or ""):
            return SshSession(match[1], int(match[2]))
        fields = (host.read_text(f"/proc/{pid}/stat") or "").rpartition(")")[2].split()
        pid = int(fields[1]) if len(fields) > 1 else 0
    return SshSession()
