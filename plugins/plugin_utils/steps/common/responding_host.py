# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose a host that responds, for a task that any of several hosts can run.

Options:
    hosts: The candidates.
    facts: Results of `node_info` for those that were tried, in the same order.

Results:
    host: A host that has responded. If none has, the first one, so that its task reports why it is unreachable.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.host_choice import best_host
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction

SPEC: dict[str, Any] = {
    "hosts": {"type": "list", "elements": "str", "required": True},
    "facts": {"type": "list", "elements": "dict", "required": True},
}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], _task_vars: Mapping[str, Any]) -> dict[str, Any]:
        responding = {name for name, result in zip(options["hosts"], options["facts"]) if result.get("node")}
        return {"host": best_host(options["hosts"], responding)}
