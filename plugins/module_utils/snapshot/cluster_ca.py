# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Identify the cluster that a snapshot belongs to. Pure.

Kubernetes publishes the cluster CA in a ConfigMap in every namespace. etcd stores each value contiguously after its
key, so the CA can be found by scanning the file, unless ConfigMaps are encrypted.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Protocol

from ..common import pem
from ..errors import InputError

KEY = b"/kube-root-ca.crt"
# The object's name, labels and managed fields are stored between the key and the certificate.
MAX_DISTANCE = 8192


class Bytes(Protocol):
    """File contents, either in memory or memory-mapped."""

    def find(self, sub: bytes, start: int = ..., /) -> int: ...

    def __getitem__(self, index: slice, /) -> bytes: ...


def fingerprint(content: bytes) -> str:
    """The fingerprint of the first certificate in a PEM file. Empty if there is none, or it is damaged."""
    return next(_digests(content), "")


def fingerprints(content: bytes) -> list[str]:
    """The fingerprints of all undamaged certificates."""
    return [digest for digest in _digests(content) if digest]


def _digests(content: bytes) -> Iterator[str]:
    for block in pem.certificates(content.decode("ascii", "replace")):
        try:
            yield pem.fingerprint(block)
        except InputError:
            yield ""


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
    return sorted({digest for value in _values(content) for digest in fingerprints(value)})
