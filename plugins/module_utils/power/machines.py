# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The machines of a cluster as the plans of reboot, shutdown and startup see them, and their shared checks. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from ..common.findings import FATAL, Finding, fatal
from ..etcd.quorum import Cluster
from ..site.facts import parse_node_info
from ..site.identity import check_identity
from ..upgrade import host_checks
from ..upgrade.facts import parse_upgrade_facts
from .health import BALANCER, CONTROL_PLANE, ETCD, MONITOR, WORKER
from .record import PowerRecord

AGAIN = "then run the same playbook again"
TITLES = {
    CONTROL_PLANE: "control plane",
    WORKER: "worker",
    ETCD: "etcd",
    BALANCER: "load balancer",
    MONITOR: "monitor",
}


@dataclass(frozen=True)
class PoweredMachine:
    name: str
    roles: tuple[str, ...]
    # The results of machine_info and node_info. Both are empty if there is a `problem`.
    state: Mapping[str, Any] = field(default_factory=dict)
    facts: Mapping[str, Any] = field(default_factory=dict)
    problem: str = ""
    # Its entry in the result of cluster_info. Empty if it is not a node, or if the API is down.
    node: Mapping[str, Any] = field(default_factory=dict)

    @property
    def record(self) -> PowerRecord:
        return PowerRecord.parse(self.state.get("record"))

    @property
    def boot(self) -> str:
        return str(self.state.get("boot") or "")

    @property
    def is_node(self) -> bool:
        return CONTROL_PLANE in self.roles or WORKER in self.roles

    @property
    def is_cordoned_by_a_playbook(self) -> bool:
        return bool(self.node.get("cordoned") and self.node.get("unschedulable"))

    @property
    def title(self) -> str:
        return ", ".join(TITLES[role] for role in self.roles)

    def runs(self, controller_boot: str) -> bool:
        """Whether Ansible runs on this machine, directly or in a pod. A container shares its kernel with others."""
        if self.facts.get("container"):
            return self.boot == controller_boot
        kernel = self.boot.partition("/")[0]
        return bool(kernel) and kernel == controller_boot.partition("/")[0]


@dataclass(frozen=True)
class PoweredCluster:
    machines: tuple[PoweredMachine, ...]
    now: datetime
    etcd: Cluster = field(default_factory=lambda: Cluster(()))
    # Why the API or etcd could not be read.
    api_problem: str = ""
    etcd_problem: str = ""
    vip: str = ""
    # The result of `read_boot` on the controller.
    controller_boot: str = ""
    inventory: tuple[str, ...] = ()

    def having(self, role: str) -> list[PoweredMachine]:
        return [machine for machine in self.machines if role in machine.roles]

    @property
    def responding(self) -> list[PoweredMachine]:
        return [machine for machine in self.machines if not machine.problem]


@dataclass(frozen=True)
class PowerPlan:
    findings: Sequence[Finding]
    lines: Sequence[str]
    # The hosts of each later play, in order, and the inputs of each host.
    groups: Mapping[str, Sequence[str]] = field(default_factory=dict)
    inputs: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    # Values for the whole run.
    values: Mapping[str, Any] = field(default_factory=dict)

    def members(self) -> list[dict[str, Any]]:
        """One entry per host. Hosts join their groups in this order, so the first group's order is kept."""
        groups: dict[str, list[str]] = {}
        for group, names in self.groups.items():
            for name in names:
                groups.setdefault(name, []).append(group)
        return [{"name": name, "groups": own, "inputs": self.inputs.get(name, {})} for name, own in groups.items()]


def check_names(cluster: PoweredCluster) -> Iterator[Finding]:
    """With two addresses swapped in the inventory, one node would be drained and another one rebooted."""
    for machine in cluster.responding:
        yield from check_identity(machine.name, "", parse_node_info(machine.name, machine.facts), cluster.inventory)


def invalid_certificates(machine: PoweredMachine, now: datetime) -> list[Finding]:
    facts = parse_upgrade_facts(machine.name, machine.facts)
    return [one for one in host_checks.certificates(facts, now) if one.level == FATAL] if facts else []


def boot_problems(machine: PoweredMachine) -> Iterator[Finding]:
    """Find what would keep the machine from coming back as it is now."""
    for name, service in sorted((machine.state.get("services") or {}).items()):
        if not service["starts_at_boot"]:
            step = f"Run `systemctl enable {name}` there, or run site if it is missing, {AGAIN}"
            yield fatal(machine.name, "boot", f"{name} does not start at boot", step)
    kubernetes = parse_node_info(machine.name, machine.facts).kubernetes
    running = str(machine.node.get("kubelet_version") or "")
    if kubernetes.marker:
        found = f"an earlier run was interrupted here, during: {kubernetes.marker}"
        yield fatal(machine.name, "interrupted", found, f"Complete that run first, {AGAIN}")
    elif running and kubernetes.kubelet_version not in ("", running):
        found = f"its kubelet runs {running}, but {kubernetes.kubelet_version} would start at the next boot"
        yield fatal(machine.name, "version", found, f"Complete the upgrade, or reinstall kubelet {running}, {AGAIN}")


def foreign_cordon(machine: PoweredMachine) -> Finding:
    """For a node that another playbook has cordoned. This run would mistake that cordon for its own."""
    return fatal(
        machine.name,
        "interrupted",
        "an interrupted run of another playbook left it cordoned",
        f"Complete that run, or run kubectl uncordon {machine.name}, {AGAIN}",
    )
