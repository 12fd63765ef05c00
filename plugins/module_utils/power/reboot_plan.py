# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a rolling reboot, or the same run without the reboot. Pure."""

from __future__ import annotations

from collections.abc import Collection
from functools import partial
from typing import Any

from ..common.next_steps import NextStep, Rerun
from ..common.report_rows import counted
from ..common.text_tables import host_list
from ..errors import InputError
from ..operation.duration import Pace
from ..operation.order import select
from ..operation.plan import OperationPlan, PlanTable
from ..operation.rolling import OwnPlan, headline, plan_roll
from ..operation.schedule import Roll, Work
from .machines import PoweredCluster, PoweredMachine
from .reboot_checks import advice, ailment, check_reboot, interruptions
from .reboot_order import RebootRequest, already_done, is_half_changed, is_out_of_service, reboots_due

# For the estimate: from the request until the machine is healthy again.
REBOOT_SECONDS, RETURN_SECONDS = 120, 15


def plan_reboot(cluster: PoweredCluster, request: RebootRequest) -> OperationPlan:
    selected = set(select(list(cluster.by_name), request.nodes, request.pools))
    machines = [machine for machine in cluster.responding if machine.name in selected]
    if not request.reboots and not any(request.tasks(cluster.by_name[name]) for name in selected):
        raise InputError(
            "There are no tasks to run. Nothing was changed",
            where="roll_drained_tasks",
            found=f"it is not set for {host_list(selected)}",
            next_step=NextStep("Name a task file: ", Rerun(roll_drained_tasks="FILE")),
        )
    half_changed = {machine.name for machine in cluster.responding if is_half_changed(machine)}
    done = set(already_done(machines, request, cluster.now.timestamp()))
    due = [machine for machine in reboots_due(cluster, request, done) if machine.name in selected | half_changed]
    named = set(request.nodes or ())
    seconds = (REBOOT_SECONDS if request.reboots else RETURN_SECONDS) + request.stable_seconds
    work = Work(
        noun="reboot" if request.reboots else "maintenance",
        pace=Pace(worker=seconds, other=seconds),
        # Another playbook may have changed only half of the machine that it has cordoned.
        resumes_any_run=False,
        interrupted=interruptions(cluster),
        half_changed=half_changed,
        repairs={machine.name for machine in due if machine.name in named and ailment(machine, cluster)},
        # The pods of a node that is not Ready would never finish terminating.
        keeps_pods={machine.name for machine in cluster.machines if not machine.is_ready},
    )
    return plan_roll(cluster, request, due, work=work, own_plan=partial(_own_plan, cluster, request, work, done))


def _own_plan(
    cluster: PoweredCluster, request: RebootRequest, work: Work, done: Collection[str], roll: Roll
) -> OwnPlan:
    inputs = {name: _inputs(cluster.by_name[name], request, roll) for name in roll.order.hosts}
    recorded = [machine.name for machine in cluster.responding if machine.record.stage]
    forgotten = [name for name in dict.fromkeys([*roll.order.hosts, *recorded]) if name in roll.selected]
    return OwnPlan(
        findings=list(check_reboot(cluster, request, roll, work.repairs)),
        advice=advice(cluster, roll),
        lines=_lines(cluster, request, done, roll),
        groups={
            "kube_reboot_queued": [name for name in roll.changing if name not in roll.unfinished],
            # After a canary, the records stay for the run that continues it.
            "kube_reboot_recorded": [] if roll.later else forgotten,
        },
        inputs=inputs,
        values={
            "selection": request.paused_selection if roll.later else request.selection,
            "kind": request.kind,
            "drained": [name for name in roll.changing if name not in work.keeps_pods],
        },
    )


def _inputs(machine: PoweredMachine, request: RebootRequest, roll: Roll) -> dict[str, Any]:
    return {
        "selected": machine.name in roll.selected,
        "resumed": is_out_of_service(machine),
        "tasks": request.tasks(machine),
        "evicts": machine.is_ready,
        "version": (machine.node and machine.node.kubelet_version) or machine.facts.kubernetes.kubelet_version,
    }


def _steps(cluster: PoweredCluster, machine: PoweredMachine, request: RebootRequest, *, reboots: bool) -> str:
    if not reboots:
        return "health check, return to service" if is_out_of_service(machine) else "roll_after_tasks"
    steps = cluster.maintenance(machine.name).steps(evicts=machine.is_ready)
    if request.upgrade_packages:
        steps.append("upgrade packages")
    if request.tasks(machine):
        steps.append("roll_drained_tasks")
    if request.reboots:
        is_open = request.only_if_needed and (request.upgrade_packages or request.tasks(machine))
        steps.append("reboot if needed" if is_open else "reboot")
    return ", ".join([*steps, "health check"])


def _reason(machine: PoweredMachine, request: RebootRequest) -> str:
    updates = machine.updates if request.upgrade_packages else ()
    reasons = ["interrupted"] if is_out_of_service(machine) else []
    reasons += machine.reboot_reasons
    reasons += [f"{counted(len(updates), 'update')}: {host_list(updates)}"] if updates else []
    return "; ".join(reasons) or "requested"


def _lines(cluster: PoweredCluster, request: RebootRequest, done: Collection[str], roll: Roll) -> list[str | PlanTable]:
    rebooting = set(roll.changing)
    rows = []
    for machine in (cluster.by_name[name] for name in roll.order.hosts):
        steps = _steps(cluster, machine, request, reboots=machine.name in rebooting)
        rows.append([machine.name, machine.title, _reason(machine, request), steps])
    if request.reboots:
        title, finished, skipped, restart = "Reboot", "Rebooted", "No reboot is needed", Rerun(reboot_resume=False)
    else:
        title, finished, skipped, restart = "Maintain", "Finished", "No tasks are set", Rerun(maintain_resume=False)
    lines: list[str | PlanTable] = [headline(title, roll), PlanTable(["HOST", "ROLES", "REASON", "STEPS"], rows)]
    if done:
        lines.append(NextStep(f"{finished} by an earlier run: {host_list(done)}. To start over: ", restart))
    if others := roll.selected.difference(roll.order.hosts, roll.later, done):
        lines.append(f"{skipped}: {host_list(others)}")
    return lines
