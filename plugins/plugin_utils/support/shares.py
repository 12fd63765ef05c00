# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Divide the size limit of a support bundle among the hosts. Pure.

Equal shares would leave a large cluster with a few lines of each log, so the hosts that matter least are left out.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from itertools import accumulate
from typing import Any

Facts = Mapping[str, Any]
# The part of the limit that is reserved for the API's objects and events.
API_SHARE = 0.2
# Room for a file's tar header and padding, and its row in the summary page.
FILE_OVERHEAD = 2560
HOST_OVERHEAD = 30 * FILE_OVERHEAD
# The smallest useful shares.
CONTROL_PLANE_BYTES, FAILING_BYTES, OTHER_BYTES = 4 << 20, 1 << 20, 256 << 10
# However many hosts fail, this many of each kind are collected, so that they can be compared.
FEWEST = 3
# The most workers without a failure that are collected if some must be left out.
SAMPLE = 10


def _named(status: Facts, level: str) -> list[str]:
    """The hosts in the problems of this level. The checks take turns, so that a mass failure hides no other one."""
    hosts = {host["name"] for host in status["hosts"]}
    counts: Counter[str] = Counter()
    turns = []
    for row in status["problems"]:
        for name in re.findall(r"[\w.-]+", row["subject"]):
            if row["status"] == level and name in hosts:
                counts[row["check"]] += 1
                turns.append((counts[row["check"]], name))
    return [name for _turn, name in sorted(turns, key=lambda turn: turn[0])]


def failing_hosts(status: Facts) -> list[str]:
    down = [host["name"] for host in status["hosts"] if host["ready"] is False or not host["reachable"]]
    return list(dict.fromkeys([*_named(status, "fail"), *down]))


def _choose(needs: Mapping[str, int], required: Sequence[str], optional: Sequence[str], room: int) -> list[str]:
    if sum(needs.values()) + HOST_OVERHEAD * len(needs) <= room:
        return list(needs)
    ranked = list(dict.fromkeys([*required, *optional]))
    totals = accumulate(needs[name] + HOST_OVERHEAD for name in ranked)
    return [name for name, total in zip(ranked, totals) if total <= room or name in required]


def _divide(needs: Mapping[str, int], room: int) -> dict[str, int]:
    needed = sum(needs.values())
    shares = {}
    for name, need in needs.items():
        if needed > room:
            # Half is divided equally, so that each host still has room for its configuration.
            equal_share = room // len(needs)
            proportional_share = room * need // needed
            shares[name] = (equal_share + proportional_share) // 2
        else:
            share_of_surplus = (room - needed) // len(needs)
            shares[name] = need + share_of_surplus
    return shares


def host_shares(status: Facts, unreachable: Collection[str], limit: int) -> dict[str, int]:
    """The bytes for each host that is collected. status: the document of the playbook status."""
    roles = {host["name"]: host["roles"] for host in status["hosts"] if host["name"] not in unreachable}
    planes = [name for name in roles if {"control_plane", "etcd"}.intersection(roles[name])]
    workers = {name for name in roles if roles[name] == ["worker"]}
    failing = [name for name in failing_hosts(status) if name in roles]
    needs = dict.fromkeys(roles, OTHER_BYTES) | dict.fromkeys(failing, FAILING_BYTES)
    needs |= dict.fromkeys(planes, CONTROL_PLANE_BYTES)

    healthy_workers = workers.difference(failing)
    warned_first = dict.fromkeys([*_named(status, "warn"), *roles])
    sample = [name for name in warned_first if name in healthy_workers][:SAMPLE]
    non_workers = [name for name in roles if name not in workers]
    failing_workers = [name for name in failing if name in workers]
    required = [*non_workers, *failing_workers[:FEWEST], *sample[:FEWEST]]

    room = int(limit * (1 - API_SHARE))
    chosen = _choose(needs, required, [*failing, *sample], room)
    room_for_content = max(room - HOST_OVERHEAD * len(chosen), room // 2)
    return _divide({name: needs[name] for name in chosen}, room_for_content)
