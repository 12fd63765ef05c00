# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The imports resolve only in a checkout of that release.
# mypy: ignore-errors
"""Lets release bb5b03f8 write the formats that it introduced."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path
from unittest import mock

from sample_file import write_missing

from ansible_collections.quorum.kubeadm.plugins.action.drill_report import write_reports
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills import host as drill_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills import report
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.host_status import CONFIG_PATH
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import last_drill
from tests.unit.plugins.module_utils import test_addons, test_drill_failure, test_drill_report


def drill_report(folder: Path) -> dict:
    """The report of a drill that was slower than expected, and the history in the cluster."""
    result = test_drill_report.result(3.6)
    document = report.document(result, test_drill_report.ABOUT, [], [])
    write_reports(str(folder / "controller" / ".drills"), document)
    entry = report.history_entry(result, document["drill"]["verdict"])
    return {last_drill.CONFIG_MAP: last_drill.history_object([], entry)}


def armed_drill(folder: Path) -> None:
    """A control plane during a drill."""
    root = folder / "cp2"
    with (
        mock.patch.multiple(
            drill_host,
            STATE=f"{root}{drill_host.STATE}",
            PROGRAM=str(folder / "program"),
            unit_files=lambda _seconds: {},
        ),
        mock.patch.object(drill_host.DrillHost, "_systemctl"),
    ):
        drill_host.DrillHost().arm(test_drill_failure.armed("control_plane"), b"")


def labeled_addon(_folder: Path) -> dict:
    """The Deployment of an add-on. This release kept no record besides its label and annotation."""
    deployment = test_addons.fitted()["Deployment"]
    metadata = deployment["metadata"]
    return {f"/apis/apps/v1/namespaces/{metadata['namespace']}/deployments/{metadata['name']}": deployment}


def host_metrics(folder: Path) -> None:
    """Ansible renders the file from the variables of the role kube_monitor."""
    target = Path(f"{folder}/cp1{CONFIG_PATH}")
    target.parent.mkdir(parents=True)
    given = {
        "kube_monitor_host_roles": ["control_plane", "etcd"],
        "kube_node_address": "192.0.2.11",
        "kube_api_bind_port": 6443,
    }
    copy = json.dumps({"dest": str(target), "content": "{{ __kube_monitor_host_metrics | to_json }}"})
    variables = ["-e", "@roles/kube_monitor/vars/main.yml", "-e", json.dumps(given)]
    subprocess.run(["ansible", "localhost", "-m", "ansible.builtin.copy", "-a", copy, *variables], check=True)


if __name__ == "__main__":
    write_missing("bb5b03f8", drill_report, armed_drill, labeled_addon, host_metrics)
