# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The order and the batches of a rolling change, by pool. A pool is an inventory group. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from itertools import groupby
from typing import Union

from .text_tables import host_list

# A number of hosts, a percentage, or a list of these whose last entry repeats, as in the play keyword `serial`.
BatchSize = Union[int, str, Sequence[Union[int, str]]]
# The task files of HostRollOptions in the order in which they run, each with its words in the plan.
TASK_STAGES = {
    "before_tasks": "Before each of",
    "drained_tasks": "While out of service, on each of",
    "after_tasks": "After each of",
}


@dataclass(frozen=True)
class Pool:
    name: str
    hosts: frozenset[str]
    batch: BatchSize = 1


@dataclass(frozen=True)
class HostRollOptions:
    """The options that may differ between hosts."""

    batch: BatchSize = 1
    before_tasks: tuple[str, ...] = ()
    after_tasks: tuple[str, ...] = ()
    drained_tasks: tuple[str, ...] = ()
    # Identifies the content of drained_tasks.
    drained_digest: str = ""


@dataclass(frozen=True)
class Pools:
    # A host belongs to the first pool that contains it. Hosts in none of them go last.
    pools: tuple[Pool, ...] = ()
    # The pools in roll_batches. A host in several of them gets the smallest batch size.
    sized: tuple[Pool, ...] = ()
    # The hosts that roll_only selects, or None for all.
    only: frozenset[str] | None = None
    options: Mapping[str, HostRollOptions] = field(default_factory=dict)
    # The hosts on which an earlier run did not complete roll_after_tasks.
    pending: frozenset[str] = frozenset()

    def select(self, hosts: Sequence[str], unfinished: Collection[str] = ()) -> tuple[list[str], list[str]]:
        """Split the hosts into this run and later ones. A host that an earlier run started on is never deferred."""
        kept = {*(hosts if self.only is None else self.only), *unfinished, *self.pending}
        return [name for name in hosts if name in kept], [name for name in hosts if name not in kept]

    def arrange(self, hosts: Sequence[str], unfinished: Collection[str] = ()) -> tuple[list[str], list[str]]:
        """Like `select`, with unfinished hosts first, and then pool by pool."""
        return self.select(self.in_order(hosts, unfinished), unfinished)

    def in_order(self, hosts: Sequence[str], unfinished: Collection[str] = ()) -> list[str]:
        """Unfinished hosts first, and then pool by pool."""
        started = {*unfinished, *self.pending}
        return sorted(hosts, key=lambda name: (name not in started, self._position(name)))

    @property
    def has_batch_sizes(self) -> bool:
        """Whether roll_batch or roll_batches differs from its default."""
        return bool(self.sized) or any(str(own.batch) != "1" for own in self.options.values())

    def serial(self, hosts: Sequence[str]) -> list[int]:
        """The value of the play keyword `serial` for these hosts, in this order."""
        return [size for _pool, _members, sizes in self._sections(hosts) for size in sizes] or [1]

    def describe(self, batched: Sequence[str], every: Sequence[str]) -> list[str]:
        """The plan's lines about the batches and the task files. There are none without these options."""
        lines = []
        if self.pools or self.sized or max(self.serial(batched)) > 1:
            for pool, members, sizes in self._sections(batched):
                title = f"Pool {pool}" if pool else "Other nodes" if self.pools or self.sized else "Batches"
                lines.append(f"{title}, {_pace(sizes)} at a time: {host_list(members)}")
        return lines + self._task_file_lines(every)

    def _task_file_lines(self, hosts: Sequence[str]) -> list[str]:
        lines = []
        for stage, when in TASK_STAGES.items():
            files: dict[tuple[str, ...], list[str]] = {}
            for name in hosts:
                files.setdefault(getattr(self._options(name), stage), []).append(name)
            lines += [f"{when} {host_list(names)}: {', '.join(paths)}" for paths, names in files.items() if paths]
        if self.pending:
            lines.append(f"An earlier run did not complete roll_after_tasks on: {host_list(self.pending)}")
        return lines

    def has_drained_tasks(self, host: str) -> bool:
        return bool(self._options(host).drained_tasks)

    def _options(self, host: str) -> HostRollOptions:
        return self.options.get(host) or HostRollOptions()

    def _sized_pool(self, host: str) -> Pool | None:
        return next((pool for pool in self._smallest_first if host in pool.hosts), None)

    @cached_property
    def _smallest_first(self) -> list[Pool]:
        pools = [pool for pool in self.sized if pool.hosts]
        return sorted(pools, key=lambda pool: batch_sizes(pool.batch, len(pool.hosts))[0])

    def _position(self, host: str) -> tuple[int, int]:
        ordered = next((number for number, pool in enumerate(self.pools) if host in pool.hosts), len(self.pools))
        sized = self._sized_pool(host)
        return ordered, self.sized.index(sized) if sized else len(self.sized)

    def _sections(self, hosts: Sequence[str]) -> list[tuple[str, list[str], list[int]]]:
        """Group consecutive hosts that share a pool and a batch size. Return each group's pool, hosts and batches."""

        def pool_and_size(host: str) -> tuple[str, BatchSize]:
            ordered, sized = next((pool for pool in self.pools if host in pool.hosts), None), self._sized_pool(host)
            name = "/".join(dict.fromkeys(pool.name for pool in (ordered, sized) if pool))
            return name, sized.batch if sized else self._options(host).batch

        grouped = [(pool, size, list(members)) for (pool, size), members in groupby(hosts, key=pool_and_size)]
        return [(pool, members, batch_sizes(size, len(members))) for pool, size, members in grouped]


def _pace(sizes: Sequence[int]) -> str:
    """A smaller last batch is only the remainder."""
    steady = sizes[:-1] if len(sizes) > 1 and sizes[-1] < sizes[-2] else sizes
    return ", then ".join(str(size) for size, _repeats in groupby(steady))


def batch_sizes(batch: BatchSize, total: int) -> list[int]:
    """Divide `total` hosts as `serial` does: a percentage is rounded down to at least one host, and 0 means all."""
    steps = [batch] if isinstance(batch, (int, str)) else list(batch) or [0]
    sizes: list[int] = []
    left = total
    while left > 0:
        step = str(steps[min(len(sizes), len(steps) - 1)]).strip()
        size = max(int(step[:-1]) * total // 100, 1) if step.endswith("%") else int(step) or left
        sizes.append(min(size, left))
        left -= size
    return sizes
