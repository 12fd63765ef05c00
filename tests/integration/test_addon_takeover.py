# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An add-on meets the objects of other tools on a real API server."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.field_owners import is_scaled_to_zero
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import LABEL
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.rendered import RenderedAddon
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from tests.integration.addon_cluster import Object, World


@pytest.fixture
def world(kubeconfig: Path) -> Iterator[World]:
    made = World(kubeconfig)
    made.admin.apply(made.obj("Namespace", made.name))
    yield made
    made.clean_up()


def installed_by_helm(world: World, namespace: str = "", labels: Object | None = None) -> RenderedAddon:
    """Create a chart's objects as Helm does, and return the add-on that has the same ones."""
    objects = [world.crd(), world.obj("ConfigMap", "settings", data={"by": "helm"})]
    annotations = {"meta.helm.sh/release-name": "web", "meta.helm.sh/release-namespace": namespace or world.name}
    for obj in objects:
        world.create({**obj, "metadata": {**obj["metadata"], "annotations": annotations, "labels": labels or {}}})
    return world.addon([world.crd(), world.obj("ConfigMap", "settings", data={"by": "site"})])


def warnings(world: World) -> list[str]:
    return [line for line in world.output if line.startswith("WARNING")]


@pytest.mark.parametrize("store", ["Secret", "ConfigMap"])
def test_the_refusal_offers_a_takeover_and_warns_against_an_uninstall(world: World, store: str) -> None:
    addon = installed_by_helm(world)
    world.create(world.helm_revision("web", 9, "uninstalled", store))
    world.create(world.helm_revision("web", 10, "deployed", store))
    with pytest.raises(RefusedError) as refused:
        world.site(addon)
    assert f"belongs to the Helm release {world.name}/web" in refused.value.found
    assert "CustomResourceDefinitions among them: 1" in refused.value.found
    assert "take_over: [helm]" in refused.value.next_step
    assert refused.value.next_step.count("helm uninstall") == refused.value.next_step.count("Do not run helm") == 1
    assert world.writes == []
    reads = [request for request in world.requests if "owner%3Dhelm" in request.target]
    assert reads
    assert all("PartialObjectMetadataList" in request.headers["Accept"] for request in reads)


def test_a_release_that_flux_stores_in_another_namespace_is_found(world: World) -> None:
    addon = installed_by_helm(world, "target", {"helm.toolkit.fluxcd.io/namespace": world.name})
    world.create(world.helm_revision("web"))
    with pytest.raises(RefusedError, match="belongs to the Helm release target/web"):
        world.site(addon)


@pytest.mark.parametrize("history", [(), ("failed", "superseded", "uninstalled")])
def test_what_an_uninstalled_release_left_behind_is_adopted(world: World, history: tuple[str, ...]) -> None:
    addon = installed_by_helm(world)
    world.create(world.helm_revision("unrelated"))
    for version, status in enumerate(history, 1):
        world.create(world.helm_revision("web", version, status))
    world.site(addon)
    assert world.get(world.crd())["metadata"]["labels"][LABEL] == world.name
    assert warnings(world) == []


def test_a_takeover_deletes_nothing_and_warns_until_helm_has_forgotten_the_release(world: World) -> None:
    addon = installed_by_helm(world)
    revision = world.create(world.helm_revision("web"))
    world.until(lambda: world.admin.find(f"/apis/{world.name}.example.org/v1"))
    pool = world.create(world.obj("Pool", "users"))
    world.site(replace(addon, take_over=("helm",)))
    assert not [write for write in world.writes if write.startswith("DELETE")]
    assert world.get(world.obj("ConfigMap", "settings"))["data"] == {"by": "site"}
    assert (world.get(pool), world.get(revision)) == (pool, revision)
    (warning,) = warnings(world)
    assert warning.endswith(f"kubectl -n {world.name} delete secrets -l owner=helm,name=web")

    assert not world.site(addon)["changed"]
    assert warnings(world) == [warning]
    world.admin.delete(world.path(revision))
    assert not world.site(addon)["changed"]
    assert warnings(world) == []


def test_a_running_installation_is_taken_over_only_with_consent_and_from_a_supported_version(world: World) -> None:
    def deployment(tag: str, replicas: int) -> Object:
        workload = world.workload(replicas=replicas)
        workload["spec"]["template"]["spec"]["containers"][0]["image"] = f"registry.invalid/main:{tag}"
        return workload

    def annotate(annotations: Object) -> None:
        world.edit(running, {"metadata": {"annotations": annotations}}, "kubectl-annotate")

    running = world.create(deployment("3.1", 0))
    addon = world.addon([deployment("3.10.2", 1)], version="1.20.6", sequential=True)
    annotate({"meta.helm.sh/release-name": "gone"})
    with pytest.raises(RefusedError, match=r"former Helm release.*main 3\.1 -> 3\.10\.2") as refused:
        world.site(addon, check=True)
    assert "uninstall" not in str(refused.value)
    annotate({"meta.helm.sh/release-name": None, "argocd.argoproj.io/tracking-id": "demo:apps/Deployment:demo/demo"})
    with pytest.raises(RefusedError, match=r"the Argo CD application demo.*take_over: \[argocd\]"):
        world.site(addon)
    consenting = replace(addon, take_over=("argocd",))
    with pytest.raises(RefusedError, match="only one minor version at a time"):
        world.site(consenting)
    assert world.writes == []

    world.edit(running, {"spec": deployment("3.9", 0)["spec"]}, "argocd-controller")
    summary = "take over 1 object from the Argo CD application demo (registry.invalid/main 3.9 -> 3.10.2)"
    assert world.site(consenting)["plan"][1].strip() == summary
    assert world.get(running)["metadata"]["uid"] == running["metadata"]["uid"]
    assert len(warnings(world)) == 1
    annotate({"argocd.argoproj.io/tracking-id": None})
    assert (world.site(addon)["changed"], warnings(world)) == (False, [])

    world.edit(running, {"spec": {"replicas": 0}}, "k9s")
    assert is_scaled_to_zero(world.get(running))
    assert world.site(addon)["changed"]
    assert world.get(running)["spec"]["replicas"] == 1
