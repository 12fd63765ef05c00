# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print a plan and its findings so that they fit the terminal."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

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
    width: int | None = table_width(messages.screen)
    if any(finding.level == FATAL for finding in findings):
        color = constants.COLOR_ERROR
        # A log has no width. Its reader searches for the error, so that must not be wrapped.
        width = width if int(messages.screen.columns) + 1 >= MIN_WIDTH else None
    messages.display(text_tables.findings_text(findings, hosts, width), color=color)


def show_verdict(messages: RunContext, findings: Sequence[Finding]) -> dict[str, Any]:
    """For checks that follow a plan: print their findings without a title, and return the task's result."""
    plan = OperationPlan(findings)
    if findings:
        color = constants.COLOR_ERROR if plan.is_refused else constants.COLOR_WARN
        messages.display("\n".join(text_tables.finding_lines(findings)), color=color)
    return plan.verdict()


def without_repetition(result: dict[str, Any]) -> dict[str, Any]:
    """A step has printed the findings that refuse it. Ansible's default callback would print them three more times.

    Callbacks and rescue tasks find them in `invocation`, which Ansible prints only with -vvv.
    """
    message = str(result.get("msg") or "")
    if not (result.get("failed") and "findings" in result and message.startswith(text_tables.REFUSAL)):
        return result
    rest = {key: value for key, value in result.items() if key != "findings"}
    summary = message.partition("\n")[0]
    return rest | {"msg": f"{summary} See the findings above.", "invocation": {"findings": result["findings"]}}


def show_plan(messages: RunContext, plan: OperationPlan, hosts: int, *, reports_no_findings: bool = True) -> None:
    """A refusal comes last, so that a long plan does not push it off the screen."""
    if not plan.is_refused and (plan.findings or reports_no_findings):
        show_findings(messages, plan.findings, hosts)
    if plan.lines:
        messages.display(plan.text(table_width(messages.screen)))
    if plan.is_refused:
        show_findings(messages, sorted(plan.findings, key=lambda finding: finding.level == FATAL), hosts)
