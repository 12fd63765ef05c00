# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print the report of `verify`, and turn it into the result of a task."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.collection_version import with_version
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify import table
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.report_file import write_document

OUTPUT_SPEC: dict[str, Any] = {
    "output": {"type": "str", "choices": ["table", "json"], "default": "table"},
    "output_file": {"type": "path", "default": ""},
}


class ReportStep(PlanAction):
    def publish(self, report: Mapping[str, Any], options: Mapping[str, Any]) -> dict[str, Any]:
        """report: the `rows`, the `notes` and the `seconds`."""
        rows, notes = report["rows"], report["notes"]
        document = self.messages.complete(with_version(table.document(rows, notes, report["seconds"])))
        self.messages.display(table.one_line(document) if options["output"] == "json" else table.table(rows, notes))
        if options["output_file"]:
            write_document(options["output_file"], document, "The result of verify")
        # Everything has been printed. The result repeats only the failed rows, for their next steps.
        result = {"counts": document["verify"]["counts"], "msg": table.verdict(rows)}
        if not document["verify"]["ok"]:
            failed = [row for row in rows if row["status"] == "fail"]
            result.update(failed=True, rows=failed, msg=f"{result['msg']}: {table.failing(rows)}")
        return result
