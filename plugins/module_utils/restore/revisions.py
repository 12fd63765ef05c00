# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The revision at which restored data go on: higher than any that a client can have seen. Pure.

A client that has seen a higher one goes on watching from there, and silently misses what is written below it. After an
earlier restore, a fixed jump from an older snapshot ends just there, and the data that could tell may be lost. So the
clock decides. Its time is part of the cluster token, which all members share, also when a restore is resumed.
"""

from __future__ import annotations

import re

LEAST_BUMP = 1_000_000_000
# Far more than any etcd writes, so no cluster overtakes the clock.
PER_SECOND = 10_000_000
# 2026-01-01. Counted from here, revisions are exact until 2054 also in programs that read them as floats.
EPOCH = 1_767_225_600
DATED_TOKEN = re.compile(r"quorum-(\d{10})-[0-9a-z]+", re.ASCII)


def dated_token(now: float, random: str) -> str:
    """The cluster token of a restore that begins now."""
    return f"quorum-{int(now)}-{random}"


def revision_bump(revision: int, token: str) -> int:
    """What is added to the revision of the source. A token without a time gets the least, as older releases gave it."""
    dated = DATED_TOKEN.fullmatch(token)
    by_clock = (int(dated.group(1)) - EPOCH) * PER_SECOND if dated else 0
    return max(by_clock - revision, LEAST_BUMP)
