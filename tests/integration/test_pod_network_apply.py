# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pod network's objects are recorded and pruned on a real API server."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import RECORDS
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.network_record import apply_network, remove_recorded
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import read_records
from tests.integration.addon_cluster import Object, World
from tests.integration.conftest import Run
from tests.unit.doubles.killed import Killed

RECORD = f"{RECORDS}/quorum-pod-network-cilium"


@pytest.fixture
def world(kubeconfig: Path) -> Iterator[World]:
    made = World(kubeconfig)
    yield made
    made.admin.delete(RECORD)
    made.admin.raw("DELETE", f"/apis/apps/v1/namespaces/{made.name}/daemonsets")


def cilium(world: World, *, l7: bool, env: str = "a") -> list[Object]:
    envoy = [world.obj("Namespace", f"{world.name}-secrets"), world.workload("DaemonSet", "envoy")]
    return [world.obj("Namespace", world.name), world.workload("DaemonSet", "agent", env), *(envoy if l7 else ())]


def has_envoy(world: World) -> bool:
    return world.find(world.workload("DaemonSet", "envoy")) is not None


def test_a_feature_that_is_turned_off_is_pruned(world: World, module: Run) -> None:
    def apply(l7: bool, check: bool = False) -> Object:
        return module("pod_network_apply", check, provider="cilium", objects=cilium(world, l7=l7))

    assert apply(True)["changed"]
    assert not apply(True)["changed"]
    assert read_records(world.admin) == {}
    checked = apply(False, check=True)
    assert checked["changed"]
    assert [line.partition(": ")[2] for line in checked["plan"]] == [f"prune DaemonSet {world.name}/envoy"]
    assert has_envoy(world)
    assert apply(False)["diff"] == checked["diff"] != []
    assert not has_envoy(world)
    assert "deletionTimestamp" not in world.get(world.obj("Namespace", f"{world.name}-secrets"))["metadata"]
    assert not apply(False)["changed"]


def test_a_cluster_without_a_record_loses_nothing(world: World, module: Run) -> None:
    module("kube_apply", objects=cilium(world, l7=True))
    result = module("pod_network_apply", provider="cilium", objects=cilium(world, l7=False))
    assert {entry["action"] for entry in result["objects"]} == {"unchanged"}
    assert has_envoy(world)
    assert world.admin.find(RECORD)


def test_an_object_that_the_user_has_recreated_stays(world: World) -> None:
    apply_network(world.admin, "cilium", "1.0.0", cilium(world, l7=True), 5)
    world.admin.delete(world.path(world.workload("DaemonSet", "envoy")))
    world.create(world.workload("DaemonSet", "envoy"))
    assert apply_network(world.admin, "cilium", "1.0.0", cilium(world, l7=False), 5)["plan"] == []
    assert has_envoy(world)


def test_an_upgrade_prunes_after_the_rollout(world: World) -> None:
    apply_network(world.admin, "cilium", "1.0.0", cilium(world, l7=True), 5)
    world.roll_out()
    upgraded = cilium(world, l7=False, env="b")
    results = [apply_network(world.admin, "cilium", "1.1.0", upgraded, 5) for _run in range(2)]
    assert [(one["changed"], one["prunes_later"]) for one in results] == [(True, True), (False, True)]
    assert has_envoy(world)
    world.roll_out()
    assert not apply_network(world.admin, "cilium", "1.1.0", upgraded, 5)["prunes_later"]
    assert not has_envoy(world)


def test_what_a_killed_run_has_created_is_removed_with_the_network(world: World) -> None:
    world.survives = 5
    with pytest.raises(Killed):
        apply_network(world.start()[0], "cilium", "1.0.0", cilium(world, l7=True), 5)
    steps = [f"delete DaemonSet {world.name}/envoy", "delete ConfigMap kube-system/quorum-pod-network-cilium"]
    assert remove_recorded(world.start(check=True)[0], "cilium", cilium(world, l7=False), 5) == steps
    assert has_envoy(world)
    assert remove_recorded(world.admin, "cilium", cilium(world, l7=False), 5) == steps
    assert not has_envoy(world)
    assert remove_recorded(world.admin, "cilium", [], 5) == []
