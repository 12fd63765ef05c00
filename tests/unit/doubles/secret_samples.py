# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Secrets as they appear in logs."""

from __future__ import annotations

import base64
import json
import random


def b64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def random_base64(size: int) -> str:
    return base64.b64encode(random.Random(size).randbytes(size)).decode()


KEY_LINES = [random_base64(192)[start : start + 64] for start in range(0, 256, 64)]
KEY = "\n".join(["-----BEGIN EC PRIVATE KEY-----", *KEY_LINES, "c2hvcnQ=", "-----END EC PRIVATE KEY-----"])


def probe_timeout(*command: str) -> list[str]:
    """What the kubelet and containerd log, and the event's message. The forms are those of Kubernetes 1.37."""
    listed, joined = json.dumps(command, separators=(",", ":")), " ".join(command)
    output = f"command timed out: {json.dumps(joined)} timed out after 1s"
    return [
        f'E0102 03:04:05.6 7 log.go:32] "ExecSync cmd from runtime service failed" containerID="c1" cmd={listed}',
        f'I0102 03:04:05.6 7 prober.go:120] "Probe failed" output={json.dumps(output)} pod="shop/db"',
        "level=debug msg=" + json.dumps(f'ExecSync for "c1" with command [{joined}] and timeout 1 (s)'),
        f"Liveness probe failed: {output}",
    ]


def hook_failure(*command: str) -> list[str]:
    """What the kubelet logs, and the container's status message."""
    listed, joined = json.dumps(command, separators=(",", ":")), " ".join(command)
    error = f"command '{joined}' exited with 1: refused"
    block = "".join(f"2023-11-14T22:12:20Z w1 kubelet[7]:         {line}\n" for line in error.split("\n"))
    return [
        f'"Exec lifecycle hook for Container in Pod failed" execCommand={listed} err={json.dumps(error)}',
        f'"PreStop hook failed" err=<\n{block}2023-11-14T22:12:20Z w1 kubelet[7]:  > pod="shop/db"',
        f'Exec lifecycle hook ([{joined}]) for Container "db" in Pod "db_shop(1)" failed - error: {error}',
    ]
