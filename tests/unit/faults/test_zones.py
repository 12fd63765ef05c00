# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validates the zone examples against the Kubernetes rules, and tests how the campaign evaluates pod placement."""

from __future__ import annotations

from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain_plan import Budget, Pod
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.manifest import flatten, refuse_duplicates
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import DEFAULT_VERSION, component
from tests.faults.addons.addons_apps import EXAMPLE as ADDON_EXAMPLE
from tests.faults.nodes.zones import EXAMPLES, FOLDER, PlacedPod, placed, spread_problem

ZONE, HOST = "topology.kubernetes.io/zone", "kubernetes.io/hostname"
# The fields and values that the API accepts in all supported versions.
SPREAD = {
    "maxSkew": int, "topologyKey": (ZONE, HOST), "whenUnsatisfiable": ("DoNotSchedule", "ScheduleAnyway"),
    "labelSelector": dict, "matchLabelKeys": list, "nodeTaintsPolicy": ("Honor", "Ignore"),
}  # fmt: skip
SERVICE = {
    "selector": dict, "ports": list, "clusterIP": ("None",),
    "trafficDistribution": ("PreferSameZone", "PreferSameNode"),
}  # fmt: skip
TOLERATION = {
    "key": ("node.kubernetes.io/unreachable", "node.kubernetes.io/not-ready"), "operator": ("Exists",),
    "effect": ("NoExecute",), "tolerationSeconds": int,
}  # fmt: skip
Object = dict[str, Any]


def objects(name: str) -> dict[str, Object]:
    """An example's objects by kind. Each example has one of each."""
    found = flatten(yaml.safe_load_all((FOLDER / f"zones-{name}.yml").read_text()))
    refuse_duplicates(found)
    by_kind = {obj["kind"]: obj for obj in found}
    assert len(by_kind) == len(found)
    return by_kind


def workload(name: str) -> Object:
    found = objects(name)
    return found.get("Deployment") or found["StatefulSet"]


def check(value: Object, known: dict[str, Any]) -> None:
    """Assert that the API knows every field and accepts every value."""
    for key, content in value.items():
        allowed = known[key]
        assert content in allowed if isinstance(allowed, tuple) else isinstance(content, allowed), (key, content)


def test_every_example_is_applied_in_the_lab() -> None:
    applied = {ADDON_EXAMPLE.stem, *(f"zones-{name}" for name in EXAMPLES)}
    assert {path.stem for path in FOLDER.glob("*.yml")} == applied


@pytest.mark.parametrize("name", EXAMPLES)
def test_everything_selects_the_pods_of_the_example(name: str) -> None:
    found, spec = objects(name), workload(name)["spec"]
    labels, pod = spec["template"]["metadata"]["labels"], spec["template"]["spec"]
    assert spec["replicas"] == EXAMPLES[name]
    assert spec["selector"]["matchLabels"].items() <= labels.items()
    assert found["Service"]["spec"]["selector"].items() <= labels.items()
    terms = pod.get("affinity", {}).get("podAntiAffinity", {}).get("requiredDuringSchedulingIgnoredDuringExecution", [])
    for rule in [*pod.get("topologySpreadConstraints", []), *terms]:
        assert rule["labelSelector"]["matchLabels"].items() <= labels.items()
    budget = Budget.parse(found["PodDisruptionBudget"] | {"metadata": {"namespace": "default", "name": name}})
    assert budget.covers(Pod("default", f"{name}-0", "uid", labels))


@pytest.mark.parametrize("name", EXAMPLES)
def test_the_api_knows_every_field_that_concerns_zones(name: str) -> None:
    found, pod = objects(name), workload(name)["spec"]["template"]["spec"]
    check(found["Service"]["spec"], SERVICE)
    for rule in pod.get("topologySpreadConstraints", []):
        check(rule, SPREAD)
        assert {"maxSkew", "topologyKey", "whenUnsatisfiable"} <= set(rule)
    for toleration in pod.get("tolerations", []):
        check(toleration, TOLERATION)
    budget = found["PodDisruptionBudget"]["spec"]
    assert len({"minAvailable", "maxUnavailable"} & set(budget)) == 1, "the API refuses both, and none protects nothing"


@pytest.mark.parametrize("name", EXAMPLES)
def test_a_drain_is_possible_and_costs_no_more_than_a_zone(name: str) -> None:
    allowed = objects(name)["PodDisruptionBudget"]["spec"]["maxUnavailable"]
    assert 1 <= allowed <= EXAMPLES[name] / 3


def test_pods_of_a_lost_zone_do_not_wait_for_it() -> None:
    """The lost zone's nodes are tainted. If they counted, another pod in any other zone would exceed the skew."""
    (zone, _host) = workload("web")["spec"]["template"]["spec"]["topologySpreadConstraints"]
    assert (zone["topologyKey"], zone["whenUnsatisfiable"], zone["nodeTaintsPolicy"]) == (
        ZONE,
        "DoNotSchedule",
        "Honor",
    )


@pytest.mark.parametrize("name", EXAMPLES)
def test_the_image_is_the_one_that_every_node_has(name: str) -> None:
    (container,) = workload(name)["spec"]["template"]["spec"]["containers"]
    assert container["image"] == f"registry.k8s.io/e2e-test-images/agnhost:{component(DEFAULT_VERSION, 'agnhost')}"


def test_only_pods_that_serve_count_for_their_zone() -> None:
    ready = {"conditions": [{"type": "Ready", "status": "True"}]}
    pods = [
        {"metadata": {"name": "a"}, "spec": {"nodeName": "w1"}, "status": ready},
        {"metadata": {"name": "b"}, "spec": {}, "status": {}},
        {"metadata": {"name": "c", "deletionTimestamp": "now"}, "spec": {"nodeName": "w3"}, "status": ready},
    ]
    found = placed(pods, {"w1": "zone-a", "w3": "zone-c"})
    assert found == [PlacedPod("a", "zone-a", ready=True), PlacedPod("b", "", ready=False)]
    assert spread_problem(found, {"zone-a": 1}) == ""
    assert "ready by zone: {'zone-a': 1}" in spread_problem(found, {"zone-a": 1, "zone-b": 1})
