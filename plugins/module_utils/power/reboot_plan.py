# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a rolling reboot. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from ..common.next_steps import NextStep, Rerun
from ..common.report_rows import counted
from ..common.text_tables import host_list
from ..operation.checks import check_drains
from ..operation.order import ROLL_GROUP
from ..operation.plan import OperationPlan, PlanTable
from .machines import PoweredCluster, PoweredMachine
from .reboot_checks import ailment, check_reboot
from .reboot_order import RebootOrder, RebootRequest, is_out_of_service, make_reboot_order


def _inputs(machine: PoweredMachine, order: RebootOrder) -> dict[str, Any]:
    return {
        "changes": machine.name in order.rebooting,
        "selected": machine.name in order.selected,
        "resumed": is_out_of_service(machine),
        # The pods of a node that is not Ready would never finish terminating.
        "evicts": machine.is_ready,
        "version": (machine.node and machine.node.kubelet_version) or machine.facts.kubernetes.kubelet_version,
    }


def _steps(cluster: PoweredCluster, machine: PoweredMachine, request: RebootRequest, order: RebootOrder) -> str:
    if machine.name not in order.rebooting:
        return "health check, return to service" if is_out_of_service(machine) else "roll_after_tasks"
    steps = cluster.maintenance(machine.name).steps(evicts=machine.is_ready)
    if request.upgrade_packages:
        steps.append("upgrade packages")
    steps.append("reboot if needed" if request.only_if_needed and request.upgrade_packages else "reboot")
    return ", ".join([*steps, "health check"])


def _reason(machine: PoweredMachine, request: RebootRequest) -> str:
    updates = machine.updates if request.upgrade_packages else ()
    reasons = ["interrupted"] if is_out_of_service(machine) else []
    reasons += machine.reboot_reasons
    reasons += [f"{counted(len(updates), 'update')}: {host_list(updates)}"] if updates else []
    return "; ".join(reasons) or "requested"


def _lines(order: RebootOrder, request: RebootRequest, rows: Sequence[Sequence[str]]) -> list[str | PlanTable]:
    handled = {*order.finishing, *order.rebooting, *order.done}
    current = [name for name in order.selected if name not in handled] if request.only_if_needed else []
    lines: list[str | PlanTable] = [
        f"Reboot: {counted(len(order.rebooting), 'machine')}, {len(order.finishing)} to return to service.",
        PlanTable(["HOST", "ROLES", "REASON", "STEPS"], rows),
    ]
    if order.done:
        lines.append(
            NextStep(
                f"Rebooted by an interrupted run: {host_list(order.done)}. To start over: ", Rerun(reboot_resume=False)
            )
        )
    lines += [f"No reboot is needed: {host_list(current)}"] if current else []
    return [*lines, *request.pools.describe(order.turns.workers, order.rebooting)]


def plan_reboot(cluster: PoweredCluster, request: RebootRequest) -> OperationPlan:
    machines = {machine.name: machine for machine in cluster.responding}
    order = make_reboot_order(cluster, request, [name for name in machines if ailment(machines[name], cluster)])
    # The user's tasks may be all that an earlier run left undone on a machine.
    owed = [
        name for name in machines if name in request.pools.pending and name not in {*order.finishing, *order.rebooting}
    ]
    turns = replace(order.turns, single=(*order.finishing, *owed, *order.turns.single))
    hosts = list(turns.hosts)
    inputs = {name: _inputs(machines[name], order) for name in hosts}
    drained = [name for name in order.rebooting if inputs[name]["evicts"]]
    findings = check_reboot(cluster, request, order)
    findings += check_drains(cluster, drained, request) if drained else []
    rows = [
        [name, machines[name].title, _reason(machines[name], request), _steps(cluster, machines[name], request, order)]
        for name in hosts
    ]
    recorded = [name for name in order.selected if name in machines and machines[name].record.stage]
    return OperationPlan(
        sorted(findings),
        _lines(order, request, rows),
        {
            ROLL_GROUP: hosts,
            "kube_reboot_queued": [name for name in order.rebooting if not inputs[name]["resumed"]],
            "kube_reboot_recorded": [name for name in dict.fromkeys([*hosts, *recorded]) if name in order.selected],
        },
        inputs,
        {"serial": turns.serial, "selection": request.selection, "drained": drained},
    )
