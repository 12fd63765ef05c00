# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print a plan and its findings so that they fit the terminal."""

from __future__ import annotations

from collections.abc import Sequence

from ansible import constants
from ansible.utils.display import Display

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import text_tables
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.pasteable import RunContext

MIN_WIDTH, MAX_WIDTH = 100, 180


def table_width(display: Display) -> int:
    return min(max(int(display.columns), MIN_WIDTH), MAX_WIDTH)


def show_findings(messages: RunContext, findings: Sequence[Finding], hosts: int) -> None:
    color = constants.COLOR_WARN if findings else constants.COLOR_OK
    if any(finding.level == FATAL for finding in findings):
        color = constants.COLOR_ERROR
    messages.display(text_tables.findings_text(findings, hosts, table_width(messages.screen)), color=color)


def show_plan(messages: RunContext, plan: OperationPlan, hosts: int, *, reports_no_findings: bool = True) -> None:
    if plan.findings or reports_no_findings:
        show_findings(messages, plan.findings, hosts)
    if plan.lines:
        messages.display(plan.text(table_width(messages.screen)))
