# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster without room for a pod is the cause, and no add-on is blamed for it."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.conditions import Condition
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.proof_spec import ObjectsProof, VolumeProof
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node_labels import MANAGED_ANNOTATION
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.addon_health import AddonChecks
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.causes import causes_first
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.node_conditions import check_capacity
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_objects import objects_trials
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_sandbox import Sandbox
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_steps import Trial, run_trials
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_volume import volume_trials
from tests.unit.doubles.api import FakeApi
from tests.unit.plugins.module_utils.verify.test_verify_addon_health import ADDON, Cluster

Object = dict[str, Any]
GENERAL = [
    "2 Too many pods",
    "2 Insufficient cpu",
    "2 node(s) were unschedulable",
    "2 node(s) had untolerated taint {a.b/c: }",
]
SPECIFIC = ["2 node(s) didn't match Pod's node affinity/selector", "2 node(s) didn't have free ports"]


def unscheduled(reason: str) -> Object:
    message = f"0/5 nodes are available: {reason}, 3 node(s) had untolerated taint(s). preemption: not helpful."
    conditions = [{"type": "PodScheduled", "status": "False", "message": message}]
    return {"metadata": {"name": "a"}, "spec": {}, "status": {"phase": "Pending", "conditions": conditions}}


def placed(node: str, phase: str = "Pending", reason: str = "") -> Object:
    return {"metadata": {"name": "a"}, "spec": {"nodeName": node}, "status": {"phase": phase, "reason": reason}}


@pytest.mark.parametrize("reason", GENERAL + SPECIFIC)
def test_a_lack_of_room_blocks_the_row_of_an_addon(reason: str) -> None:
    cluster = Cluster().record().workload("Deployment", 0).on("GET */pods", [unscheduled(reason)])
    rows = causes_first([row.result() for row in cluster.verify(ADDON)])
    expected = [("capacity", None), ("add-ons", "capacity (nodes)")] if reason in GENERAL else [("add-ons", None)]
    assert [(row["check"], row.get("blocked_by")) for row in rows if row["status"] == "fail"] == expected


@pytest.mark.parametrize(
    ("pod", "status"), [(placed("virtual"), "warn"), (unscheduled(GENERAL[0]), "warn"), (placed("w1"), "fail")]
)
def test_a_daemon_set_may_lack_a_pod_on_a_full_or_foreign_node(pod: Object, status: str) -> None:
    cluster = Cluster().record().workload("DaemonSet", 2).on("GET */pods", [pod])
    assert [row.status for row in AddonChecks(cluster, [ADDON], ["w1"]).run_checks()] == [status]


class PathSandbox(Sandbox):
    """FakeApi has no discovery."""

    def locate(self, obj: Object, _namespace: str = "") -> tuple[str, Object]:
        metadata = {**obj["metadata"], "namespace": self.namespace}
        return self.path(f"{obj['kind'].lower()}s", metadata["name"]), {**obj, "metadata": metadata}


@pytest.mark.parametrize(
    ("pod", "status"),
    [
        (unscheduled(GENERAL[0]), "warn"),
        (placed("w1", "Failed", "OutOfcpu"), "warn"),
        (placed("virtual"), "warn"),
        (placed("w1"), "fail"),
    ],
)
def test_a_proof_whose_pod_has_no_place_is_not_a_failure(pod: Object, status: str) -> None:
    api = FakeApi().on("GET */pods/*", pod).on("GET */storageclasses/*", {})
    box = PathSandbox(api, "quorum-verify-1", "agnhost", ["w1"])
    runs = Condition("It runs", box.path("pods", "a"), "status.phase == 'Running'")
    trials = [
        Trial("ingress", "it responds", [box.start_web_server]),
        *volume_trials("storage", "proof-1", VolumeProof("fast"), box),
        *objects_trials("security", ObjectsProof("it reacts", create=(box.pod("a", []),), expect=(runs,)), box),
    ]
    assert [row.status for row in run_trials(trials, api.clock.now, api.clock.sleep, 30)] == [status] * 3


def worker(number: int, state: str) -> Object:
    """state: free, down, cordoned, or the key of a taint. The inventory has the taint `pool`."""
    taints = [] if state in ("free", "down", "cordoned") else [{"key": state, "effect": "NoSchedule"}]
    return {
        "metadata": {"name": f"w{number}", "annotations": {MANAGED_ANNOTATION: '{"taints": [["pool", "NoSchedule"]]}'}},
        "spec": {"taints": taints, "unschedulable": state == "cordoned"},
        "status": {"conditions": [{"type": "Ready", "status": str(state != "down")}]},
    }


@pytest.mark.parametrize(
    ("states", "status", "command"),
    [
        ("repair repair", "fail", "kubectl taint nodes w0 w1 repair:NoSchedule-"),
        ("repair repair virtual", "fail", "kubectl taint nodes w0 w1 repair:NoSchedule-"),
        ("cordoned down", "fail", "kubectl uncordon w0"),
        ("gpu batch", "warn", "kubectl taint nodes w1 batch:NoSchedule-"),
        ("pool cordoned", "warn", "kubectl uncordon w1"),
    ],
)
def test_no_node_takes_ordinary_pods(states: str, status: str, command: str) -> None:
    (row,) = check_capacity([worker(*entry) for entry in enumerate(states.split())], ["w0", "w1"])
    assert (row.status, row.suspect) == (status, status == "warn")
    assert command in row.next_step


def test_a_removed_taint_can_be_restored_with_its_value() -> None:
    node = worker(0, "repair")
    node["spec"]["taints"][0]["value"] = "disk"
    (row,) = check_capacity([node], ["w0"])
    assert "undo it: kubectl taint nodes w0 repair=disk:NoSchedule" in row.next_step


@pytest.mark.parametrize(
    "states", ["", "pool pool", "down down virtual", "repair cordoned free", "node.kubernetes.io/disk-pressure"]
)
def test_intended_and_automatic_taints_are_not_a_lack_of_capacity(states: str) -> None:
    assert not list(check_capacity([worker(*entry) for entry in enumerate(states.split())], ["w0", "w1"]))
