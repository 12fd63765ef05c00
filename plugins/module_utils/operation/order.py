# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of a rolling operation, the machines that they select, and their order. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field
from itertools import islice

from ..common.findings import Finding
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, MONITOR, WORKER
from ..common.next_steps import OR, NextStep, Rerun
from ..common.pools import Pools
from ..common.text_tables import host_list, natural
from ..errors import InputError
from ..etcd.quorum import Cluster
from .snapshot import Machine

ROLE_ORDER = (CONTROL_PLANE, ETCD, LOAD_BALANCER, MONITOR, WORKER)
# The hosts of phases/roll.yml. The plan also gives it the batch sizes in the value `serial`, and each host the input
# `changes`, which is false if the machine only has to return to service.
ROLL_GROUP = "kube_roll"


@dataclass(frozen=True)
class RollOptions:
    """The options that every rolling operation has."""

    # Host names. Those that start with ! are excluded. None selects all machines.
    nodes: tuple[str, ...] | None = None
    # The canary: the last machine of this run.
    until: str = ""
    allow_downtime: bool = False
    pools: Pools = field(default_factory=Pools)
    drain_policy: str = "fail"
    # A warning for each host with risky drain options. A plan shows those of the hosts that it drains.
    drain_warnings: Sequence[Finding] = ()


@dataclass(frozen=True)
class RollOrder:
    # These go one at a time, and then the workers go in batches.
    single: tuple[str, ...] = ()
    workers: tuple[str, ...] = ()
    pools: Pools = field(default_factory=Pools)

    @property
    def hosts(self) -> tuple[str, ...]:
        return (*self.single, *self.workers)

    @property
    def serial(self) -> list[int]:
        """The value of the play keyword `serial`."""
        sizes = [1] * len(self.single) + (self.pools.serial(self.workers) if self.workers else [])
        return sizes or [1]

    @property
    def batches(self) -> list[list[str]]:
        remaining = iter(self.hosts)
        return [list(islice(remaining, size)) for size in self.serial]


def select(names: Sequence[str], selection: Sequence[str] | None, pools: Pools) -> list[str]:
    """The names that the options `nodes` and `roll_only` select. A mistake never selects more than was meant."""
    given = ("all",) if selection is None else selection
    known, entries = set(names), set(given)
    unknown = [name for name in given if name != "all" and name.removeprefix("!") not in known]
    named = {name for name in given if not name.startswith("!")}
    everything = "all" in named or (bool(given) and not named)
    chosen = [name for name in names if (everything or name in named) and f"!{name}" not in entries]
    chosen = _within_pools(chosen, named, pools)
    if unknown or not chosen:
        raise InputError(
            "-e nodes has a host that this playbook does not change" if unknown else "No machine is selected",
            where="nodes",
            found=", ".join(repr(name[:80]) for name in unknown or given) or "an empty value",
            next_step=NextStep(
                f"Choose from {host_list(names)}",
                OR,
                ". ",
                Rerun(roll_only="GROUPS").saying("To select groups, use roll_only"),
            ),
        )
    return chosen


def _within_pools(chosen: Sequence[str], named: Collection[str], pools: Pools) -> list[str]:
    outside = {name for name in chosen if pools.only is not None and name not in pools.only}
    if conflicts := outside.intersection(named):
        raise InputError(
            "-e nodes has a host that roll_only excludes",
            where="nodes",
            found=host_list(conflicts),
            next_step="Use only one of the two options",
        )
    return [name for name in chosen if name not in outside]


def in_turn(
    machines: Iterable[Machine], etcd: Cluster, vip: str = "", first: Sequence[Collection[str]] = ()
) -> list[str]:
    """Sort machines by role. The etcd leader and the VIP's holder are the last of theirs, so that each moves once.

    first: sets of machines that go before all others, the most urgent set first.
    """
    leaders = {member.name for member in etcd.members if member.leader}

    def rank(machine: Machine) -> tuple[list[bool], int, bool, bool, list[tuple[int, int, str]]]:
        urgency = [machine.name not in names for names in first]
        role = min(ROLE_ORDER.index(role) for role in machine.roles)
        holds_vip = LOAD_BALANCER in machine.roles and machine.facts.interface_with(vip) is not None
        return urgency, role, holds_vip, machine.name in leaders, natural(machine.name)

    return [machine.name for machine in sorted(machines, key=rank)]


def roll_order(
    machines: Sequence[Machine], etcd: Cluster, vip: str, pools: Pools, first: Sequence[Collection[str]] = ()
) -> RollOrder:
    """Only machines that are nothing but workers, and are not in `first`, share a batch."""
    batched = {machine.name for machine in machines if machine.roles == (WORKER,)}.difference(*first)
    ordered = in_turn(machines, etcd, vip, first)
    workers = pools.in_order([name for name in ordered if name in batched])
    return RollOrder(tuple(name for name in ordered if name not in batched), tuple(workers), pools)


def after(hosts: Sequence[str], until: str) -> tuple[str, ...]:
    """The hosts that wait for a later run if this one stops at `until`. All of them wait if it needs no change."""
    if not until:
        return ()
    return tuple(hosts[hosts.index(until) + 1 :] if until in hosts else hosts)
