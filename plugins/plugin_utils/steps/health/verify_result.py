# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print the report of `verify` after a comparison, and fail if a check failed.

Options:
    report: The `report` result of `verify_report`.
    compared: The registered result of `verify_compare`. If that has failed, the report is printed without it.
    output, output_file: As in `verify_report`.

Results:
    As in `verify_report`.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.report_file import failure_reason
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.result import OUTPUT_SPEC, ReportStep

SPEC: dict[str, Any] = {
    "report": {"type": "dict", "required": True},
    "compared": {"type": "dict", "required": True},
    **OUTPUT_SPEC,
}


class Step(ReportStep):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], _task_vars: Mapping[str, Any]) -> dict[str, Any]:
        report, compared = options["report"], options["compared"]
        notes = compared["notes"] if "rows" in compared else [f"the comparison failed: {failure_reason(compared)}"]
        return self.publish(
            {**report, "rows": compared.get("rows", report["rows"]), "notes": report["notes"] + notes}, options
        )
