# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""verify's checks of add-ons: records, workloads, APIs and health conditions, and how long it waits for them."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.action.addon_verify import hide
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.conditions import Condition
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import LABEL, RECORDS
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.proof_spec import VolumeProof
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import (
    APPLYING,
    REMOVING,
    AddonRecord,
    ObjectRef,
    config_map,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.rendered import RenderedAddon
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.addon_report import AddonVerification
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_network import WebClient
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.web_request import fetch
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.certificate import make_certificate
from tests.unit.doubles.api import FakeApi

Object = dict[str, Any]
RECORD = AddonRecord("lb", "1.0.0")
ADDON = RenderedAddon(RECORD, ())
POOL = Condition("The pool is ready", "/apis/a/v1/pools/main", "ready", "reason", "Add an address")
TIMEOUT = 120


class Cluster(FakeApi):
    """A cluster in which `verify` may only read."""

    def __init__(self, objects: dict[str, Object] | None = None) -> None:
        super().__init__(objects)
        self.read_only()
        self.notes: list[str] = []

    def record(self, **changes: Any) -> Cluster:
        return self.add(RECORDS, config_map(replace(RECORD, **changes)))

    def workload(self, kind: str, ready: int, **more: Any) -> Cluster:
        counts = (
            {"numberReady": ready, "desiredNumberScheduled": 3} if kind == "DaemonSet" else {"readyReplicas": ready}
        )
        metadata = {"name": "speaker", "namespace": "lb-system", "labels": {LABEL: "lb"}}
        spec = {"replicas": 3, "selector": {"matchLabels": {"app": "a"}}}
        status = {"observedGeneration": 1, **counts, **more}
        return self.add(f"/apis/apps/v1/{kind.lower()}s", {"metadata": metadata, "spec": spec, "status": status})

    def verify(self, *addons: RenderedAddon, advisory: bool = False, proofs: bool = False) -> list[Row]:
        client = WebClient(fetch, make_certificate)
        run = AddonVerification(
            self, client, "", TIMEOUT, lambda _name: advisory, self.clock.now, self.clock.sleep, self.notes
        )
        return run.run(addons, {"lb": [VolumeProof("a")]} if proofs else {})


@pytest.mark.parametrize(
    ("kind", "ready", "down", "status"),
    [
        ("DaemonSet", 3, 0, "ok"),
        ("DaemonSet", 2, 0, "fail"),
        ("DaemonSet", 2, 1, "warn"),
        ("DaemonSet", 1, 1, "fail"),
        ("DaemonSet", 0, 3, "fail"),
        ("StatefulSet", 3, 0, "ok"),
        ("StatefulSet", 2, 0, "fail"),
        ("StatefulSet", 1, 1, "warn"),
        ("StatefulSet", 0, 1, "fail"),
        ("Deployment", 1, 0, "warn"),
        ("Deployment", 0, 1, "fail"),
    ],
)
def test_missing_pods_are_tolerated_if_a_node_is_down(kind: str, ready: int, down: int, status: str) -> None:
    cluster = Cluster().record()
    cluster.workload(kind, ready, conditions=[{"type": "Progressing", "reason": "NewReplicaSetAvailable"}])
    for number in range(3):
        conditions = [{"type": "Ready", "status": str(number >= down)}]
        cluster.add("/api/v1/nodes", {"metadata": {"name": f"n{number}"}, "status": {"conditions": conditions}})
    (row,) = cluster.verify(ADDON)
    assert row.status == status
    assert f"speaker: {ready} of 3 ready" in row.found
    assert cluster.clock.time == (TIMEOUT if status == "fail" else 0)


@pytest.mark.parametrize(("manager", "status"), [("k9s", "warn"), ("quorum.kubeadm", "ok")])
def test_zero_replicas_are_reported_unless_the_addon_has_set_them(manager: str, status: str) -> None:
    cluster = Cluster().record().workload("Deployment", 0)
    workload = cluster.objects["/apis/apps/v1/deployments/speaker"]
    workload["spec"]["replicas"] = 0
    owned = {"f:spec": {"f:replicas": {}}}
    workload["metadata"]["managedFields"] = [{"manager": manager, "operation": "Apply", "fieldsV1": owned}]
    (row,) = cluster.verify(ADDON)
    assert (row.status, "speaker is scaled to zero" in row.found) == (status, status == "warn")


def test_a_daemon_set_without_a_status_is_not_ready() -> None:
    cluster = Cluster().record().workload("DaemonSet", 0, observedGeneration=0, desiredNumberScheduled=0)
    assert [row.status for row in cluster.verify(ADDON)] == ["fail"]


@pytest.mark.parametrize(
    ("changes", "status", "words", "step"),
    [
        ({"state": APPLYING}, "fail", "partly applied", "site"),
        ({"state": REMOVING}, "fail", "partly removed", "remove_addon -i INVENTORY -e addon=lb"),
        ({"version": "0.9.0"}, "warn", "0.9.0 is installed, but the inventory has 1.0.0", "site"),
        ({"objects": (ObjectRef("apps/v1", "DaemonSet", "a", "b"),)}, "fail", "missing: DaemonSet a/b", "site"),
    ],
)
def test_an_unfinished_addon_is_reported_at_once_and_not_proven(
    changes: Object, status: str, words: str, step: str
) -> None:
    cluster = Cluster().record(**changes)
    (row,) = cluster.verify(ADDON, proofs=True)
    assert (row.status, cluster.clock.time) == (status, 0)
    assert words in row.found
    assert f"quorum.kubeadm.{step}" in row.next_step
    assert cluster.notes == ["add-on proofs: not run for lb; see the rows of the check add-ons"]


def test_an_addon_that_is_not_installed() -> None:
    assert [(row.status, row.found) for row in Cluster().verify(ADDON)] == [
        ("warn", "in kube_addons, but not installed")
    ]


@pytest.mark.parametrize("cluster", [Cluster().record(), Cluster().workload("Deployment", 3)])
def test_an_addon_that_is_not_listed_points_to_remove_addon(cluster: Cluster) -> None:
    (row,) = cluster.verify()
    assert (row.subject, row.status) == ("lb", "warn")
    assert row.next_step.endswith("quorum.kubeadm.remove_addon -i INVENTORY -e addon=lb")


def test_an_installation_without_a_record_is_checked() -> None:
    cluster, addon = Cluster().workload("Deployment", 3), replace(ADDON, apis=("/apis/metrics/v1",))
    (row,) = cluster.verify(addon)
    assert (row.status, row.next_step) == ("fail", "kubectl -n lb-system logs deployment/speaker")
    cluster.objects["/apis/metrics/v1"] = {}
    assert [row.found for row in cluster.verify(addon)] == ["speaker: 3 of 3 ready; /apis/metrics/v1 responds"]


def test_a_health_condition_shows_its_finding_and_its_hint() -> None:
    cluster = Cluster({POOL.path: {"ready": False, "reason": "empty"}}).record()
    addon = RenderedAddon(replace(RECORD, health=(POOL,)), ())
    (row,) = cluster.verify(addon)
    assert (row.status, row.found, row.next_step) == ("fail", "expected: The pool is ready; found: empty", POOL.hint)
    cluster.objects[POOL.path]["ready"] = True
    assert [row.found for row in cluster.verify(addon)] == ["1.0.0; 0 objects; The pool is ready"]


def test_another_version_is_checked_with_its_own_conditions() -> None:
    rows = Cluster().record(version="0.9.0", health=(POOL,)).verify(ADDON)
    assert [row.status for row in rows] == ["warn", "fail"]


def test_a_run_about_something_else_warns_and_hardly_waits() -> None:
    cluster = Cluster().record().workload("Deployment", 0)
    assert [row.status for row in cluster.verify(ADDON, advisory=True)] == ["warn"]
    assert cluster.clock.time == 20
    assert "failures are warnings here" in cluster.notes[0]


def test_an_api_that_is_down_is_not_waited_for_again() -> None:
    cluster = Cluster()
    cluster.down = True
    (row,) = cluster.verify(ADDON)
    assert (row.status, cluster.clock.time) == ("fail", 0)
    assert "connection refused" in row.found


def test_a_damaged_record_is_reported() -> None:
    (row,) = Cluster().add(RECORDS, {**config_map(RECORD), "data": {}}).verify(ADDON)
    assert row.status == "fail"
    assert "kube-system/quorum-addon-lb" in row.found


def test_a_secret_that_was_cut_off_is_hidden() -> None:
    assert hide("key hunter2-hunter2, again hunter2-hu...", ["hunter2-hunter2"]) == "key (secret), again (secret)..."
