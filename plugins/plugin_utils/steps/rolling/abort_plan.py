# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what goes back into service after a failed maintenance. The result `plan` has the fields of `AbortPlan`.

Options:
    drain: The result of the node's drain.
    backend: The result of the API server's last drain in HAProxy.
    vip: The result of the VIP's release.
    changes: The results of the tasks that have changed the machine, or waited for it.
    rebooting: Whether the machine was asked to reboot.
    incomplete: Whether the machine is half changed even if none of `changes` has failed.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.maintenance_abort import plan_abort
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction

SPEC: dict[str, Any] = {
    "drain": {"type": "dict", "default": {}},
    "backend": {"type": "dict", "default": {}},
    "vip": {"type": "dict", "default": {}},
    "changes": {"type": "list", "elements": "dict", "default": []},
    "rebooting": {"type": "bool", "default": False},
    "incomplete": {"type": "bool", "default": False},
}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        plan = plan_abort(
            str(task_vars["inventory_hostname"]),
            drain=options["drain"],
            backend=options["backend"],
            vip=options["vip"],
            changes=options["changes"],
            is_rebooting=options["rebooting"],
            is_incomplete=options["incomplete"],
        )
        return {"plan": asdict(plan)}
