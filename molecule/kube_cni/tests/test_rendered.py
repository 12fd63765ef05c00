"""Cilium and Calico as the role renders them, judged by the cluster's API server in a dry run. None of their pods runs.

Cilium's chart is the real one. For Calico's manifests a small file stands in, unless CALICO_MANIFESTS names a directory
with the published ones.
"""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.pod_templates import containers
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.pod_networks import RELEASES
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pod_network import published
from lab import cilium, settings
from lab.cache import file_sha256
from lab.releases import release
from tests.lanes import KUBE_VERSION

Object = dict[str, Any]
VIP, PODS, PODS6 = "192.0.2.10", "10.244.0.0/16", "fd00:10:244::/56"
CLUSTER = {"kube_version": KUBE_VERSION, "kube_vip": VIP, "kube_api_port": 8443, "kube_pod_cidr": PODS}
LIKE_CALICO = Path(__file__).parent.parent / "files" / "like-calico.yaml"
# About a definition that Calico has published: the API server does not check such a field.
CALICOS_OWN = 'Warning: unrecognized format "cidr"'
# The variables, and what the agents then read in their configuration.
CILIUM = {
    "vxlan": (
        {},
        {"kube-proxy-replacement": "true", "routing-mode": "tunnel", "tunnel-protocol": "vxlan", "ipam": "kubernetes",
         "enable-ipv6": "false", "enable-hubble": "false", "enable-l7-proxy": "false"},
    ),
    "native": (
        {"kube_cni_cilium_routing": "native"},
        {"routing-mode": "native", "ipv4-native-routing-cidr": PODS, "auto-direct-node-routes": "true"},
    ),
    "IPv6": (
        {"kube_vip": "fd00::10", "kube_pod_cidr": PODS6},
        {"enable-ipv4": "false", "enable-ipv6": "true", "underlay-protocol": "ipv6"},
    ),
    "both families, native": (
        {"kube_pod_cidr": f"{PODS},{PODS6}", "kube_cni_cilium_routing": "native"},
        {"enable-ipv4": "true", "enable-ipv6": "true", "ipv6-native-routing-cidr": PODS6},
    ),
    "Hubble and L7": (
        {"kube_cni_cilium_hubble": True, "kube_cni_cilium_l7": True},
        {"enable-hubble": "true", "enable-l7-proxy": "true", "external-envoy-proxy": "true"},
    ),
    "beside flannel": (
        {"kube_proxy": True, "kube_cni_cilium_pod_cidr": "10.245.0.0/16", "kube_cni_is_second": True},
        {"kube-proxy-replacement": "false", "cluster-pool-ipv4-cidr": "10.245.0.0/16", "tunnel-port": "8473",
         "custom-cni-conf": "true", "enable-policy": "never"},
    ),
    "own values": ({"kube_cni_cilium_values": {"bpf": {"masquerade": True}}}, {"enable-bpf-masquerade": "true"}),
}  # fmt: skip


def apply(objects: list[Object], *options: str) -> list[Object]:
    """The objects as the API server would store them. Unknown fields and warnings are errors."""
    ssh = ["ssh", "-F", os.path.join(os.environ["SCENARIO_DIRECTORY"], "ssh_config"), "cp1"]
    kubectl = ["kubectl", "--kubeconfig", "/etc/kubernetes/admin.conf"]
    words = ["apply", "--server-side", "--validate=strict", *options, "-o", "json", "-f", "-"]
    given = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
    done = subprocess.run([*ssh, *kubectl, *words], input=given, capture_output=True, text=True, check=False)
    if done.returncode or set(done.stderr.splitlines()) - {CALICOS_OWN}:
        raise ValueError(done.stderr)
    answer = json.loads(done.stdout)
    items: list[Object] = answer.get("items", [answer])
    return items


def accepted(variables: dict[str, Any]) -> dict[str, Object]:
    """What the API server makes of the rendered objects, by kind/name."""
    objects = published.read_objects({**CLUSTER, **variables})
    # What is in a namespace is judged only when that exists.
    if namespaces := [obj for obj in objects if obj["kind"] == "Namespace"]:
        apply(namespaces)
    stored = apply(objects, "--dry-run=server")
    assert len(stored) == len(objects)
    return {f"{obj['kind']}/{obj['metadata']['name']}": obj for obj in stored}


def container(obj: Object, name: str) -> Object:
    (found,) = [one for one in containers(obj) if one["name"] == name]
    return found


def environment(obj: Object, name: str) -> dict[str, str]:
    return {entry["name"]: entry.get("value", "") for entry in container(obj, name)["env"]}


@pytest.fixture
def with_cilium(monkeypatch: pytest.MonkeyPatch) -> dict[str, Any]:
    cache = settings.load(os.environ).cache
    monkeypatch.setattr(published, "HELM", str(cilium.helm(cache) / "helm"))
    return {**cilium.variables(cache, release(KUBE_VERSION)), "kube_proxy": False}


@pytest.mark.parametrize("case", CILIUM)
def test_cilium_is_accepted_and_has_its_settings(with_cilium: dict[str, Any], case: str) -> None:
    variables, expected = CILIUM[case]
    found = accepted({**with_cilium, **variables})
    config = found["ConfigMap/cilium-config"]["data"]
    assert {name: config.get(name) for name in expected} == expected
    for title, name in (("DaemonSet/cilium", "cilium-agent"), ("Deployment/cilium-operator", "cilium-operator")):
        given = environment(found[title], name)
        assert given["KUBERNETES_SERVICE_HOST"] == {**CLUSTER, **variables}["kube_vip"]
        assert given["KUBERNETES_SERVICE_PORT"] == "8443"
    assert ("DaemonSet/cilium-envoy" in found) == ("kube_cni_cilium_l7" in variables)
    assert not [title for title in found if title.startswith("Secret/")], "each rendering would make another one"


@pytest.mark.parametrize(("nodes", "replicas"), [(1, 1), (2, 2), (50, 2)])
def test_ciliums_operator_goes_by_the_number_of_nodes(with_cilium: dict[str, Any], nodes: int, replicas: int) -> None:
    found = accepted({**with_cilium, "kube_cni_nodes": nodes})
    assert found["Deployment/cilium-operator"]["spec"]["replicas"] == replicas
    assert ("PodDisruptionBudget/cilium-operator" in found) == (replicas > 1)


@pytest.mark.parametrize(("backend", "wrapped"), [("vxlan", "Always"), ("bgp", "Never")])
def test_calico_is_accepted_and_has_its_settings(backend: str, wrapped: str) -> None:
    url, _sha256 = RELEASES["calico"].files[backend]
    given = {"kube_cni_release_file": str(LIKE_CALICO), "kube_source_checksums": {url: file_sha256(LIKE_CALICO)}}
    if folder := os.environ.get("CALICO_MANIFESTS"):
        given = {"kube_cni_release_file": os.path.join(folder, url.rpartition("/")[2])}
    found = accepted({"kube_cni": "calico", "kube_cni_calico_backend": backend, **given})
    node = found["DaemonSet/calico-node"]
    settings_of_node = environment(node, "calico-node")
    assert settings_of_node["CALICO_IPV4POOL_CIDR"] == PODS
    assert (settings_of_node["CALICO_IPV4POOL_VXLAN"], settings_of_node["CALICO_IPV4POOL_IPIP"]) == (wrapped, "Never")
    read = [source["configMapRef"]["name"] for source in container(node, "calico-node")["envFrom"]]
    assert [found[f"ConfigMap/{name}"]["data"]["KUBERNETES_SERVICE_HOST"] for name in read] == [VIP]
    images = {one["image"] for obj in found.values() for one in containers(obj)}
    assert images <= {f"{image.by_tag}@{image.digest}" for image in RELEASES["calico"].images}


def test_the_api_server_refuses_what_the_chart_lets_through(with_cilium: dict[str, Any]) -> None:
    misspelled = {"tolerations": [{"operatr": "Exists"}]}
    with pytest.raises(ValueError, match="operatr"):
        accepted({**with_cilium, "kube_cni_cilium_values": misspelled})
