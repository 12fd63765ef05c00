# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a rolling reboot from the snapshot and from each host's result of `machine_info`.

Options:
    only_if_needed: Reboot only the machines on which updates are waiting for it.
    upgrade_packages: Upgrade the OS packages before the reboot.
    reboots: False to only run roll_drained_tasks.
    resume: Skip the machines that an interrupted run has rebooted.
    stable_seconds: How long a machine must stay healthy, for the estimated duration.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.reboot_order import RebootRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.reboot_plan import plan_reboot
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import read_snapshot
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.power import powered
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep

SPEC: dict[str, Any] = {
    "only_if_needed": {"type": "bool", "default": False},
    "upgrade_packages": {"type": "bool", "default": False},
    "reboots": {"type": "bool", "default": True},
    "resume": {"type": "bool", "default": True},
    "stable_seconds": {"type": "float", "default": RebootRequest.stable_seconds},
}


class Step(OperationStep):
    SPEC = SPEC
    STATIC_POD_GROUPS = ("kube_reboot_queued",)

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        cluster = powered(read_snapshot(task_vars), task_vars)
        return plan_reboot(cluster, RebootRequest(**vars(self.roll_options(cluster, task_vars)), **options))
