# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the update of the local proxies when a control plane is removed, and print the findings. Changes nothing.

Options:
    proxies: The result `proxies` of `removal_plan`.

Results:
    findings: The nodes whose proxy cannot be updated.
    plan: `missed`, the nodes that did not respond. `stopping` and `exempt` are the options of `proxy_check`.
    members: The loop of tasks/schedule.yml.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.proxies import plan_proxies
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PREFLIGHT_FACTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import host_results
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep

SPEC: dict[str, Any] = {"proxies": {"type": "dict", "required": True}}


class Step(OperationStep):
    SPEC = SPEC
    REPORTS_NO_FINDINGS = False
    KEYS_REGISTER = ""

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        given = options["proxies"]
        results = host_results(task_vars, given["nodes"], PREFLIGHT_FACTS)
        facts = {name: parse_node_info(name, result["node"]) for name, result in results.items() if "node" in result}
        return plan_proxies(
            facts, given["nodes"], turn=given["turn"], serving=given["serving"], changed=given["changed"]
        )
