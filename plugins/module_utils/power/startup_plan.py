# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a cluster's return to service after a shutdown or a power outage. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from ..common.findings import Finding, fatal, warning
from ..common.lost_machine import replace_or_remove
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER
from ..common.next_steps import NextStep, Playbook
from ..common.text_tables import host_list
from ..etcd.quorum import quorum
from ..operation.checks import AGAIN, check_identities
from ..operation.plan import OperationPlan
from ..operation.snapshot import ROLE_TITLES
from ..upgrade.host_checks import RENEW
from .machines import PoweredCluster, PoweredMachine, invalid_certificates
from .record import SHUTDOWN

# A machine without a working hardware clock can boot with any date, and then rejects every certificate.
CLOCK_SECONDS = 3600.0


def _missing(cluster: PoweredCluster) -> Iterator[Finding]:
    for machine in cluster.unreachable:
        step = NextStep("Power it on, ", AGAIN, ". This run continues without it")
        yield warning(machine.name, "unreachable", f"cannot read its state: {machine.problem}", step)
    for role in (ETCD, CONTROL_PLANE, *(() if cluster.has_local_proxies else (LOAD_BALANCER,))):
        machines = cluster.having(role)
        needed = quorum(len(machines)) if role == ETCD else 1
        up = sum(not machine.problem for machine in machines)
        if machines and up < needed:
            found = f"{up} of {len(machines)} {ROLE_TITLES[role]} machines respond, and the API needs {needed}"
            step = NextStep("Power on the others, ", AGAIN, ". Use a recovery playbook only if their disks are lost")
            yield fatal("", "quorum", found, step)


def _clock(machine: PoweredMachine, cluster: PoweredCluster) -> Iterator[Finding]:
    epoch = machine.facts.epoch
    if epoch is not None and abs(epoch - cluster.now.timestamp()) > CLOCK_SECONDS:
        found = f"its clock differs from the Ansible host's by {abs(epoch - cluster.now.timestamp()) / 3600:.0f} hours"
        yield fatal(machine.name, "clock", found, NextStep("Set the clock, ", AGAIN))


def _certificates(machine: PoweredMachine, cluster: PoweredCluster) -> Iterator[Finding]:
    """One row per machine and remedy, because a control plane's certificates all expire together."""
    remedies: dict[str, list[Finding]] = {}
    renew = NextStep("Run ", Playbook("renew_certificates"), ", then run ", Playbook("startup"), " again")
    for finding in invalid_certificates(machine, cluster.now):
        remedies.setdefault(renew if str(RENEW) in finding.next_step else finding.next_step, []).append(finding)
    for step, (first, *others) in remedies.items():
        yield fatal(machine.name, first.check, first.found + (f", and {len(others)} more" if others else ""), step)


def _is_blank(machine: PoweredMachine) -> bool:
    """A reinstalled node would never become healthy."""
    kubelet = machine.services.get("kubelet.service")
    return kubelet is not None and kubelet.active != "active" and not machine.facts.kubernetes.has_kubelet_conf


def plan_startup(cluster: PoweredCluster) -> OperationPlan:
    blank = [machine.name for machine in cluster.responding if _is_blank(machine)]
    machines = [machine for machine in cluster.responding if machine.name not in blank]
    findings = [*_missing(cluster), *check_identities(cluster)]
    for name in blank:
        step = NextStep("This run continues without it. Afterwards, ", replace_or_remove(name))
        findings.append(warning(name, "reinstalled", "it has not joined the cluster", step))
    for machine in machines:
        findings += [*_clock(machine, cluster), *_certificates(machine, cluster)]
    inputs = {
        machine.name: {
            "roles": list(machine.roles),
            "version": machine.facts.kubernetes.kubelet_version,
            "was_shut_down": machine.record.stage == SHUTDOWN,
            "uncordon": machine.record.stage == SHUTDOWN and machine.is_node,
        }
        for machine in machines
    }
    uncordon = [name for name, own in inputs.items() if own["uncordon"]]
    lines = [f"Startup: {len(cluster.responding)} of {len(cluster.machines)} machines respond."]
    if uncordon:
        lines.append(f"Once they are healthy, remove the shutdown's cordon from {host_list(uncordon)}.")
    else:
        lines.append("There is no shutdown to undo. This run only waits for the machines and verifies the cluster.")
    return OperationPlan(sorted(findings), lines, {"kube_startup": list(inputs)}, inputs)
