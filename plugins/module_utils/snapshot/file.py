# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Snapshot files: their format, naming and disk space requirements. Pure.

A snapshot is etcd's bbolt database followed by its SHA-256. A raw copy of a member's database has no checksum.
"""

from __future__ import annotations

import re
import struct
from collections.abc import Sequence
from dataclasses import dataclass

from ..common.times import format_stamp
from ..errors import InputError

CHECKSUM_SIZE = 32
SECTOR = 512
# The first two pages are bbolt meta pages. Each holds a page header, magic, version, page size, flags, root, sequence,
# freelist, page count, transaction ID, and an FNV-1a checksum.
PAGE_HEADER = 16
META = struct.Struct("<IIIIQQQQQQ")
MAGIC, VERSION = 0xED0CDAED, 2
PAGE_SIZES = (4096, 8192, 16384, 32768, 65536)
HEAD = PAGE_SIZES[-1] + PAGE_HEADER + META.size
CLUSTER = re.compile(r"[A-Za-z0-9](?:[-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?", re.ASCII)
# In addition to the database, a restore needs one WAL segment, and running etcd on the result needs a second one.
LOG_SEGMENT = 64 << 20
LOG_SEGMENTS = {"restore": 1, "drill": 2}
# Multiples of the database size: SAVE covers a snapshot plus some growth, RESTORE a snapshot plus its restored copy.
SAVE_FACTOR, RESTORE_FACTOR = 1.1, 2.5


@dataclass(frozen=True)
class SnapshotContents:
    """The result of reading a presumed snapshot file."""

    size: int
    head: bytes
    sha256: str  # of the whole file
    has_valid_checksum: bool  # the file ends with the SHA-256 of everything before it


def _fnv(data: bytes) -> int:
    value = 0xCBF29CE484222325
    for byte in data:
        value = (value ^ byte) * 0x100000001B3 & 0xFFFFFFFFFFFFFFFF
    return value


@dataclass(frozen=True, order=True)
class MetaPage:
    transaction: int
    page_size: int
    pages: int
    root: int  # the page that lists the buckets


def newest_meta(head: bytes) -> MetaPage | None:
    """The newer of the valid meta pages, or None if neither is valid."""
    found = []
    for offset in (0, *PAGE_SIZES):
        raw = head[offset + PAGE_HEADER : offset + PAGE_HEADER + META.size]
        if len(raw) == META.size:
            magic, version, page_size, _flags, root, _sequence, _free, pages, transaction, checksum = META.unpack(raw)
            if (magic, version, checksum) == (MAGIC, VERSION, _fnv(raw[:-8])):
                found.append(MetaPage(transaction, page_size, pages, root))
    return max(found, default=None)


def database_size(head: bytes) -> int | None:
    """The database size recorded in the newest valid meta page, or None if neither is valid."""
    meta = newest_meta(head)
    return meta.pages * meta.page_size if meta else None


def find_defect(file: SnapshotContents) -> str:
    """Explain why the file is not a complete snapshot, or return an empty string if it is."""
    if not file.size:
        return "it is empty"
    expected = database_size(file.head)
    if expected is None:
        return "it is not an etcd database, or its header is damaged: neither of its two meta pages is valid"
    if file.size < expected:
        return f"it is truncated: {file.size} bytes of {expected + CHECKSUM_SIZE}"
    if file.size % SECTOR == 0:
        return (
            "it has no trailing checksum: it is a raw copy of a member's database, which may have changed since, "
            f"or a snapshot without its last {CHECKSUM_SIZE} bytes"
        )
    if file.size != expected + CHECKSUM_SIZE:
        return f"it was truncated or extended: {file.size} bytes instead of {expected + CHECKSUM_SIZE}"
    return "" if file.has_valid_checksum else "it is damaged: its SHA-256 does not match the trailing checksum"


def check_cluster(name: str) -> str:
    """Validate the cluster name for use in file names."""
    if not CLUSTER.fullmatch(name):
        raise InputError(
            "This cluster name cannot be part of a file name",
            where="cluster",
            found=repr(name[:80]),
            next_step="Use at most 63 letters, digits, dots, dashes and underscores",
        )
    return name


def file_name(cluster: str, revision: int, now: float) -> str:
    return f"etcd-{cluster}-r{revision}-{format_stamp(now)}.db"


def snapshots_of(names: Sequence[str], cluster: str) -> list[str]:
    """The snapshots of exactly this cluster, oldest first."""
    pattern = re.compile(rf"etcd-{re.escape(cluster)}-r(\d+)-(\d{{8}}T\d{{6}}Z)\.db", re.ASCII)
    found = [(match.group(2), int(match.group(1)), match.group(0)) for match in map(pattern.fullmatch, names) if match]
    return [name for _stamp, _revision, name in sorted(found)]


def expired(names: Sequence[str], cluster: str, keep: int) -> list[str]:
    """The snapshots to delete after a new one, so that `keep` remain. 0 keeps all."""
    return snapshots_of(names, cluster)[: -(keep - 1) or None] if keep else []


def required_space(size: int, verify: str, *, can_save: bool) -> int:
    """The free bytes needed for a database of this size. `can_save` includes room for a new snapshot."""
    restores = verify in LOG_SEGMENTS
    factor = RESTORE_FACTOR if restores else SAVE_FACTOR
    multiple = factor if can_save else factor - 1 if restores else 0
    return int(multiple * size) + LOG_SEGMENT * LOG_SEGMENTS.get(verify, 0)
