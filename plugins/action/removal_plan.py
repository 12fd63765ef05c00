# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the removal or replacement of machines, and print the findings and the plan. Changes nothing."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import text_tables as report
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.commands import playbook_command
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import https_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_change import (
    latest_change,
    second_endpoint,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.plan import (
    RemovalInputs,
    RemovalPlan,
    plan_removal,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.schedule import RemovalSchedule
from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.steps import plan_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.facts import endpoint_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.inputs import GROUP_NAMES
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.layout import address_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.scope import removal_scope, split_names
from ansible_collections.quorum.kubeadm.plugins.modules.removal_plan import SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import show_findings, table_width
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import OldNamesAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of

UNREADABLE = "Cannot read the cluster; nothing was changed"
FIX = f"Fix this problem. If etcd has permanently lost quorum: {playbook_command('recover_quorum')}"


def inputs_of(options: Mapping[str, Any], hostvars: Mapping[str, Any]) -> RemovalInputs:
    names, replacement = split_names(options["names"]), options["replacement"].strip()
    groups = {role: [str(name) for name in options["groups"].get(role) or []] for role in GROUP_NAMES}
    scope = removal_scope({GROUP_NAMES[role]: members for role, members in groups.items()}, names, replacement)
    hosts = {}
    unreachable: dict[str, str] = {}
    unreadable: dict[str, str] = {}
    for name in scope:
        facts = plain(hostvars[name].get(options["node_register"]) or {})
        is_unreachable, problem = problem_of(facts)
        if "node" in facts:
            hosts[name] = facts["node"]
        else:
            (unreachable if is_unreachable else unreadable)[name] = problem
    addresses = {name: address_of(name, hostvars[name]) for name in scope}
    cluster = plain(options["cluster"].get("cluster") or {})
    responds = {url: bool(result.get("version")) for url, result in (cluster.get("api_versions") or {}).items()}
    control_planes = [name for name in groups["control_plane"] if name in addresses]
    return RemovalInputs(
        names=tuple(names),
        replacement=replacement,
        groups=groups,
        addresses=addresses,
        hosts=hosts,
        unreachable=unreachable,
        unreadable=unreadable,
        cluster=cluster,
        live_apis=frozenset(
            name for name in control_planes if responds.get(https_url(addresses[name], options["api_port"]))
        ),
        vip=options["vip"],
        vip_responds=responds.get(options["vip_url"], False),
        balancers={name: plain(hostvars[name].get(options["balancer_register"]) or {}) for name in groups["lb"]},
        drains=plain(options["drains"]),
        policy=options["policy"],
        api_via=options["api_via"],
        confirm_even=options["confirm_even"],
        confirm_no_tolerance=options["confirm_no_tolerance"],
        confirm_local_volumes=options["confirm_local_volumes"],
        replace_working=options["replace_working"],
    )


class ActionModule(OldNamesAction):
    """Prints the findings and the plan; fails when any finding is fatal."""

    TRANSFERS_FILES = False

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validated, options = self.validate_argument_spec(SPEC)
        if not split_names(options["names"]):
            return result | {"failed": True, "msg": "No machine was named. Next: Add -e node=NAME, with its exact name"}
        if "cluster" not in options["cluster"]:
            return result | {"failed": True, "msg": f"{UNREADABLE}: {options['cluster'].get('msg')}. Next: {FIX}"}
        inputs = inputs_of(options, (task_vars or {})["hostvars"])
        plan = plan_removal(inputs)
        self._show(plan)
        findings = [finding.as_dict() for finding in plan.findings]
        result.update(changed=False, findings=findings, plan=plan.as_dict())
        change = latest_change((node.get("kubernetes") or {}).get("endpoint_change") for node in inputs.hosts.values())
        result["second_endpoint"] = second_endpoint(change, inputs.vip, endpoint_of(options["vip_url"])[1])
        if plan.is_fatal:
            result.update(failed=True, msg=report.failure_text(plan.findings))
        else:
            result["schedule"] = RemovalSchedule(plan, inputs, options["monitors"], self._task.check_mode).as_dict()
        return result

    def _show(self, plan: RemovalPlan) -> None:
        width = table_width(self._display)
        checked = sum(host.facts is not None for host in plan.request.cluster.hosts.values())
        show_findings(self._display, plan.findings, checked)
        self._display.display(plan_text(plan.steps, plan.request.machines, plan.tolerance, width))
