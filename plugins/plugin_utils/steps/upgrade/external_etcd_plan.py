# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the upgrade of an external etcd from the snapshot.

Options:
    version: The Kubernetes version whose etcd every member runs afterwards.
    etcd: The version to install instead.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.external_etcd import plan_etcd_upgrade
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import read_snapshot
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep

SPEC: dict[str, Any] = {"version": {"type": "str", "required": True}, "etcd": {"type": "str", "default": ""}}


class Step(OperationStep):
    SPEC = SPEC
    RESTARTED_GROUPS = ("kube_upgrade_etcd",)

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        snapshot = read_snapshot(task_vars)
        # --limit may leave out everything but the etcd machines. The others are then unknown, not down.
        inspected = set(task_vars["ansible_play_hosts_all"])
        snapshot = replace(snapshot, machines=tuple(host for host in snapshot.machines if host.name in inspected))
        shared = self.roll_options(snapshot, task_vars)
        # This task runs on one host, and the inventory may set the role's variable only for the etcd machines.
        accepting = [task_vars["hostvars"][name].get("etcd_allow_downtime", False) for name in snapshot.etcd_hosts]
        allow_downtime = shared.allow_downtime or all(map(boolean, accepting))
        roll_options = replace(shared, allow_downtime=allow_downtime)
        return plan_etcd_upgrade(snapshot, roll_options, options["version"], options["etcd"] or "")
