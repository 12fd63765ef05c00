# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuse a run that would stop the last API server that a node's local proxy knows. Changes nothing.

It serves the playbooks that `plan_roll` does not plan, in tasks/cluster/check_proxies.yml.

Options:
    stopping, permanently, exempt: As for `check_proxies` in module_utils/operation/proxy_check.py.
    has_facts: As for `proxy_scope`.

Results:
    findings: The nodes that would lose the API.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.proxy_check import check_proxies
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import INSPECTED_PROXIES
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import (
    host_results,
    read_play_inspection,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep

SPEC: dict[str, Any] = {
    "stopping": {"type": "list", "elements": "str", "required": True},
    "permanently": {"type": "bool", "default": False},
    "exempt": {"type": "list", "elements": "str", "default": []},
    "has_facts": {"type": "bool", "default": True},
}


class Step(OperationStep):
    SPEC = SPEC
    REPORTS_NO_FINDINGS = False
    KEYS_REGISTER = ""

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        inspection = read_play_inspection(task_vars, has_facts=options["has_facts"])
        shares = host_results(task_vars, task_vars["ansible_play_batch"], INSPECTED_PROXIES).values()
        reads = {read[read["ansible_loop_var"]]: read for share in shares for read in share.get("results") or ()}
        findings = check_proxies(
            replace(inspection, hosts={**inspection.hosts, **reads}).snapshot(),
            options["stopping"],
            permanently=options["permanently"],
            exempt=options["exempt"],
            allow_downtime=self.option("allow_downtime", task_vars),
        )
        return OperationPlan(list(findings))
