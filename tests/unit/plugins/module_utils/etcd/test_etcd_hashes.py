# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Member data hashes: which ones are comparable, and which member differs."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd import hashes as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.client import EtcdApi, JsonResponse


@pytest.mark.parametrize(
    ("hashes", "differing", "majority"),
    [
        ({}, set(), False),
        ({"a": 1}, set(), True),
        ({"a": 1, "b": 1, "c": 1}, set(), True),
        ({"a": 1, "b": 2, "c": 1}, {"b"}, True),
        ({"a": 1, "b": 2, "c": 3, "d": 1, "e": 1}, {"b", "c"}, True),
        ({"a": 1, "b": 2}, {"a", "b"}, False),
        ({"a": 1, "b": 2, "c": 3}, {"a", "b", "c"}, False),
        ({"a": 1, "b": 1, "c": 2, "d": 2}, {"a", "b", "c", "d"}, False),
        ({"a": 1, "b": 1, "c": 2, "d": 3}, {"a", "b", "c", "d"}, False),
    ],
)
def test_differing_members(hashes: dict[str, int], differing: set[str], majority: bool) -> None:
    found = subject.DataHashes(9, hashes)
    assert found.differing == differing
    assert found.majority is majority


def test_only_hashes_with_the_same_compaction_are_compared() -> None:
    found = subject.comparable_hashes(9, {"a": (5, 1), "b": (5, 1), "c": (7, 2)})
    assert found.by_member == {"a": 1, "b": 1}
    assert not found.differing
    assert subject.comparable_hashes(9, {}) == subject.DataHashes()


class Member(EtcdApi):
    """A member with a current and a compacted revision. "compact" takes effect at the first hash request."""

    def __init__(self, at: int, value: int, *, compacts: bool = False, error: Exception | None = None) -> None:
        super().__init__("https://m", lambda *_args: (200, b"{}"))
        self.at, self.value, self.compacts, self.error = at, value, compacts, error
        self.compacted_to, self.asked = -1, list[int]()

    def status(self) -> JsonResponse:
        if isinstance(self.error, UnreachableError):
            raise self.error
        return {"header": {"revision": str(self.at)}}

    def hash_kv(self, at: int, timeout: float = 0) -> tuple[int, int]:
        self.asked.append(at)
        if self.error:
            raise self.error
        if self.compacts:
            self.compacts, self.at, self.compacted_to = False, self.at + 20, self.at + 10
            raise ApiError("etcd refused", status=400, found="required revision has been compacted")
        return self.compacted_to, self.value


def test_hashes_are_read_at_the_newest_common_revision() -> None:
    members = {"a": Member(12, 1), "b": Member(10, 1), "c": Member(11, 2)}
    assert subject.read_hashes(members) == subject.DataHashes(10, {"a": 1, "b": 1, "c": 2})


def test_a_compaction_during_the_comparison_is_not_a_difference() -> None:
    members = {"a": Member(10, 1), "b": Member(10, 1, compacts=True)}
    members["a"].at, members["a"].compacted_to = 30, 20
    assert subject.read_hashes(members) == subject.DataHashes(30, {"a": 1, "b": 1})


def test_members_without_a_response_are_unknown() -> None:
    lacking = Member(10, 1, error=ApiError("etcd refused", status=404, found="Not Found"))
    silent = Member(10, 1, error=UnreachableError("etcd does not answer"))
    assert subject.read_hashes({"a": Member(10, 1), "b": lacking, "c": silent}).by_member == {"a": 1}
    assert lacking.asked == [10], "the others are not made to read everything again"
    assert subject.read_hashes({}) == subject.DataHashes()
