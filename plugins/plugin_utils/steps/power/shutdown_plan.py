# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the shutdown of a cluster from the snapshot and from each host's result of `machine_info`.

Options:
    cluster_name: The name of the cluster.
    confirm: The confirmation, which must equal `cluster_name`.
    backup: Take a backup first.
    skip_unreachable: Shut down even if some machines do not respond.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.shutdown_plan import ShutdownRequest, plan_shutdown
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import read_snapshot
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.power import powered
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep

SPEC: dict[str, Any] = {
    "cluster_name": {"type": "str", "required": True},
    "confirm": {"type": "str", "default": ""},
    "backup": {"type": "bool", "default": True},
    "skip_unreachable": {"type": "bool", "default": False},
}


class Step(OperationStep):
    SPEC = SPEC
    RESTARTED_GROUPS = ("kube_shutdown",)

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        return plan_shutdown(powered(read_snapshot(task_vars), task_vars), ShutdownRequest(**options))
