# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fingerprint the keys that must be identical on all control planes. No key leaves the host."""

from __future__ import annotations

import hashlib
import re
from collections import Counter
from collections.abc import Hashable, Mapping

from ..common import pem
from .damaged_files import ENCRYPTION_KEYS, MANIFESTS, MISSING, SHARED_FILES, damage
from .host import Host
from .manifest import read_manifest

_KEY_FIELD = re.compile(r"""\b(name|secret)["']?:\s*["']?([^\s"',}]+)""")


def key_mark(secret: str) -> str:
    """A truncated hash that identifies a key without revealing its random bytes."""
    return hashlib.sha256(f"quorum.kubeadm {secret}".encode()).hexdigest()[:16]


def pem_marks(text: str) -> list[str]:
    return [key_mark(pem.body(block)) for block in pem.all_blocks(text)]


def encryption_marks(text: str) -> list[str]:
    """The key that encrypts comes first. Its name counts too, because etcd's values refer to a key by its name."""
    fields = _KEY_FIELD.findall(re.sub(r"(?m)^\s*#.*", "", text))
    names, secrets = ([value for kind, value in fields if kind == wanted] for wanted in ("name", "secret"))
    return list(dict.fromkeys(key_mark(f"{name} {secret}") for name, secret in zip(names, secrets)))


def split_by_majority(values: Mapping[str, Hashable]) -> tuple[list[str], list[str]]:
    """The hosts that share a value with more than half of all hosts, and the others."""
    counts = Counter(values.values())
    majority = [host for host, value in values.items() if 2 * counts[value] > len(values)]
    return majority, [host for host in values if host not in majority]


def read_key_marks(host: Host) -> dict[str, list[str]]:
    """By path. Other checks report a file that is missing or damaged."""
    marks = {}
    for path in SHARED_FILES:
        text = host.read_text(path)
        if text and not damage(path, text):
            marks[path] = encryption_marks(text) if path == ENCRYPTION_KEYS else pem_marks(text)
    return marks


def read_missing_keys(host: Host) -> dict[str, str]:
    """The shared files that are gone, although a static pod needs them to start."""
    pods = [read_manifest(host.read_text(path) or "") for path in MANIFESTS]
    # A pod may see another directory of the host under the same name.
    used = {
        flag.value
        for pod in pods
        for flag in pod.flags
        if any(mount == source and f"{flag.value}/".startswith(f"{mount}/") for mount, source in pod.mounts.items())
    }
    return {path: MISSING for path in SHARED_FILES if path in used and not host.exists(path)}
