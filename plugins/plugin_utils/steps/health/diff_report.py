# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report how the cluster differs from the inventory. Changes nothing.

Reads the facts and the check mode results that the hosts of the play have registered, and prints the differences.

Options:
    cluster: The `layout` result of `cluster_layout`.
    plan: The result of `site_plan`.
    version: The inventory's Kubernetes version.
    api: The result of `cluster_info`.
    labels: The result of `kube_node` in check mode.
    pod_network: The result of applying the pod network in check mode.
    core_addons: The result of `core_addons` in check mode.
    addons: The result of `addon_apply` in check mode.
    ignore: Shell patterns for differences that do not count. They match `ID` or `HOST:ID`.
    fail: Fail if there is a difference, or if something could not be compared.
    output: The format of the printed report.
    output_file: Also write the JSON document to this file on the controller.

Results:
    report: The JSON document, with `ok`, `differences`, `ignored`, `unchecked` and `notes`.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import names
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.report import DriftReport
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import show_verdict
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.drift.results import DriftCollector
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.collection_version import (
    with_version,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.report_file import write_document
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.table import one_line

SPEC: dict[str, Any] = {
    "cluster": {"type": "dict", "required": True},
    "plan": {"type": "dict", "required": True},
    "version": {"type": "str", "required": True},
    "api": {"type": "dict", "default": {}},
    "labels": {"type": "dict", "default": {}},
    "pod_network": {"type": "dict", "default": {}},
    "core_addons": {"type": "dict", "default": {}},
    "addons": {"type": "dict", "default": {}},
    "ignore": {"type": "list", "elements": "str", "default": []},
    "fail": {"type": "bool", "default": False},
    "output": {"type": "str", "choices": ["text", "json"], "default": "text"},
    "output_file": {"type": "path"},
}

# With an invalid variable, there is nothing to compare the cluster with.
INVALID = ("input", FATAL)


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        invalid = [
            Finding.from_dict(one) for one in options["plan"]["findings"] if (one["check"], one["level"]) == INVALID
        ]
        if invalid:
            return show_verdict(self.messages, invalid)
        layout, hosts = options["cluster"], [str(name) for name in task_vars["ansible_play_hosts_all"]]
        collector = DriftCollector(layout, options["plan"], options["version"], task_vars["hostvars"], hosts)
        collector.collect(options)
        members = dict.fromkeys((*layout["nodes"], *layout["load_balancers"], *layout["etcd_hosts"]))
        outside = sorted(set(members).difference(hosts))
        notes = [f"hosts not read, because this run was limited: {names(outside)}"] if outside else []
        ignore = [pattern.strip() for pattern in options["ignore"] if pattern.strip()]
        report = DriftReport(list(dict.fromkeys(collector.found)), collector.unchecked, ignore, notes)
        document = self.messages.complete(with_version(report.document()))
        self.messages.display(one_line(document) if options["output"] == "json" else report.text())
        if options["output_file"]:
            write_document(options["output_file"], document, "The result of diff")
        return {"failed": options["fail"] and not report.is_clean, "msg": report.verdict(), "report": document["diff"]}
