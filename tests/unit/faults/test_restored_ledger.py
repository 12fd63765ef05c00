# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which writes may be missing after etcd was restored from a snapshot."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.ledger import AcknowledgedWrite
from tests.faults.recovery.restored_ledger import check_restored

BUMP = 1000
# One write per second. The snapshot starts at 4.5 and contains writes up to 6. The restore starts at 9, and the cluster
# serves again from 20.
OLD = [AcknowledgedWrite("new", seq, 100 + seq, seq - 0.5, float(seq)) for seq in range(1, 9)]
NEW = [AcknowledgedWrite("new", seq, 1200 + seq, seq + 10.5, seq + 11.0) for seq in range(9, 12)]


def test_a_restore_that_kept_everything_before_the_snapshot() -> None:
    found = check_restored([*OLD, *NEW], {"new": "1-6,9-11"}, 4.5, 9.0, BUMP)
    assert found.problems == ()
    assert (found.before, found.after, found.given_up, found.first) == (4, 3, 2, 20.0)


@pytest.mark.parametrize(
    ("final", "words"),
    [
        ("1-3,9-11", "1 acknowledged writes are lost: [4]"),
        ("1-6,9,11", "1 acknowledged writes are lost: [10]"),
        ("1-5,7,9-11", "write 7 was kept, but 6 before it is lost"),
        ("", "acknowledged writes are lost"),
    ],
)
def test_lost_writes_are_reported(final: str, words: str) -> None:
    assert words in "; ".join(check_restored([*OLD, *NEW], {"new": final}, 4.5, 9.0, BUMP).problems)


def test_without_a_write_after_the_restore_nothing_is_proven() -> None:
    found = check_restored(OLD, {"new": "1-6"}, 4.5, 9.0, BUMP)
    assert found.first is None
    assert "no write was acknowledged after the restore" in "; ".join(found.problems)
