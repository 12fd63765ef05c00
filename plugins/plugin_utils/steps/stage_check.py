# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuse, before the first change, what a later stage of the playbook would refuse.

Checks the inventory and the facts that the hosts have registered, before the playbook changes anything.

Options:
    stages: The hosts to check, by stage.
    monitors: Results of a `node_info` loop over monitors, with `__monitor` as the loop variable.
    replaced: An etcd member that is removed before the joins.
    operation: For the `origin` stage, the operation that a cluster of another tool does not support.
    leaving: For the `origin` stage, the comma-separated hosts that will be reset.

Results:
    findings: Findings that do not stop the run.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import show_verdict
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import SITE_PLAN
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.later_stages import StageContext, check_stages

SPEC: dict[str, Any] = {
    "stages": {"type": "dict", "required": True},
    "monitors": {"type": "list", "elements": "dict", "default": []},
    "replaced": {"type": "str", "default": ""},
    "operation": {"type": "str", "default": ""},
    "leaving": {"type": "str", "default": ""},
}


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
        return show_verdict(self.messages, check_stages(options["stages"], context))
