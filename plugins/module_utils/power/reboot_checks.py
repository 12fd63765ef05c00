# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the selected machines can be rebooted without an outage. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from ..common.commands import playbook_command
from ..common.findings import Finding, fatal, warning
from ..common.text_tables import host_list
from ..etcd.membership_plan import quorum_summary
from ..etcd.quorum import Cluster, check_restart
from .health import BALANCER, CONTROL_PLANE, ETCD, MONITOR, WORKER
from .machines import (
    AGAIN,
    PoweredCluster,
    PoweredMachine,
    boot_problems,
    check_names,
    foreign_cordon,
    invalid_certificates,
)
from .reboot_needed import INSTALL_PLUGIN
from .reboot_order import RebootOrder, RebootRequest, is_out_of_service
from .record import SHUTDOWN

# How many machines of each kind keep the API available while one of them is down.
REDUNDANT = {CONTROL_PLANE: (2, "control plane"), ETCD: (3, "etcd member"), BALANCER: (2, "load balancer")}
ESSENTIAL = set(REDUNDANT)


def ailment(machine: PoweredMachine, cluster: PoweredCluster) -> str:
    """The problem of a machine that responds, or ""."""
    services = machine.state.get("services") or {}
    problems = [f"{name} is {unit['active']}" for name, unit in sorted(services.items()) if unit["active"] != "active"]
    if machine.node and not machine.node.get("ready"):
        problems.append("the node is not Ready")
    if any(member.name == machine.name and not member.healthy for member in cluster.etcd.members):
        problems.append("its etcd member is unhealthy")
    planes = len(cluster.having(CONTROL_PLANE))
    if BALANCER in machine.roles and not problems and planes and not machine.state.get("backends_up"):
        problems.append("its HAProxy has no API server in service")
    return ", ".join(problems)


def _unreachable(machine: PoweredMachine, order: RebootOrder) -> Finding:
    found = f"cannot read its state: {machine.problem}"
    if machine.name not in order.selected and not ESSENTIAL & set(machine.roles):
        return warning(machine.name, "unreachable", found, "Repair or remove it. This run does not need it")
    step = f"If an interrupted run was rebooting it, wait until it is back. Otherwise repair or remove it, {AGAIN}"
    return fatal(machine.name, "unreachable", found, step)


def _condition(
    machine: PoweredMachine, cluster: PoweredCluster, request: RebootRequest, order: RebootOrder
) -> Iterator[Finding]:
    name, problem = machine.name, ailment(machine, cluster)
    if machine.record.stage == SHUTDOWN:
        step = playbook_command("startup", inventory=cluster.inventory)
        yield fatal(name, "shutdown", "it has not returned to service since a shutdown", step)
    elif is_out_of_service(machine):
        yield warning(name, "resume", "an earlier run was interrupted here", "Nothing: this run continues with it")
    elif problem and name in order.rebooting and name in (request.hosts or ()):
        yield warning(name, "health", problem, "Nothing: you named it, so it is rebooted first")
    elif problem and order.rebooting:
        level = fatal if name in order.rebooting or ESSENTIAL & set(machine.roles) else warning
        yield level(name, "health", problem, f"Repair it first. To reboot it as it is, add -e reboot_hosts={name}")


def _rebootable(machine: PoweredMachine, cluster: PoweredCluster) -> Iterator[Finding]:
    name = machine.name
    if machine.runs(cluster.controller_boot):
        step = f"Run the playbook from another machine, or leave this one out: -e 'reboot_hosts=!{name}'"
        yield fatal(name, "controller", "Ansible runs on this machine, so its reboot would kill the run", step)
    if machine.is_node and not machine.node and not cluster.api_problem:
        yield fatal(name, "node", "it is in the inventory but not a node of the cluster", f"Run site first, {AGAIN}")
    if machine.is_cordoned_by_a_playbook and not is_out_of_service(machine) and machine.record.stage != SHUTDOWN:
        yield foreign_cordon(machine)
    yield from boot_problems(machine)
    yield from invalid_certificates(machine, cluster.now)


def _updates(machine: PoweredMachine, request: RebootRequest) -> Iterator[Finding]:
    if request.only_if_needed and machine.state.get("reboot_check_problem"):
        found = f"only its kernel is checked for a pending reboot, because {machine.state['reboot_check_problem']}"
        yield warning(machine.name, "needed", found, INSTALL_PLUGIN)
    if error := machine.state.get("updates_error"):
        yield fatal(machine.name, "packages", f"{error['what']}: {error['found']}", error["next"])


def _downtime(cluster: PoweredCluster, request: RebootRequest, rebooting: Sequence[str]) -> Iterator[Finding]:
    for role, (needed, noun) in REDUNDANT.items():
        machines = [machine.name for machine in cluster.having(role)]
        affected = [name for name in machines if name in rebooting]
        if affected and len(machines) < needed:
            count = f"one {noun}" if len(machines) == 1 else f"{len(machines)} {noun}s"
            found = f"with only {count}, the API is unavailable during the reboot"
            if request.allow_downtime:
                yield warning(host_list(affected), "gap", found, "Nothing: reboot_allow_downtime accepts it")
            else:
                step = f"Add {noun}s until there are {needed}, or accept the downtime: -e reboot_allow_downtime=true"
                yield fatal(host_list(affected), "gap", found, step)
    monitors = [machine.name for machine in cluster.having(MONITOR)]
    if len(monitors) == 1 and monitors[0] in rebooting:
        found = "it is the only monitor, so no alert is sent during its reboot"
        yield warning(monitors[0], "gap", found, "Watch the cluster during the reboot, or add a second monitor")


def _etcd(cluster: PoweredCluster, order: RebootOrder) -> Iterator[Finding]:
    """Check each member against the quorum at its turn. Every machine before it has been healthy again by then."""
    if not cluster.etcd.members:
        found = f"cannot read the etcd members: {cluster.etcd_problem or 'no member responded'}"
        yield fatal("", "etcd", found, f"Fix this problem, {AGAIN}")
        return
    back = set(order.finishing)
    for name in order.rebooting:
        members = [replace(one, healthy=one.healthy or one.name in back, leader=False) for one in cluster.etcd.members]
        etcd = Cluster(tuple(members), cluster.etcd.alarms)
        for member in (one for one in members if one.name == name):
            # The downtime of a small cluster is reported separately.
            for reason in check_restart(etcd, member.id, allow_downtime=True).reasons:
                yield fatal(name, "etcd", f"{reason} ({quorum_summary(etcd)})", f"Fix this problem, {AGAIN}")
        back.add(name)


def _takes_pods(machine: PoweredMachine) -> bool:
    cordoned = machine.node.get("unschedulable") and not is_out_of_service(machine)
    taints = [one for one in machine.node.get("taints") or () if not one["key"].endswith("/unschedulable")]
    return (
        bool(machine.node.get("ready")) and not cordoned and all(one["effect"] == "PreferNoSchedule" for one in taints)
    )


def _capacity(cluster: PoweredCluster, batches: Sequence[Sequence[str]]) -> Iterator[Finding]:
    available = {machine.name for machine in cluster.machines if _takes_pods(machine)}
    for batch in batches:
        if available and available <= set(batch):
            found = "no other node can take the evicted pods, so applications are down during the reboot"
            step = "Use a smaller batch" if len(available) > 1 else f"Add a {WORKER}, or announce the downtime"
            yield warning(host_list(available), "capacity", found, step)


def check_reboot(
    cluster: PoweredCluster, request: RebootRequest, order: RebootOrder, batches: Sequence[Sequence[str]]
) -> list[Finding]:
    findings = [_unreachable(machine, order) for machine in cluster.machines if machine.problem]
    findings += check_names(cluster)
    for machine in cluster.responding:
        findings += _condition(machine, cluster, request, order)
        findings += _updates(machine, request) if machine.name in order.selected else ()
        findings += _rebootable(machine, cluster) if machine.name in order.rebooting else ()
    if order.rebooting:
        if cluster.api_problem:
            findings.append(fatal("", "api", cluster.api_problem, f"Wait until the API is back, or fix it, {AGAIN}"))
        findings += [
            *_downtime(cluster, request, order.rebooting),
            *_etcd(cluster, order),
            *_capacity(cluster, batches),
        ]
    return findings
