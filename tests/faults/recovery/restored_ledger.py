# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pure functions that check the prober's write ledger after etcd was restored from a snapshot.

Each object records the numbers of all its writes. It must contain every write acknowledged before the snapshot started
or after the restore. The writes in between may survive only as a prefix, because each write builds on the previous one.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.ledger import AcknowledgedWrite, numbers


@dataclass(frozen=True)
class RestoredLedger:
    """before, after: how many writes were acknowledged before the snapshot and after the restore.

    given_up: lost writes acknowledged after the snapshot started. first: when the first write after the restore was
    acknowledged, by the prober's clock; None without one.
    """

    before: int
    after: int
    given_up: int
    first: float | None
    problems: tuple[str, ...]


def check_restored(
    acks: Sequence[AcknowledgedWrite], final: Mapping[str, str], taken: float, began: float, bump: int
) -> RestoredLedger:
    """Check the ledger after a restore.

    taken, began: when the snapshot and the restore started.
    bump: how much the restore raised the revisions.
    """
    problems: list[str] = []
    line = min((ack.version for ack in acks), default=0) + bump
    before = after = gone = 0
    for stream in sorted({ack.stream for ack in acks}):
        own = sorted((ack for ack in acks if ack.stream == stream), key=lambda ack: ack.seq)
        stored = numbers(final.get(stream, ""))
        old = [ack for ack in own if ack.version < line]
        new = [ack for ack in own if ack.version >= line]
        early = [ack for ack in old if ack.acked < taken]
        lost = [ack.seq for ack in [*early, *new] if ack.seq not in stored]
        missing = [ack.seq for ack in old if ack.seq not in stored]
        kept = [ack.seq for ack in old if ack.seq in stored]
        problems += [f"{stream}: {len(lost)} acknowledged writes are lost: {lost[:5]}"] if lost else []
        if missing and kept and max(kept) > min(missing):
            problems.append(f"{stream}: write {max(kept)} was kept, but {min(missing)} before it is lost")
        if not new:
            problems.append(f"{stream}: no write was acknowledged after the restore")
        before, after, gone = before + len(early), after + len(new), gone + len(missing)
    firsts = [ack.acked for ack in acks if ack.version >= line and ack.acked >= began]
    return RestoredLedger(before, after, gone, min(firsts, default=None), tuple(problems))
