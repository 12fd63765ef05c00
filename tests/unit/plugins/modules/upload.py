# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What Ansible really sends to a host for a call of node_info."""

from __future__ import annotations

import zlib
from pathlib import Path

from tests.ansible_run import PlayRun, run_tasks

KIB = 1024
# The login and the framing of the packets, as `ssh -v` counts them.
SSH_OVERHEAD = 4 * KIB


def run_node_info(folder: Path, **options: object) -> PlayRun:
    run = run_tasks(folder, "far", [{"quorum.kubeadm.node_info": options}])
    assert run.results[0]["node"]["hostname"], run.results[0]
    return run


def compressed_size(run: PlayRun) -> int:
    """OpenSSH compresses with zlib at level 6, and flushes after each packet."""
    stream, sent = zlib.compressobj(6), run.sent.encode()
    packets = (sent[start : start + 32 * KIB] for start in range(0, len(sent), 32 * KIB))
    return SSH_OVERHEAD + sum(len(stream.compress(packet) + stream.flush(zlib.Z_PARTIAL_FLUSH)) for packet in packets)
