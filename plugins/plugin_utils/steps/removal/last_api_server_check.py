# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuse to remove a control plane whose API server is the last one that responds.

This is weaker than the check before a restart, because a removal is often the repair of a degraded cluster.

Options:
    others: The results of `control_plane_info` on the control planes that stay. An empty one did not respond.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import THEN_RERUN, NextStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction

SPEC: dict[str, Any] = {"others": {"type": "list", "elements": "dict", "required": True}}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        if not any(control_plane.get("api") for control_plane in options["others"]):
            raise RefusedError(
                f"It is not safe to remove {task_vars['inventory_hostname']} now",
                where="the other control plane nodes",
                found="none of their API servers responds",
                next_step=NextStep("Repair one of them, ", THEN_RERUN),
            )
        return {}
