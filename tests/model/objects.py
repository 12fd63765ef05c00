"""The API objects of the model, in the form in which the collection reads them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_host import STORED
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain_plan import CORDON_ANNOTATION
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.running import (
    CILIUM_CONFIG,
    DAEMONS,
    SERVED_LABEL,
)
from tests.model.etcd import Node
from tests.model.inventory import ADDRESSES, CILIUM_POOL
from tests.unit.running_cluster import FLANNEL

Object = dict[str, Any]
KUBE_PROXY = STORED["kube_proxy"][0]
CNI_DIRECTORY = "/etc/cni/net.d"
CNI_FILES = {"cilium": f"{CNI_DIRECTORY}/05-cilium.conflist", "flannel": f"{CNI_DIRECTORY}/10-flannel.conflist"}
NETWORK_CONFIGS = {"flannel": STORED["flannel"][0], "cilium": CILIUM_CONFIG}
AGENTS = {name: "/apis/apps/v1/namespaces/{}/daemonsets/{}".format(*DAEMONS[name]) for name in CNI_FILES}


def named(path: str, **content: Any) -> dict[str, Object]:
    namespace = path.partition("/namespaces/")[2].partition("/")[0]
    metadata = {"name": path.rpartition("/")[2], "namespace": namespace, "uid": path, "resourceVersion": "1"}
    return {path: {"metadata": metadata, **content}}


def with_image(path: str, image: str) -> dict[str, Object]:
    """A workload whose rollouts take no time."""
    template = {"metadata": {}, "spec": {"containers": [{"image": image}]}}
    status = dict.fromkeys(("desiredNumberScheduled", "updatedNumberScheduled", "numberAvailable"), 1)
    return named(path, kind="DaemonSet", spec={"template": template}, status=status)


def pod_network(provider: str, *, is_second: bool = False) -> dict[str, Object]:
    cilium = {"ipam": "cluster-pool", "cluster-pool-ipv4-cidr": CILIUM_POOL, "custom-cni-conf": str(is_second).lower()}
    settings = cilium if provider == "cilium" else {"net-conf.json": FLANNEL}
    return with_image(AGENTS[provider], f"{provider}:v1.0.0") | named(NETWORK_CONFIGS[provider], data=settings)


def node(name: str, state: Node, *, is_ready: bool) -> Object:
    labels = {"node-role.kubernetes.io/control-plane": ""} if state.is_control_plane else {}
    return {
        "metadata": {
            "name": name,
            "labels": labels | ({SERVED_LABEL: "true"} if state.is_switched else {}),
            "annotations": {CORDON_ANNOTATION: "true"} if state.is_cordoned else {},
        },
        "spec": {"unschedulable": state.is_cordoned},
        "status": {
            "nodeInfo": {"kubeletVersion": f"v{state.version}", "containerRuntimeVersion": "containerd://2.4.2"},
            "addresses": [{"type": "InternalIP", "address": ADDRESSES[name]}],
            "conditions": [{"type": "Ready", "status": str(is_ready)}],
        },
    }


def pods(nodes: Mapping[str, Node]) -> list[Object]:
    """An application's pod on each node."""
    addresses = {"cilium": "10.245.0.2", "flannel": "10.244.0.2", "": ""}
    return [
        {"metadata": {"name": name}, "spec": {"nodeName": name}, "status": {"podIP": addresses[state.pod_network]}}
        for name, state in nodes.items()
    ]
