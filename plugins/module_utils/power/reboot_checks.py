# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks that a reboot adds to the common ones. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from ..cluster import foreign_vip
from ..cluster.facts import endpoint_change
from ..common.findings import Finding, fatal, warning
from ..common.login_errors import login_step
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER, MONITOR
from ..common.next_steps import OR, NextStep, Playbook, Rerun, Shell, Wait, read_step
from ..load_balancer.endpoint_change import check_handover
from ..operation.checks import AGAIN, is_essential
from ..operation.schedule import OUT_OF_SERVICE, Roll
from .machines import PoweredCluster, PoweredMachine, boot_problems, foreign_cordon, invalid_certificates
from .reboot_needed import INSTALL_PLUGIN
from .reboot_order import RebootRequest, has_updates, is_half_changed, is_out_of_service
from .record import SHUTDOWN
from .vip_handover import KEEPALIVED


def ailment(machine: PoweredMachine, cluster: PoweredCluster) -> str:
    """The problems of a machine that responds, or ""."""
    return ", ".join([*_host_problems(machine, cluster), *_cluster_problems(machine, cluster)])


def _host_problems(machine: PoweredMachine, cluster: PoweredCluster) -> list[str]:
    problems = [
        f"{name} is {unit.active}" for name, unit in sorted(machine.services.items()) if unit.active != "active"
    ]
    if any(member.name == machine.name and not member.healthy for member in cluster.etcd.members):
        problems.append("its etcd member is unhealthy")
    if LOAD_BALANCER in machine.roles and not problems and not machine.backends_up and cluster.having(CONTROL_PLANE):
        problems.append("its HAProxy has no API server in service")
    return problems


def _cluster_problems(machine: PoweredMachine, cluster: PoweredCluster) -> Iterator[str]:
    """The problems that the common checks report, unless the operator has named the machine."""
    if machine.node and not machine.node.ready:
        yield "the node is not Ready"
    elif machine.node and cluster.api.versions.get(machine.name) == "":
        yield "its API server does not respond"
    for balancer in cluster.balancers:
        failing = {name for name, backend in balancer.backends.items() if not backend.up and not backend.drained}
        if balancer.name == machine.name and (balancer.problem or failing):
            yield "its HAProxy does not reach every API server"
        elif machine.name in failing:
            yield f"it fails the health check of {balancer.name}"


def _keepalived(machine: PoweredMachine) -> str:
    """The state of its keepalived, or "" if it is not a load balancer."""
    service = machine.services.get(KEEPALIVED)
    return service.active if service else ""


def _holds_back_vip(machine: PoweredMachine, cluster: PoweredCluster) -> bool:
    if _keepalived(machine) in ("", "active"):
        return False
    return not any(_keepalived(other) == "active" and other.backends_up for other in cluster.responding)


def interruptions(cluster: PoweredCluster) -> dict[str, str]:
    """The state of each machine that an earlier reboot has left out of service."""
    no_vip = "its keepalived is stopped, and no other load balancer is known to serve the VIP"
    return {
        machine.name: no_vip if _holds_back_vip(machine, cluster) else OUT_OF_SERVICE
        for machine in cluster.responding
        if is_out_of_service(machine)
    }


def _repair_or_reboot(name: str, cluster: PoweredCluster) -> NextStep:
    if cluster.api.problem:
        return NextStep("Find the cause: ", Playbook("verify"))
    return NextStep("Repair it first", OR, ". To process it as it is, add ", Rerun(nodes=name))


def advice(cluster: PoweredCluster, roll: Roll) -> dict[tuple[str, str], str]:
    """The next steps that replace those of the common findings."""
    steps: dict[tuple[str, str], str] = {}
    hosts = set(roll.order.hosts)
    for machine in cluster.machines:
        name = machine.name
        if machine.problem and (name in hosts or is_essential(cluster, machine)):
            wait = NextStep("If an interrupted run was rebooting it, ", Wait("it is back"))
            step = NextStep(wait, OR, ". Otherwise repair or remove it, ", AGAIN)
            steps[name, "unreachable"] = login_step(machine.problem) or step
        elif is_out_of_service(machine) and _holds_back_vip(machine, cluster):
            # A run that is refused continues with nothing, so it must not leave the operator waiting without a VIP.
            steps[name, "resume"] = NextStep("Run ", Shell("systemctl start keepalived", name), " there")
        elif machine.node and not machine.is_ready:
            steps[name, "ready"] = _repair_or_reboot(name, cluster)
    return steps


def _condition(
    machine: PoweredMachine, cluster: PoweredCluster, rebooting: Collection[str], repairs: Collection[str]
) -> Iterator[Finding]:
    name = machine.name
    if machine.record.stage == SHUTDOWN:
        step = NextStep(Playbook("startup"))
        yield fatal(name, "shutdown", "it has not returned to service since a shutdown", step)
    elif is_out_of_service(machine) or not rebooting:
        return
    elif name in repairs:
        yield warning(name, "health", ailment(machine, cluster), "Nothing: you named it, so it goes first")
    elif problems := _host_problems(machine, cluster):
        level = fatal if name in rebooting or is_essential(cluster, machine) else warning
        yield level(name, "health", ", ".join(problems), _repair_or_reboot(name, cluster))


def _other_run(machine: PoweredMachine, request: RebootRequest) -> Iterator[Finding]:
    """A run must not return a machine to service without the part that an interrupted one still owes it."""
    name = machine.name
    if is_out_of_service(machine) and not request.reboots and not machine.record.kind:
        step = NextStep(Playbook("reboot"), ", with the options of that run")
        yield fatal(name, "interrupted", "an interrupted reboot left it out of service", step)
    elif is_half_changed(machine) and not request.tasks(machine) and name not in (request.nodes or ()):
        step = NextStep(
            NextStep("Repeat them: ", Rerun(roll_drained_tasks="FILE")),
            OR,
            ". To return it to service as it is: ",
            Playbook("reboot", nodes=name),
        )
        yield fatal(name, "interrupted", "roll_drained_tasks did not finish on it", step)


def _rebootable(machine: PoweredMachine, cluster: PoweredCluster, request: RebootRequest) -> Iterator[Finding]:
    name = machine.name
    if machine.is_controller and request.reboots:
        step = NextStep(
            "Run the playbook from another machine", OR, ", or leave this one out: ", Rerun(nodes=f"!{name}")
        )
        yield fatal(name, "controller", "Ansible runs on this machine, so its reboot would kill the run", step)
    if machine.is_cordoned_by_a_playbook and not is_out_of_service(machine) and machine.record.stage != SHUTDOWN:
        yield foreign_cordon(machine)
    yield from boot_problems(machine) if request.reboots else ()
    yield from invalid_certificates(machine, cluster.now)


def _updates(machine: PoweredMachine, request: RebootRequest, roll: Roll) -> Iterator[Finding]:
    if is_out_of_service(machine) and machine.name in roll.finishing and has_updates(machine, request):
        found = "it has updates, but an interrupted run has just rebooted it, so it only returns to service"
        yield warning(machine.name, "packages", found, NextStep(Rerun(), " afterwards to install them"))
    if request.only_if_needed and machine.reboot_check_problem:
        found = f"only its kernel is checked for a pending reboot, because {machine.reboot_check_problem}"
        yield warning(machine.name, "needed", found, NextStep(Shell(INSTALL_PLUGIN)))
    if error := machine.updates_error:
        yield fatal(machine.name, "packages", f"{error['what']}: {error['found']}", read_step(error, "next"))


def _only_monitor(cluster: PoweredCluster, rebooting: Collection[str]) -> Iterator[Finding]:
    monitors = cluster.names(MONITOR)
    if len(monitors) == 1 and monitors[0] in rebooting:
        found = "it is the only monitor, so no alert is sent during its reboot"
        yield warning(monitors[0], "gap", found, "Watch the cluster during the reboot, or add a second monitor")


def _endpoint_switch(cluster: PoweredCluster, rebooting: Collection[str]) -> Iterator[Finding]:
    if len(cluster.names(LOAD_BALANCER)) > 1:
        serving = (machine.name for machine in cluster.having(LOAD_BALANCER) if not is_out_of_service(machine))
        change = endpoint_change(machine.facts for machine in cluster.responding)
        yield from check_handover(change, (name for name in serving if name in rebooting))


def check_reboot(
    cluster: PoweredCluster, request: RebootRequest, roll: Roll, repairs: Collection[str]
) -> Iterator[Finding]:
    """repairs: the unhealthy machines that the operator has named."""
    rebooting = set(roll.changing)
    for machine in cluster.responding:
        yield from _condition(machine, cluster, rebooting, repairs)
        yield from _other_run(machine, request)
        if machine.name in roll.selected:
            yield from _updates(machine, request, roll)
        if machine.name in rebooting:
            yield from _rebootable(machine, cluster, request)
    yield from _endpoint_switch(cluster, rebooting.difference(repairs))
    yield from _only_monitor(cluster, rebooting) if request.reboots else ()
    serving = foreign_vip.foreign_balancers(
        {machine.name: machine.facts for machine in cluster.responding}, cluster.vip
    )
    yield from foreign_vip.check_reboot(serving, roll.changing, allow_downtime=request.allow_downtime)
