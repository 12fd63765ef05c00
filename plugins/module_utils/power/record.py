# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The file in which a machine keeps its progress through reboot, maintain or shutdown, for any controller to resume."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping
from dataclasses import asdict, dataclass, replace
from typing import Any

from ..common import paths
from ..host.atomic_write import make_folders, remove, write_file
from ..host.host import Host

PATH = paths.POWER_RECORD
# A reboot passes through these stages. REQUESTED is skipped if the machine turns out not to need one.
QUEUED, STARTED, REQUESTED, DONE = "queued", "started", "requested", "done"
SHUTDOWN = "shutdown"
MAINTAIN = "maintain"
STAGES = (QUEUED, STARTED, REQUESTED, DONE, SHUTDOWN)


@dataclass(frozen=True)
class PowerRecord:
    # One of STAGES, or "" if the machine has no record.
    stage: str = ""
    # The boot during which it was written, and the time on the machine's clock.
    boot: str = ""
    time: float = 0.0
    # Identifies the selection of machines that the run was given.
    selection: str = ""
    # Identifies the machine's roll_drained_tasks, if it has any.
    tasks: str = ""
    # MAINTAIN if the run only runs those tasks.
    kind: str = ""

    @classmethod
    def parse(cls, raw: Any) -> PowerRecord:
        if not isinstance(raw, Mapping) or raw.get("stage") not in STAGES:
            return cls()
        moment = raw.get("time")
        return cls(
            str(raw["stage"]),
            str(raw.get("boot") or ""),
            float(moment) if isinstance(moment, (int, float)) else 0.0,
            *(str(raw.get(key) or "") for key in ("selection", "tasks", "kind")),
        )

    def has_rebooted(self, boot: str) -> bool:
        """Whether the requested reboot has happened."""
        return self.stage == REQUESTED and self.boot != boot

    def covers(self, tasks: str) -> bool:
        """Whether a run with these tasks has nothing to add to the recorded one."""
        return tasks in ("", self.tasks)

    def aborted(self, boot: str) -> PowerRecord:
        """The record of a machine that a failed run has returned to service. It tells the next run what is left."""
        if self.stage not in (STARTED, REQUESTED):
            return self
        return replace(self, stage=DONE if self.has_rebooted(boot) else QUEUED, boot=boot)


def read_boot(host: Host) -> str:
    """A value that changes with every boot. A system container keeps the kernel's boot ID, but gets a new PID 1."""
    kernel = (host.read_text("/proc/sys/kernel/random/boot_id") or "").strip()
    fields = (host.read_text("/proc/1/stat") or "").rpartition(")")[2].split()
    return f"{kernel}/{''.join(fields[19:20])}"


def read_record(host: Host) -> PowerRecord:
    try:
        return PowerRecord.parse(json.loads(host.read_text(PATH) or "null"))
    except ValueError:
        return PowerRecord()


def write_record(host: Host, record: PowerRecord) -> None:
    make_folders(os.path.dirname(host.real(PATH)))
    write_file(host.real(PATH), json.dumps(asdict(record)) + "\n", 0o644)


def delete_record(host: Host) -> None:
    remove(host.real(PATH))
