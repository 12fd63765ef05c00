# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the selected machines can be rebooted without an outage. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from ..common.findings import Finding, fatal, warning
from ..common.next_steps import OR, NextStep, Playbook, Rerun, Shell, Wait, read_step
from ..operation import checks as shared
from ..operation.checks import AGAIN, is_essential
from ..operation.snapshot import BALANCER, CONTROL_PLANE, MONITOR
from ..site import foreign_vip
from .machines import PoweredCluster, PoweredMachine, boot_problems, foreign_cordon, invalid_certificates
from .reboot_needed import INSTALL_PLUGIN
from .reboot_order import RebootOrder, RebootRequest, has_updates, is_out_of_service
from .record import SHUTDOWN
from .vip_handover import KEEPALIVED

NOUN = "reboot"


def ailment(machine: PoweredMachine, cluster: PoweredCluster) -> str:
    """The problem of a machine that responds, or ""."""
    problems = [
        f"{name} is {unit.active}" for name, unit in sorted(machine.services.items()) if unit.active != "active"
    ]
    if machine.node and not machine.node.ready:
        problems.append("the node is not Ready")
    if any(member.name == machine.name and not member.healthy for member in cluster.etcd.members):
        problems.append("its etcd member is unhealthy")
    planes = len(cluster.having(CONTROL_PLANE))
    if BALANCER in machine.roles and not problems and planes and not machine.backends_up:
        problems.append("its HAProxy has no API server in service")
    return ", ".join(problems)


def _unreachable(machine: PoweredMachine, cluster: PoweredCluster, order: RebootOrder) -> Finding:
    found = f"cannot read its state: {machine.problem}"
    if machine.name not in order.selected and not is_essential(cluster, machine):
        return warning(machine.name, "unreachable", found, "Repair or remove it. This run does not need it")
    step = NextStep(
        "If an interrupted run was rebooting it, ", Wait("it is back"), OR, ". Otherwise repair or remove it, ", AGAIN
    )
    return fatal(machine.name, "unreachable", found, step)


def _keepalived(machine: PoweredMachine) -> str:
    """The state of its keepalived, or "" if it is not a load balancer."""
    service = machine.services.get(KEEPALIVED)
    return service.active if service else ""


def _interrupted(machine: PoweredMachine, cluster: PoweredCluster) -> Finding:
    """A run that is refused continues with nothing, so it must not leave the operator waiting without a VIP."""
    found = "an earlier run was interrupted here"
    serving = [other for other in cluster.responding if _keepalived(other) == "active" and other.backends_up]
    if _keepalived(machine) in ("", "active") or serving:
        return warning(machine.name, "resume", found, "Nothing: this run continues with it")
    found += ", its keepalived is stopped, and no other load balancer is known to serve the VIP"
    step = NextStep("Run ", Shell("systemctl start keepalived", machine.name), " there")
    return warning(machine.name, "resume", found, step)


def _condition(
    machine: PoweredMachine, cluster: PoweredCluster, request: RebootRequest, order: RebootOrder
) -> Iterator[Finding]:
    name, problem = machine.name, ailment(machine, cluster)
    if machine.record.stage == SHUTDOWN:
        step = NextStep(Playbook("startup"))
        yield fatal(name, "shutdown", "it has not returned to service since a shutdown", step)
    elif is_out_of_service(machine):
        yield _interrupted(machine, cluster)
    elif problem and name in order.rebooting and name in (request.nodes or ()):
        yield warning(name, "health", problem, "Nothing: you named it, so it is rebooted first")
    elif problem and order.rebooting:
        level = fatal if name in order.rebooting or is_essential(cluster, machine) else warning
        yield level(
            name, "health", problem, NextStep("Repair it first", OR, ". To reboot it as it is, add ", Rerun(nodes=name))
        )


def _rebootable(machine: PoweredMachine, cluster: PoweredCluster) -> Iterator[Finding]:
    name = machine.name
    if machine.is_controller:
        step = NextStep(
            "Run the playbook from another machine", OR, ", or leave this one out: ", Rerun(nodes=f"!{name}")
        )
        yield fatal(name, "controller", "Ansible runs on this machine, so its reboot would kill the run", step)
    yield from shared.check_joined(cluster, machine)
    if machine.is_cordoned_by_a_playbook and not is_out_of_service(machine) and machine.record.stage != SHUTDOWN:
        yield foreign_cordon(machine)
    yield from boot_problems(machine)
    yield from invalid_certificates(machine, cluster.now)


def _updates(machine: PoweredMachine, request: RebootRequest, order: RebootOrder) -> Iterator[Finding]:
    if machine.name in order.finishing and has_updates(machine, request):
        found = "it has updates, but an interrupted run has just rebooted it, so it only returns to service"
        yield warning(machine.name, "packages", found, NextStep(Rerun(), " afterwards to install them"))
    if request.only_if_needed and machine.reboot_check_problem:
        found = f"only its kernel is checked for a pending reboot, because {machine.reboot_check_problem}"
        yield warning(machine.name, "needed", found, NextStep(Shell(INSTALL_PLUGIN)))
    if error := machine.updates_error:
        yield fatal(machine.name, "packages", f"{error['what']}: {error['found']}", read_step(error, "next"))


def _only_monitor(cluster: PoweredCluster, order: RebootOrder) -> Iterator[Finding]:
    monitors = cluster.names(MONITOR)
    if len(monitors) == 1 and monitors[0] in order.rebooting:
        found = "it is the only monitor, so no alert is sent during its reboot"
        yield warning(monitors[0], "gap", found, "Watch the cluster during the reboot, or add a second monitor")


def _availability(cluster: PoweredCluster, request: RebootRequest, order: RebootOrder) -> Iterator[Finding]:
    rebooting = order.rebooting
    out_of_service = {machine.name for machine in cluster.machines if is_out_of_service(machine)}
    yield from shared.check_api(cluster)
    # Every machine is healthy again before the next one stops. The downtime of a small cluster is reported separately.
    yield from shared.check_quorum(
        cluster, rebooting, unfinished=order.finishing, repaired=rebooting, allow_downtime=True
    )
    yield from shared.check_downtime(cluster, rebooting, NOUN, allowed=request.allow_downtime)
    yield from shared.check_evictions(cluster, rebooting, out_of_service, NOUN)
    yield from shared.check_capacity(cluster, order.turns.batches, out_of_service, NOUN)
    yield from _only_monitor(cluster, order)
    serving = foreign_vip.foreign_balancers({one.name: one.facts for one in cluster.responding}, cluster.vip)
    yield from foreign_vip.check_reboot(serving, rebooting, allow_downtime=request.allow_downtime)


def check_reboot(cluster: PoweredCluster, request: RebootRequest, order: RebootOrder) -> list[Finding]:
    findings = [_unreachable(machine, cluster, order) for machine in cluster.unreachable]
    findings += shared.check_identities(cluster)
    for machine in cluster.responding:
        findings += _condition(machine, cluster, request, order)
        findings += _updates(machine, request, order) if machine.name in order.selected else ()
        findings += _rebootable(machine, cluster) if machine.name in order.rebooting else ()
    if order.rebooting:
        findings += _availability(cluster, request, order)
    return findings
