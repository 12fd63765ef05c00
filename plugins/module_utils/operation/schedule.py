# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which machines a rolling run changes, and in which order. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property

from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, MONITOR, WORKER
from ..common.text_tables import natural
from . import maintenance as parts
from .checks import Snapshot
from .duration import Pace
from .order import RollOptions, RollOrder, after, in_turn, roll_order, select
from .snapshot import Machine

OUT_OF_SERVICE = "it is out of service"
# The part that an operation must stop to interrupt each role.
ROLE_PARTS = {CONTROL_PLANE: parts.API_SERVER, ETCD: parts.ETCD, LOAD_BALANCER: parts.VIP, MONITOR: parts.MACHINE}


@dataclass(frozen=True)
class Work:
    """How an operation differs from one that stops whole machines and keeps no record. Collections hold host names."""

    # The operation, for the messages.
    noun: str = "change"
    # The `service_stops` of its play.
    stops: Collection[str] = (parts.MACHINE,)
    pace: Pace = field(default_factory=Pace)
    # The machines that the options may name. None means all.
    candidates: Collection[str] | None = None
    # Machines that must be healthy even if the run does not change them.
    needs: Collection[str] = ()
    # Whether every control plane goes before the first worker, even before one that is out of service.
    control_planes_first: bool = False
    # Whether the run continues with the machines that any playbook has left cordoned, or drained in HAProxy.
    resumes_any_run: bool = True
    # The machines that the operation's own records show as interrupted, each with a description of its state.
    interrupted: Mapping[str, str] = field(default_factory=dict)
    # Machines that must not return to service unchanged. If a run has started on one, no selection leaves it out.
    half_changed: Collection[str] = ()
    # Unhealthy machines that the change is meant to repair. They go first.
    repairs: Collection[str] = ()
    # Nodes that are cordoned but not drained.
    keeps_pods: Collection[str] = ()

    def stops_part(self, part: str) -> bool:
        return part in self.stops or parts.MACHINE in self.stops

    @property
    def stopped_roles(self) -> list[str]:
        return [role for role, part in ROLE_PARTS.items() if self.stops_part(part)]


@dataclass(frozen=True)
class Roll:
    """The machines of one run."""

    order: RollOrder
    # The machines that the options `nodes` and `roll_only` select, whether or not they need the change.
    selected: frozenset[str]
    # The machines of `order` that only return to service, or only run the user's tasks.
    finishing: tuple[str, ...]
    # Machines that need the change, but come after `roll_until`, or are not selected.
    later: tuple[str, ...]
    left_out: tuple[str, ...]
    # The state of each machine on which an earlier run was interrupted, if this operation continues with it.
    unfinished: Mapping[str, str]

    @cached_property
    def changing(self) -> tuple[str, ...]:
        return self.order.hosts[len(self.finishing) :]


def candidates(snapshot: Snapshot, work: Work) -> list[str]:
    return list(snapshot.by_name if work.candidates is None else work.candidates)


def schedule(snapshot: Snapshot, options: RollOptions, machines: Iterable[Machine], work: Work) -> Roll:
    """machines: those that need the change."""
    names = candidates(snapshot, work)
    selected = frozenset(select(names, options.nodes, options.pools))
    unfinished = _unfinished(snapshot, names, work)
    started = {*unfinished, *options.pools.pending.intersection(names)}
    due = {machine.name for machine in machines}
    changing = due & (selected | started.intersection(work.half_changed))
    finishing = tuple(sorted(started - changing, key=natural))

    whole = _order(snapshot, options, work, changing, started)
    # Otherwise a canary among the control planes would take an interrupted worker with it.
    urgent = () if work.control_planes_first else started
    remaining = whole.hosts if options.until in finishing else after(whole.hosts, options.until)
    later = tuple(name for name in remaining if name not in urgent)
    changing.difference_update(later)
    order = RollOrder(
        (*finishing, *(name for name in whole.single if name in changing)),
        tuple(name for name in whole.workers if name in changing),
        options.pools,
    )
    left_out = _order(snapshot, options, work, due.difference(order.hosts, later), ()).hosts
    return Roll(order, selected, finishing, later, left_out, unfinished)


def _unfinished(snapshot: Snapshot, names: Iterable[str], work: Work) -> dict[str, str]:
    machines = [snapshot.by_name[name] for name in names] if work.resumes_any_run else []
    out_of_service = {machine.name: OUT_OF_SERVICE for machine in machines if snapshot.is_out_of_service(machine)}
    return {**out_of_service, **work.interrupted}


def _order(
    snapshot: Snapshot, options: RollOptions, work: Work, names: Collection[str], started: Collection[str]
) -> RollOrder:
    """Only the roles that the operation interrupts count: a worker whose HAProxy keeps running can share a batch."""
    counted = {CONTROL_PLANE, WORKER, *work.stopped_roles}
    machines = [_with_roles(machine, counted) for machine in snapshot.machines if machine.name in names]
    if not work.control_planes_first:
        return roll_order(machines, snapshot.etcd, snapshot.vip, options.pools, first=[started, set(work.repairs)])
    control_planes = [machine for machine in machines if CONTROL_PLANE in machine.roles]
    others = [machine for machine in machines if CONTROL_PLANE not in machine.roles]
    rest = roll_order(others, snapshot.etcd, snapshot.vip, options.pools)
    single = (*in_turn(control_planes, snapshot.etcd, snapshot.vip, first=[started]), *rest.single)
    return RollOrder(single, tuple(options.pools.in_order(rest.workers, started)), options.pools)


def _with_roles(machine: Machine, counted: Collection[str]) -> Machine:
    roles = tuple(role for role in machine.roles if role in counted)
    return replace(machine, roles=roles) if roles and roles != machine.roles else machine
