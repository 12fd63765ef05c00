# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add-ons are removed from a real API server, unless something depends on them."""

from __future__ import annotations

import itertools
from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.conditions import Condition
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import LABEL
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.rendered import RenderedAddon
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError, RefusedError
from tests.integration.addon_cluster import Object, World
from tests.unit.doubles.killed import Killed

PORTS = {"ports": [{"port": 443}]}


@pytest.fixture
def world(kubeconfig: Path) -> Iterator[World]:
    made = World(kubeconfig)
    yield made
    made.clean_up()


def installed(world: World) -> RenderedAddon:
    first = [world.crd(), world.claim(), world.obj("Service", "webhook", spec=PORTS), world.workload()]
    addon = world.addon(first, [world.obj("Pool", "main")], [world.webhook()])
    world.site(addon)
    return addon


def remaining(world: World, addon: RenderedAddon) -> list[str]:
    return [obj["kind"] for obj in addon.objects if world.find(obj)]


def refusal(world: World, name: str | None = None) -> str:
    with pytest.raises(RefusedError) as raised:
        world.remove(name)
    assert world.writes == []
    return str(raised.value)


def test_objects_go_in_order_and_those_with_data_stay(world: World) -> None:
    addon, name = installed(world), world.name
    checked = world.remove(check=True, confirmation="").describe()
    assert world.writes == []
    assert world.remove().describe() == checked
    assert world.writes == [
        f"PATCH configmaps/quorum-addon-{name}",
        "DELETE pools/main",
        f"DELETE validatingwebhookconfigurations/{name}",
        "DELETE deployments/controller",
        "DELETE services/webhook",
        f"DELETE configmaps/quorum-addon-{name}",
    ]
    assert remaining(world, addon) == ["Namespace", "CustomResourceDefinition", "PersistentVolumeClaim"]
    assert f"  keep    PersistentVolumeClaim {name}/data" in checked
    again = world.remove()
    assert (again.has_work, len(again.kept), world.writes) == (False, 3, [])
    world.site(addon)
    assert len(remaining(world, addon)) == len(addon.objects)


def test_the_request_is_checked_first(world: World) -> None:
    world.site(world.addon([world.workload()]))
    with pytest.raises(RefusedError, match="still in kube_addons"):
        world.remove(listed=[world.name])
    for confirmation in ("", "staging"):
        with pytest.raises(RefusedError, match=r"-e confirm=prod$"):
            world.remove(confirmation=confirmation)
        assert world.writes == []
        assert "delete  Deployment" in world.output[0]
    with pytest.raises(InputError, match=f"No add-on named typo.*are {world.name}"):
        world.remove("typo")
    for name in ("a,b", ""):
        with pytest.raises(InputError, match="needs the name of one add-on"):
            world.remove(name)
    assert world.remove("metallb").describe() == ["metallb is not installed"]


def test_a_run_killed_at_any_write_is_finished_by_the_next(kubeconfig: Path) -> None:
    for survives in itertools.count(1):
        world = World(kubeconfig)
        addon = installed(world)
        world.survives = survives
        try:
            world.remove()
            break
        except Killed:
            world.survives = None
            assert world.remove().has_work
            assert world.record() is None
            assert remaining(world, addon) == ["Namespace", "CustomResourceDefinition", "PersistentVolumeClaim"]
        finally:
            world.clean_up()
    assert survives == 6


def test_the_controller_runs_until_the_finalizers_are_done(world: World) -> None:
    pool = world.obj("Pool", "main")
    world.site(world.addon([world.crd(), world.workload()], [pool]))
    world.edit(pool, {"metadata": {"finalizers": ["example.org/cleanup"]}})
    with pytest.raises(KubeadmError, match=r"still being deleted \(finalizers: example.org/cleanup\)"):
        world.remove(seconds=20)
    assert world.find(world.workload())
    world.meanwhile = lambda: world.edit(pool, {"metadata": {"finalizers": None}})
    world.remove()
    assert not world.find(world.workload())


def test_an_installation_without_a_record_is_found_by_its_label(world: World) -> None:
    addon = world.addon([world.workload(), world.obj("ClusterRole", world.name)])
    for obj in addon.objects:
        world.admin.apply(obj)
    copied = world.create(world.obj("ConfigMap", "copied-label", {"labels": {LABEL: world.name}}))
    world.remove()
    assert remaining(world, addon) == ["Namespace"]
    assert world.find(copied)
    assert world.record() is None


def test_an_empty_webhook_configuration_goes_if_the_addon_manages_it(world: World) -> None:
    installed(world)
    own, other = ({**world.webhook(f"{world.name}-{suffix}"), "webhooks": []} for suffix in ("own", "other"))
    for obj, manager in ((own, world.name), (other, "another")):
        obj["metadata"]["labels"] = {"webhook.example.org/managed-by": manager}
        world.create(obj)
    world.remove()
    assert not world.find(own)
    assert world.find(other)


def test_a_webhook_that_its_controller_has_registered_goes_too(world: World) -> None:
    installed(world)
    runtime = world.webhook(f"{world.name}-runtime")
    world.create(runtime)
    assert f"  delete  ValidatingWebhookConfiguration {world.name}-runtime" in world.remove().describe()
    assert not world.find(runtime)


def test_a_required_addon_stays_unless_another_provides_the_same(world: World) -> None:
    addons = [world.addon([], provides=("ingress",)), world.addon([], name="app", requires=("ingress",))]
    world.site(*addons)
    assert "the add-on app requires ingress. Next: Remove app first" in refusal(world)
    world.site(*addons, world.addon([], name="other", provides=("ingress",)))
    assert world.remove().has_work


def test_every_dependent_is_named(world: World) -> None:
    name, default = world.name, {"annotations": {"ingressclass.kubernetes.io/is-default-class": "true"}}
    backend = {"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}
    own = [
        world.crd(),
        world.obj("StorageClass", name, provisioner="example.org/x"),
        world.obj("IngressClass", name, default, spec={"controller": "example.org/x"}),
        world.obj("Service", "own", spec={"type": "LoadBalancer", **PORTS}),
    ]
    idle = Condition("it is idle", f"/api/v1/namespaces/{name}/configmaps/busy", "`false`", hint="Wait", optional=True)
    world.site(world.addon(own, [world.obj("Pool", "own")], provides=("load-balancer",), removable=(idle,)))
    users = [
        world.obj("Pool", "users", spec={"size": 1}),
        world.claim("users", storageClassName=name),
        world.obj("Ingress", "users", spec={"ingressClassName": name, **backend}),
        world.obj("Service", "users", spec={"type": "LoadBalancer", **PORTS}),
    ]
    unrelated = [
        world.claim("unrelated", storageClassName="other"),
        world.obj("Ingress", "unrelated", spec={"ingressClassName": "other", **backend}),
        world.obj("Service", "unrelated", spec={"type": "LoadBalancer", "loadBalancerClass": "example.org/b", **PORTS}),
        world.obj("Pool", "unrelated", status={"state": "written by the controller"}),
    ]
    for obj in (*users, *unrelated, world.obj("ConfigMap", "busy")):
        world.create(obj)
    found = refusal(world)
    assert all(f"{obj['kind']} {name}/users" in found for obj in users), found
    assert "expected: it is idle" in found
    assert "unrelated" not in found
    assert "/own" not in found


def test_objects_that_the_addon_generates_about_other_objects_are_not_users(world: World) -> None:
    world.site(world.addon([world.crd()]))
    subject = world.create(world.obj("ConfigMap", "subject"))["metadata"]
    owned = {"ownerReferences": [{"apiVersion": "v1", "kind": "ConfigMap", "name": "subject", "uid": subject["uid"]}]}
    labeled = {"labels": {"app.kubernetes.io/managed-by": world.name}}
    metadata = {
        "report-owned": {**labeled, **owned},
        "report-named": {**labeled, "generateName": "report-"},
        "users-labeled": labeled,
        "users-owned": {"labels": {"app.kubernetes.io/managed-by": "another"}, **owned},
    }
    for name, fields in metadata.items():
        world.create(world.obj("Pool", name, fields, spec={"size": 1}))
    found = refusal(world)
    assert [name for name in metadata if name in found] == ["users-labeled", "users-owned"]


def test_objects_of_a_generated_kind_would_be_deleted_with_their_template(world: World) -> None:
    template = world.obj("Pool", "template")
    world.site(world.addon([world.crd()], [template]))
    owner = {"apiVersion": template["apiVersion"], "kind": "Pool", "name": "template"}
    generated = world.crd("Rule")
    generated["metadata"]["ownerReferences"] = [{**owner, "uid": world.get(template)["metadata"]["uid"]}]
    world.create(generated)
    world.until(lambda: len(world.admin.get(f"/apis/{template['apiVersion']}")["resources"]) == 2)
    world.create(world.obj("Rule", "users", spec={"deny": True}))
    assert f"Rule {world.name}/users" in refusal(world)


def test_gateways_and_routes_depend_on_their_class_and_gateway(world: World) -> None:
    group = "gateway.networking.k8s.io"

    def api_object(kind: str, name: str, **spec: object) -> Object:
        return {**world.obj(kind, name, spec=spec), "apiVersion": f"{group}/v1"}

    definitions = [world.crd("GatewayClass", "Cluster"), world.crd("Gateway"), world.crd("HTTPRoute")]
    for crd in definitions:
        crd["spec"]["group"] = group
        approved = {"api-approved.kubernetes.io": "unapproved, for a test"}
        crd["metadata"] = {"name": f"{crd['spec']['names']['plural']}.{group}", "annotations": approved}
    own = [api_object("GatewayClass", "ours"), api_object("Gateway", "own", gatewayClassName="ours")]
    world.site(world.addon(definitions, name="definitions"), world.addon(own))
    world.create(api_object("Gateway", "users", gatewayClassName="ours"))
    world.create(api_object("HTTPRoute", "users", parentRefs=[{"name": "own"}]))
    world.create(api_object("HTTPRoute", "unrelated", parentRefs=[{"name": "own", "namespace": "elsewhere"}]))
    found = refusal(world)
    assert (
        f"GatewayClass is in use: Gateway {world.name}/users; its Gateway is in use: HTTPRoute {world.name}/users."
        in found
    )
    assert "GatewayClass ours" in refusal(world, "definitions")
    with pytest.raises(RefusedError, match=f"would prune.*its Gateway is in use: HTTPRoute {world.name}/users"):
        world.site(world.addon([]))


def test_a_kept_custom_object_must_be_deleted_by_the_user_first(world: World) -> None:
    """Like Rook's CephCluster: without its operator, it could neither run nor be deleted."""
    pool = world.obj("Pool", "storage")
    world.site(world.addon([world.crd(), world.workload()], [pool], keep=("Pool",)))
    assert f"kubectl -n {world.name} delete pool.{world.name}.example.org storage" in refusal(world)
    world.admin.delete(world.path(pool))
    world.remove()
    assert not world.find(world.workload())
