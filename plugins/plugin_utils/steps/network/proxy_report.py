# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print the nodes whose local proxy a run could not update, and the command that repairs them. Changes nothing.

Options:
    missed: The nodes that did not respond to the plan. Those that stopped responding later are added.

Results:
    findings: One warning for all these nodes, if there are any.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.proxy_update import missed_proxies
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import HAPROXY_CONFIG
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import host_results
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep

SPEC: dict[str, Any] = {"missed": {"type": "list", "elements": "str", "required": True}}


class Step(OperationStep):
    SPEC = SPEC
    REPORTS_NO_FINDINGS = False
    KEYS_REGISTER = ""

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        results = host_results(task_vars, task_vars["ansible_play_hosts_all"], HAPROXY_CONFIG)
        lost = [name for name, result in results.items() if result.get("unreachable")]
        return OperationPlan(missed_proxies(dict.fromkeys([*options["missed"], *lost])))
