# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Summarize an etcd restore or a quorum recovery. Changes nothing.

Returns the state of etcd and the nodes, and the commands to run next. Fails if the API did not respond.

Options:
    operation: Whether `plan` is from `restore_plan` or from `recover_plan`.
    plan: The plan that was carried out.
    cluster: The result of `cluster_info`.
    nodes: Names of the nodes in the inventory.

Results:
    lines: The summary, line by line.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    NextStep,
    join_steps,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.summary import (
    recovery_summary,
    restore_summary,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import (
    ETCD_MAINTENANCE,
    RESTORE_ETCD,
)

SPEC: dict[str, Any] = {
    "operation": {"type": "str", "required": True, "choices": ["restore", "recovery"]},
    "plan": {"type": "dict", "required": True},
    "cluster": {"type": "dict", "required": True},
    "nodes": {"type": "list", "elements": "str", "default": []},
}


def report_lines(options: Mapping[str, Any], hostvars: Mapping[str, Any]) -> list[str]:
    plan, cluster = options["plan"], options["cluster"].get("cluster")
    is_restore = options["operation"] == "restore"
    member = hostvars[plan["start"][0] if is_restore else plan["survivor"]]
    maintenance = result_of(member, [ETCD_MAINTENANCE])
    problems = [str(maintenance["msg"])] if maintenance.get("failed") else []
    if not cluster:
        raise KubeadmError(
            "etcd is running on the restored data, but the Kubernetes API does not respond",
            found="; ".join([str(options["cluster"].get("msg") or "no response"), *problems]),
            next_step=NextStep(
                "Check the kube-apiserver logs on the control plane nodes. Then run: ", join_steps("; ", plan["next"])
            ),
        )
    if not is_restore:
        return [*problems, *recovery_summary(plan, cluster)]
    cluster_id = str(result_of(member, [RESTORE_ETCD])["etcd"]["cluster_id"])
    return [*problems, *restore_summary(plan, cluster_id, cluster, options["nodes"])]


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        return {"lines": report_lines(options, task_vars["hostvars"])}
