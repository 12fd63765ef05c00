# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The summary at the end of restore_etcd and recover_quorum."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import (
    ETCD_MAINTENANCE,
    RESTORE_ETCD,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.recovery.restore_report import report_lines

CLUSTER = {"nodes": [{"name": "cp1", "ready": True}, {"name": "old", "ready": False}], "silent_nodes": ["old"]}
PLAN = {
    "start": ["cp1"],
    "serve": ["cp1"],
    "members": {"cp1": ""},
    "survivor": "cp1",
    "others": ["cp2"],
    "next": ["COMMAND"],
}
OPTIONS = {"operation": "restore", "plan": PLAN, "cluster": {"cluster": CLUSTER}, "nodes": ["cp1", "new"]}


def test_restore_compares_the_nodes_with_the_inventory() -> None:
    lines = report_lines(OPTIONS, {"cp1": {RESTORE_ETCD: {"etcd": {"cluster_id": "feed"}}}})
    assert lines[:4] == [
        "etcd feed: cp1, with the same data.",
        "Nodes whose kubelet has not renewed its Lease: old",
        "Nodes that are not in the inventory: old",
        "Nodes that are not in the snapshot: new",
    ]
    assert lines[-1] == "COMMAND"


def test_full_database_is_reported_first() -> None:
    full = {ETCD_MAINTENANCE: {"failed": True, "msg": "NOSPACE"}}
    lines = report_lines({**OPTIONS, "operation": "recovery"}, {"cp1": full})
    assert lines[0] == "NOSPACE"
    assert "Nodes that are not ready: old" in lines


def test_api_that_stays_down_is_an_error_with_the_next_commands() -> None:
    with pytest.raises(KubeadmError, match=r"API does not respond.*connection refused.*COMMAND"):
        report_lines({**OPTIONS, "cluster": {"failed": True, "msg": "connection refused"}}, {"cp1": {}})
