# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a cluster's return to service from the snapshot and from each host's result of `machine_info`."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.startup_plan import plan_startup
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import read_snapshot
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.power import powered
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep


class Step(OperationStep):
    def plan_operation(self, _options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        return plan_startup(powered(read_snapshot(task_vars), task_vars))
