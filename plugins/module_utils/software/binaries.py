# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize a binary that a power cut has damaged, without reading all of it."""

from __future__ import annotations

import os
import struct
from collections.abc import Iterable
from contextlib import suppress

from ..host.host import Host

# 64 bits and little-endian, like both supported architectures.
ELF = b"\x7fELF\x02\x01"
# The position, size and number of the program headers. Each of those has the position and size of a segment.
FILE_HEADER, PROGRAM_HEADER = struct.Struct("<32xQ14xHH"), struct.Struct("<8xQ16xQ")
HEAD_BYTES = 4096


def damage(head: bytes, size: int) -> str:
    """The defect of a binary of this size that starts with these bytes, or ""."""
    if not size:
        return "empty"
    if not head.strip(b"\0"):
        return "filled with NUL bytes"
    if not head.startswith(ELF):
        return ""
    try:
        start, step, count = FILE_HEADER.unpack_from(head)
        ends = [sum(PROGRAM_HEADER.unpack_from(head, start + step * number)) for number in range(count)]
    except (struct.error, OverflowError):
        return "truncated" if size < HEAD_BYTES else ""
    return "truncated" if max(ends, default=0) > size else ""


def damaged_binaries(host: Host, paths: Iterable[str]) -> dict[str, str]:
    """The defects, by path. Missing files are skipped."""
    found = {}
    for path in paths:
        with suppress(OSError), open(host.real(path), "rb") as stream:
            found[path] = damage(stream.read(HEAD_BYTES), os.fstat(stream.fileno()).st_size)
    return {path: problem for path, problem in found.items() if problem}
