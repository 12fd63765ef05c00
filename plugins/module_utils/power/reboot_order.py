# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which machines a run reboots, and in which order. Pure."""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field

from ..common.pools import Pools
from ..common.text_tables import host_list, natural
from ..errors import InputError
from ..site.facts import parse_node_info
from .health import BALANCER, CONTROL_PLANE, ETCD, MONITOR, WORKER
from .machines import PoweredCluster, PoweredMachine
from .record import DONE, QUEUED, REQUESTED, STARTED

DAY = 86400.0
# After this long without progress, the earlier reboots no longer stand in for new ones.
RESUME_SECONDS = 7 * DAY
# A run that has rebooted every machine may still be killed during its verification.
COMPLETED_SECONDS = DAY
KINDS = (CONTROL_PLANE, ETCD, BALANCER, MONITOR, WORKER)


@dataclass(frozen=True)
class RebootRequest:
    # Host names. Those that start with ! are excluded. None selects all machines.
    hosts: tuple[str, ...] | None = None
    only_if_needed: bool = False
    upgrade_packages: bool = False
    allow_downtime: bool = False
    resume: bool = True
    pools: Pools = field(default_factory=Pools)

    @property
    def selection(self) -> str:
        text = f"{sorted(self.hosts or ())} {sorted(self.pools.only or ())}"
        return hashlib.sha256(text.encode()).hexdigest()[:16]


@dataclass(frozen=True)
class RebootOrder:
    selected: tuple[str, ...]
    # Machines that an interrupted run took out of service, and that only need to return to it.
    finishing: tuple[str, ...]
    # These go one at a time, and then the workers go in batches.
    single: tuple[str, ...]
    workers: tuple[str, ...]
    # Selected machines that an earlier run has rebooted.
    done: tuple[str, ...]

    @property
    def rebooting(self) -> tuple[str, ...]:
        return (*self.single, *self.workers)


def _within_pools(chosen: Sequence[str], named: Collection[str], pools: Pools) -> list[str]:
    outside = {name for name in chosen if pools.only is not None and name not in pools.only}
    if conflicts := outside.intersection(named):
        raise InputError(
            "reboot_hosts names a host that roll_only excludes",
            where="reboot_hosts",
            found=host_list(conflicts),
            next_step="Use only one of the two options",
        )
    return [name for name in chosen if name not in outside]


def select(names: Sequence[str], request: RebootRequest) -> list[str]:
    given = ("all",) if request.hosts is None else request.hosts
    unknown = [name for name in given if name != "all" and name.removeprefix("!") not in names]
    wanted = {name for name in given if not name.startswith("!")}
    everything = "all" in wanted or (bool(given) and not wanted)
    chosen = [name for name in names if (everything or name in wanted) and f"!{name}" not in given]
    chosen = _within_pools(chosen, wanted, request.pools)
    if unknown or not chosen:
        raise InputError(
            "reboot_hosts names a host that is not in this cluster" if unknown else "No machine is selected",
            where="reboot_hosts",
            found=", ".join(repr(name[:80]) for name in unknown or given) or "an empty value",
            next_step=f"Choose from {host_list(names)}. To select groups, use roll_only",
        )
    return chosen


def is_out_of_service(machine: PoweredMachine) -> bool:
    return machine.record.stage in (STARTED, REQUESTED)


def is_due(machine: PoweredMachine, request: RebootRequest) -> bool:
    """Whether the machine needs a reboot, or has updates that this run would install."""
    return bool(machine.state.get("reboot_reasons") or (request.upgrade_packages and machine.state.get("updates")))


def already_done(selected: Sequence[PoweredMachine], request: RebootRequest, now: float) -> list[str]:
    """The machines that an interrupted run has rebooted, and that this run therefore skips."""
    done = [machine for machine in selected if machine.record.stage == DONE]
    age = now - max((machine.record.time for machine in selected), default=0.0)
    if not request.resume or not done:
        return []
    if any(machine.record.stage in (QUEUED, STARTED, REQUESTED) for machine in selected):
        return [machine.name for machine in done] if age < RESUME_SECONDS else []
    # The run was killed while it verified the cluster or deleted its records, so some of them may be gone.
    if age < COMPLETED_SECONDS and all(machine.record.selection == request.selection for machine in done):
        return [machine.name for machine in (done if request.only_if_needed else selected)]
    return []


def _holds_vip(machine: PoweredMachine, vip: str) -> bool:
    return any(entry.address == vip for entry in parse_node_info(machine.name, machine.facts).addresses)


def make_reboot_order(cluster: PoweredCluster, request: RebootRequest, unhealthy: Collection[str]) -> RebootOrder:
    """Machines that are down already go first. The etcd leader and the VIP's holder go last, so each moves once."""
    selected = select([machine.name for machine in cluster.machines], request)
    machines = [machine for machine in cluster.responding if machine.name in selected]
    done = set(already_done(machines, request, cluster.now.timestamp()))
    started = {machine.name for machine in cluster.responding if is_out_of_service(machine)}
    finishing = [
        machine.name
        for machine in cluster.responding
        if machine.name in started and (machine.record.has_rebooted(machine.boot) or machine.name not in selected)
    ]
    todo = [
        machine
        for machine in machines
        # A reason that survives a reboot, such as a kernel that does not boot, must not cause a second one.
        if machine.name not in {*finishing, *done}
        and (not request.only_if_needed or machine.name in started or is_due(machine, request))
    ]
    leaders = {member.name for member in cluster.etcd.members if member.leader}

    def rank(machine: PoweredMachine) -> tuple[bool, bool, int, bool, bool, list[tuple[int, int, str]]]:
        kind = min(KINDS.index(role) for role in machine.roles)
        first = (machine.name not in started, machine.name not in unhealthy)
        return (*first, kind, _holds_vip(machine, cluster.vip), machine.name in leaders, natural(machine.name))

    ordered = sorted(todo, key=rank)
    urgent = {*started, *unhealthy}
    single = [machine.name for machine in ordered if machine.roles != (WORKER,) or machine.name in urgent]
    workers = request.pools.arrange([machine.name for machine in ordered if machine.name not in single])[0]
    return RebootOrder(
        tuple(selected), tuple(finishing), tuple(single), tuple(workers), tuple(sorted(done, key=natural))
    )
