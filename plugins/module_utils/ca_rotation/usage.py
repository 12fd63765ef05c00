# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the credentials that are in use on a host: the tokens of its pods, and the clients in its audit log."""

from __future__ import annotations

import glob
import gzip
import json
import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from datetime import timedelta
from typing import Any

from ..common.report_rows import names
from ..common.times import format_time, try_parse_time
from ..common.unchecked import mapping
from ..host.host import Host
from .probes import USER
from .tokens import token_part

PROJECTED = "/var/lib/kubelet/pods/*/volumes/kubernetes.io~projected/*/*"
MAX_TOKEN_BYTES = 16384
CREDENTIAL, CERTIFICATE = "authentication.kubernetes.io/credential-id", "X509SHA256="
STALE_TOKEN = "authentication.k8s.io/stale-token"  # noqa: S105 - an annotation, not a secret
POD_NAME = "authentication.kubernetes.io/pod-name"
# The API server calls a pod's token stale this long after it was issued, and notes the seconds since then.
STALE_AFTER, STALE_SECONDS = 3607, re.compile(r"seconds after warning threshold: (\d+)")
# What a request creates, by its resource and subresource.
CREDENTIAL_REQUESTS = {("serviceaccounts", "token"): "tokens", ("certificatesigningrequests", ""): "certificates"}


def pod_tokens(host: Host) -> dict[str, str]:
    """The ID of the key that signed a pod's mounted tokens, by NAMESPACE/POD."""
    found = {}
    for path in glob.glob(host.real(PROJECTED)):
        token = host.read_text(path[len(host.root) :], MAX_TOKEN_BYTES) or ""
        claims, key = mapping(token_part(token, 1).get("kubernetes.io")), token_part(token, 0).get("kid")
        if key and "pod" in claims:
            found[f"{claims.get('namespace')}/{mapping(claims['pod']).get('name')}"] = str(key)
    return found


def _events(path: str, since: float, words: Sequence[str]) -> Iterator[dict[str, Any]]:
    """The events that contain one of these words. Rotated files are called NAME-TIME.EXTENSION."""
    stem, extension = os.path.splitext(path)
    for name in (*sorted(glob.glob(f"{glob.escape(stem)}-*{extension}*")), path):
        # The API server may rotate or delete a file at any time, and its last line may be incomplete.
        with suppress(OSError, EOFError):
            if os.stat(name).st_mtime < since:
                continue
            with (gzip.open if name.endswith(".gz") else open)(name, "rt", encoding="utf-8", errors="replace") as lines:
                for line in lines:
                    if any(word in line for word in words):
                        with suppress(ValueError):
                            yield json.loads(line)


def audited_clients(host: Host, path: str, since: float) -> list[dict[str, str]]:
    """The last request of each client since a time. `certificate` is a fingerprint, or empty for a stale token."""
    start, clients = format_time(since).removesuffix("Z"), {}
    for event in _events(host.real(path), since, (CERTIFICATE, STALE_TOKEN)):
        user, time = mapping(event.get("user")), str(event.get("requestReceivedTimestamp") or "")
        credential = str(next(iter(mapping(user.get("extra")).get(CREDENTIAL) or ()), ""))
        certificate = credential.removeprefix(CERTIFICATE) if credential.startswith(CERTIFICATE) else ""
        is_relevant = certificate or STALE_TOKEN in mapping(event.get("annotations"))
        if is_relevant and time >= start and user.get("username") != USER:
            client = {"user": str(user.get("username")), "address": str((event.get("sourceIPs") or [""])[-1])}
            client |= {"certificate": certificate, "time": time, **({} if certificate else _stale_token(event))}
            clients[client["user"], client["address"], certificate or client["pod"]] = client
    return list(clients.values())


def _stale_token(event: dict[str, Any]) -> dict[str, str]:
    """The pod that has used a stale token, and when that was issued. Each is empty if the event does not say."""
    user, time = mapping(event.get("user")), try_parse_time(event.get("requestReceivedTimestamp"))
    pod = next(iter(mapping(user.get("extra")).get(POD_NAME) or ()), "")
    namespace = str(user.get("username")).removeprefix("system:serviceaccount:").partition(":")[0]
    stale = STALE_SECONDS.search(str(event["annotations"][STALE_TOKEN]))
    issued = format_time(time - timedelta(seconds=STALE_AFTER + int(stale[1]))) if time and stale else ""
    return {"pod": pod and f"{namespace}/{pod}", "issued": issued}


def requested_credentials(host: Host, path: str, since: float) -> list[str]:
    """One line for each client that has obtained tokens or requested certificates since a time."""
    start = format_time(since).removesuffix("Z")
    requests: dict[tuple[str, str], list[str]] = {}
    for event in _events(host.real(path), since, [f'"{resource}"' for resource, _subresource in CREDENTIAL_REQUESTS]):
        target = mapping(event.get("objectRef"))
        kind = CREDENTIAL_REQUESTS.get((target.get("resource", ""), target.get("subresource", "")))
        is_created = event.get("verb") == "create" and mapping(event.get("responseStatus")).get("code") == 201
        if kind and is_created and str(event.get("requestReceivedTimestamp")) >= start:
            client = f"{mapping(event.get('user')).get('username')} (from {(event.get('sourceIPs') or [''])[-1]})"
            name = "/".join(filter(None, (target.get("namespace"), target.get("name"))))
            requests.setdefault((client, kind), []).append(name or "a generated name")
    return [
        f"{client} requested {kind} ({len(targets)}): {names(sorted(set(targets)))}"
        for (client, kind), targets in sorted(requests.items())
    ]
