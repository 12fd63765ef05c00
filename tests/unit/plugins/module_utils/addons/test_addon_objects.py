# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How upstream objects are adapted: namespaces, replicas, images, patches and arguments."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.images import parse_image
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import LABEL
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.patches import merge
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.manifest import load_manifest
from tests.unit.addon_world import DIGEST, IMAGE, SELECTOR, addon_file, by_kind, container, render, thing, workload

OTHER = "sha256:" + "b" * 64


def crd(kind: str, scope: str) -> dict[str, Any]:
    spec = {
        "group": "example.com",
        "names": {"kind": kind},
        "scope": scope,
        "versions": [{"name": "v1", "served": True}],
    }
    return thing("CustomResourceDefinition", f"{kind.lower()}s.example.com", "apiextensions.k8s.io/v1", spec=spec)


def test_scalars_are_read_as_kubernetes_reads_them() -> None:
    (found,) = load_manifest("enum:\n- =\n- <<\n- 22:22\n- 2026-01-31\n- 0644\n- 1.5\n", "crd.yaml")
    assert found == {"enum": ["=", "<<", "22:22", "2026-01-31", 0o644, 1.5]}


def test_namespaced_objects_get_the_namespace_and_it_is_created(tmp_path: Path) -> None:
    objects = [
        workload(),
        thing("Service", namespace="other"),
        thing("ClusterRole", api="rbac.authorization.k8s.io/v1", namespace="other"),
        *(thing(kind, api="example.com/v1") for kind in ("Pool", "Class", "Unknown")),
    ]
    crds = {"name": "crds", "objects": [crd("Pool", "Namespaced"), crd("Class", "Cluster")]}
    path = addon_file(tmp_path, namespace="web", namespace_labels={"a": "b"}, objects=objects, requires=["crds"])
    _crds, addon = render(path, crds)
    assert [(obj["kind"], obj["metadata"].get("namespace")) for obj in addon.objects] == [
        ("Namespace", None),
        ("Deployment", "web"),
        ("Service", "other"),
        ("ClusterRole", None),
        ("Pool", "web"),
        ("Class", None),
        ("Unknown", "web"),
    ]
    assert addon.objects[0]["metadata"]["labels"] == {"a": "b", LABEL: "web"}
    assert {obj["metadata"]["labels"][LABEL] for obj in addon.objects} == {"web"}


def test_a_namespace_is_created_before_the_first_step_that_uses_it() -> None:
    first = {"name": "first", "objects": [thing("ConfigMap")]}
    second = {"name": "second", "objects": [thing("Namespace", "web"), thing("Namespace", "other"), thing("Service")]}
    (addon,) = render({"name": "a", "namespace": "web", "steps": [first, second]})
    kinds = [[obj["kind"] for obj in step.objects] for step in addon.steps]
    assert kinds == [["Namespace", "ConfigMap"], ["Namespace", "Service"]]
    assert addon.objects[0]["metadata"]["name"] == "web"


def test_a_system_namespace_is_never_claimed() -> None:
    entry = {"name": "a", "namespace": "kube-system", "objects": [thing("Service")]}
    assert list(by_kind(entry)) == ["Service"]
    with pytest.raises(InputError, match="cannot label the namespace kube-system"):
        render({**entry, "namespace_labels": {"a": "b"}})


def test_addons_share_a_namespace_but_no_other_object() -> None:
    entries = [
        {"name": name, "namespace": "web", "namespace_labels": {name: "x"}, "objects": [thing("Service", name)]}
        for name in "ab"
    ]
    first, second = render(*entries)
    assert first.objects[0]["metadata"]["labels"] == {"a": "x", "b": "x", LABEL: "a"}
    assert [obj["kind"] for obj in second.objects] == ["Service"]
    with pytest.raises(InputError, match=r"Service web/a is defined twice.*in a and in b"):
        render(entries[0], {**entries[0], "name": "b"})


@pytest.mark.parametrize("obj", [workload("DaemonSet"), crd("Pool", "Cluster")], ids=["DaemonSet", "CRD"])
def test_no_deployment_is_required(tmp_path: Path, obj: dict[str, Any]) -> None:
    assert list(by_kind(addon_file(tmp_path, objects=[obj]))) == [obj["kind"]]


def test_an_empty_manifest_is_refused(tmp_path: Path) -> None:
    (tmp_path / "empty.yaml").write_text("---\n")
    with pytest.raises(InputError, match="The step has no objects"):
        render(addon_file(tmp_path, manifest=str(tmp_path / "empty.yaml")))


def test_two_pods_run_on_two_hosts_and_one_may_be_down(tmp_path: Path) -> None:
    path = addon_file(tmp_path, objects=[workload()], replicated=["web"])
    found, single = by_kind(path), by_kind(path, workers=1)
    spec = found["Deployment"]["spec"]
    assert (spec["replicas"], spec["strategy"]["rollingUpdate"]["maxUnavailable"]) == (2, 1)
    (apart,) = spec["template"]["spec"]["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
    assert apart == {"labelSelector": SELECTOR, "topologyKey": "kubernetes.io/hostname"}
    assert found["PodDisruptionBudget"]["spec"]["maxUnavailable"] == 1
    assert set(single["Deployment"]["spec"]) == {"selector", "template"}
    assert single["PodDisruptionBudget"] == found["PodDisruptionBudget"]


@pytest.mark.parametrize(("selector", "budgets"), [(SELECTOR, 1), ({"matchLabels": {"app": "other"}}, 2)])
def test_replicas_are_never_lowered_and_a_budget_is_never_doubled(tmp_path: Path, selector: Any, budgets: int) -> None:
    own = thing("PodDisruptionBudget", "upstream", "policy/v1", spec={"minAvailable": 1, "selector": selector})
    (addon,) = render(addon_file(tmp_path, objects=[workload(replicas=3), own], replicated=["web"]))
    spec = addon.objects[0]["spec"]
    assert (spec["replicas"], len(addon.objects[1:])) == (3, budgets)
    # A required anti-affinity would leave the third pod pending on two nodes.
    assert "affinity" not in spec["template"]["spec"]
    assert {one["whenUnsatisfiable"] for one in spec["template"]["spec"]["topologySpreadConstraints"]} == {
        "ScheduleAnyway"
    }


def test_a_replicated_deployment_must_exist(tmp_path: Path) -> None:
    with pytest.raises(InputError, match=r"not the manifest of web 1\.2\.3.*no Deployment web"):
        render(addon_file(tmp_path, objects=[thing("Service")], replicated=["web"]))


def test_arguments_replace_upstream_ones_and_need_their_container(tmp_path: Path) -> None:
    objects, args = [workload(args=["--port=1", "--fast"])], ["--port=2", "--new"]
    found = by_kind({"name": addon_file(tmp_path, objects=objects), "args": args})
    assert container(found["Deployment"])["args"] == ["--fast", "--port=2", "--new"]
    with pytest.raises(InputError, match="no container is named other"):
        render({"name": addon_file(tmp_path, name="other", objects=objects), "args": args})


@pytest.mark.parametrize(("nodes", "requests"), [(100, None), (250, {"cpu": "250m", "memory": "500Mi"})])
def test_large_clusters_get_more(tmp_path: Path, nodes: int, requests: dict[str, str] | None) -> None:
    path = addon_file(tmp_path, objects=[workload()], requests_per_node={"cpu": 1, "memory": 2})
    assert container(by_kind(path, workers=nodes)["Deployment"]).get("resources", {}).get("requests") == requests


@pytest.mark.parametrize(
    ("written", "full"),
    [
        ("busybox", "docker.io/library/busybox:latest"),
        ("docker.io/traefik:v3", "docker.io/library/traefik:v3"),
        ("index.docker.io/library/traefik:v3", "docker.io/library/traefik:v3"),
        ("openpolicyagent/gatekeeper:v3", "docker.io/openpolicyagent/gatekeeper:v3"),
        ("localhost/web:1", "localhost/web:1"),
        ("registry.test:5000/web", "registry.test:5000/web:latest"),
    ],
)
def test_an_image_is_pinned_however_it_is_spelled(tmp_path: Path, written: str, full: str) -> None:
    path = addon_file(tmp_path, objects=[workload(image=written)], images={full: DIGEST})
    assert container(by_kind(path)["Deployment"])["image"] == f"{full}@{DIGEST}"
    assert parse_image(written) == parse_image(full)


@pytest.mark.parametrize(
    ("obj", "missing"),
    [
        (workload(image="example.com/web:v2"), "example.com/web:v2"),
        (workload(image=f"{IMAGE}@{OTHER}"), f"{IMAGE}@{OTHER}"),
        (thing("Pod", spec={"initContainers": [{"name": "a", "image": "alpine:3"}]}), "docker.io/library/alpine:3"),
        (
            thing("ConfigMap", data={"pod.yaml": "containers:\n- name: a\n  image: busybox\n"}),
            "docker.io/library/busybox:latest",
        ),
    ],
)
def test_an_image_that_the_file_lacks_is_refused(tmp_path: Path, obj: dict[str, Any], missing: str) -> None:
    with pytest.raises(InputError, match="uses images that it does not list") as caught:
        render(addon_file(tmp_path, objects=[obj]))
    assert caught.value.found == missing


def test_exact_references_are_pinned_in_arguments_and_configuration(tmp_path: Path) -> None:
    args = [f"--solver={IMAGE}", f"--other={IMAGE}-debug", f"--mirror=mirror.test/{IMAGE}", f"{IMAGE}@{OTHER}"]
    objects = [
        workload(args=args),
        thing("ConfigMap", data={"pod.yaml": "- image: busybox:1.37\n", "config.json": json.dumps({"helper": IMAGE})}),
        thing("Cluster", api="example.com/v1", spec={"version": {"image": IMAGE}}),
        thing("Secret", stringData={"password": IMAGE}),
    ]
    found = by_kind(addon_file(tmp_path, objects=objects, images={IMAGE: DIGEST, "busybox:1.37": OTHER}))
    assert container(found["Deployment"])["args"] == [f"--solver={IMAGE}@{DIGEST}", *args[1:]]
    assert found["ConfigMap"]["data"] == {
        "pod.yaml": f"- image: docker.io/library/busybox:1.37@{OTHER}\n",
        "config.json": json.dumps({"helper": f"{IMAGE}@{DIGEST}"}),
    }
    assert found["Cluster"]["spec"]["version"]["image"] == f"{IMAGE}@{DIGEST}"
    assert found["Secret"]["stringData"] == {"password": IMAGE}


def test_a_tag_alone_is_allowed_and_reported(tmp_path: Path) -> None:
    path = addon_file(tmp_path, objects=[workload()], images={IMAGE: None})
    for entry in (path, {"name": "inline", "objects": [workload()]}):
        (addon,) = render(entry)
        assert (container(addon.objects[0])["image"], addon.unpinned) == (IMAGE, (IMAGE,))
    (pinned,) = render({"name": path, "images": {IMAGE: DIGEST}})
    assert (container(pinned.objects[0])["image"], pinned.unpinned) == (f"{IMAGE}@{DIGEST}", ())


@pytest.mark.parametrize("fields", [{"image": f"{IMAGE}@{DIGEST}", "imagePullPolicy": "Always"}, {"image": "busybox"}])
def test_pods_from_a_bundle_never_ask_a_registry(tmp_path: Path, fields: dict[str, str]) -> None:
    path = addon_file(tmp_path, objects=[workload(**fields)], images={IMAGE: DIGEST, "busybox:latest": OTHER})
    found = container(by_kind(path, kube_source="bundle")["Deployment"])
    assert (found["image"], found["imagePullPolicy"]) == (fields["image"].partition("@")[0], "IfNotPresent")


def test_a_merge_patch_merges_some_lists_by_name() -> None:
    mounts = [{"name": "v", "mountPath": "/a"}, {"name": "v", "mountPath": "/b"}]
    env = [{"name": "A", "value": "1"}, {"name": "B", "value": "2"}]
    target = {"containers": [{"name": "web", "args": ["a"], "tty": True, "env": env, "volumeMounts": mounts}]}
    change = {
        "name": "web",
        "args": ["b"],
        "tty": None,
        "env": [{"name": "A", "$patch": "delete"}, {"name": "B", "value": "3"}, {"name": "C", "value": "4"}],
        "volumeMounts": [{"name": "v", "mountPath": "/b", "readOnly": True}],
    }
    assert merge(target, {"containers": [change]})["containers"] == [
        {
            "name": "web",
            "args": ["b"],
            "env": [{"name": "B", "value": "3"}, {"name": "C", "value": "4"}],
            "volumeMounts": [mounts[0], {**mounts[1], "readOnly": True}],
        }
    ]


def test_the_users_patches_come_last_and_change_nothing_else(tmp_path: Path) -> None:
    path = addon_file(
        tmp_path,
        objects=[workload(), thing("Secret"), thing("Service")],
        replicated=["web"],
        exclude=[{"kind": "Secret", "name": "web"}],
        patches=[{"kind": "Deployment", "name": "web", "merge": {"spec": {"paused": True, "minReadySeconds": 1}}}],
    )
    patches = [{"kind": "Deployment", "merge": {"spec": {"replicas": 1, "paused": None}}}]
    found = by_kind({"name": path, "patches": patches, "exclude": [{"kind": "PodDisruptionBudget"}]})
    spec = found["Deployment"]["spec"]
    assert (list(found), spec["replicas"], spec["minReadySeconds"]) == (["Deployment", "Service"], 1, 1)
    assert "paused" not in spec
    assert by_kind(path)["Deployment"]["spec"]["paused"] is True


def in_pods(**spec: Any) -> dict[str, Any]:
    return {"patches": [{"kind": "Deployment", "merge": {"spec": {"template": {"spec": spec}}}}]}


@pytest.mark.parametrize(
    ("options", "words"),
    [
        (
            {"patches": [{"kind": "Deployment", "name": "wbe", "merge": {"a": 1}}]},
            r"patch matches no object.*kind: web",
        ),
        ({"exclude": [{"kind": "Secret"}]}, "exclusion matches no object"),
        (in_pods(containers=[{"name": "wbe", "tty": True}]), r"no valid image.*container wbe"),
        (in_pods(containers=[{"name": "wbe", "$patch": "delete"}]), "cannot delete this entry"),
        (in_pods(containers=[{"name": "web", "image": "other:1"}]), "does not list"),
        ({"patches": [{"kind": "Deployment", "merge": {"metadata": None}}] * 2}, "not a Kubernetes object"),
    ],
)
def test_a_patch_with_a_mistake_is_refused(tmp_path: Path, options: dict[str, Any], words: str) -> None:
    with pytest.raises(InputError, match=words):
        render({"name": addon_file(tmp_path, objects=[workload()]), **options})
