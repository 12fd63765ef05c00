# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuse a playbook if the inventory differs from this control plane in a setting that the playbook cannot change.

Options:
    playbook: The playbook, if it applies some of these settings.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.live_inputs import find_differences
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_settings import parse_settings
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import show_verdict
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PREFLIGHT_FACTS

SPEC: dict[str, Any] = {"playbook": {"type": "str", "default": ""}}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        settings = parse_settings(plain(result_of(task_vars, [PREFLIGHT_FACTS])["node"]))
        host = str(task_vars["inventory_hostname"])
        findings = find_differences(host, settings, options["playbook"]) if settings else ()
        return show_verdict(self.messages, [finding for finding in findings if finding.level == FATAL])
