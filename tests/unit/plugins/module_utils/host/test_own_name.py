# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The machine's own name in /etc/hosts."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.own_name import with_own_name

NAMES = st.from_regex(r"[a-z][a-z0-9]{0,5}(\.[a-z]{1,4}){0,2}", fullmatch=True)
LINES = st.lists(st.tuples(st.sampled_from(["127.0.0.1", "127.0.1.1", "::1", "10.0.0.1", "#"]), NAMES), max_size=5)


@pytest.mark.parametrize(
    ("hosts", "old", "new", "then"),
    [
        ("127.0.1.1 vm-1.example.com vm-1\n", "vm-1", "cp1", "127.0.1.1 cp1.example.com cp1\n"),
        ("127.0.1.1 of-the-image\n", "vm-1", "cp1", "127.0.1.1 cp1\n"),
        ("127.0.1.1 vm-1 db.local # mine\n", "vm-1", "cp1", "127.0.1.1 cp1 db.local # mine\n"),
        ("127.0.1.1 vm-1\n", "vm-1", "w1.example.com", "127.0.1.1 w1.example.com w1\n"),
        ("127.0.0.1 localhost", "localhost", "cp1", "127.0.0.1 localhost\n127.0.1.1 cp1\n"),
        ("127.0.0.1 localhost vm-1\n", "vm-1", "cp1", "127.0.0.1 localhost cp1\n"),
        # This machine used to be called cp2, and another machine now has that name.
        ("10.0.0.1 cp1\n10.0.0.2 cp2\n127.0.1.1 cp2\n", "cp2", "cp1", "10.0.0.1 cp1\n10.0.0.2 cp2\n127.0.1.1 cp1\n"),
        ("10.0.0.1 cp1\n", "vm-1", "cp1", "10.0.0.1 cp1\n"),
    ],
)
def test_the_new_name_takes_the_place_of_the_old_one(hosts: str, old: str, new: str, then: str) -> None:
    assert with_own_name(hosts, old, new) == then


@given(LINES, NAMES, NAMES)
def test_the_name_is_found_and_a_second_run_changes_nothing(lines: list[tuple[str, str]], old: str, new: str) -> None:
    hosts = "".join(f"{address} {name}\n" for address, name in lines)
    once = with_own_name(hosts, old, new)
    assert any(new in line.split()[1:] for line in once.splitlines() if not line.startswith("#"))
    assert with_own_name(once, new, new) == once
    kept = [line for line in hosts.splitlines() if line.startswith(("10.", "#"))]
    assert kept == [line for line in once.splitlines() if line.startswith(("10.", "#"))]
