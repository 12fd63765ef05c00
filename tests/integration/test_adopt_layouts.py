# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Layouts from common guides and tools pass the survey, the plan and preflight, and the inventory keeps their settings.

The nodes are described, not run. The real containerd interprets each config.toml.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import plan, report
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.containerd_config import nested
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.containerd_host import NodeContainerd
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.inputs import CLUSTER
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import host_port
from tests.integration.test_adopt_info_containerd import NVIDIA, OLD_DEFAULTS, version_2
from tests.unit.hand_built import ADDRESSES, API, ETCD, MANAGER, SCHEDULER, HandBuiltNode, described
from tests.unit.kubespray_node import KubesprayNode
from tests.unit.preflight_world import VIP, World

MANIFESTS, RUNTIME = "/etc/kubernetes/manifests", "io.containerd.cri.v1.runtime"
API_ARGS, PATCHES = "kube_control_plane_api_server_args", "kube_control_plane_patches"
HA = ("cp1", "cp2", "cp3")
PROXY = {"name": "HTTPS_PROXY", "value": "http://proxy:3128"}
ECR = ["--image-credential-provider-config=/etc/ecr.yaml", "--image-credential-provider-bin-dir=/opt/providers"]
OIDC = {"oidc-issuer-url": "https://login.example.com", "oidc-username-prefix": "-", "oidc-groups-prefix": "oidc:"}
AUDIT = {"audit-policy-file": "/etc/kubernetes/audit/policy.yaml", "audit-log-path": "/var/log/kubernetes/audit.log"}
ENCRYPTION = {"encryption-provider-config": "/etc/kubernetes/enc/enc.yaml"}
METRICS = {"listen-metrics-urls": "http://0.0.0.0:2381"}
WATCHES = {"fs.inotify.max_user_watches": "1048576"}
# An edit of one node. It gets a directory for the node's files.
Edit = Callable[[HandBuiltNode, Path], object]


@dataclass(frozen=True)
class Layout:
    edits: tuple[Edit, ...] = ()
    # The values that every control plane must have in the inventory, and text that the report must have.
    kept: Mapping[str, Any] = field(default_factory=dict)
    printed: tuple[str, ...] = ()
    planes: tuple[str, ...] = ("cp1",)
    is_kubespray: bool = False


def stored(**fields: Any) -> Edit:
    return lambda node, _folder: node.cluster.update(fields)


def endpoint(name: str, address: str = VIP) -> Edit:
    def edit(node: HandBuiltNode, _folder: Path) -> None:
        node.cluster["controlPlaneEndpoint"], node.plane["endpoint_addresses"] = f"{name}:6443", [address]

    return edit


def pod_subnet(cidr: str) -> Edit:
    return lambda node, _folder: node.cluster["networking"].update(podSubnet=cidr)


def flags(component: str, values: Mapping[str, str]) -> Edit:
    return lambda node, _folder: node.add_flags(component, *(f"--{name}={value}" for name, value in values.items()))


def mount(path: str) -> Edit:
    return lambda node, _folder: node.mount(API, "own", path)


def environment(component: str, variable: Mapping[str, str]) -> Edit:
    return lambda node, _folder: node.container(component).update(env=[variable])


def patched(component: str, variable: Mapping[str, str]) -> dict[str, Any]:
    return {component: [{"spec": {"containers": [{"name": component, "env": [variable]}]}}]}


def kubelet(*words: str) -> Edit:
    return lambda node, _folder: node.kubelet["command"].extend(words)


def containerd(*command: str) -> Edit:
    return lambda node, _folder: node.containerd.update(command=list(command))


def config_toml(text: str) -> Edit:
    def edit(node: HandBuiltNode, folder: Path) -> None:
        real = NodeContainerd(version_2(folder, text))
        node.containerd |= {"settings": nested(real.public_settings), "uncarried": real.uncarried()}

    return edit


def static_pods(*names: str) -> Edit:
    paths = [f"{MANIFESTS}/{name}.yaml" for name in names]
    return lambda node, _folder: node.top.update(static_pods=paths if node.is_control_plane else [])


def kubeone(node: HandBuiltNode, _folder: Path) -> None:
    node.add_flags(API, "--kubelet-certificate-authority=/etc/kubernetes/pki/ca.crt")
    node.container(ETCD)["env"] = [{"name": "ETCDCTL_CACERT", "value": "/etc/kubernetes/pki/etcd/ca.crt"}]
    for config in (node.stored_kubelet, node.kubelet_config):
        config |= {"serverTLSBootstrap": True, "clusterDNS": ["169.254.20.10"]}
    node.found["sysctls"] = WATCHES


def dual_stack(node: HandBuiltNode, _folder: Path) -> None:
    node.cluster["networking"] |= {
        "podSubnet": "10.244.0.0/16,fd00:1::/56",
        "serviceSubnet": "10.96.0.0/12,fd00:2::/112",
    }


def kubeadm_writes_empty_values(node: HandBuiltNode, _folder: Path) -> None:
    """The kubelet and kube-proxy of kind and of other nodes in containers."""
    for config in (node.stored_kubelet, node.kubelet_config):
        config |= {"cgroupRoot": "/kubelet", "enforceNodeAllocatable": []}
    node.kube_proxy["config.conf"] = json.dumps({"conntrack": {"maxPerCore": 0, "tcpEstablishedTimeout": "0s"}})


KUBESPRAY = {
    "kube_control_plane_kube_proxy_config": {"mode": "ipvs"},
    "kube_control_plane_kubelet_config": {"clusterDNS": ["169.254.25.10"]},
    "etcd_election_ms": 5000,
}
KUBEONE = {
    "kube_kubelet_serving_certificates": True,
    "kube_control_plane_kubelet_config": {"clusterDNS": ["169.254.20.10"]},
    "kube_host_sysctls": WATCHES,
    PATCHES: patched(ETCD, {"name": "ETCDCTL_CACERT"}),
}
LAYOUTS = {
    "the guide": Layout(kept={"kube_pod_cidr": "10.244.0.0/16", "kube_vip": ADDRESSES["cp1"]}),
    "OIDC and bind addresses": Layout(
        (flags(API, OIDC), flags(SCHEDULER, {"bind-address": "::"})),
        {API_ARGS: OIDC, "kube_control_plane_scheduler_args": {"bind-address": "::"}},
    ),
    "kube-vip": Layout((endpoint(VIP), static_pods("kube-vip")), {"kube_vip": VIP}, ("kube-vip.yaml stays",), HA),
    "kubespray": Layout(kept=KUBESPRAY, is_kubespray=True),
    "kubespray with local proxies": Layout(
        (), {**KUBESPRAY, "kube_local_proxy_port": 6443}, ("nginx-proxy.yml", "change_endpoint"), HA, is_kubespray=True
    ),
    "KubeOne": Layout((endpoint(VIP), kubeone), KUBEONE, planes=HA),
    "KubeOne with an audit log": Layout(
        (endpoint(VIP), kubeone, flags(API, AUDIT), mount("/etc/kubernetes/audit")),
        {**KUBEONE, API_ARGS: AUDIT, "etcd_backup_pki_paths": [AUDIT["audit-policy-file"]]},
        planes=HA,
    ),
    "an endpoint without a dot": Layout((endpoint("cluster-endpoint"),), {"kube_vip": "cluster-endpoint"}, planes=HA),
    "a pod CIDR around the nodes": Layout((pod_subnet("10.0.0.0/16"),), {"kube_pod_cidr": "10.0.0.0/16"}),
    "a control plane's FQDN": Layout(
        (endpoint("cp1.example.net", "127.0.1.1"),), {"kube_vip": "cp1.example.net"}, ("change_endpoint",)
    ),
    "plain kubeadm init": Layout((pod_subnet(""),), {"kube_pod_cidr": "", "kube_cni": "none"}),
    "a GPU runtime": Layout(
        (config_toml(NVIDIA),),
        {"containerd_config": {"plugins": {RUNTIME: {"containerd": {"default_runtime_name": "nvidia"}}}}},
    ),
    "the defaults of containerd 1.7": Layout(
        (config_toml(OLD_DEFAULTS),),
        {"containerd_config": {"plugins": {RUNTIME: {"enable_unprivileged_ports": False}}}},
    ),
    "another data directory": Layout(
        (config_toml('root = "/data"\n'), containerd("/usr/bin/containerd", "--state=/run/data")),
        {"containerd_config": {"root": "/data"}},
        ("/usr/bin/containerd --state=/run/data",),
    ),
    "containerd's release archive": Layout(
        (containerd("/usr/local/bin/containerd", "--log-level=warn"),),
        printed=("/usr/bin/containerd --log-level=warn",),
    ),
    "a private image repository": Layout(
        (stored(imageRepository="registry.example.com/k8s"),),
        {"kube_image_repository": "registry.example.com/k8s", "containerd_sandbox_image": "registry.k8s.io/pause:3.8"},
    ),
    "a proxy, ECR and HAProxy pods": Layout(
        (endpoint(VIP), environment(API, PROXY), kubelet(*ECR), static_pods("haproxy", "keepalived")),
        {PATCHES: patched(API, PROXY), "kubelet_extra_args": ECR},
        ("haproxy.yaml stays", "keepalived.yaml stays"),
        HA,
    ),
    "etcd's metrics and encryption": Layout(
        (endpoint(VIP), flags(ETCD, METRICS), flags(API, ENCRYPTION), mount("/etc/kubernetes/enc")),
        {
            API_ARGS: ENCRYPTION,
            "kube_control_plane_etcd_args": METRICS,
            "etcd_backup_pki_paths": [*ENCRYPTION.values()],
        },
        planes=HA,
    ),
    "an alias of one control plane": Layout(
        (endpoint("k8scp", ADDRESSES["cp1"]),), {"kube_vip": "k8scp"}, ("change_endpoint",), HA
    ),
    "host bits": Layout((pod_subnet("10.244.1.0/16"),), {"kube_pod_cidr": "10.244.1.0/16"}),
    "dual-stack": Layout((dual_stack,), {"kube_service_cidr": "10.96.0.0/12,fd00:2::/112"}),
    "no kube-proxy": Layout((lambda node, _folder: node.kube_proxy.clear(),), {"kube_proxy": False}),
    "an external cloud provider": Layout(
        (kubelet("--cloud-provider=external"), flags(MANAGER, {"cloud-provider": "external"})),
        {
            "kubelet_extra_args": ["--cloud-provider=external"],
            "kube_control_plane_controller_manager_args": {"cloud-provider": "external"},
        },
    ),
    "an uppercase hostname": Layout(
        (lambda node, _folder: node.found.update(hostname=node.name.upper()),), {"kube_host_set_hostname": False}
    ),
    "nodes in containers": Layout(
        (kubeadm_writes_empty_values,),
        {
            "kube_control_plane_kubelet_config": {"cgroupRoot": "/kubelet", "enforceNodeAllocatable": []},
            "kube_control_plane_kube_proxy_config": {"conntrack": {"maxPerCore": 0, "tcpEstablishedTimeout": "0s"}},
        },
    ),
}


def surveyed(layout: Layout, folder: Path) -> plan.AdoptionRequest:
    names, surveys = (*layout.planes, "w1"), {}
    for name in names:
        kubespray = KubesprayNode(folder / name, name) if layout.is_kubespray else None
        node = kubespray.base if kubespray else HandBuiltNode(name)
        node.nodes = {other: {"ready": True, "address": ADDRESSES[other], "is_tainted": True} for other in names}
        for edit in layout.edits:
            edit(node, folder / name)
        surveys[name] = (kubespray or node).survey()
    return plan.AdoptionRequest(surveys)


def running_with(request: plan.AdoptionRequest, *, has_local_proxies: bool) -> World:
    """The same machines for preflight, with the derived inventory."""
    world, variables = World(), {"kube_vip": "", **request.cluster_variables}
    for name in [name for name in world.hosts if name not in request.nodes]:
        world.drop(name)
    world.cluster |= {name: value for name, value in variables.items() if name in CLUSTER or "local_proxy" in name}
    for name, survey in request.nodes.items():
        world.node_of(name, version=variables["kube_version"])
        world.hosts[name] |= plan.host_variables(request, name)
        world.kubernetes(name)["endpoint_addresses"] = survey.cluster.get("endpoint_addresses", [])
    server = "localhost:6443" if has_local_proxies else host_port(variables["kube_vip"], variables["kube_api_port"])
    world.kubernetes("w1")["kubelet_conf"]["server"] = f"https://{server}"
    world.answers(*filter(None, [variables["kube_vip"]]), *(ADDRESSES[name] for name in request.control_planes))
    return world


@pytest.mark.parametrize("name", LAYOUTS)
def test_the_layout_is_adopted_with_its_settings(name: str, tmp_path: Path) -> None:
    layout = LAYOUTS[name]
    request = surveyed(layout, tmp_path)
    assert plan.plan_adoption(request).refusals == []
    assert plan.plan_adoption(described(request)) == replace(plan.plan_adoption(request), missing=[])
    assert running_with(request, has_local_proxies=layout.is_kubespray).ask().fatal == ()
    for plane in layout.planes:
        variables = plan.derived_variables(request, plane)
        lost = [
            key for key, value in layout.kept.items() if key not in variables or not plan.covers(variables[key], value)
        ]
        assert lost == [], variables
    lines = [*report.difference_lines(request), *report.path_lines(request, ["hosts"])]
    text = "\n".join([json.dumps(plan.inventory_of(request, {})), *lines])
    assert [words for words in layout.printed if words not in text] == []


def test_an_endpoint_on_the_loopback_address_is_refused_with_advice_that_works(tmp_path: Path) -> None:
    (refusal,) = plan.plan_adoption(surveyed(Layout((endpoint("127.0.0.1"),), planes=HA), tmp_path)).refusals
    assert refusal.next_step.startswith(f"Set controlPlaneEndpoint to {ADDRESSES['cp1']}:6443")
    assert not plan.plan_adoption(surveyed(Layout((endpoint(ADDRESSES["cp1"]),), planes=HA), tmp_path)).refusals


@pytest.mark.parametrize("socket", ["unix:///run/cri-dockerd.sock", "unix:///var/run/crio/crio.sock"])
def test_another_runtime_is_refused_with_advice_that_keeps_the_cluster_up(socket: str, tmp_path: Path) -> None:
    request = surveyed(Layout((kubelet(f"--container-runtime-endpoint={socket}"),)), tmp_path)
    adoption = plan.plan_adoption(request)
    assert sorted(refusal.host for refusal in adoption.refusals) == ["cp1", "w1"]
    assert all(refusal.next_step.startswith("On one node at a time: drain it") for refusal in adoption.refusals)
    assert plan.operation_plan(request, adoption).members() == []
