# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists and mappings that are passed as strings."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_dict, as_list, as_names


@pytest.mark.parametrize(
    ("value", "found"),
    [
        (["a"], ["a"]),
        (("a", 1), ["a", 1]),
        ("a", ["a"]),
        ("a, b ,", ["a", "b"]),
        ("['--authfile=/a,b']", ["--authfile=/a,b"]),
        ('[{"key": "a"}]', [{"key": "a"}]),
        ("[a, b]", ["a", "b"]),
        ("[]", []),
        ("", []),
        (" ", []),
        (None, []),
        (5, ["5"]),
    ],
)
def test_lists(value: Any, found: list[Any]) -> None:
    assert as_list(value) == found


@pytest.mark.parametrize(
    ("value", "found"),
    [
        ({"a": 1}, {"a": 1}),
        ('{"a": true}', {"a": True}),
        ("{'a': True}", {"a": True}),
        ("a=b, c = d=e", {"a": "b", "c": "d=e"}),
        ("", {}),
        (None, {}),
    ],
)
def test_mappings(value: Any, found: dict[Any, Any]) -> None:
    assert as_dict(value) == found


@pytest.mark.parametrize("value", ["a", "=b", 5, ["a"], "{a", True])
def test_what_is_no_mapping_is_refused(value: Any) -> None:
    with pytest.raises(ValueError, match="mapping"):
        as_dict(value)


@pytest.mark.parametrize("value", ["a,b", " a , b,", "[a, b]", '["a", "b"]', "a,b,a", ["a", " b", ""], ("a", "b")])
def test_every_spelling_of_a_list_names_the_same(value: Any) -> None:
    assert as_names(value) == ["a", "b"]


@pytest.mark.parametrize("value", [None, "", ",", "[]", "[ , ]", [""]])
def test_a_list_may_name_nothing(value: Any) -> None:
    assert as_names(value) == []


def test_names_that_look_like_numbers_keep_their_spelling() -> None:
    assert as_names("[1.10, 'w1']") == ["1.10", "w1"]
    assert as_names([101]) == as_names(101) == ["101"]


def test_a_mapping_is_no_list() -> None:
    with pytest.raises(TypeError, match="mapping"):
        as_list({"a": 1})
