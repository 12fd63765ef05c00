# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of an add-on in a cluster that other tools also manage."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.apply_plan import AddonPlan, plan_addons
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.apply_report import describe
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.apply_run import apply_addon
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.conditions import Condition, evaluate
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import LABEL
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import (
    APPLIED,
    APPLYING,
    config_map,
    read_records,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.rendered import RenderedAddon, RenderedStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.waiting import Waiter
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import FIELD_MANAGER
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.published import configure_addons
from tests.unit.addon_world import Object, render, thing, variables, workload
from tests.unit.doubles.api import ApiRequest, FakeApi
from tests.unit.doubles.api_objects import merged

KINDS = {
    "/api/v1": ("ConfigMap", "Secret"),
    "/apis/apps/v1": ("Deployment", "DaemonSet"),
    "/apis/autoscaling/v2": ("HorizontalPodAutoscaler",),
    "/apis/ceph.rook.io/v1": ("CephCluster",),
}
HELM = {"annotations": {"meta.helm.sh/release-name": "rook", "meta.helm.sh/release-namespace": "default"}}
ARGO = {"annotations": {"argocd.argoproj.io/tracking-id": "storage:apps/Deployment:default/web"}}
FLUX = {"labels": {"kustomize.toolkit.fluxcd.io/name": "infra", "kustomize.toolkit.fluxcd.io/namespace": "flux"}}
FLUX_HELM = {**HELM, "labels": {"helm.toolkit.fluxcd.io/name": "rook", "helm.toolkit.fluxcd.io/namespace": "flux"}}
RELEASE = {"labels": {"owner": "helm", "name": "rook", "version": "1", "status": "deployed"}}
OURS = {"labels": {LABEL: "rook"}}
SETTINGS = thing("ConfigMap")


class Cluster(FakeApi):
    def __init__(self) -> None:
        resources = {
            path: {"resources": [{"kind": kind, "name": f"{kind.lower()}s", "namespaced": True} for kind in kinds]}
            for path, kinds in KINDS.items()
        }
        super().__init__(resources)
        self.on("PATCH *", self._create_by_apply)

    def _create_by_apply(self, request: ApiRequest) -> Object | None:
        if request.path in self.objects:
            return None
        self.objects |= (
            {} if request.dry_run else {request.path: merged(request.body, {"metadata": {"resourceVersion": "1"}})}
        )
        return request.body

    def has(self, obj: Object, metadata: Object | None = None, manager: str = "kubectl-create") -> Cluster:
        fields = {"manager": manager, "operation": "Update", "fieldsV1": {"f:spec": {"f:replicas": {}}}}
        stored = {"namespace": obj["metadata"].get("namespace", "default"), "resourceVersion": "1", "uid": obj["kind"]}
        live = merged(obj, {"metadata": {**stored, "managedFields": [fields], **(metadata or {})}})
        self.objects[self.resource(live).path(live)] = live
        return self

    def plan(self, addon: RenderedAddon) -> AddonPlan:
        (plan,) = plan_addons(self, [addon])
        return plan

    def site(self, addon: RenderedAddon) -> None:
        apply_addon(self, self.plan(addon), Waiter(10, clock=self.clock.now, sleep=self.clock.sleep))


def operator(tag: str, registry: str = "docker.io") -> Object:
    return workload(replicas=1, image=f"{registry}/rook/ceph{tag if '@' in tag else ':' + tag}")


def ceph(tag: str) -> Object:
    return thing("CephCluster", api="ceph.rook.io/v1", spec={"cephVersion": {"image": f"quay.io/ceph/ceph:{tag}"}})


def rook(*take_over: str, **fields: Any) -> RenderedAddon:
    entry = {"name": "rook", "version": "1.20.6", "sequential_upgrades": True, "take_over": list(take_over)}
    return render({**entry, "objects": [SETTINGS, operator("v1.20.6"), ceph("v20.2.4")], **fields})[0]


@pytest.mark.parametrize(
    ("marks", "manager", "tool", "owner"),
    [
        ({}, "kubectl-client-side-apply", "kubectl", "kubectl"),
        ({}, "Terraform", "kubectl", "the client Terraform"),
        (HELM, "helm", "helm", "the Helm release default/rook"),
        (ARGO, "kubectl", "argocd", "the Argo CD application storage"),
        ({"labels": {"argocd.argoproj.io/instance": "storage"}}, "a", "argocd", "the Argo CD application storage"),
        ({}, "argocd-controller", "argocd", "Argo CD"),
        (FLUX, "kustomize-controller", "flux", "the Flux Kustomization flux/infra"),
        (FLUX_HELM, "helm-controller", "flux", "the Flux HelmRelease flux/rook"),
    ],
)
def test_a_takeover_needs_consent_for_that_tool(marks: Object, manager: str, tool: str, owner: str) -> None:
    cluster = Cluster().has(operator("v1.19.3"), marks, manager).has(thing("Secret"), RELEASE)
    with pytest.raises(RefusedError) as refused:
        cluster.plan(rook(*{"helm", "argocd", "flux", "kubectl"} - {tool}))
    assert f"Deployment default/web belongs to {owner}" in refused.value.found
    assert "docker.io/rook/ceph v1.19.3 -> v1.20.6" in refused.value.found
    assert "take_over: [argocd, flux, helm, kubectl]" in refused.value.next_step
    assert describe(cluster.plan(rook(tool)), objects=False) == [
        "rook 1.19.3 -> 1.20.6: 2 to create, 1 to change",
        f"  take over 1 object from {owner} (docker.io/rook/ceph v1.19.3 -> v1.20.6)",
    ]


def test_one_refusal_names_all_tools() -> None:
    with pytest.raises(RefusedError, match=r"take_over: \[argocd, helm, kubectl\]"):
        Cluster().has(SETTINGS).has(operator("v1.20.6"), ARGO).plan(rook("helm"))


@pytest.mark.parametrize(
    ("running", "message"),
    [
        ([operator("v1.17.0"), ceph("v19.2.2")], r"one minor version at a time.*v1\.17\.0.* to 1\.18 "),
        ([operator("v1.17.0", "mirror.example.com:5000/hub")], "one minor version at a time"),
        ([operator("v1.21.0")], r"would downgrade.*v1\.21\.0 -> v1\.20\.6"),
        ([operator("v1.20.1"), ceph("v21.2.0")], r"would downgrade.*ceph/ceph v21\.2\.0 -> v20\.2\.4"),
        ([operator("master")], "version of rook is unknown.*master"),
        ([operator("@sha256:" + "a" * 64)], "version of rook is unknown"),
        ([workload(image="example.com/fork:v1.20.6")], "version of rook is unknown.*example.com/fork"),
    ],
)
def test_a_takeover_obeys_the_version_rules(running: list[Object], message: str) -> None:
    cluster = Cluster()
    for obj in running:
        cluster.has(obj)
    with pytest.raises(RefusedError, match=message):
        cluster.plan(rook("kubectl"))
    assert cluster.writes == []


def test_only_a_sequential_addon_refuses_to_skip_and_its_other_images_may() -> None:
    assert Cluster().has(operator("v1.17.0")).plan(rook("kubectl", sequential_upgrades=False)).has_work
    plan = Cluster().has(operator("v1.20.9")).has(ceph("v19.2.2")).plan(rook("kubectl"))
    assert "quay.io/ceph/ceph v19.2.2 -> v20.2.4" in describe(plan)[1]


def test_the_version_label_counts_if_the_workloads_have_other_names() -> None:
    def labeled(version: str) -> Object:
        return dict(merged(SETTINGS, {"metadata": {"labels": {"app.kubernetes.io/version": version}}}))

    with pytest.raises(RefusedError, match="one minor version at a time"):
        Cluster().has(labeled("v1.17.0")).plan(rook("kubectl", objects=[labeled("v1.20.6")]))
    assert Cluster().has(labeled("v1.17.0"), HELM).plan(rook(objects=[labeled("v1.20.6")])).has_work


def test_a_release_that_helm_has_forgotten_needs_consent_while_it_has_workloads() -> None:
    cluster = Cluster().has(SETTINGS, HELM, "helm")
    assert describe(cluster.plan(rook()))[1] == "  take over 1 object from the former Helm release default/rook"
    with pytest.raises(RefusedError, match=r"take_over: \[helm\]") as refused:
        cluster.has(operator("v1.20.6"), HELM, "helm").plan(rook())
    assert "helm uninstall" not in str(refused.value)


def test_an_interrupted_takeover_records_the_version_that_ran() -> None:
    cluster = Cluster().has(operator("v1.19.3")).has(ceph("v19.2.2"))
    with pytest.raises(KubeadmError, match="not ready"):
        cluster.site(rook("kubectl"))
    assert read_records(cluster)["rook"].version == "1.19.3"
    assert not cluster.sent("DELETE *")
    assert cluster.plan(rook()).resumes
    with pytest.raises(RefusedError, match="one minor version at a time"):
        cluster.plan(rook(version="1.21.0"))


@pytest.mark.parametrize("marks", [{}, ARGO, FLUX])
@pytest.mark.parametrize("state", [APPLYING, APPLIED])
def test_what_an_earlier_release_has_recorded_needs_no_consent(state: str, marks: Object) -> None:
    """That release took such objects over without asking, and may have been killed before it labeled any."""
    cluster = Cluster().has(config_map(replace(rook().record, state=state))).has(operator("v1.17.0"), marks)
    plan = cluster.plan(rook())
    assert "v1.17.0 -> v1.20.6" in describe(plan)[1]
    assert len(plan.warnings) == bool(marks)


def test_a_helm_release_needs_consent_even_for_recorded_objects() -> None:
    cluster = Cluster().has(config_map(rook().record)).has(SETTINGS, HELM, "helm").has(thing("Secret"), RELEASE)
    with pytest.raises(RefusedError, match="the Helm release default/rook"):
        cluster.plan(rook())


def test_an_installed_addon_names_an_unmanaged_object_but_refuses_that_of_a_tool() -> None:
    recorded = Cluster().has(config_map(rook(objects=[SETTINGS]).record))
    for cluster in (recorded, Cluster().has(SETTINGS, OURS)):
        assert "take over 1 object from kubectl" in describe(cluster.has(operator("v1.20.6")).plan(rook()))[1]
        with pytest.raises(RefusedError, match="Argo CD"):
            cluster.has(operator("v1.20.6"), ARGO).plan(rook())


def test_what_a_removal_has_kept_is_no_installation() -> None:
    kept = {**OURS, "annotations": {"helm.sh/resource-policy": "keep"}}
    with pytest.raises(RefusedError, match="belongs to kubectl"):
        Cluster().has(SETTINGS, kept).has(operator("v1.20.6")).plan(rook())


def test_a_warning_lasts_until_the_other_tools_mark_is_removed() -> None:
    (warning,) = Cluster().has(operator("v1.20.6"), {**ARGO, **OURS}).plan(rook()).warnings
    assert warning.endswith(f"kubectl annotate deployment.apps -A -l {LABEL}=rook argocd.argoproj.io/tracking-id-")
    assert Cluster().has(operator("v1.20.6"), OURS, "argocd-controller").plan(rook()).warnings == ()


@pytest.mark.parametrize(
    ("manager", "target", "replicas"),
    [("k9s", "", 1), ("kube-controller-manager", "other", 1), ("kube-controller-manager", "web", None)],
)
def test_only_an_autoscaler_keeps_its_replica_count(manager: str, target: str, replicas: int | None) -> None:
    cluster = Cluster().has(merged(operator("v1.20.6"), {"spec": {"replicas": 0}}), OURS, manager)
    if target:
        spec = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": target}}
        cluster.has(thing("HorizontalPodAutoscaler", api="autoscaling/v2", spec=spec))
    assert cluster.plan(rook()).steps[0][1].obj["spec"].get("replicas") == replicas


def test_autoscalers_are_read_only_for_a_replica_count_that_another_client_has_set() -> None:
    cluster = Cluster().has(operator("v1.20.6"), OURS, FIELD_MANAGER)
    cluster.plan(rook())
    assert not cluster.sent("GET /apis/autoscaling/*")


def builtin(name: str, settings: Object, **more: Any) -> RenderedAddon:
    return configure_addons(variables({"name": name, "settings": settings}, **more), nodes=[])[0].describe()


def denied_daemon_sets(settings: Object, **more: Any) -> str:
    cluster = Cluster().has(workload("DaemonSet"))
    for namespace in ("calico-system", "kube-flannel", "kube-system", "longhorn-system"):
        cluster.has(workload("DaemonSet", securityContext={"privileged": True}), {"namespace": namespace})
    step = RenderedStep("Policy", (thing("ConfigMap", namespace="default"),))
    return "".join(cluster.plan(replace(builtin("gatekeeper", settings, **more), steps=(step,))).warnings)


def test_a_policy_exempts_an_adopted_pod_network_and_names_the_daemon_sets_that_it_would_deny() -> None:
    assert ": DaemonSet longhorn-system/web. " in denied_daemon_sets({}, kube_cni="none")
    assert ": DaemonSet calico-system/web, DaemonSet longhorn-system/web. " in denied_daemon_sets({})
    assert denied_daemon_sets({"exempt_namespaces": ["longhorn-*"]}, kube_cni="none") == ""
    assert denied_daemon_sets({"privileged_pods": "dryrun"}) == ""


@pytest.mark.parametrize(
    ("warnings", "opens"),
    [(["MON_DISK_LOW", "BLUESTORE_SLOW_OP_ALERT"], True), (["MON_DISK_LOW", "PG_DEGRADED"], False)],
)
def test_rook_tolerates_warnings_that_do_not_reduce_redundancy(warnings: list[str], opens: bool) -> None:
    rules = builtin("rook-ceph", {"nodes": [{"name": name, "devices": ["/dev/sdb"]} for name in "abc"]}).rules
    status = {"status": {"ceph": {"health": "HEALTH_WARN", "details": {name: {"message": name} for name in warnings}}}}
    assert [evaluate(condition, status) is None for condition in (rules.gates[0], rules.health[0])] == [opens] * 2


def test_site_does_not_wait_for_a_backup() -> None:
    settings = {"bucket": "backups", "access_key": "a", "secret_key": "b", "repository_password": "long-password"}
    health = builtin("velero", settings).rules.health
    assert [condition.name for condition in health if not condition.awaited] == [health[-1].name]
    assert health[-1].name == "A scheduled backup has completed recently"

    condition = {"name": "It exists", "path": "/api/v1/namespaces/default/configmaps/missing", "expect": "@"}
    cluster = Cluster()
    cluster.site(rook(objects=[SETTINGS], health=[{**condition, "awaited": False}]))
    assert read_records(cluster)["rook"].health == (Condition(**condition, awaited=False),)
    with pytest.raises(InputError, match="awaited"):
        rook(gates=[{**condition, "awaited": False}])
