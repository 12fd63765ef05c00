# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuse, before the first change, what a later stage of the playbook would refuse."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import failure_text
from ansible_collections.quorum.kubeadm.plugins.modules.stage_check import SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import SITE_PLAN
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.later_stages import StageContext, check_stages


class ActionModule(PlanAction):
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
        findings = check_stages(options["stages"], context)
        if any(finding.level == FATAL for finding in findings):
            return {"failed": True, "msg": failure_text(findings)}
        for finding in findings:
            self._display.display(f"Warning: {finding.found}. Next: {finding.next_step}")
        return {"findings": [finding.as_dict() for finding in findings]}
