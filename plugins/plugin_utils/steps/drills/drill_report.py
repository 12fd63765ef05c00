# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate a drill, print its table, and write its report.

Compares the measured client waits with the expected ones. Prints a table and writes the results as JSON and as a
self-contained HTML file. An earlier report is never overwritten. Does not fail on a bad result, so that the result can
be stored first. Check `verdict` in a later task. Runs on the controller and does not connect to any host.

Options:
    plan: `drill_plan#module:plan`.
    measurement: `drill_probe#module:measurement`.
    ended: The result of `drill_failure` with `ended`.
    verified: The result of `verify_report` after the drill.
    alerts: Responses of each monitor's Prometheus to a range query of `ALERTS`.
    earlier: `drill_probe#module:earlier`.
    cluster: The cluster's name.
    version: The cluster's Kubernetes version.
    directory: Directory on the controller for the reports.

Results:
    verdict: `as expected`, `slower`, `ended early`, `not measured` or `failed`.
    summary: The verdict with its reasons and the next step.
    files: The files that were written.
    record: The drill history ConfigMap, including this drill.
"""

from __future__ import annotations

import getpass
import json
import os
import socket
from collections.abc import Mapping
from typing import Any

from ansible import constants
from ansible.errors import AnsibleActionFail

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_stamp
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills import report
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.recording import FAILURE
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.atomic_write import write_file
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.last_drill import AS_EXPECTED, history_object
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pages.drill_report import report_page
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.collection_version import (
    version_line,
    with_version,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.report_file import failure_reason

SPEC: dict[str, Any] = {
    "plan": {"type": "dict", "required": True},
    "measurement": {"type": "dict", "required": True},
    "ended": {"type": "dict", "default": {}},
    "verified": {"type": "dict", "default": {}},
    "alerts": {"type": "list", "elements": "dict", "default": []},
    "earlier": {"type": "list", "elements": "dict", "default": []},
    "cluster": {"type": "str", "required": True},
    "version": {"type": "str", "default": ""},
    "directory": {"type": "path", "required": True},
}


def result_of_drill(options: Mapping[str, Any]) -> report.DrillResult:
    verified, ended = options["verified"], options["ended"]
    failed = ended.get("failed") or ended.get("unreachable")
    return report.DrillResult(
        options["plan"],
        options["measurement"],
        str(verified.get("msg") or "verify was not run"),
        bool(verified.get("failed", not verified)),
        f"{options['plan']['host']} did not confirm the rollback: {failure_reason(ended)}" if failed else "",
    )


def write_reports(directory: str, document: Mapping[str, Any]) -> list[str]:
    """Write the JSON and HTML reports. Their names include the start time, so earlier reports are kept."""
    drill = document["drill"]
    started = format_stamp(float(drill["at"]))
    path = os.path.join(directory, f"{started}-{drill['plan']['drill']}")
    texts = {f"{path}.json": json.dumps(document, indent=1) + "\n", f"{path}.html": report_page(drill)}
    try:
        os.makedirs(directory, mode=0o700, exist_ok=True)
        for name, text in texts.items():
            write_file(name, text, None)
    except OSError as exc:
        raise AnsibleActionFail(f"The report cannot be written to {directory}: {exc.strerror}") from exc
    return list(texts)


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], _task_vars: Mapping[str, Any]) -> dict[str, Any]:
        found = result_of_drill(options)
        marks = found.measurement["marks"]
        failed_at = float(found.measurement["wall"]) + float(marks.get(FAILURE, 0))
        about = {name: options[name] for name in ("cluster", "version")}
        about["by"] = f"{getpass.getuser()}@{socket.gethostname()}"
        alerts = report.parse_alerts(options["alerts"], failed_at)
        document = with_version(report.document(found, about, alerts, options["earlier"]))
        drill = document["drill"]
        files = [] if self._task.check_mode else write_reports(options["directory"], document)
        color = constants.COLOR_OK if drill["verdict"] == AS_EXPECTED else constants.COLOR_ERROR
        self.messages.display(version_line())
        self.messages.display(report.report_text(drill, files), color=color)
        entry = report.history_entry(found, drill["verdict"])
        return {
            "verdict": drill["verdict"],
            "summary": ". ".join(filter(None, [report.summary(drill), *drill["reasons"], drill["next_step"]])),
            "files": files,
            "record": history_object(options["earlier"], entry),
        }
