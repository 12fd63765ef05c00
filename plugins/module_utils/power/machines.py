# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The machine facts that reboot, shutdown and startup add to the snapshot, and their shared checks. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from ..common.findings import FATAL, Finding, fatal
from ..common.next_steps import CONTROLLER, OR, NextStep, Playbook, Shell
from ..operation.checks import AGAIN
from ..operation.snapshot import ClusterSnapshot, Machine
from ..upgrade import host_checks
from ..upgrade.facts import parse_upgrade_facts
from .record import PowerRecord


@dataclass(frozen=True)
class BootService:
    # The unit's ActiveState.
    active: str
    starts_at_boot: bool


@dataclass(frozen=True)
class PoweredMachine(Machine):
    """Adds the result of machine_info."""

    boot: str = ""
    record: PowerRecord = field(default_factory=PowerRecord)
    services: Mapping[str, BootService] = field(default_factory=dict)
    backends_up: int = 0
    reboot_reasons: Sequence[str] = ()
    reboot_check_problem: str = ""
    updates: Sequence[str] = ()
    # The four parts of the error, if the updates could not be listed.
    updates_error: Mapping[str, str] | None = None
    # Whether Ansible runs on this machine, directly or in a pod.
    is_controller: bool = False

    @classmethod
    def of(cls, machine: Machine, state: Mapping[str, Any], controller_boot: str) -> PoweredMachine:
        """controller_boot: the result of `read_boot` on the controller."""
        boot = str(state.get("boot") or "")
        services = state.get("services") or {}
        return cls(
            **machine.shared_fields(),
            boot=boot,
            record=PowerRecord.parse(state.get("record")),
            services={name: BootService(unit["active"], unit["starts_at_boot"]) for name, unit in services.items()},
            backends_up=state.get("backends_up") or 0,
            reboot_reasons=state.get("reboot_reasons") or (),
            reboot_check_problem=state.get("reboot_check_problem") or "",
            updates=state.get("updates") or (),
            updates_error=state.get("updates_error"),
            is_controller=_is_same_machine(boot, controller_boot, in_container=bool(machine.report.get("container"))),
        )

    @property
    def is_cordoned_by_a_playbook(self) -> bool:
        return self.node is not None and self.node.cordoned and self.node.unschedulable


PoweredCluster = ClusterSnapshot[PoweredMachine]


def _is_same_machine(boot: str, other_boot: str, *, in_container: bool) -> bool:
    """A container shares its kernel with others, so its whole boot ID must match."""
    if in_container:
        return boot == other_boot
    kernel = boot.partition("/")[0]
    return bool(kernel) and kernel == other_boot.partition("/")[0]


def invalid_certificates(machine: PoweredMachine, now: datetime) -> list[Finding]:
    facts = parse_upgrade_facts(machine.name, machine.report)
    findings = host_checks.certificates(facts, now) if facts else []
    return [finding for finding in findings if finding.level == FATAL]


def boot_problems(machine: PoweredMachine) -> Iterator[Finding]:
    """Find what would keep the machine from coming back as it is now."""
    for name, service in sorted(machine.services.items()):
        if not service.starts_at_boot:
            step = NextStep(
                NextStep(
                    "Run ",
                    Shell(f"systemctl enable {name}", machine.name),
                    " there",
                    OR,
                    ", or run ",
                    Playbook("site"),
                    " if it is missing",
                ),
                ", ",
                AGAIN,
            )
            yield fatal(machine.name, "boot", f"{name} does not start at boot", step)
    kubernetes = machine.facts.kubernetes
    running = machine.node.kubelet_version if machine.node else ""
    if running and kubernetes.kubelet_version not in ("", running):
        found = f"its kubelet runs {running}, but {kubernetes.kubelet_version} would start at the next boot"
        yield fatal(
            machine.name,
            "version",
            found,
            NextStep(NextStep("Complete the upgrade", OR, f", or reinstall kubelet {running}"), ", ", AGAIN),
        )


def foreign_cordon(machine: PoweredMachine) -> Finding:
    """For a node that another playbook has cordoned. This run would mistake that cordon for its own."""
    return fatal(
        machine.name,
        "interrupted",
        "an interrupted run of another playbook left it cordoned",
        NextStep(
            NextStep("Complete that run", OR, ", or run ", Shell(f"kubectl uncordon {machine.name}", CONTROLLER)),
            ", ",
            AGAIN,
        ),
    )
