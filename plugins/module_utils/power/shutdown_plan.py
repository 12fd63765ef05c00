# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the shutdown of a whole cluster. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime

from ..common import x509
from ..common.findings import FATAL, Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER
from ..common.next_steps import OR, NextStep, Playbook, Rerun, UnsetVariable
from ..common.report_rows import counted
from ..common.text_tables import host_list
from ..errors import KubeadmError, RefusedError
from ..operation.checks import AGAIN, check_identities
from ..operation.plan import OperationPlan
from ..upgrade.facts import parse_upgrade_facts
from .machines import PoweredCluster, PoweredMachine, boot_problems, foreign_cordon
from .reboot_order import is_out_of_service
from .record import SHUTDOWN

# Each machine goes down with the first of these roles that it has, or else with the workers. Monitors go early,
# so that they do not page for every machine.
LATER = {
    CONTROL_PLANE: "kube_shutdown_control_plane",
    ETCD: "kube_shutdown_etcd",
    LOAD_BALANCER: "kube_shutdown_load_balancer",
}
# The group of each wave, and what the plan calls its machines.
WAVES = {
    "kube_shutdown_worker": "workers and monitors",
    "kube_shutdown_control_plane": "control plane nodes",
    "kube_shutdown_etcd": "etcd machines",
    "kube_shutdown_load_balancer": "load balancers",
}


@dataclass(frozen=True)
class ShutdownRequest:
    cluster_name: str
    confirm: str
    backup: bool = True
    skip_unreachable: bool = False


def wave_of(machine: PoweredMachine) -> str:
    return next((wave for role, wave in LATER.items() if role in machine.roles), "kube_shutdown_worker")


def first_expiry(cluster: PoweredCluster) -> datetime | None:
    """When the first certificate of the cluster expires."""
    ends = []
    for machine in cluster.responding:
        facts = parse_upgrade_facts(machine.name, machine.report)
        for pem in facts.certificates.values() if facts else ():
            try:
                ends += [x509.validity(der)[1] for der in x509.certificates(pem)[:1]]
            except KubeadmError:
                continue
    return min(ends, default=None)


def _unreachable(cluster: PoweredCluster, *, accepted: bool) -> Iterator[Finding]:
    for machine in cluster.unreachable:
        found = f"cannot read its state: {machine.problem}"
        if accepted and cluster.responding:
            yield warning(machine.name, "unreachable", found, "Check that it is off. This run skips it")
        else:
            step = "Nothing, if it is off already" if accepted or not cluster.responding else "Make it reachable"
            skip = NextStep(step, OR, ", or skip it: ", Rerun(shutdown_skip_unreachable=True))
            yield fatal(machine.name, "unreachable", found, skip if cluster.responding else step)


def _machine(machine: PoweredMachine) -> Iterator[Finding]:
    if machine.is_controller:
        found = "Ansible runs on this machine, so powering it off would kill the run"
        yield fatal(machine.name, "controller", found, "Run the playbook from a machine outside the cluster")
    if is_out_of_service(machine):
        step = NextStep(Playbook("reboot", nodes=machine.name))
        found = f"an interrupted {'maintenance' if machine.record.kind else 'reboot'} left it out of service"
        yield fatal(machine.name, "interrupted", found, step)
    elif machine.is_cordoned_by_a_playbook and machine.record.stage != SHUTDOWN:
        yield foreign_cordon(machine)
    # The power may be about to go, so these do not stop the run.
    for found_problem in boot_problems(machine):
        yield warning(machine.name, found_problem.check, found_problem.found, "Fix this before or after the shutdown")


def _unmanaged_pods(cluster: PoweredCluster) -> Iterator[Finding]:
    if pods := cluster.api.report.get("unmanaged_pods"):
        found = f"a graceful node shutdown permanently ends the pods without a controller: {host_list(pods)}"
        yield warning("", "pods", found, "Save their manifests and data, and recreate them after startup")


def _backup(cluster: PoweredCluster, request: ShutdownRequest, *, resuming: bool) -> tuple[bool, list[Finding]]:
    """Whether to take a backup. The records of an interrupted run prove that it took one."""
    if not request.backup:
        return False, [
            warning(
                "",
                "backup",
                "no backup is taken",
                UnsetVariable("shutdown_backup").saying("If this is not intended, unset shutdown_backup"),
            )
        ]
    complete = not any(machine.problem for machine in (*cluster.having(CONTROL_PLANE), *cluster.having(ETCD)))
    if cluster.etcd.members and cluster.etcd.has_quorum and (complete or not resuming):
        return True, []
    if resuming:
        return False, []
    found = f"no backup can be taken: {cluster.etcd_problem or 'etcd has no quorum'}"
    return False, [
        fatal(
            "",
            "backup",
            found,
            NextStep("Fix etcd, ", AGAIN, OR, ". To shut down anyway: ", Rerun(shutdown_backup=False)),
        )
    ]


def plan_shutdown(cluster: PoweredCluster, request: ShutdownRequest) -> OperationPlan:
    if request.confirm != request.cluster_name:
        raise RefusedError(
            "A shutdown must be confirmed with the cluster's name; nothing was changed",
            where="confirm",
            found=repr(request.confirm[:80]) if request.confirm else "nothing",
            next_step=NextStep("To power off every machine of this cluster, add ", Rerun(confirm=request.cluster_name)),
        )
    machines = cluster.responding
    resuming = any(machine.record.stage == SHUTDOWN and machine.record.boot == machine.boot for machine in machines)
    backup, findings = _backup(cluster, request, resuming=resuming)
    findings += [*_unreachable(cluster, accepted=resuming or request.skip_unreachable), *check_identities(cluster)]
    findings += [finding for machine in machines for finding in _machine(machine)]
    findings += _unmanaged_pods(cluster)
    if cluster.api.problem and machines and not resuming:
        findings.append(
            warning("", "api", f"cannot read the cluster: {cluster.api.problem}", "Nothing: the nodes are not cordoned")
        )
    cordon = [machine.name for machine in machines if machine.node]
    waves = {wave: [machine.name for machine in machines if wave_of(machine) == wave] for wave in WAVES}
    steps = ["Take a backup and verify it"] if backup else []
    steps += [f"Cordon {host_list(cordon)}"] if cordon else []
    steps += [f"Power off the {WAVES[wave]}: {host_list(names)}" for wave, names in waves.items() if names]
    lines = [f"Shutdown of {request.cluster_name}: {counted(len(machines), 'machine')}."]
    lines += [f"  {number}. {step}" for number, step in enumerate(steps, 1)]
    if (expiry := first_expiry(cluster)) and not any(one.level == FATAL for one in findings):
        lines.append(f"The first certificate expires on {expiry:%Y-%m-%d}. A later startup needs renew_certificates.")
    groups = {
        "kube_shutdown": [machine.name for machine in machines],
        "kube_shutdown_cordon": cordon,
        **waves,
    }
    return OperationPlan(
        [*sorted(findings), *cluster.workloads.gates, *cluster.workloads.webhooks],
        lines,
        groups,
        values={"backup": backup},
    )
