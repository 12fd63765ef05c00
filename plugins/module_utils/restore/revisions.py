# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the revision at which restored data continues: higher than any that a client may have seen. Pure.

A client that has seen a higher revision keeps watching from there, and silently misses all writes below it. A fixed
bump is not enough: after an earlier restore, the same bump from an older snapshot lands in the range that clients have
seen, and the data that would show this may be lost. The revision is therefore derived from the clock. The time is part
of the cluster token, so all members use the same one, even when a restore is resumed.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from ..common.next_steps import NextStep, Rerun
from ..errors import InputError
from .recover_facts import EtcdHost, describe_time, format_age

LEAST_BUMP = 1_000_000_000
# This is far above the write rate of any etcd, so no cluster overtakes the clock.
PER_SECOND = 10_000_000
# 2026-01-01. Counted from here, revisions stay exact until 2054, even in clients that parse them as floats.
EPOCH = 1_767_225_600
DATED_TOKEN = re.compile(r"quorum-(\d{10})-[0-9a-z]+", re.ASCII)
# The highest revision that the ten digits of a token's time can express.
MAX_REVISION = 8 * 10**16
# In seconds. It is generous, because the hosts read their clocks before the slowest of them has verified the snapshot.
MAX_CLOCK_SKEW = 900


def dated_token(now: float, random: str, min_revision: int = 0) -> str:
    """The cluster token of a restore that begins now. Its time is later if the revisions must exceed min_revision."""
    least = EPOCH + (min_revision + LEAST_BUMP) // PER_SECOND + 1 if min_revision else 0
    return f"quorum-{max(int(now), least)}-{random}"


def parse_min_revision(text: str) -> int:
    """0 if the option is not set."""
    if text and not (re.fullmatch(r"\d{1,17}", text, re.ASCII) and int(text) <= MAX_REVISION):
        raise InputError(
            "restore_min_revision is not an etcd revision",
            where="restore_min_revision",
            found=text[:40],
            next_step=f"Give a whole number up to {MAX_REVISION}, or leave the option out",
        )
    return int(text or 0)


def token_time(token: str) -> int | None:
    dated = DATED_TOKEN.fullmatch(token)
    return int(dated.group(1)) if dated else None


def revision_bump(revision: int, token: str) -> int:
    """The amount to add to the source's revision. A token without a time gets the minimum, as in older releases."""
    seconds = token_time(token)
    by_clock = 0 if seconds is None else (seconds - EPOCH) * PER_SECOND
    return max(by_clock - revision, LEAST_BUMP)


def clock_problems(hosts: Sequence[EtcdHost], now: float) -> list[str]:
    """The controller's clock is wrong if most hosts disagree with it. One bad host clock is tolerated."""
    clocks = [host for host in hosts if host.clock]
    far = [host for host in clocks if abs(now - host.clock) > MAX_CLOCK_SKEW]
    if 2 * len(far) <= len(clocks):
        return []
    found = ", ".join(
        f"{format_age(abs(now - host.clock))} {'ahead of' if now > host.clock else 'behind'} {host.name}"
        for host in far
    )
    return [
        f"the Ansible host's clock says {describe_time(now)}, which is {found}. etcd's new revision is derived from it "
        "and can never be lowered. Correct the clock that is wrong (timedatectl)"
    ]


def low_revision_problems(hosts: Sequence[EtcdHost], source: int, token: str) -> list[str]:
    """Whether clients may have seen higher revisions than the restored data will have. source: its current revision."""
    seconds, result = token_time(token), source + revision_bump(source, token)
    newest = max(hosts, key=lambda host: host.revision, default=EtcdHost(""))
    # The margin is for what a running member writes until it is stopped.
    if result <= newest.revision + PER_SECOND:
        found = f"the restored data would continue at revision {result}, but {newest.name} is at {newest.revision}"
    elif seconds is not None and (seconds + MAX_CLOCK_SKEW - EPOCH) * PER_SECOND <= source:
        found = f"the clock ({describe_time(seconds)}) gives a revision that is not above the data's own, {source}"
    else:
        return []
    return [
        NextStep(
            f"{found}, so clients could miss changes. Either the clocks are behind, or an earlier restore "
            "used a clock that was ahead. If the clocks are right, add ",
            Rerun(restore_min_revision=max(source, newest.revision)),
        )
    ]


def revision_problems(hosts: Sequence[EtcdHost], source: int, token: str, now: float) -> list[str]:
    """Reasons to refuse a restore that gets its revision from this token."""
    return clock_problems(hosts, now) or low_revision_problems(hosts, source, token)
