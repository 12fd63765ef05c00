# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a rolling reboot. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import islice
from typing import Any

from ..common.findings import Finding
from ..common.report_rows import counted
from ..common.text_tables import host_list, table
from ..kube.drain_findings import blocked
from .health import BALANCER, CONTROL_PLANE, ETCD, WORKER
from .machines import PoweredCluster, PoweredMachine, PowerPlan
from .reboot_checks import ailment, check_reboot
from .reboot_order import RebootOrder, RebootRequest, is_out_of_service, make_reboot_order


def _others(cluster: PoweredCluster, machine: PoweredMachine, role: str) -> list[str]:
    """The other machines with this role, if this one has it."""
    return [other.name for other in cluster.having(role) if other is not machine] if role in machine.roles else []


def machine_inputs(
    cluster: PoweredCluster, machine: PoweredMachine, request: RebootRequest, order: RebootOrder
) -> dict[str, Any]:
    is_plane = CONTROL_PLANE in machine.roles
    balancers = [one.name for one in cluster.having(BALANCER)] if is_plane else []
    kubelet = machine.node.get("kubelet_version") or (machine.facts.get("kubernetes") or {}).get("kubelet_version")
    return {
        "reboots": machine.name in order.rebooting,
        "selected": machine.name in order.selected,
        "resumed": is_out_of_service(machine),
        "roles": list(machine.roles),
        "is_node": machine.is_node,
        # The pods of a node that is not Ready would never finish terminating.
        "drain": "drained" if machine.node.get("ready") else "cordoned",
        "version": kubelet or "",
        "balancers": balancers,
        "drain_on": balancers if _others(cluster, machine, CONTROL_PLANE) else [],
        "vip_peers": _others(cluster, machine, BALANCER),
        "checks_again": machine.roles != (WORKER,) and (machine.is_node or request.upgrade_packages),
        "moves_leader": bool(_others(cluster, machine, ETCD)),
        # A stacked member is covered by the control plane's safety check.
        "etcd_gate": ETCD in machine.roles and not is_plane,
    }


def _steps(inputs: Mapping[str, Any], request: RebootRequest) -> str:
    if not inputs["reboots"]:
        return "health check, return to service" if inputs["resumed"] else "roll_after_tasks"
    steps = {
        {"drained": "drain", "cordoned": "cordon"}[inputs["drain"]]: inputs["is_node"],
        "leave HAProxy": inputs["drain_on"],
        "move etcd leadership": inputs["moves_leader"],
        "move the VIP": inputs["vip_peers"],
        "upgrade packages": request.upgrade_packages,
        "reboot if needed" if request.only_if_needed and request.upgrade_packages else "reboot": True,
        "health check": True,
    }
    return ", ".join(step for step, applies in steps.items() if applies)


def _reason(machine: PoweredMachine, request: RebootRequest) -> str:
    updates = machine.state.get("updates") if request.upgrade_packages else None
    reasons = ["interrupted"] if is_out_of_service(machine) else []
    reasons += machine.state.get("reboot_reasons") or []
    reasons += [f"{counted(len(updates), 'update')}: {host_list(updates)}"] if updates else []
    return "; ".join(reasons) or "requested"


def _lines(order: RebootOrder, request: RebootRequest, rows: Sequence[Sequence[str]], width: int) -> list[str]:
    handled = {*order.finishing, *order.rebooting, *order.done}
    current = [name for name in order.selected if name not in handled] if request.only_if_needed else []
    lines = [f"Reboot: {counted(len(order.rebooting), 'machine')}, {len(order.finishing)} to return to service."]
    lines += table(["HOST", "ROLES", "REASON", "STEPS"], rows, width) if rows else []
    if order.done:
        lines.append(f"Rebooted by an interrupted run: {host_list(order.done)}. To start over: -e reboot_resume=false")
    lines += [f"No reboot is needed: {host_list(current)}"] if current else []
    return lines + request.pools.describe(order.workers, order.rebooting)


def plan_reboot(
    cluster: PoweredCluster,
    request: RebootRequest,
    drains: Sequence[Mapping[str, str]] = (),
    policy: str = "fail",
    width: int = 120,
) -> PowerPlan:
    """`drains` is the result of kube_drain's dry run."""
    machines = {machine.name: machine for machine in cluster.responding}
    order = make_reboot_order(cluster, request, [name for name, one in machines.items() if ailment(one, cluster)])
    # The user's tasks may be all that an earlier run left undone on a machine.
    owed = [
        name for name in machines if name in request.pools.pending and name not in {*order.finishing, *order.rebooting}
    ]
    single = [*order.finishing, *owed, *order.single]
    serial = [1] * len(single) + (request.pools.serial(order.workers) if order.workers else [])
    hosts = [*single, *order.workers]
    inputs = {name: machine_inputs(cluster, machines[name], request, order) for name in hosts}
    remaining = iter(hosts)
    batches = [[name for name in islice(remaining, size) if name in order.rebooting] for size in serial]
    drained = [name for name in order.rebooting if inputs[name]["drain"] == "drained"]
    findings: list[Finding] = [*check_reboot(cluster, request, order, batches), *blocked(drains, drained, policy)]
    rows = [
        [name, machines[name].title, _reason(machines[name], request), _steps(inputs[name], request)] for name in hosts
    ]
    recorded = [name for name in order.selected if name in machines and machines[name].record.stage]
    return PowerPlan(
        sorted(findings),
        _lines(order, request, rows, width),
        {
            "kube_reboot": hosts,
            "kube_reboot_queued": [name for name in order.rebooting if not inputs[name]["resumed"]],
            "kube_reboot_recorded": [name for name in dict.fromkeys([*hosts, *recorded]) if name in order.selected],
        },
        inputs,
        {"serial": serial or [1], "selection": request.selection, "drained": drained},
    )
