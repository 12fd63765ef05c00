# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The revision after a restore is one that no client has seen."""

from __future__ import annotations

import itertools

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.revisions import (
    EPOCH,
    LEAST_BUMP,
    dated_token,
    revision_bump,
)

NOW, DAY = 1_798_000_000, 86_400


@pytest.mark.parametrize("pause", [120, DAY, 400 * DAY])
@pytest.mark.parametrize("choices", list(itertools.product(range(2), range(3), range(4))))
def test_no_restore_goes_back_whichever_snapshot_it_takes(choices: tuple[int, ...], pause: int) -> None:
    snapshots, seen = [5_000], 9_000
    for number, choice in enumerate((0, *choices)):
        source = snapshots[choice]
        restored = source + revision_bump(source, dated_token(NOW + number * pause, "ab"))
        assert restored > seen
        snapshots.append(restored + 10)
        seen = restored + 50_000 * pause


@pytest.mark.parametrize("token", ["quorum-0123456789abcdef", "restored-20261128", ""])
def test_a_restore_that_an_older_release_began_ends_with_the_same_revision(token: str) -> None:
    assert revision_bump(5_000, token) == LEAST_BUMP


@pytest.mark.parametrize("now", [0, EPOCH - DAY, NOW - DAY])
def test_a_clock_that_is_behind_never_makes_the_jump_smaller_than_the_least(now: int) -> None:
    restored = revision_bump(0, dated_token(NOW, "ab"))
    assert revision_bump(restored, dated_token(now, "ab")) == LEAST_BUMP
