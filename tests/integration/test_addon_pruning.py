# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pruning and removal keep data, on a real API server."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import LABEL, ObjectRef
from tests.integration.addon_cluster import Object, World

POLICY = "helm.sh/resource-policy"
KEEP = {"annotations": {POLICY: "keep"}}


@pytest.fixture
def world(kubeconfig: Path) -> Iterator[World]:
    made = World(kubeconfig)
    yield made
    made.clean_up()


def create_owned(world: World, obj: Object, owner: Object) -> Object:
    metadata = world.get(owner)["metadata"]
    reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": metadata["name"]}
    owners = {"ownerReferences": [{**reference, "uid": metadata["uid"]}]}
    return world.create({**obj, "metadata": {**obj["metadata"], **owners}})


def deletions(world: World) -> list[str]:
    return [write for write in world.writes if write.startswith("DELETE") and "quorum-addon-" not in write]


def test_an_object_is_not_pruned_while_it_has_the_keep_policy(world: World) -> None:
    secret = world.obj("Secret", "password", KEEP)
    world.site(world.addon([secret, world.obj("Secret", "other", {"annotations": {POLICY: "delete"}})]))
    plan = world.site(world.addon([]))["plan"]
    assert deletions(world) == ["DELETE secrets/other"]
    assert any(line.startswith(f"  keep    Secret {world.name}/password") for line in plan)
    assert not world.site(world.addon([]))["changed"]
    world.edit(secret, {"metadata": {"annotations": {POLICY: None}}}, "kubectl")
    world.site(world.addon([]))
    assert deletions(world) == ["DELETE secrets/password"]


def test_a_removal_honors_the_keep_policy_and_another_addon_can_adopt_the_object(world: World) -> None:
    secret, webhook = world.obj("Secret", "password", KEEP), world.webhook()
    webhook["metadata"] |= KEEP
    world.site(world.addon([secret, world.obj("Service", "webhook", spec={"ports": [{"port": 443}]}), webhook]))
    removal = world.remove()
    assert deletions(world) == [f"DELETE validatingwebhookconfigurations/{world.name}", "DELETE services/webhook"]
    assert [ref.kind for ref in removal.kept] == ["Namespace", "Secret"]
    assert not world.remove().has_work
    world.site(world.addon([secret], name="heir"))
    assert world.get(secret)["metadata"]["labels"][LABEL] == "heir"


@pytest.mark.parametrize("scope", ["Namespaced", "Cluster"])
@pytest.mark.parametrize("operation", ["prune", "remove"])
def test_the_owners_of_claims_are_kept(world: World, operation: str, scope: str) -> None:
    direct, indirect, stateless = (world.obj("Pool", name) for name in ("direct", "indirect", "stateless"))
    world.site(world.addon([world.crd(scope=scope)], [direct, indirect, stateless]))
    create_owned(world, world.claim("first"), direct)
    create_owned(world, world.claim("second"), create_owned(world, world.workload("StatefulSet"), indirect))
    if operation == "prune":
        world.site(world.addon([world.crd(scope=scope)]))
    else:
        assert {ObjectRef.of(direct), ObjectRef.of(indirect)} <= set(world.remove().kept)
    assert deletions(world) == ["DELETE pools/stateless"]


def test_an_ephemeral_volume_does_not_keep_its_workload(world: World) -> None:
    workload = world.workload("DaemonSet")
    world.site(world.addon([workload]))
    world.create(world.obj("ServiceAccount", "default"))
    pod = create_owned(world, world.obj("Pod", "controller", spec=workload["spec"]["template"]["spec"]), workload)
    create_owned(world, world.claim(), pod)
    world.site(world.addon([]))
    assert deletions(world) == ["DELETE daemonsets/controller"]


def test_a_default_class_that_is_kept_stays_the_only_default(world: World) -> None:
    default = {"storageclass.kubernetes.io/is-default-class": "true"}
    old = world.obj("StorageClass", "old", {"annotations": {**default, POLICY: "keep"}}, provisioner="example.org/a")
    new = world.obj("StorageClass", "new", {"annotations": default}, provisioner="example.org/a")
    world.site(world.addon([old]))
    world.site(world.addon([new]))
    assert world.find(old)
    assert "annotations" not in world.get(new)["metadata"]
