# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Base class for the step that plans an operation."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import failure_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import show_findings, table_width
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import add_old_results
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction


class OperationStep(PlanAction):
    """Prints the plan that `plan_operation` returns, and fails if one of its findings is fatal.

    Results:
        findings: The warnings and the fatal problems.
        plan: The plan's values.
        members: The loop of tasks/schedule.yml. In check mode, the plays that change something get no hosts.
    """

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        raise NotImplementedError

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        return self.present(self.plan_operation(options, task_vars), task_vars)

    def present(self, plan: OperationPlan, task_vars: Mapping[str, Any]) -> dict[str, Any]:
        show_findings(self._display, plan.findings, len(task_vars.get("ansible_play_hosts_all") or ()))
        if plan.lines:
            self._display.display(plan.text(table_width(self._display)))
        result: dict[str, Any] = {
            "findings": [finding.as_dict() for finding in plan.findings],
            "plan": plain(plan.values),
            "members": plain(plan.members(check_mode=self._task.check_mode)),
        }
        if plan.is_refused:
            result |= {"failed": True, "msg": failure_text(plan.findings)}
        return add_old_results(self._task.action.rpartition(".")[2], result)
