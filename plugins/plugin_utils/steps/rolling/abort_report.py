# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print whether this host is back in service after a failed maintenance, and return that as `is_in_service`.

Options:
    plan: The plan from `abort_plan`.
    keepalived: The result of starting keepalived.
    backends: The results of reading HAProxy's backends and of enabling the API server.
    health: The result of the node's health check.
    uncordon: The result of the uncordon.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.maintenance_abort import AbortPlan, report_abort
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction

SPEC: dict[str, Any] = {
    "plan": {"type": "dict", "required": True},
    "keepalived": {"type": "dict", "default": {}},
    "backends": {"type": "list", "elements": "dict", "default": []},
    "health": {"type": "dict", "default": {}},
    "uncordon": {"type": "dict", "default": {}},
}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        report = report_abort(
            str(task_vars["inventory_hostname"]),
            AbortPlan(**options["plan"]),
            keepalived=options["keepalived"],
            backends=options["backends"],
            health=options["health"],
            uncordon=options["uncordon"],
        )
        if report.text:
            self.messages.display(report.text)
        return {"is_in_service": report.is_in_service}
