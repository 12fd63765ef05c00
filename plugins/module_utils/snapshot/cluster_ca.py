# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Identify the cluster that a snapshot belongs to. Pure.

Kubernetes publishes the cluster CA in a ConfigMap in every namespace. etcd stores each value contiguously after its
key, so the CA can be found by scanning the file, unless ConfigMaps are encrypted.
"""

from __future__ import annotations

import base64
import binascii
import hashlib
import re
from collections.abc import Iterator
from typing import Protocol

KEY = b"/kube-root-ca.crt"
# The object's name, labels and managed fields are stored between the key and the certificate.
MAX_DISTANCE = 8192
PEM = re.compile(rb"-----BEGIN CERTIFICATE-----([A-Za-z0-9+/=\s]+)-----END CERTIFICATE-----")


class Bytes(Protocol):
    """File contents, either in memory or memory-mapped."""

    def find(self, sub: bytes, start: int = ..., /) -> int: ...

    def __getitem__(self, index: slice, /) -> bytes: ...


def fingerprint(pem: bytes) -> str:
    """SHA-256 of the first certificate in a PEM file, like `openssl x509 -fingerprint -sha256`. Empty if none."""
    found = PEM.search(pem)
    return _digest(found.group(1)) if found else ""


def fingerprints(pem: bytes) -> list[str]:
    """Like `fingerprint`, for every certificate in the file."""
    return [digest for match in PEM.finditer(pem) if (digest := _digest(match.group(1)))]


def _digest(body: bytes) -> str:
    try:
        return hashlib.sha256(base64.b64decode(b"".join(body.split()), validate=True)).hexdigest()
    except binascii.Error:
        return ""


def _values(content: Bytes) -> Iterator[bytes]:
    """The bytes after each key, up to the next key."""
    at = content.find(KEY)
    while at >= 0:
        start = at + len(KEY)
        at = content.find(KEY, start)
        end = start + MAX_DISTANCE if at < 0 else min(start + MAX_DISTANCE, at)
        yield content[start:end]


def cluster_ca_fingerprints(content: Bytes) -> list[str]:
    """Fingerprints of all published CAs, sorted."""
    found = {_digest(match.group(1)) for piece in _values(content) for match in PEM.finditer(piece)}
    return sorted(found - {""})
