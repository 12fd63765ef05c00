# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the revision, the version and the required encryption keys from an etcd database file (bbolt). Pure.

Searching the file for the prefix of encrypted values is not enough: old revisions and free pages still contain values
whose key was dropped by a rotation.
"""

from __future__ import annotations

import struct
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from ..encryption.stored import PREFIX, key_of_value
from ..errors import RefusedError
from ..snapshot.file import HEAD, PAGE_HEADER, newest_meta
from . import protobuf

PAGE = struct.Struct("<QHHI")  # ID, flags, number of elements, number of overflow pages
BRANCH_ELEMENT = struct.Struct("<IIQ")  # offset of the key, its size, child page
LEAF_ELEMENT = struct.Struct("<IIII")  # flags, offset of the key, its size, size of the value
BUCKET = struct.Struct("<QQ")  # root page (0 if the page follows inline), sequence
BRANCH, LEAF = 1, 2
MAX_DEPTH = 32
# A key of etcd's bucket `key`: main revision, "_", sub revision. A tombstone has one more byte.
REVISION = struct.Struct(">QcQ")
# Fields of mvccpb.KeyValue.
KEY_FIELD, VALUE_FIELD = 1, 5
# Returns the bytes at an offset, up to a size.
ReadAt = Callable[[int, int], bytes]


@dataclass(frozen=True)
class EtcdDatabase:
    """A snapshot, or a member's own database. Methods raise RefusedError if it is damaged."""

    read: ReadAt
    where: str

    def revision(self) -> int:
        """The newest revision. Reads only a few pages."""
        last = next(self._bucket(b"key"), (b"", b""))[0]
        meta = dict(self._bucket(b"meta"))
        return max(map(_main_revision, (last, meta.get(b"scheduledCompactRev", b""))))

    def storage_version(self) -> str:
        """The version of the etcd that wrote it. Empty before 3.6."""
        return dict(self._bucket(b"meta")).get(b"storageVersion", b"").decode("ascii", "replace")

    def encryption_keys(self) -> dict[str, int]:
        """The number of current Kubernetes objects for each encryption key, like {"secretbox:key1": 12}."""
        seen: set[bytes] = set()
        counts: Counter[str] = Counter()
        for revision, value in self._bucket(b"key"):
            pair = protobuf.parse(value) or protobuf.Message()
            name = pair.data(KEY_FIELD)
            if name.startswith(PREFIX) and name not in seen:
                seen.add(name)
                if len(revision) == REVISION.size:
                    counts[key_of_value(pair.data(VALUE_FIELD))] += 1
        return {key: count for key, count in sorted(counts.items()) if key}

    def value(self, key: bytes) -> bytes:
        """The key's current value. Empty if it has none."""
        for _revision, value in self._bucket(b"key"):
            if key in value and (pair := protobuf.parse(value)) and pair.data(KEY_FIELD) == key:
                return pair.data(VALUE_FIELD)
        return b""

    def _bucket(self, name: bytes) -> Iterator[tuple[bytes, bytes]]:
        """The entries of a top-level bucket, from the last to the first."""
        meta = newest_meta(self.read(0, HEAD))
        if meta is None:
            raise self._damaged("no valid meta page")
        try:
            tree = _Tree(self.read, meta.page_size, meta.pages)
            header = dict(tree.entries(tree.page(meta.root))).get(name)
            if header is not None:
                root = BUCKET.unpack_from(header)[0]
                yield from tree.entries(tree.page(root) if root else header[BUCKET.size :])
        except (ValueError, struct.error) as exc:
            raise self._damaged(str(exc)) from None

    def _damaged(self, found: str) -> RefusedError:
        return RefusedError(
            "The etcd database is damaged", where=self.where, found=found, next_step="Use another snapshot"
        )


@dataclass(frozen=True)
class _Tree:
    read: ReadAt
    page_size: int
    pages: int

    def page(self, number: int) -> bytes:
        first = self.read(number * self.page_size, self.page_size) if number < self.pages else b""
        own, _flags, _count, overflow = PAGE.unpack_from(first)
        if own != number or number + overflow >= self.pages:
            raise ValueError(f"page {number} has an invalid header")
        return first + self.read((number + 1) * self.page_size, overflow * self.page_size) if overflow else first

    def entries(self, page: bytes, depth: int = 0) -> Iterator[tuple[bytes, bytes]]:
        own, flags, count, _overflow = PAGE.unpack_from(page)
        if flags not in (BRANCH, LEAF) or depth > MAX_DEPTH:
            raise ValueError(f"page {own} is not part of a tree")
        for index in reversed(range(count)):
            at = PAGE_HEADER + index * LEAF_ELEMENT.size
            if flags == BRANCH:
                yield from self.entries(self.page(BRANCH_ELEMENT.unpack_from(page, at)[2]), depth + 1)
            else:
                _kind, offset, key_size, value_size = LEAF_ELEMENT.unpack_from(page, at)
                middle = at + offset + key_size
                yield page[at + offset : middle], page[middle : middle + value_size]


def _main_revision(raw: bytes) -> int:
    if len(raw) < REVISION.size:
        return 0
    main, separator, _sub = REVISION.unpack_from(raw)
    return int(main) if separator == b"_" else 0
