# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of applying an add-on that need no API server."""

from __future__ import annotations

import base64
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.field_owners import (
    equal_but_for_defaults,
    is_applied,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.pruning import CUSTOM, REST, WEBHOOKS, phase
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.readiness import obstacle, pod_problem, rollout
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import AddonRecord
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.redaction import Redactor
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.rendered import RenderedAddon
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.version_rules import refuse_skipped_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.waiting import NotReady, Waiter
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError, RefusedError
from tests.unit.doubles.api import FakeApi
from tests.unit.doubles.clock import FakeClock

Object = dict[str, Any]


@given(st.binary(min_size=12, max_size=40), st.binary(max_size=8), st.binary(max_size=8))
def test_a_secret_is_found_at_any_offset_in_base64(raw: bytes, before: bytes, after: bytes) -> None:
    secret = raw.hex()
    encoded = base64.b64encode(before + secret.encode() + after).decode()
    assert len(Redactor([secret]).text(encoded)) <= (len(before) + len(after)) * 4 // 3 + 16


def test_a_diff_shows_old_values_unless_the_object_holds_a_secret() -> None:
    def settings(text: str) -> Object:
        return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"x": text, "y": "same"}}

    redactor = Redactor(["hunter2"])
    assert redactor.diff(settings("old"), settings("new"))["before"]["data"]["x"] == "old"
    entry = redactor.diff(settings("pass=hunter1"), settings("pass=hunter2"))
    assert entry["before"]["data"] == {"x": "(previous value)", "y": "same"}
    assert "hunter" not in str(entry)


def service(**spec: Any) -> Object:
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "a"}, "spec": spec}


@pytest.mark.parametrize(
    ("spec", "strictly", "but_for_defaults"),
    [
        ({"ports": [{"port": 80}], "selector": {"a": "1", "b": "2"}}, True, True),
        ({"ports": [{"port": 80}], "selector": {"a": "1"}}, False, True),
        ({"ports": [{"port": 81}], "selector": {"a": "1", "b": "2"}}, False, False),
        ({"ports": [{"port": 80, "protocol": "TCP"}], "selector": {"a": "1", "b": "2"}}, False, False),
        ({"ports": [], "selector": {"a": "1", "b": "2"}}, False, False),
        ({"ports": [{"port": 80}]}, False, False),
    ],
)
def test_an_object_is_applied_if_we_own_exactly_its_fields(
    spec: Object, strictly: bool, but_for_defaults: bool
) -> None:
    live = service(ports=[{"port": 80, "protocol": "TCP"}], selector={"a": "1", "b": "2"}, clusterIP="10.96.0.9")
    fields = {"f:spec": {"f:ports": {'k:{"port":80,"protocol":"TCP"}': {".": {}, "f:port": {}}}, "f:selector": {}}}
    assert not is_applied(service(**spec), live)
    live["metadata"]["managedFields"] = [{"manager": "quorum.kubeadm", "operation": "Apply", "fieldsV1": fields}]
    assert is_applied(service(**spec), live) == strictly
    assert is_applied(service(**spec), live, equal_but_for_defaults) == but_for_defaults


@pytest.mark.parametrize(
    ("kind", "spec", "status", "lacks"),
    [
        ("Deployment", {"replicas": 2}, {"replicas": 2, "updatedReplicas": 2, "availableReplicas": 2}, ""),
        ("Deployment", {"replicas": 0}, {}, ""),
        ("Deployment", {}, {"replicas": 2, "updatedReplicas": 1, "availableReplicas": 1}, "1 old"),
        (
            "Deployment",
            {},
            {"replicas": 1, "updatedReplicas": 1, "availableReplicas": 1, "observedGeneration": 1},
            "seen",
        ),
        ("DaemonSet", {}, {"desiredNumberScheduled": 0}, ""),
        ("DaemonSet", {}, {"desiredNumberScheduled": 2, "numberAvailable": 2}, "0 of 2 pods updated"),
        (
            "DaemonSet",
            {"updateStrategy": {"type": "OnDelete"}},
            {"desiredNumberScheduled": 2, "numberAvailable": 2},
            "",
        ),
        ("StatefulSet", {"replicas": 3}, {"updatedReplicas": 3, "availableReplicas": 2}, "2 available"),
        (
            "StatefulSet",
            {"replicas": 3, "updateStrategy": {"rollingUpdate": {"partition": 2}}},
            {"updatedReplicas": 1, "availableReplicas": 3},
            "",
        ),
    ],
)
def test_a_rollout_is_done_when_the_new_pods_are_available(kind: str, spec: Object, status: Object, lacks: str) -> None:
    status = {"observedGeneration": 2, **status}
    text, left = rollout({"kind": kind, "metadata": {"generation": 2}, "spec": spec, "status": status})
    assert lacks in text
    assert bool(text) == bool(left) == bool(lacks)


@pytest.mark.parametrize(
    ("inventory", "updated", "is_ready"),
    [(["w1"], 2, True), (["w1", "virtual"], 2, False), ([], 2, False), (["w1"], 0, False)],
)
def test_a_daemon_set_is_not_awaited_outside_the_inventory(inventory: list[str], updated: int, is_ready: bool) -> None:
    daemon_set = {
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": {"name": "web", "namespace": "web"},
        "spec": {"selector": {"matchLabels": {"app": "web"}}},
        "status": {"desiredNumberScheduled": 2, "updatedNumberScheduled": updated, "numberAvailable": 1},
    }
    api = FakeApi({"/apis/apps/v1": {"resources": [{"name": "daemonsets", "kind": "DaemonSet", "namespaced": True}]}})
    api.add("/apis/apps/v1/namespaces/web/daemonsets", daemon_set)
    for name, ready in (("w1", "True"), ("virtual", "False")):
        metadata = {"name": name, "namespace": "web", "uid": name, "labels": {"app": "web"}}
        status = {"conditions": [{"type": "Ready", "status": ready}]}
        api.add("/api/v1/namespaces/web/pods", {"metadata": metadata, "spec": {"nodeName": name}, "status": status})
        api.add("/api/v1/nodes", {"metadata": {"name": name}})
    assert (obstacle(api, daemon_set, inventory) is None) == is_ready


def test_the_problem_of_a_pod_is_read_from_its_status() -> None:
    unschedulable = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "0/3 nodes"}
    assert pod_problem({"status": {"conditions": [unschedulable]}}) == "Unschedulable: 0/3 nodes"
    killed = {"terminated": {"reason": "OOMKilled", "exitCode": 137}}
    crashing = {"name": "init", "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": killed}
    starting = {"name": "main", "state": {"waiting": {"reason": "PodInitializing"}}}
    found = pod_problem({"status": {"initContainerStatuses": [crashing], "containerStatuses": [starting]}})
    assert found == "container init: CrashLoopBackOff (last exit: OOMKilled, status 137)"
    assert pod_problem({"status": {"containerStatuses": [starting]}}) == ""


def waiter(clock: FakeClock, said: list[str]) -> Waiter:
    return Waiter(100, said.append, clock=clock.now, sleep=clock.sleep)


def test_a_wait_lasts_as_long_as_there_is_progress() -> None:
    clock, said = FakeClock(), list[str]()
    with pytest.raises(KubeadmError, match=r"Slow after 100 s \(addon_wait_seconds\)\. Where: here\. Found: pods"):
        waiter(clock, said).until(
            "here", "Slow", lambda: [NotReady("pods", remaining=max(5 - int(clock.time // 60), 1))]
        )
    assert 340 <= clock.time < 350
    assert said == ["here: waiting: pods"]


def test_a_wait_ends_at_once_if_waiting_cannot_help() -> None:
    clock, said = FakeClock(), list[str]()
    with pytest.raises(KubeadmError, match=r"Found: the Job failed; pods\. Next: Delete it"):
        waiter(clock, said).until(
            "here", "Slow", lambda: [NotReady("pods"), NotReady("the Job failed", "Delete it", final=True)]
        )
    assert clock.time == 0


def test_a_wait_ends_when_the_run_loses_its_lock() -> None:
    def lost() -> None:
        raise RefusedError("The lock is lost")

    with pytest.raises(RefusedError):
        Waiter(100, checkpoint=lost).until("here", "Slow", lambda: pytest.fail("nothing is sent without the lock"))


@pytest.mark.parametrize(
    ("running", "target", "first"),
    [
        ("1.9.4", "1.10.0", ""),
        ("v1.20.1", "2.0.3", ""),
        ("unversioned", "3.0.0", ""),
        ("1.9.4", "1.11.0", "1.10"),
        ("1.9.4", "1.7.0", "1.8"),
    ],
)
def test_sequential_upgrades_skip_no_minor_version(running: str, target: str, first: str) -> None:
    old, new = AddonRecord("rook", running), AddonRecord("rook", target)
    refuse_skipped_version(RenderedAddon(new, ()), old)
    if first:
        with pytest.raises(RefusedError, match=f"file for {first} first"):
            refuse_skipped_version(RenderedAddon(new, (), sequential_upgrades=True), old)
    else:
        refuse_skipped_version(RenderedAddon(new, (), sequential_upgrades=True), old)


def test_custom_objects_are_deleted_first() -> None:
    kinds = {
        ("metallb.io/v1beta1", "IPAddressPool"): CUSTOM,
        ("gateway.networking.k8s.io/v1", "Gateway"): CUSTOM,
        ("example.org/v1", "Job"): CUSTOM,
        ("apiregistration.k8s.io/v1", "APIService"): WEBHOOKS,
        ("networking.k8s.io/v1", "IngressClass"): REST,
    }
    assert {key: phase({"apiVersion": key[0], "kind": key[1]}) for key in kinds} == kinds
