# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a reboot, a shutdown or a startup from the results that the hosts have registered.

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

from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timezone
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import text_tables as report
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import first
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.cluster_status import parse_etcd_status
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import Cluster
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.webhooks import webhook_findings
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.health import ETCD
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.machines import (
    PoweredCluster,
    PoweredMachine,
    PowerPlan,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.reboot_order import RebootRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.reboot_plan import plan_reboot
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.record import read_boot
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.shutdown_plan import ShutdownRequest, plan_shutdown
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.startup_plan import plan_startup
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import show_findings, table_width
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import MACHINE_STATE, PREFLIGHT_FACTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.drain_options import drain_warnings
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.roll_options import read_pools
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of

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


def read_machine(name: str, roles: list[str], variables: Mapping[str, Any], node: Mapping[str, Any]) -> PoweredMachine:
    facts, state = (plain(result_of(variables, [register])) for register in (PREFLIGHT_FACTS, MACHINE_STATE))
    if "node" in facts and "machine" in state:
        return PoweredMachine(name, tuple(roles), state["machine"], facts["node"], node=node)
    return PoweredMachine(name, tuple(roles), problem=problem_of(state if "node" in facts else facts)[1], node=node)


def read_etcd(machines: Sequence[PoweredMachine]) -> tuple[Cluster, str]:
    """The best view that any member has, because a healthy member can miss one query. Or why there is none."""
    answers = [machine.facts.get("etcd") or {} for machine in machines if ETCD in machine.roles]
    views = [Cluster(status.members) for status in map(parse_etcd_status, answers) if status]
    if views:
        return max(views, key=Cluster.healthy), ""
    return Cluster(()), next((str(answer["error"]) for answer in answers if answer.get("error")), "no member responded")


def read_cluster(options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> PoweredCluster:
    api = options["cluster"]
    nodes = {node["name"]: node for node in (api.get("cluster") or {}).get("nodes") or []}
    machines = tuple(
        read_machine(name, roles, untemplated(task_vars["hostvars"], name), nodes.get(name, {}))
        for name, roles in options["roles"].items()
    )
    etcd, etcd_problem = read_etcd(machines)
    return PoweredCluster(
        machines,
        now=datetime.now(timezone.utc),
        etcd=etcd,
        api_problem="" if "cluster" in api else f"cannot read the cluster: {problem_of(api)[1]}",
        etcd_problem=etcd_problem,
        vip=first(options["vip"]) if options["vip"] else "",
        controller_boot=read_boot(Host()),
        inventory=tuple(str(source) for source in task_vars.get("ansible_inventory_sources") or []),
    )


def _cluster_findings(options: Mapping[str, Any]) -> list[Finding]:
    """Closed add-on gates, and webhooks that can block a cold start."""
    findings = [Finding(**finding) for finding in options["addons"].get("findings") or []]
    findings += webhook_findings((options["cluster"].get("cluster") or {}).get("blocking_webhooks") or ())
    return findings


def _reboot(cluster: PoweredCluster, options: Mapping[str, Any], task_vars: Mapping[str, Any], width: int) -> PowerPlan:
    hosts = options["hosts"]
    request = RebootRequest(
        None if hosts is None else tuple(name.strip() for name in hosts if name.strip()),
        only_if_needed=options["only_if_needed"],
        upgrade_packages=options["upgrade_packages"],
        allow_downtime=options["allow_downtime"],
        resume=options["resume"],
        pools=read_pools(options["roles"], task_vars),
    )
    plan = plan_reboot(cluster, request, options["drains"], options["policy"], width)
    drained = plan.values["drained"]
    more = [*_cluster_findings(options), *drain_warnings(drained, task_vars["hostvars"])] if drained else []
    return replace(plan, findings=[*plan.findings, *more])


def make_plan(options: Mapping[str, Any], task_vars: Mapping[str, Any], width: int) -> PowerPlan:
    cluster = read_cluster(options, task_vars)
    if options["operation"] == "reboot":
        return _reboot(cluster, options, task_vars, width)
    if options["operation"] == "startup":
        return plan_startup(cluster)
    request = ShutdownRequest(*(options[name] for name in ("cluster_name", "confirm", "backup", "skip_unreachable")))
    plan = plan_shutdown(cluster, request)
    return replace(plan, findings=[*plan.findings, *_cluster_findings(options)])


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        width = table_width(self._display)
        plan = make_plan(options, task_vars, width)
        if options["preview"]:
            return {"plan": dict(plan.values)}
        refused = any(finding.level == FATAL for finding in plan.findings)
        show_findings(self._display, plan.findings, len(options["roles"]))
        self._display.display("\n".join(plan.lines))
        result = {
            "findings": [finding.as_dict() for finding in plan.findings],
            "plan": dict(plan.values),
            "members": [] if self._task.check_mode or refused else plan.members(),
        }
        return result | ({"failed": True, "msg": report.failure_text(plan.findings)} if refused else {})
