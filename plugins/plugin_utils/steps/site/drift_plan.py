# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print the manual changes that a run will discard. Changes nothing.

Reads the results of `node_info` and `drift_info` that the hosts have registered. With `etcd_servers`, which has no
other plan, it also fails if one of the API servers has a second manifest.

Options:
    operation: The operation, which decides which files are rewritten.
    nodes: The nodes that the operation changes.
    control_planes: All control planes. Their facts include the inventory's KubeletConfiguration.

Results:
    discarded: The changes, each with `host`, `id`, `found` and `keep`.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible import constants

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_dict
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.difference import (
    Difference,
    Unchecked,
    unchecked_lines,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.kubelet import fields_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.nodes import (
    desired_kubelet,
    discarded,
    discarded_lines,
    node_drift,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import show_findings
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import DRIFT
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.drift.results import read_nodes, registered
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.second_manifests import check_second_manifests

SPEC: dict[str, Any] = {
    "operation": {"type": "str", "required": True, "choices": ["upgrade", "restart", "replace", "etcd_servers"]},
    "nodes": {"type": "list", "elements": "str", "required": True},
    "control_planes": {"type": "list", "elements": "str", "required": True},
}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        hostvars = task_vars["hostvars"]
        restarted = options["nodes"] if options["operation"] == "etcd_servers" else ()
        checked = OperationPlan(check_second_manifests(restarted, hostvars))
        if checked.is_refused:
            show_findings(self.messages, checked.findings, len(restarted))
            return checked.verdict()
        desired = desired_kubelet(read_nodes(hostvars, options["control_planes"]).values())
        lost: list[Difference] = []
        unchecked: list[Unchecked] = []
        for name, node in read_nodes(hostvars, options["nodes"]).items():
            drift = node_drift(node, registered(hostvars, name, DRIFT), desired)
            own = plain(hostvars[name].get("kubelet_config")) if drift.differences else None
            lost += discarded(drift.differences, options["operation"], fields_of(as_dict(own)))
            unchecked += drift.unchecked
        lines = discarded_lines(lost)
        if unchecked:
            lines += ["This run may discard manual changes that could not be checked.", *unchecked_lines(unchecked)]
        if lines:
            self.messages.display("\n".join(lines), color=constants.COLOR_WARN)
        return {"discarded": [{"host": one.host, "id": one.id, "found": one.found, "keep": one.keep} for one in lost]}
