# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pruning and removal keep data and what is in use, on a real API server."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import LABEL
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import ObjectRef
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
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


def ingress(world: World, name: str, class_name: str) -> Object:
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    return world.obj("Ingress", name, spec={"ingressClassName": class_name, "defaultBackend": backend})


def ingress_class(world: World, name: str) -> Object:
    return world.obj("IngressClass", name, spec={"controller": "example.org/ingress"})


@pytest.mark.parametrize("check", [False, True])
def test_a_class_that_is_in_use_is_not_pruned(world: World, check: bool) -> None:
    storage = world.obj("StorageClass", world.name, provisioner="example.org/disk")
    world.site(world.addon([storage, ingress_class(world, world.name), world.obj("ConfigMap", "unused")]))
    world.create(world.claim(storageClassName=world.name))
    user = world.create(ingress(world, "users", world.name))
    with pytest.raises(RefusedError, match="would prune objects that are in use") as refused:
        world.site(world.addon([]), check=check)
    assert f"PersistentVolumeClaim {world.name}/data" in refused.value.found
    assert f"Ingress {world.name}/users" in refused.value.found
    assert world.writes == []

    world.admin.delete(world.path(user))
    with pytest.raises(RefusedError, match=f"kubectl label storageclass.storage.k8s.io {world.name} {LABEL}-"):
        world.site(world.addon([]))
    world.edit(storage, {"metadata": {"labels": {LABEL: None}}}, "kubectl")
    world.site(world.addon([]))
    assert deletions(world) == ["DELETE configmaps/unused", f"DELETE ingressclasses/{world.name}"]
    assert world.admin.delete(world.path(storage))


def test_users_that_the_same_run_moves_or_prunes_do_not_count(world: World) -> None:
    old, new = f"{world.name}-old", f"{world.name}-new"
    apps = world.addon([ingress(world, "moved", old), ingress(world, "dropped", old)], name="apps")
    world.site(world.addon([ingress_class(world, old)]), apps)
    renamed = world.addon([ingress_class(world, new)])
    with pytest.raises(RefusedError, match="its IngressClass is in use"):
        world.site(renamed, apps)
    world.site(renamed, world.addon([ingress(world, "moved", new)], name="apps"))
    assert deletions(world) == [f"DELETE ingressclasses/{old}", "DELETE ingresses/dropped"]
    world.admin.delete(world.path(ingress(world, "moved", new)))


def test_a_template_is_not_pruned_while_its_generated_kind_has_objects(world: World) -> None:
    template = world.obj("Pool", "template")
    world.site(world.addon([world.crd(scope="Cluster")], [template]))
    create_owned(world, world.crd("Rule"), template)
    world.until(lambda: "Rule" in str(world.admin.find(f"/apis/{world.name}.example.org/v1")))
    world.create(world.obj("Rule", "users", spec={"deny": True}))
    with pytest.raises(RefusedError, match=f"custom resources are in use: Rule {world.name}/users"):
        world.site(world.addon([world.crd(scope="Cluster")]))
