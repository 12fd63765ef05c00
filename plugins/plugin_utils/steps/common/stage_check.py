# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuse, before the first change, what a later stage of the playbook would refuse.

Checks the inventory and the facts that the hosts have registered, before the playbook changes anything.

Options:
    stages: The hosts to check, by stage.
    monitors: Results of a `node_info` loop over monitors, with `__monitor` as the loop variable.
    after_plan: Skip what the plan of `site` has already checked.
    replaced: An etcd member that is removed before the joins.
    operation: For the `origin` stage, the operation that a cluster of another tool does not support.
    leaving: For the `origin` stage, the comma-separated hosts that will be reset.

Results:
    findings: Findings that do not stop the run.
    rule_files: For each responding monitor with custom rules, its `name` and the `paths` for promtool to check.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import MONITORS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import show_verdict
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import SITE_PLAN
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.later_stages import (
    StageContext,
    check_stages,
    left_by_plan,
)

SPEC: dict[str, Any] = {
    "stages": {"type": "dict", "required": True},
    "monitors": {"type": "list", "elements": "dict", "default": []},
    "after_plan": {"type": "bool", "default": False},
    "replaced": {"type": "str", "default": ""},
    "operation": {"type": "str", "default": ""},
    "leaving": {"type": "str", "default": ""},
}


def rule_files(hosts: Sequence[str], context: StageContext) -> list[dict[str, Any]]:
    monitors = [name for name in context.groups.get(MONITORS, ()) if name in hosts and context.node(name)]
    servers = [name for name in monitors if context.value(name, "kube_monitor_server")]
    paths = {name: context.value(name, "kube_monitor_rule_files") for name in servers}
    return [{"name": name, "paths": paths[name]} for name in servers if paths[name]]


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        context = StageContext(
            task_vars["hostvars"],
            groups=task_vars["groups"],
            facts={result["__monitor"]: result for result in options["monitors"]},
            plan=result_of(task_vars, [SITE_PLAN]).get("plan") or {},
            replaced=options["replaced"],
            operation=options["operation"],
            leaving=options["leaving"],
        )
        stages = left_by_plan(options["stages"], context) if options["after_plan"] else options["stages"]
        verdict = show_verdict(self.messages, check_stages(stages, context))
        if verdict.get("failed"):
            return verdict
        return {**verdict, "rule_files": rule_files(options["stages"].get("monitoring", ()), context)}
