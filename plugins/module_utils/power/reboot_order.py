# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which machines `reboot` or `maintain` has to process, and which an earlier run has finished. Pure."""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace

from ..operation.order import RollOptions
from .machines import PoweredCluster, PoweredMachine
from .record import DONE, MAINTAIN, QUEUED, REQUESTED, STARTED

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
    stable_seconds: float = 15
    # False for `maintain`, which only runs roll_drained_tasks.
    reboots: bool = True

    @property
    def kind(self) -> str:
        return "" if self.reboots else MAINTAIN

    def tasks(self, machine: PoweredMachine) -> str:
        """Identifies the machine's roll_drained_tasks. "" if it has none."""
        options = self.pools.options.get(machine.name)
        return options.drained_digest if options else ""

    @property
    def selection(self) -> str:
        """Identifies the machines that the run reboots, so that only an equal run takes it for its own."""
        text = f"{sorted(self.nodes or ())} {sorted(self.pools.only or ())}"
        text += " if needed" if self.only_if_needed else ""
        return hashlib.sha256(text.encode()).hexdigest()[:16]

    @property
    def paused_selection(self) -> str:
        """Replaces `selection` in the records of a run that stops at roll_until. The next equal run continues it."""
        return f"{self.selection}-paused"


def is_out_of_service(machine: PoweredMachine) -> bool:
    return machine.record.stage in (STARTED, REQUESTED)


def is_half_changed(machine: PoweredMachine) -> bool:
    """Whether roll_drained_tasks may have stopped halfway."""
    return machine.record.stage == STARTED and bool(machine.record.tasks)


def has_other_record(machine: PoweredMachine, request: RebootRequest) -> bool:
    """Whether its record is that of the other playbook, or of other tasks."""
    record = machine.record
    return bool(record.stage) and (record.kind, record.tasks) != (request.kind, request.tasks(machine))


def has_updates(machine: PoweredMachine, request: RebootRequest) -> bool:
    """Whether the machine has updates that this run would install."""
    return request.upgrade_packages and bool(machine.updates)


def is_due(machine: PoweredMachine, request: RebootRequest) -> bool:
    return bool(machine.reboot_reasons or request.tasks(machine)) or has_updates(machine, request)


def already_done(selected: Sequence[PoweredMachine], request: RebootRequest, now: float) -> list[str]:
    """The machines that this run skips. An earlier reboot never stands in for updates that are still missing."""
    earlier = _rebooted_earlier(selected, request, now)
    return [
        machine.name
        for machine in earlier
        if not has_updates(machine, request) and not has_other_record(machine, request)
    ]


def _rebooted_earlier(
    selected: Sequence[PoweredMachine], request: RebootRequest, now: float
) -> Sequence[PoweredMachine]:
    """The machines that an interrupted run has rebooted."""
    done = [machine for machine in selected if machine.record.stage == DONE and not has_other_record(machine, request)]
    age = now - max((machine.record.time for machine in selected), default=0.0)
    if not request.resume or not done:
        return []
    if any(machine.record.stage in (QUEUED, STARTED, REQUESTED) for machine in selected):
        return done if age < RESUME_SECONDS else []
    # A run that has rebooted all of them also covers those that needed it, but not the other way around.
    covering = (request, replace(request, only_if_needed=False))
    recorded = {machine.record.selection for machine in done}
    paused = {earlier.paused_selection for earlier in covering}
    if recorded <= paused:
        return done if age < RESUME_SECONDS else []
    # The run was killed while it verified the cluster or deleted its records, so some of them may be gone.
    if age < COMPLETED_SECONDS and recorded <= paused | {earlier.selection for earlier in covering}:
        return done if request.only_if_needed else selected
    return []


def reboots_due(cluster: PoweredCluster, request: RebootRequest, done: Collection[str]) -> list[PoweredMachine]:
    """A machine that does not respond counts, because nothing shows that it can be skipped."""

    def needs_reboot(machine: PoweredMachine) -> bool:
        if is_out_of_service(machine):
            return not (machine.record.has_rebooted(machine.boot) and machine.record.covers(request.tasks(machine)))
        if not request.reboots and not request.tasks(machine):
            return False
        # A reason that survives a reboot, such as a kernel that does not boot, must not cause a second one.
        return machine.name not in done and (not request.only_if_needed or is_due(machine, request))

    return [machine for machine in cluster.machines if machine.problem or needs_reboot(machine)]
