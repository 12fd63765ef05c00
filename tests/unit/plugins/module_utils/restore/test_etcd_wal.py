# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Complete, torn and corrupt etcd write-ahead logs. See tests/integration/test_etcd_restore.py for real ones."""

from __future__ import annotations

from collections.abc import Sequence

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.protobuf import encode, parse
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.wal import (
    CHECKSUM,
    ENTRY,
    METADATA,
    SNAPSHOT,
    START_RECORDS,
    STATE,
    encode_record,
    mark_committed,
    read_wal,
    read_wal_start,
    with_length,
)

FIRST = "0000000000000000-0000000000000000.wal"
SECOND = "0000000000000001-0000000000000008.wal"
ROOM = 4096
Record = tuple[int, bytes]


def metadata(member: int = 0xA1, cluster: int = 0xC1) -> Record:
    return METADATA, encode({1: member, 2: cluster})


def entry(index: int, term: int = 2, data: bytes = b"value") -> Record:
    return ENTRY, encode({1: 0, 2: term, 3: index, 4: data})


def state(commit: int, term: int = 2, vote: int = 0xA1) -> Record:
    return STATE, encode({1: term, 2: vote, 3: commit})


def snapshot(index: int, term: int = 2) -> Record:
    return SNAPSHOT, encode({1: index, 2: term})


def written(records: Sequence[Record], checksum: int = 0) -> tuple[bytes, int]:
    """Return a file in etcd's format, without the preallocated space at the end, and its checksum."""
    content = with_length(encode({1: CHECKSUM, 2: checksum}))
    for kind, data in records:
        one = encode_record(kind, data, checksum)
        checksum = read_checksum(one)
        content += one
    return content, checksum


def read_checksum(one: bytes) -> int:
    size = int.from_bytes(one[:7], "little")
    found = parse(one[8 : 8 + size])
    assert found is not None
    return found.number(2)


def file(records: Sequence[Record], room: int = ROOM) -> bytes:
    content, _checksum = written(records)
    return content + bytes(room)


USUAL = (metadata(), snapshot(0, 0), state(0, 1), *(entry(n) for n in range(1, 6)), state(4), entry(6), entry(7))


def test_last_entry_of_a_log() -> None:
    log = read_wal([(FIRST, file(USUAL))])
    assert (log.last_index, log.last_term, log.term, log.vote, log.commit) == (7, 2, 2, 0xA1, 4)
    assert (log.member_id, log.cluster_id, log.uncommitted, log.torn, log.name) == ("a1", "c1", 3, 0, FIRST)


def test_copy_marks_everything_as_committed() -> None:
    content = file(USUAL)
    before = read_wal([(FIRST, content)])
    marked = mark_committed(content, before)
    after = read_wal([(FIRST, marked)])
    assert len(marked) == len(content)
    assert marked[: before.end] == content[: before.end]
    assert (after.commit, after.uncommitted) == (7, 0)
    assert (after.last_index, after.last_term, after.term, after.vote) == (7, 2, 2, 0xA1)


def test_new_leader_replaces_uncommitted_entries() -> None:
    log = read_wal([(FIRST, file([*USUAL, state(4, 3), entry(5, 3), entry(6, 3)]))])
    assert (log.last_index, log.last_term, log.commit) == (6, 3, 4)


def test_log_continues_after_a_received_snapshot() -> None:
    log = read_wal([(FIRST, file([metadata(), snapshot(0, 0), snapshot(900, 3), state(900, 3), entry(901, 3)]))])
    assert (log.last_index, log.last_term, log.commit) == (901, 3, 900)
    assert read_wal([(FIRST, file([metadata(), snapshot(900, 3)]))]).last_index == 900


def two_files(second: Sequence[Record], name: str = SECOND) -> list[tuple[str, bytes]]:
    first, checksum = written(USUAL)
    return [(FIRST, first), (name, written(second, checksum)[0] + bytes(ROOM))]


def test_several_files_are_one_log() -> None:
    files = two_files([metadata(), state(4), entry(8), state(7)])
    log = read_wal(files)
    assert (log.last_index, log.commit, log.name) == (8, 7, SECOND)
    after = read_wal([files[0], (log.name, mark_committed(files[1][1], log))])
    assert after.uncommitted == 0


def test_older_files_may_be_missing() -> None:
    second = two_files([metadata(), state(4), snapshot(4), entry(8)])[1]
    assert read_wal([second]).last_index == 8


def test_start_of_a_new_log_is_all_of_it() -> None:
    files = [(FIRST, file(USUAL))]
    assert read_wal_start(files) == read_wal(files)


def test_start_of_a_long_log_has_only_the_identity() -> None:
    many = [entry(number) for number in range(8, 8 + 2 * START_RECORDS)]
    long, large = (FIRST, file([*USUAL, *many])), (FIRST, file([*USUAL, entry(8, data=bytes(2 << 20)), entry(9)]))
    for one in (long, large):
        start = read_wal_start([one])
        assert (start.cluster_id, start.member_id) == ("c1", "a1")
        assert start.last_index < read_wal([one]).last_index
    assert read_wal_start(two_files([metadata(), entry(8)])).last_index == 7
    (later,) = two_files([metadata(), state(4), snapshot(4), entry(8)])[1:]
    assert read_wal_start([later]).cluster_id == "c1", "older files may be gone"


def test_damaged_or_missing_start_is_refused() -> None:
    content = bytearray(file(USUAL))
    content[30] ^= 4
    for files in ([(FIRST, bytes(content))], [(FIRST, bytes(ROOM))], [("0.wal", file(USUAL))], []):
        with pytest.raises(RefusedError):
            read_wal_start(files)


@pytest.mark.parametrize(
    ("files", "found"),
    [
        (two_files([metadata()], "0000000000000002-0000000000000008.wal"), "does not follow"),
        (
            [(FIRST, written(USUAL)[0]), (SECOND, written([metadata()], 0x1234)[0])],
            "does not continue the previous file",
        ),
        ([(FIRST, file(USUAL)[:-ROOM][:-8]), two_files([metadata()])[1]], "is cut off"),
        (two_files([metadata(member=0xB1)]), "records of two members"),
        (two_files([metadata(), entry(10)]), "entry 10 cannot follow entry 7"),
        (two_files([metadata(), entry(3)]), "entry 3 cannot follow"),
        (two_files([metadata(), state(3)]), "goes back"),
        (two_files([metadata(), state(4, 1)]), "goes back"),
        (two_files([(9, b"")]), "not a log record"),
        ([("0.wal", file(USUAL))], "does not follow"),
        ([(FIRST, bytes(ROOM))], "no log"),
        ([], "no log"),
    ],
)
def test_missing_and_impossible_records_are_refused(files: list[tuple[str, bytes]], found: str) -> None:
    with pytest.raises(RefusedError, match=found):
        read_wal(files)


def test_partial_write_is_not_counted() -> None:
    content, checksum = written(USUAL)
    one = encode_record(*entry(8, data=b"v" * 3000), checksum)
    for kept in (8, 100, 600, 1500):
        torn = content + one[:kept] + bytes(ROOM)
        log = read_wal([(FIRST, torn)])
        assert (log.last_index, log.end) == (7, len(content))
        again = read_wal([(FIRST, mark_committed(torn, log))])
        assert (again.last_index, again.commit, again.torn) == (7, 7, 0), "what was torn is gone from the copy"
    assert read_wal([(FIRST, content + one[:600])]).torn > 0


@pytest.mark.parametrize("room", [0, 1, (1 << 20) - 600, 1 << 20, (1 << 20) + 1, (3 << 20) + 5])
def test_torn_record_is_found_whatever_is_allocated_behind_it(room: int) -> None:
    content, checksum = written(USUAL)
    one = encode_record(*entry(8, data=b"x" * 2000), checksum)
    assert read_wal([(FIRST, content + one[:600] + bytes(room))]).torn == 600


def test_reordered_sectors_are_not_counted() -> None:
    content, checksum = written(USUAL)
    one = encode_record(*entry(8, data=b"v" * 3000), checksum)
    gap = bytes(-len(content) % 512 + 512)
    log = read_wal([(FIRST, content + gap + one[len(gap) :] + bytes(ROOM))])
    assert (log.last_index, log.end) == (7, len(content))


LONG = (metadata(), snapshot(1, 1), state(1, 1), *(entry(n, data=b"\xa5" * (n * 37)) for n in range(2, 20)), state(18))
WHOLE, _CHECKSUM = written(LONG)


@pytest.mark.slow
@settings(max_examples=600)
@given(st.integers(0, len(WHOLE) * 8 - 1))
def test_every_flipped_bit_is_noticed(bit: int) -> None:
    content = bytearray(WHOLE + bytes(ROOM))
    expected = read_wal([(FIRST, bytes(content))])
    content[bit // 8] ^= 1 << bit % 8
    try:
        found = read_wal([(FIRST, bytes(content))])
    except RefusedError:
        return
    # Padding is not checksummed and is ignored.
    assert (found.last_index, found.last_term, found.commit, found.end) == (
        expected.last_index,
        expected.last_term,
        expected.commit,
        expected.end,
    )


@given(st.integers(0, len(WHOLE)))
def test_truncated_file_ends_before_the_cut_or_is_refused(cut: int) -> None:
    try:
        log = read_wal([(FIRST, WHOLE[:cut])])
    except RefusedError:
        return
    assert log.end <= cut
    assert read_wal([(FIRST, mark_committed(WHOLE[:cut], log))]).uncommitted == 0


ENTRIES = st.lists(st.binary(max_size=700), min_size=1, max_size=12)


@given(ENTRIES, st.integers(0, 12))
def test_copy_has_every_entry(values: list[bytes], mark: int) -> None:
    records = [metadata(), state(0, 1), *(entry(n + 1, data=value) for n, value in enumerate(values))]
    content = file([*records, state(min(mark, len(values)))])
    log = read_wal([(FIRST, content)])
    after = read_wal([(FIRST, mark_committed(content, log))])
    assert (log.last_index, after.last_index, after.commit) == (len(values),) * 3
