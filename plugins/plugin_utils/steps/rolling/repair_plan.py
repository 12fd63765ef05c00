# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the light repairs from the snapshot and from each host's `health` facts.

Options:
    files, source: The playbook's options `repair_files` and `repair_source`.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.repair.file_plan import FileRequest, plan_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.repair.plan import plan_repairs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import VERIFY_FACTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import host_results, read_snapshot
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.keys import check_keys
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep

SPEC: dict[str, Any] = {"files": {"type": "str"}, "source": {"type": "str"}}


class Step(OperationStep):
    SPEC = SPEC
    REPORTS_NO_FINDINGS = False
    # A run with `files` may be what repairs the keys.
    KEYS_REGISTER = ""

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        snapshot = read_snapshot(task_vars)
        results = host_results(task_vars, [machine.name for machine in snapshot.responding], VERIFY_FACTS)
        reports = {name: result.get("node") for name, result in results.items()}
        roll_options = self.roll_options(snapshot, task_vars)
        paths, source = options["files"], options["source"]
        if paths is None and source is None:
            plan = plan_repairs(snapshot, roll_options, reports)
            return replace(plan, findings=[*plan.findings, *check_keys(task_vars, ())])
        return plan_files(snapshot, roll_options, FileRequest(as_names(paths or ""), str(source or "")), reports)
