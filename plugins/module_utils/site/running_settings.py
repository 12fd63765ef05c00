# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse a control plane's running and desired settings. Missing values are empty. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..common.unchecked import mapping
from ..host.kubeadm_files import SECRET_FIELDS, SECRET_FLAG

API, MANAGER, SCHEDULER = "kube-apiserver", "kube-controller-manager", "kube-scheduler"
# The part of a ClusterConfiguration that has the component's flags.
SECTIONS = {API: "apiServer", MANAGER: "controllerManager", SCHEDULER: "scheduler"}
Document = Mapping[str, Any]


@dataclass(frozen=True)
class DesiredSettings:
    """The inventory's settings: the documents that `kubeadm init` would get, and the settings outside them."""

    cluster: Document = field(default_factory=dict)
    kubelet: Document = field(default_factory=dict)
    kube_proxy: Document = field(default_factory=dict)
    # The address and port of this control plane's API server.
    endpoint: Document = field(default_factory=dict)
    # The endpoint that nodes join through, as host:port.
    join_endpoint: str = ""
    # The address of the load balancers.
    vip: str = ""
    external_etcd: bool = False
    # The provider and its transport.
    pod_network: tuple[str, str] = ("", "")
    # Cilium's separate pod CIDR.
    pod_pool: str = ""
    # Why the settings could not be derived.
    problem: str = ""


@dataclass(frozen=True)
class RunningSettings:
    # The flags of the static pods whose manifests could be read.
    flags: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    images: Mapping[str, str] = field(default_factory=dict)
    kubelet: Document = field(default_factory=dict)
    # The subject alternative names of the API server's certificate.
    certificate_names: frozenset[str] = frozenset()
    # kubeadm's ClusterConfiguration, from which control planes join and are upgraded.
    cluster: Document = field(default_factory=dict)
    kube_proxy: Document = field(default_factory=dict)
    # The running provider and its transport, empty for an unknown provider.
    pod_network: tuple[str, str] = ("", "")
    pod_pool: str = ""


@dataclass(frozen=True)
class ControlPlaneSettings:
    running: RunningSettings
    desired: DesiredSettings


def flags_of(words: Iterable[str] | None) -> dict[str, str]:
    """The flags of a command line, without their dashes. Secret flags lose their value."""
    pairs = (word.lstrip("-").partition("=") for word in words or () if word.startswith("-"))
    return {name: value for name, _equals, value in pairs}


def without_secrets(document: Document) -> dict[str, Any]:
    """A kubeadm document without values that may be secret."""
    cleared = {name: None if name in SECRET_FIELDS else value for name, value in document.items()}
    for section in SECTIONS.values():
        part = mapping(document.get(section))
        if isinstance(part.get("extraArgs"), (list, tuple)):
            cleared[section] = {**part, "extraArgs": [_without_secret(one) for one in part["extraArgs"]]}
    return cleared


def _without_secret(flag: Any) -> Any:
    return {**flag, "value": ""} if SECRET_FLAG.fullmatch(f"--{mapping(flag).get('name')}") else flag


def extra_args(cluster: Document, component: str) -> dict[str, str]:
    """The flags that a ClusterConfiguration adds to kubeadm's own."""
    raw = mapping(cluster.get(SECTIONS[component])).get("extraArgs") or []
    # Until v1beta3 they were a mapping.
    if isinstance(raw, Mapping):
        return {str(name): str(value) for name, value in raw.items()}
    return {str(one.get("name")): str(one.get("value")) for one in map(mapping, raw)}


def _pair(value: Any) -> tuple[str, str]:
    provider, transport = value or ("", "")
    return str(provider), str(transport)


def _running_network(stored: Document) -> tuple[str, str]:
    """The provider and its transport, spelled as in the inventory variables."""
    flannel, cilium, calico = (mapping(stored.get(name)) for name in ("flannel", "cilium", "calico"))
    backend = str(mapping(flannel.get("Backend")).get("Type") or "")
    if backend:
        return "flannel", backend
    if cilium:
        return "cilium", "native" if cilium.get("routing-mode") == "native" else "vxlan"
    if calico:
        return "calico", "bgp" if calico.get("calico_backend") == "bird" else "vxlan"
    return "", ""


def _running_pool(cilium: Document) -> str:
    return str(cilium.get("cluster-pool-ipv4-cidr") or "") if cilium.get("ipam") == "cluster-pool" else ""


def _parse_desired(raw: Document) -> DesiredSettings:
    documents = {str(mapping(one).get("kind")): mapping(one) for one in raw.get("documents") or ()}
    return DesiredSettings(
        cluster=documents.get("ClusterConfiguration", {}),
        kubelet=documents.get("KubeletConfiguration", {}),
        kube_proxy=documents.get("KubeProxyConfiguration", {}),
        endpoint=mapping(documents.get("InitConfiguration", {}).get("localAPIEndpoint")),
        join_endpoint=str(raw.get("join_endpoint") or ""),
        vip=str(raw.get("vip") or ""),
        external_etcd=raw.get("external_etcd") is True,
        pod_network=_pair(raw.get("pod_network")),
        pod_pool=str(raw.get("pod_pool") or ""),
        problem=str(raw.get("problem") or ""),
    )


def _parse_running(raw: Document) -> RunningSettings:
    pods, stored = mapping(raw.get("static_pods")), mapping(raw.get("stored"))
    return RunningSettings(
        flags={str(name): flags_of(pod["args"]) for name, pod in pods.items() if mapping(pod).get("args")},
        images={str(name): str(mapping(pod).get("image") or "") for name, pod in pods.items()},
        kubelet=mapping(raw.get("kubelet")),
        certificate_names=frozenset(map(str, raw.get("certificate_names") or ())),
        cluster=mapping(stored.get("cluster")),
        kube_proxy=mapping(stored.get("kube_proxy")),
        pod_network=_running_network(stored),
        pod_pool=_running_pool(mapping(stored.get("cilium"))),
    )


def parse_settings(node: Document) -> ControlPlaneSettings | None:
    """node: `node` of node_info. None if there are no desired settings, as on workers."""
    desired = mapping(node.get("desired"))
    return (
        ControlPlaneSettings(_parse_running(mapping(node.get("running"))), _parse_desired(desired)) if desired else None
    )
