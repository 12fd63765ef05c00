# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the etcd write-ahead log, and mark every entry in a copy of it as committed. Pure.

A survivor's log contains every write that the majority has acknowledged, but not always its commit mark:
the leader sends that with its next message. etcd drops entries without the mark when it starts as a cluster of one, so
the mark is added first.

A record is 8 bytes of length (the top byte holds the padding, which fills the record up to a multiple of 8) and a
message of type, checksum and data. The checksum is cumulative across records and files.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from itertools import islice

from ..common.next_steps import OR, NextStep, Playbook
from ..errors import RefusedError
from .crc32c import update
from .protobuf import Message, encode, parse

SEGMENT_NAME = re.compile(r"([0-9a-f]{16})-([0-9a-f]{16})\.wal", re.ASCII)
METADATA, ENTRY, STATE, CHECKSUM, SNAPSHOT = 1, 2, 3, 4, 5
HEADER, SECTOR = 8, 512
ZEROS = bytes(1 << 20)
# How much to read to identify the log's member. A new log has one record for each member and four more.
START_RECORDS, START_BYTES = 64, 1 << 20
USE_OTHER_SOURCE = NextStep(
    "Recover from another survivor", OR, ", or from a snapshot: ", Playbook("recover_quorum", snapshot="PATH")
)


@dataclass(frozen=True)
class WalSummary:
    """The member that a log belongs to, and its last position."""

    name: str = ""  # the last segment file
    cluster_id: str = ""
    member_id: str = ""
    last_index: int = 0
    last_term: int = 0
    term: int = 0  # the highest that this member has seen
    vote: int = 0
    commit: int = 0
    end: int = 0  # offset after the last complete record
    checksum: int = 0
    torn: int = 0  # bytes of a last write that did not reach the disk completely

    @property
    def uncommitted(self) -> int:
        """The number of entries that are not marked as committed."""
        return self.last_index - self.commit


class _DamagedError(Exception):
    """The message says what is wrong."""


class _TornError(Exception):
    """The last write before a power failure is incomplete. No client got an acknowledgement for it."""


@dataclass(frozen=True)
class _WalRecord:
    kind: int
    data: bytes
    checksum: int
    end: int


def encode_record(kind: int, data: bytes, checksum: int) -> bytes:
    """Encode a record as stored in the file. `checksum` covers everything before it."""
    return with_length(encode({1: kind, 2: update(checksum, data), 3: data}))


def with_length(body: bytes) -> bytes:
    """Add the length, and padding up to a multiple of 8 bytes."""
    padding = -len(body) % HEADER
    length = len(body) | ((0x80 | padding) << 56 if padding else 0)
    return length.to_bytes(HEADER, "little") + body + bytes(padding)


def _parse_length(field: int) -> tuple[int, int]:
    """Bytes of a record and of its padding."""
    size, top = field & ~(0xFF << 56), field >> 56
    padding = top & 7 if top & 0x80 else 0
    if top != (0x80 | padding if padding else 0) or padding != -size % HEADER:
        raise _DamagedError("a record has an invalid length")
    return size, padding


def _read_record(content: bytes, offset: int, field: int, checksum: int) -> _WalRecord:
    if not field:
        # Zeros where a record should start, but data after them: these sectors were not written.
        raise _TornError
    size, padding = _parse_length(field)
    start, end = offset + HEADER, offset + HEADER + size + padding
    if end > len(content):
        raise _TornError
    found = parse(content[start : start + size])
    kind, stored, data = (found or Message()).number(1), (found or Message()).number(2), (found or Message()).data(3)
    known = METADATA <= kind <= SNAPSHOT
    good = kind == CHECKSUM or update(checksum, data) == stored
    if found is None or not known or not good:
        if _has_gap(content, start, end):
            raise _TornError
        raise _DamagedError("a record has a wrong checksum" if found is not None and known else "not a log record")
    return _WalRecord(kind, data, stored, end)


def _has_gap(content: bytes, start: int, end: int) -> bool:
    """A sector of zeros means that it was never written; etcd uses the same rule."""
    while start < end:
        stop = min(end, start - start % SECTOR + SECTOR)
        if not any(content[start:stop]):
            return True
        start = stop
    return False


def _has_flipped_bit(content: bytes, offset: int, field: int, checksum: int) -> bool:
    """Whether a single changed bit in the length makes a valid record. If so, later records exist and would be lost."""
    for bit in range(64):
        try:
            if (other := field ^ 1 << bit) and _read_record(content, offset, other, checksum):
                return True
        except (_DamagedError, _TornError):
            continue
    return False


def _written_bytes(content: bytes, start: int) -> int:
    """Bytes from `start` up to the last one that is not zero.

    Compares whole blocks, because bytes.rstrip takes half a second for the 64 MB that etcd reserves.
    """
    end = len(content)
    while end > start:
        block = content[max(start, end - len(ZEROS)) : end]
        if block != ZEROS[: len(block)]:
            return end - start - len(block) + len(block.rstrip(b"\0"))
        end -= len(block)
    return 0


def _records(content: bytes, checksum: int, last: bool) -> Iterator[_WalRecord]:
    offset = 0
    while offset < len(content):
        field = int.from_bytes(content[offset : offset + HEADER], "little")
        try:
            if not field and not _written_bytes(content, offset):
                return
            record = _read_record(content, offset, field, checksum)
        except _TornError:
            if not last or _has_flipped_bit(content, offset, field, checksum):
                raise _DamagedError("a record is cut off" if field else "a record has an invalid length") from None
            return
        if record.kind == CHECKSUM and checksum and record.checksum != checksum:
            raise _DamagedError("it does not continue the previous file")
        checksum, offset = record.checksum, record.end
        yield record


def _apply(log: WalSummary, record: _WalRecord) -> WalSummary:
    log = replace(log, checksum=record.checksum, end=record.end)
    found = parse(record.data)
    if found is None:
        raise _DamagedError("not a log record")
    if record.kind == METADATA:
        member, cluster = format(found.number(1), "x"), format(found.number(2), "x")
        if log.member_id not in ("", member):
            raise _DamagedError("it has records of two members")
        return replace(log, member_id=member, cluster_id=cluster)
    if record.kind == ENTRY:
        return _entry(log, found)
    if record.kind == STATE:
        return _state(log, found)
    if record.kind == SNAPSHOT and found.number(1) > log.last_index:
        # A member that was far behind received a snapshot instead of log entries.
        return replace(log, last_index=found.number(1), last_term=found.number(2))
    return log


def _entry(log: WalSummary, found: Message) -> WalSummary:
    """An entry follows the last one, or replaces uncommitted entries of an earlier leader."""
    term, index = found.number(2), found.number(3)
    if not log.commit < index <= log.last_index + 1:
        raise _DamagedError(f"entry {index} cannot follow entry {log.last_index}")
    return replace(log, last_index=index, last_term=term)


def _state(log: WalSummary, found: Message) -> WalSummary:
    term, vote, commit = found.number(1), found.number(2), found.number(3)
    if term < log.term or commit < log.commit:
        raise _DamagedError(f"the term or the commit index goes back (term {term}, commit {commit})")
    return replace(log, term=term, vote=vote, commit=commit)


def read_wal(files: Iterable[tuple[str, bytes]]) -> WalSummary:
    """Read all segment files in their order. Raises RefusedError when one of them is damaged or missing."""
    log, before = WalSummary(), ""
    waiting = iter(files)
    file = next(waiting, None)
    while file is not None:
        name, content = file
        file = next(waiting, None)
        try:
            begins = _previous_index(before, name)
            log = replace(log, name=name, end=0, last_index=log.last_index if before else begins)
            for record in _records(content, log.checksum, last=file is None):
                log = _apply(log, record)
        except _DamagedError as exc:
            raise _damaged_log(name, f"{exc}, near byte {log.end}") from None
        before = name
        log = replace(log, torn=_written_bytes(content, log.end))
    if not log.member_id or not log.last_index:
        raise _damaged_log(before or "member/wal", "no log of a member")
    return log


def read_wal_start(files: Iterable[tuple[str, bytes]]) -> WalSummary:
    """Read only the first records, to identify the member, because checking the whole log is slow.

    When etcd was never started on the data, this is the whole log, with the same result as read_wal.
    """
    name, content = next(iter(files), ("", b""))
    log = WalSummary(name=name)
    try:
        log = replace(log, last_index=_previous_index("", name))
        for record in islice(_records(content, 0, last=True), START_RECORDS):
            log = _apply(log, record)
            if log.end > START_BYTES:
                break
    except _DamagedError as exc:
        raise _damaged_log(name or "member/wal", f"{exc}, near byte {log.end}") from None
    if not log.member_id:
        raise _damaged_log(name, "no log of a member")
    return log


def _previous_index(before: str, name: str) -> int:
    """The index before the first entry of a segment file, which is part of its name."""
    found, earlier = SEGMENT_NAME.fullmatch(name), SEGMENT_NAME.fullmatch(before)
    if not found or (earlier and int(found.group(1), 16) != int(earlier.group(1), 16) + 1):
        raise _DamagedError(f"it does not follow {before or 'an earlier file'}")
    return max(int(found.group(2), 16) - 1, 0)


def _damaged_log(where: str, found: str) -> RefusedError:
    return RefusedError(
        "This member's log is damaged and cannot be used", where=where, found=found, next_step=USE_OTHER_SOURCE
    )


def mark_committed(content: bytes, log: WalSummary) -> bytes:
    """The last segment file with every entry marked as committed, and without an incomplete last record."""
    state = encode({1: log.term, 2: log.vote, 3: log.last_index})
    marked = content[: log.end] + encode_record(STATE, state, log.checksum)
    return marked + bytes(max(0, len(content) - len(marked)))
