# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fail with the error that has stopped the maintenance of this host, because a rescue would otherwise swallow it.

Options:
    failure: `ansible_failed_result`. There is none if a host was unreachable, or another host of the batch has failed.
    task: The name of the task that has failed. It is returned as `failed_task`.
    results: The results of the tasks that may have found a host unreachable.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.maintenance_abort import original_error
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction

SPEC: dict[str, Any] = {
    "failure": {"type": "dict", "default": {}},
    "task": {"type": "str", "default": "a task"},
    "results": {"type": "list", "elements": "dict", "default": []},
}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        error = original_error(str(task_vars["inventory_hostname"]), options["failure"], options["results"])
        return {**error, "failed": True, "failed_task": options["task"]}
