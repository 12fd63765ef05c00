# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""pod_network_info against an API with these objects, and the upgrade plan built from its result."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain_plan import CORDON_ANNOTATION
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network import running as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.settings import parse_pod_network
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.upgrade import plan_network_upgrade
from ansible_collections.quorum.kubeadm.plugins.modules import pod_network_info
from tests.unit.doubles.api import FakeApi

POOL = "10.245.0.0/16"
Object = dict[str, Any]


def daemon(image: str) -> Object:
    return {"spec": {"template": {"spec": {"containers": [{"name": "agent", "image": image}]}}}}


def running(config: Mapping[str, str] | None = None, **images: str) -> FakeApi:
    """An API with DaemonSets that run these images."""
    api = FakeApi({subject.CILIUM_CONFIG: {"data": dict(config or {})}})
    for provider, image in images.items():
        namespace, name = subject.DAEMONS[provider]
        api.objects[f"/apis/apps/v1/namespaces/{namespace}/daemonsets/{name}"] = daemon(image)
    return api


def serve_lists(api: FakeApi, lists: Mapping[str, list[Object]]) -> None:
    for path, items in lists.items():
        api.on(f"GET {path}", items)


def read(api: FakeApi, pool: str = "", *, nodes: bool = False) -> subject.RunningNetworks:
    return subject.parse_networks(subject.read_networks(api, pool, nodes=nodes))


def test_the_versions_are_those_of_the_images() -> None:
    api = running(cilium="quay.io/cilium/cilium:v1.19.6@sha256:00", flannel="mirror.example/flannel@sha256:00")
    assert read(api).versions == {"flannel": "", "cilium": "1.19.6"}
    assert subject.read_networks(api)["other_releases"] == ["cilium"]


def pod(node: str, address: str, **spec: Any) -> Object:
    return {"spec": {"nodeName": node, **spec}, "status": {"phase": "Running", "podIP": address}}


def test_each_node_says_which_network_its_pods_use() -> None:
    config = {"ipam": "cluster-pool", "cluster-pool-ipv4-cidr": POOL, "custom-cni-conf": "true"}
    api = running(config, cilium="cilium:v1.20.5", flannel="flannel:v0.28.4")
    serve_lists(
        api,
        {
            "/api/v1/nodes": [
                {
                    "metadata": {
                        "name": "w1",
                        "labels": {subject.SERVED_LABEL: "true"},
                        "annotations": {CORDON_ANNOTATION: "true"},
                    }
                },
                {"metadata": {"name": "w2"}},
            ],
            "/api/v1/pods": [
                pod("w1", "10.245.0.9"),
                pod("w1", "10.244.0.9"),
                pod("w2", "10.244.1.9"),
                pod("w2", "10.0.0.42", hostNetwork=True),
                {"spec": {}, "status": {"phase": "Pending"}},
            ],
            subject.POLICIES: [{}, {}],
        },
    )
    found = read(api, nodes=True)
    assert (found.pool, found.is_second, found.policies) == (POOL, True, 2)
    assert found.nodes == {
        "w1": subject.NodeNetwork(switched=True, cordoned=True, inside=1, outside=1),
        "w2": subject.NodeNetwork(outside=1),
    }


def test_ciliums_taint_and_a_broken_agent_are_read() -> None:
    api = running()
    agent = {"metadata": {"namespace": "kube-system", "labels": {"k8s-app": "cilium"}}}
    ready = {"conditions": [{"type": "Ready", "status": "True"}]}
    serve_lists(
        api,
        {
            "/api/v1/nodes": [
                {"metadata": {"name": "w1"}, "spec": {"taints": [{"key": subject.AGENT_TAINT}]}},
                {"metadata": {"name": "w2"}, "spec": {"taints": [{"key": "gpu"}]}},
            ],
            "/api/v1/pods": [
                {**agent, "spec": {"nodeName": "w1"}},
                {**agent, "spec": {"nodeName": "w2"}, "status": ready},
            ],
            subject.POLICIES: [],
        },
    )
    broken = subject.NodeNetwork(tainted=True, agent_down=True)
    assert read(api, nodes=True).nodes == {"w1": broken, "w2": subject.NodeNetwork()}


def test_the_module_asks_the_api(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pod_network_info, "open_api", lambda _params, dry_run: running(calico="node:v3.32.1"))
    found = pod_network_info.call({"pool": "", "nodes": False, "workload_image": ""}, check_mode=False)
    assert (found["changed"], found["network"]["versions"]) == (False, {"calico": "3.32.1"})


def upgrade(provider: str, versions: dict[str, str]) -> str:
    network = parse_pod_network({"kube_cni": provider, "kube_version": "1.36.3"})
    return plan_network_upgrade(subject.RunningNetworks(versions), network).text()


@pytest.mark.parametrize(
    ("provider", "running", "told"),
    [
        ("cilium", "1.19.6", "Cilium 1.19.6 will be upgraded to 1.20.5, one node at a time"),
        ("cilium", "1.20.5", "Cilium 1.20.5 is up to date. Changed settings are applied"),
        ("cilium", "", "Cilium will be upgraded to 1.20.5"),
        ("calico", "3.28.0", "Calico 3.28.0 will be upgraded to 3.32.1"),
        ("flannel", "0.27.0", "flannel 0.27.0. Changes to its manifest are applied"),
        ("manifest", "", "kube_cni_manifest is applied"),
    ],
)
def test_the_plan_says_what_becomes_of_the_running_version(provider: str, running: str, told: str) -> None:
    assert told in upgrade(provider, {provider: running})


@pytest.mark.parametrize(
    ("provider", "versions", "reason"),
    [
        (
            "cilium",
            {"cilium": "1.18.9"},
            "cannot be upgraded from 1.18.9 to 1.20.5 in one step.*Upgrade to the latest 1.19 release first",
        ),
        (
            "cilium",
            {"cilium": "1.21.0"},
            "newer Cilium than this collection pins.*Use a newer release",
        ),
        ("calico", {"calico": "3.14.2"}, "supports this upgrade only from 3.15 or newer"),
        ("calico", {"flannel": "0.28.4"}, "nothing to upgrade.*the cluster runs flannel"),
    ],
)
def test_what_the_publisher_does_not_support_is_refused(provider: str, versions: dict[str, str], reason: str) -> None:
    with pytest.raises(RefusedError, match=reason):
        upgrade(provider, versions)
