# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuse a switch of flannel's backend that a kernel or a host firewall would break, and schedule its nodes.

Options:
    preflight: The result of `site_plan` with the rule `switches_backend`.

Results:
    members: The nodes. Their inputs have the firewall openings `during` and `after` the switch, if those change.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.openings import owned_openings
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pod_network.joined_nodes import joined_nodes

SPEC: dict[str, Any] = {"preflight": {"type": "dict", "required": True}}
# site's other findings must not block a rollback, when the cluster is unhealthy because its pod network is down.
CHECKS = ("kernel", "firewall")


class Step(OperationStep):
    SPEC = SPEC
    REPORTS_NO_FINDINGS = False

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        nodes, preflight = joined_nodes(task_vars), options["preflight"]
        findings = [
            Finding.from_dict(raw)
            for raw in preflight["findings"]
            if raw["check"] in CHECKS and raw["level"] == FATAL and raw["host"] in nodes
        ]
        inputs: dict[str, dict[str, Any]] = {name: {"firewall": {}} for name in nodes}
        for name, after in preflight["plan"]["openings"].items():
            if name in nodes:
                before = [one.as_dict() for one in owned_openings(parse_node_info(name, nodes[name]).firewall)]
                during = [*before, *(opening for opening in after if opening not in before)]
                inputs[name]["firewall"] = {"during": during, "after": after}
        return OperationPlan(findings, groups={"kube_backend_switch": list(nodes)}, inputs=inputs)
