# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option `addons` of cluster_verify."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import KINDS, LABEL
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.addons import check_addons


def deployment(ready: int, wanted: int = 2, reason: str = "NewReplicaSetAvailable") -> dict[str, Any]:
    labels, kinds = {LABEL: "metrics-server"}, {KINDS: "apiservice,deployment"}
    return {
        "metadata": {"name": "metrics-server", "namespace": "kube-system", "labels": labels, "annotations": kinds},
        "spec": {"replicas": wanted, "selector": {"matchLabels": {"k8s-app": "metrics-server"}}},
        "status": {"readyReplicas": ready, "conditions": [{"type": "Progressing", "reason": reason}]},
    }


API = "/apis/metrics.k8s.io/v1beta1/nodes"
EXPECTED = {"metrics-server": [API]}


def only(rows: list[Row]) -> Row:
    (row,) = rows
    return row


def test_verify_asks_the_api_of_an_addon() -> None:
    asked: list[str] = []

    def ask(path: str) -> str:
        asked.append(path)
        return ""

    row = only(check_addons(EXPECTED, [deployment(2)], ask))
    assert (row.status, row.found) == ("ok", f"metrics-server: 2 of 2 ready; {API} responds")
    assert asked == [API]


@pytest.mark.parametrize(
    ("ready", "reason", "status", "waits"),
    [
        (1, "ReplicaSetUpdated", "fail", True),
        (1, "NewReplicaSetAvailable", "warn", False),
        (1, "ProgressDeadlineExceeded", "warn", False),
        (0, "NewReplicaSetAvailable", "fail", True),
    ],
)
def test_a_start_is_waited_for_and_a_node_that_is_away_is_not(
    ready: int, reason: str, status: str, waits: bool
) -> None:
    row = only(check_addons(EXPECTED, [deployment(ready, reason=reason)], lambda _path: ""))
    assert (row.status, row.patience > 0) == (status, waits)
    assert row.next_step == "kubectl -n kube-system describe pods -l k8s-app=metrics-server"


def test_an_api_that_does_not_answer_fails() -> None:
    row = only(check_addons(EXPECTED, [deployment(2)], lambda _path: "503"))
    assert (row.status, row.found) == ("fail", f"{API} does not respond: 503")
    assert row.patience


def test_missing_and_unwanted_addons_are_told() -> None:
    missing = only(check_addons(EXPECTED, [], lambda _path: ""))
    assert (missing.status, "quorum.kubeadm.site" in missing.next_step) == ("warn", True)
    left = only(check_addons({}, [deployment(2)], lambda _path: "not asked"))
    assert (left.status, left.found) == ("warn", "installed, but not in kube_addons")
    command = "kubectl delete apiservice,deployment --all-namespaces -l quorum.kubeadm/addon=metrics-server"
    assert f"{command} To undo that" in left.next_step
    assert not check_addons({}, [], lambda _path: "")
