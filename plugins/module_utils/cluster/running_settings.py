# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse a control plane's running and desired settings. Missing values are empty. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..common.findings import Finding
from ..common.flag_values import by_name
from ..common.unchecked import items, mapping, number, rows
from ..host.manifest import parse_flags
from .setting_documents import API, SECTIONS, Document

ETCD = "etcd"


@dataclass(frozen=True)
class FlagFinding(Finding):
    """A finding about the inventory's control plane settings that also names the flag, if a single one causes it."""

    component: str = ""
    flag: str = ""


@dataclass(frozen=True)
class DesiredSettings:
    """The inventory's settings: the documents that `kubeadm init` would get, and the settings outside them."""

    cluster: Document = field(default_factory=dict)
    kubelet: Document = field(default_factory=dict)
    kube_proxy: Document = field(default_factory=dict)
    # The address and port of this control plane's API server.
    endpoint: Document = field(default_factory=dict)
    # kube_control_plane_endpoint. Nodes join through it, unless they have proxies.
    join_endpoint: str = ""
    # HOST:PORT of the proxy on each node, or "".
    local_endpoint: str = ""
    # The address of the load balancers.
    vip: str = ""
    external_etcd: bool = False
    # The provider and its transport.
    pod_network: tuple[str, str] = ("", "")
    # Cilium's separate pod CIDR.
    pod_pool: str = ""
    # flannel's VXLAN port, empty for the default.
    flannel_port: str = ""
    # Why the settings could not be derived.
    problem: str = ""
    problems: tuple[FlagFinding, ...] = ()


@dataclass(frozen=True)
class RunningSettings:
    # The flags of the static pods whose manifests could be read.
    flags: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    images: Mapping[str, str] = field(default_factory=dict)
    kubelet: Document = field(default_factory=dict)
    # Whether enable_encryption has started on this control plane, and has not finished.
    enabling_encryption: bool = False
    # The subject alternative names of the API server's certificate.
    certificate_names: frozenset[str] = frozenset()
    # kubeadm's ClusterConfiguration, from which control planes join and are upgraded.
    cluster: Document = field(default_factory=dict)
    kube_proxy: Document = field(default_factory=dict)
    # The URL at which kube-proxy reaches the API.
    kube_proxy_server: str = ""
    # The running provider and its transport, empty for an unknown provider.
    pod_network: tuple[str, str] = ("", "")
    pod_pool: str = ""
    flannel_port: str = ""
    flannel_image: str = ""
    # How each file of the components differs from the inventory, by path.
    file_changes: Mapping[str, str] = field(default_factory=dict)
    # Host paths of the inventory's volumes that do not exist.
    missing_paths: tuple[str, ...] = ()
    # Those that exist, and that a joining control plane gets a copy of.
    copied_paths: tuple[str, ...] = ()
    # The manifests of other static pods than kubeadm's.
    other_pods: tuple[str, ...] = ()
    # The size in bytes of the largest etcd database, 0 if unknown.
    etcd_size: int = 0


@dataclass(frozen=True)
class ControlPlaneSettings:
    running: RunningSettings
    desired: DesiredSettings


def extra_args(cluster: Document, component: str) -> dict[str, str]:
    """The flags that a ClusterConfiguration adds to kubeadm's own."""
    section = mapping(cluster.get(ETCD)).get("local") if component == ETCD else cluster.get(SECTIONS[component])
    raw = mapping(section).get("extraArgs") or []
    # Until v1beta3 they were a mapping.
    if isinstance(raw, Mapping):
        return {str(name): str(value) for name, value in raw.items()}
    return by_name([(str(one.get("name")), str(one.get("value"))) for one in map(mapping, raw)])


def has_volume(cluster: Document, name: str) -> bool:
    """Whether a ClusterConfiguration gives the API server this volume."""
    return any(volume.get("name") == name for volume in rows(mapping(cluster.get(SECTIONS[API])).get("extraVolumes")))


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


def _running_port(flannel: Document) -> str:
    """flannel ignores the case of keys, which matters if the port was added by hand."""
    backend = {str(key).lower(): value for key, value in mapping(flannel.get("Backend")).items()}
    return str(backend.get("port") or "")


def _parse_desired(raw: Document) -> DesiredSettings:
    documents = {str(mapping(one).get("kind")): mapping(one) for one in raw.get("documents") or ()}
    return DesiredSettings(
        cluster=documents.get("ClusterConfiguration", {}),
        kubelet=documents.get("KubeletConfiguration", {}),
        kube_proxy=documents.get("KubeProxyConfiguration", {}),
        endpoint=mapping(documents.get("InitConfiguration", {}).get("localAPIEndpoint")),
        join_endpoint=str(raw.get("join_endpoint") or ""),
        local_endpoint=str(raw.get("local_endpoint") or ""),
        vip=str(raw.get("vip") or ""),
        external_etcd=raw.get("external_etcd") is True,
        pod_network=_pair(raw.get("pod_network")),
        pod_pool=str(raw.get("pod_pool") or ""),
        flannel_port=str(raw.get("flannel_port") or ""),
        problem=str(raw.get("problem") or ""),
        problems=tuple(FlagFinding(**one) for one in rows(raw.get("problems"))),
    )


def _parse_running(node: Document) -> RunningSettings:
    raw, files = mapping(node.get("running")), mapping(node.get("component_files"))
    members = rows(mapping(mapping(node.get("etcd")).get("etcd")).get("members"))
    pods, stored = mapping(raw.get("static_pods")), mapping(raw.get("stored"))
    return RunningSettings(
        flags={str(name): flags_of(pod["args"]) for name, pod in pods.items() if mapping(pod).get("args")},
        images={str(name): str(mapping(pod).get("image") or "") for name, pod in pods.items()},
        kubelet=mapping(raw.get("kubelet")),
        enabling_encryption=raw.get("enabling_encryption") is True,
        certificate_names=frozenset(map(str, raw.get("certificate_names") or ())),
        cluster=mapping(stored.get("cluster")),
        kube_proxy=mapping(stored.get("kube_proxy")),
        kube_proxy_server=str(stored.get("kube_proxy_server") or ""),
        pod_network=_running_network(stored),
        pod_pool=_running_pool(mapping(stored.get("cilium"))),
        flannel_port=_running_port(mapping(stored.get("flannel"))),
        flannel_image=str(stored.get("flannel_image") or ""),
        file_changes=mapping(files.get("changes")),
        missing_paths=tuple(items(files.get("missing"))),
        copied_paths=tuple(items(files.get("copied"))),
        other_pods=tuple(items(files.get("other_pods"))),
        etcd_size=max((number(member.get("db_size")) or 0 for member in members), default=0),
    )


def parse_settings(node: Document) -> ControlPlaneSettings | None:
    """node: `node` of node_info. None if there are no desired settings, as on workers."""
    desired = mapping(node.get("desired"))
    return ControlPlaneSettings(_parse_running(node), _parse_desired(desired)) if desired else None


def flags_of(words: Iterable[str] | None) -> dict[str, str]:
    """The flags of a command line, without their dashes. Secret flags lose their value."""
    return by_name([(flag.name, flag.value) for flag in parse_flags(list(words or ()))])
