# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the credentials that are in use on a host: the tokens of its pods, and the clients in its audit log."""

from __future__ import annotations

import glob
import gzip
import json
import os
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from ..common.times import format_time
from ..common.unchecked import mapping
from ..host.host import Host
from .probes import USER
from .tokens import token_part

PROJECTED = "/var/lib/kubelet/pods/*/volumes/kubernetes.io~projected/*/*"
MAX_TOKEN_BYTES = 16384
CREDENTIAL, CERTIFICATE = "authentication.kubernetes.io/credential-id", "X509SHA256="
STALE_TOKEN = "authentication.k8s.io/stale-token"  # noqa: S105 - an annotation, not a secret


def pod_tokens(host: Host) -> dict[str, str]:
    """The ID of the key that signed a pod's mounted tokens, by NAMESPACE/POD."""
    found = {}
    for path in glob.glob(host.real(PROJECTED)):
        token = host.read_text(path[len(host.root) :], MAX_TOKEN_BYTES) or ""
        claims, key = mapping(token_part(token, 1).get("kubernetes.io")), token_part(token, 0).get("kid")
        if key and "pod" in claims:
            found[f"{claims.get('namespace')}/{mapping(claims['pod']).get('name')}"] = str(key)
    return found


def _events(path: str, since: float) -> Iterator[dict[str, Any]]:
    """The events that name a client certificate or a stale token. Rotated files are called NAME-TIME.EXTENSION."""
    stem, extension = os.path.splitext(path)
    for name in (*sorted(glob.glob(f"{glob.escape(stem)}-*{extension}*")), path):
        # The API server may rotate or delete a file at any time, and its last line may be incomplete.
        with suppress(OSError, EOFError):
            if os.stat(name).st_mtime < since:
                continue
            with (gzip.open if name.endswith(".gz") else open)(name, "rt", encoding="utf-8", errors="replace") as lines:
                for line in lines:
                    if CERTIFICATE in line or STALE_TOKEN in line:
                        with suppress(ValueError):
                            yield json.loads(line)


def audited_clients(host: Host, path: str, since: float) -> list[dict[str, str]]:
    """The last request of each client since a time. `certificate` is a fingerprint, or empty for a stale token."""
    start, clients = format_time(since).removesuffix("Z"), {}
    for event in _events(host.real(path), since):
        user, time = mapping(event.get("user")), str(event.get("requestReceivedTimestamp") or "")
        credential = str(next(iter(mapping(user.get("extra")).get(CREDENTIAL) or ()), ""))
        certificate = credential.removeprefix(CERTIFICATE) if credential.startswith(CERTIFICATE) else ""
        is_relevant = certificate or STALE_TOKEN in mapping(event.get("annotations"))
        if is_relevant and time >= start and user.get("username") != USER:
            client = {"user": str(user.get("username")), "address": str((event.get("sourceIPs") or [""])[-1])}
            clients[client["user"], client["address"], certificate] = {
                **client,
                "certificate": certificate,
                "time": time,
            }
    return list(clients.values())
