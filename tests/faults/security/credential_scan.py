# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints, as JSON, the files on a machine that contain keys, credentials or etcd data.

It recognizes them by content, not by path, so it is independent of what the collection knows about its own files. Sent
to the machine over standard input, with the known secrets as `KNOWN`.
"""

from __future__ import annotations

import gzip
import json
import mmap
import os
import re
import zlib
from collections.abc import Iterator, Sequence

KNOWN: list[str] = globals().get("KNOWN") or []
# Kernel file systems, and software: binaries and image layers contain sample keys.
SKIPPED = re.compile(
    r"/(proc|sys|dev|opt/cni|srv/(bundles|packages))$|/usr/(?!local$|local/lib$|local/lib/)|/bundles$"
    r"|/var/lib/containerd/io\.containerd\.content\.|/var/(cache|lib)/apt$"
)
PATTERNS = {
    "private key": re.compile(rb"-----BEGIN [A-Z ]*PRIVATE KEY-----\s+[A-Za-z0-9+/]{40}"),
    "kubeconfig": re.compile(rb"client-key-data: [A-Za-z0-9+/]{40}"),
    "etcd data": re.compile(rb"/registry/secrets/[a-z-]+/"),
}
ELF, GZIP = b"\x7fELF", b"\x1f\x8b"
UNPACKED_BYTES = 16 << 20


def files(root: str) -> Iterator[str]:
    for folder, folders, names in os.walk(root):
        folders[:] = [name for name in folders if not SKIPPED.match(os.path.join(folder, name))]
        paths = (os.path.join(folder, name) for name in names)
        yield from (path for path in paths if os.path.isfile(path) and not os.path.islink(path))


def classify(content: bytes | mmap.mmap, known: Sequence[str]) -> str:
    kind = next((kind for kind, pattern in PATTERNS.items() if pattern.search(content)), "")
    return kind or ("known secret" if any(content.find(one.encode()) >= 0 for one in known) else "")


def examine(path: str, known: Sequence[str]) -> str:
    """What kind of secret the file contains; empty if none."""
    # The mount of a network namespace looks like an empty file, but cannot be read.
    if not os.path.getsize(path):
        return ""
    with open(path, "rb") as stream:
        head = stream.read(4)
        if not head or head == ELF:
            return ""
        if head.startswith(GZIP):
            with gzip.open(path) as unpacked:
                return classify(unpacked.read(UNPACKED_BYTES), known)
        with mmap.mmap(stream.fileno(), 0, access=mmap.ACCESS_READ) as content:
            return classify(content, known)


def scan(root: str, known: Sequence[str]) -> dict[str, str]:
    found = {}
    for path in files(root):
        try:
            found[path] = examine(path, known)
        except (FileNotFoundError, EOFError, gzip.BadGzipFile, zlib.error):  # deleted meanwhile, or not an archive
            continue
    return {path: kind for path, kind in found.items() if kind}


if __name__ == "__main__":
    print(json.dumps(scan("/", KNOWN)))
