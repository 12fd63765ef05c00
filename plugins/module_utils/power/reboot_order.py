# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which machines a run reboots, and in which order. Pure."""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace

from ..common.text_tables import natural
from ..operation.order import RollOptions, RollOrder, roll_order, select
from .machines import PoweredCluster, PoweredMachine
from .record import DONE, QUEUED, REQUESTED, STARTED

DAY = 86400.0
# After this long without progress, the earlier reboots no longer stand in for new ones.
RESUME_SECONDS = 7 * DAY
# A run that has rebooted every machine may still be killed during its verification.
COMPLETED_SECONDS = DAY


@dataclass(frozen=True)
class RebootRequest(RollOptions):
    only_if_needed: bool = False
    upgrade_packages: bool = False
    resume: bool = True

    @property
    def selection(self) -> str:
        """Identifies the machines that the run reboots, so that only an equal run takes it for its own."""
        text = f"{sorted(self.nodes or ())} {sorted(self.pools.only or ())}"
        text += " if needed" if self.only_if_needed else ""
        return hashlib.sha256(text.encode()).hexdigest()[:16]


@dataclass(frozen=True)
class RebootOrder:
    selected: tuple[str, ...]
    # Machines that an interrupted run took out of service, and that only need to return to it.
    finishing: tuple[str, ...]
    turns: RollOrder
    # Selected machines that an earlier run has rebooted.
    done: tuple[str, ...]

    @property
    def rebooting(self) -> tuple[str, ...]:
        return self.turns.hosts


def is_out_of_service(machine: PoweredMachine) -> bool:
    return machine.record.stage in (STARTED, REQUESTED)


def has_updates(machine: PoweredMachine, request: RebootRequest) -> bool:
    """Whether the machine has updates that this run would install."""
    return request.upgrade_packages and bool(machine.updates)


def is_due(machine: PoweredMachine, request: RebootRequest) -> bool:
    return bool(machine.reboot_reasons) or has_updates(machine, request)


def already_done(selected: Sequence[PoweredMachine], request: RebootRequest, now: float) -> list[str]:
    """The machines that this run skips. An earlier reboot never stands in for updates that are still missing."""
    return [machine.name for machine in _rebooted_earlier(selected, request, now) if not has_updates(machine, request)]


def _rebooted_earlier(
    selected: Sequence[PoweredMachine], request: RebootRequest, now: float
) -> Sequence[PoweredMachine]:
    """The machines that an interrupted run has rebooted."""
    done = [machine for machine in selected if machine.record.stage == DONE]
    age = now - max((machine.record.time for machine in selected), default=0.0)
    if not request.resume or not done:
        return []
    if any(machine.record.stage in (QUEUED, STARTED, REQUESTED) for machine in selected):
        return done if age < RESUME_SECONDS else []
    # The run was killed while it verified the cluster or deleted its records, so some of them may be gone.
    # A run that has rebooted all of them also covers those that needed it, but not the other way around.
    covering = {request.selection, replace(request, only_if_needed=False).selection}
    if age < COMPLETED_SECONDS and all(machine.record.selection in covering for machine in done):
        return done if request.only_if_needed else selected
    return []


def make_reboot_order(cluster: PoweredCluster, request: RebootRequest, unhealthy: Collection[str]) -> RebootOrder:
    """Machines that are down already go first. The etcd leader and the VIP's holder go last, so each moves once."""
    selected = select(list(cluster.by_name), request.nodes, request.pools)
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
    turns = roll_order(todo, cluster.etcd, cluster.vip, request.pools, first=[started, unhealthy])
    return RebootOrder(tuple(selected), tuple(finishing), turns, tuple(sorted(done, key=natural)))
