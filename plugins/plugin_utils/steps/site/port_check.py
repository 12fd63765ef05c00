# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuse to join machines if the network filters the cluster's ports.

Results:
    findings: One finding with all filtered ports, or none.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.connections import filtered_ports
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.port_results import lost_probes


class Step(OperationStep):
    REPORTS_NO_FINDINGS = False
    KEYS_REGISTER = ""

    def plan_operation(self, _options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        lost = lost_probes(task_vars, self.messages.warning)
        return OperationPlan([filtered_ports(lost)] if lost else [])
