# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a reboot, a shutdown or a startup from the results that the hosts have registered.

Kept for callers of the released name. The playbooks use `reboot_plan`, `shutdown_plan` and `startup_plan`.

Reads the results of `node_info` and `machine_info` that each host has registered. Prints the findings and the plan.
Fails if a finding is fatal.

Options:
    operation: The playbook to plan.
    roles: The roles of each host.
    vip: The VIP.
    cluster: The result of `cluster_info`.
    preview: Only return `plan`, to find the nodes for `drains`. Prints nothing and ignores the findings.
    drains: `kube_drain#module:blocked` from a dry run.
    policy: The drain policy.
    addons: The result of `addon_gate`.
    hosts: The machines to reboot. A name that starts with `!` is excluded. Defaults to all machines.
    only_if_needed: Reboot only the machines on which updates are waiting for it.
    upgrade_packages: Upgrade the OS packages before the reboot.
    allow_downtime: Accept API downtime where a machine has no redundancy.
    resume: Skip the machines that an interrupted run has rebooted.
    cluster_name: The name of the cluster.
    confirm: The confirmation of a shutdown, which must equal `cluster_name`.
    backup: Take a backup before the shutdown.
    skip_unreachable: Shut down even if some machines do not respond.

Results:
    members: The hosts in order, each with its `name`, `groups` and `inputs`. Empty in check mode.
    plan: The values that apply to the whole run.
    findings: The warnings and the fatal problems.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.order import ROLL_GROUP
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.reboot_order import RebootRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.reboot_plan import plan_reboot
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.shutdown_plan import ShutdownRequest, plan_shutdown
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.startup_plan import plan_startup
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PREFLIGHT_FACTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import (
    Inspection,
    host_results,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.power import powered
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.drain_options import drain_warnings
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.roll_options import read_pools

SPEC: dict[str, Any] = {
    "operation": {"type": "str", "required": True, "choices": ["reboot", "shutdown", "startup"]},
    "roles": {"type": "dict", "required": True},
    "vip": {"type": "str", "default": ""},
    "cluster": {"type": "dict", "default": {}},
    "preview": {"type": "bool", "default": False},
    "drains": {"type": "list", "elements": "dict", "default": []},
    "policy": {"type": "str", "choices": ["fail", "wait", "force"], "default": "fail"},
    "addons": {"type": "dict", "default": {}},
    "hosts": {"type": "list", "elements": "str"},
    "only_if_needed": {"type": "bool", "default": False},
    "upgrade_packages": {"type": "bool", "default": False},
    "allow_downtime": {"type": "bool", "default": False},
    "resume": {"type": "bool", "default": True},
    "cluster_name": {"type": "str", "default": ""},
    "confirm": {"type": "str", "default": ""},
    "backup": {"type": "bool", "default": True},
    "skip_unreachable": {"type": "bool", "default": False},
}


def inspection_of(options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> Inspection:
    return Inspection(
        options["roles"],
        hosts=host_results(task_vars, list(options["roles"]), PREFLIGHT_FACTS),
        api=options["cluster"],
        blocked_pods=options["drains"],
        addons=options["addons"],
        vip=options["vip"],
    )


def reboot_request(options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> RebootRequest:
    hosts, hostvars = options["hosts"], task_vars["hostvars"]
    return RebootRequest(
        nodes=None if hosts is None else tuple(name.strip() for name in hosts if name.strip()),
        allow_downtime=options["allow_downtime"],
        pools=read_pools(options["roles"], task_vars),
        drain_policy=options["policy"],
        drain_warnings=[finding for name in options["roles"] for finding in drain_warnings([name], hostvars)],
        only_if_needed=options["only_if_needed"],
        upgrade_packages=options["upgrade_packages"],
        resume=options["resume"],
    )


class Step(OperationStep):
    SPEC = SPEC
    STATIC_POD_GROUPS = ("kube_reboot_queued",)

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        plan = self.plan_operation(options, task_vars)
        return {"plan": dict(plan.values)} if options["preview"] else self.present(plan, task_vars)

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        cluster = powered(inspection_of(options, task_vars).snapshot(), task_vars)
        if options["operation"] == "reboot":
            plan = plan_reboot(cluster, reboot_request(options, task_vars))
            groups = {"kube_reboot" if name == ROLL_GROUP else name: hosts for name, hosts in plan.groups.items()}
            return replace(plan, groups=groups)
        if options["operation"] == "startup":
            return plan_startup(cluster)
        request = ShutdownRequest(
            options["cluster_name"], options["confirm"], options["backup"], options["skip_unreachable"]
        )
        return plan_shutdown(cluster, request)
