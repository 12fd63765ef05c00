# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the result of node_info. Missing values become None, "" or empty."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlsplit

from ..common import unchecked as read
from ..common.addresses import Network, is_address
from ..common.node_result import as_kubernetes, as_node, kubernetes_of
from ..common.version import Version, image_version, known_version
from ..etcd.cluster_status import EtcdStatus, is_stopped, parse_etcd_status
from ..firewall.rules import Chain, parse_chains
from ..host.second_manifests import SecondManifest, parse_second_manifests
from ..host.software_origin import UNKNOWN, SoftwareOrigin, parse_origin
from ..host.stopped_pods import StoppedPods
from ..load_balancer.endpoint_change import EndpointChange, latest_change
from .running_settings import ControlPlaneSettings, parse_settings
from .systems import BaseRelease, base_release

# HTTP statuses of /readyz without credentials. A server that forbids anonymous access returns 401 or 403.
READY_STATUS = (200, 401, 403)


@dataclass(frozen=True)
class InterfaceAddress:
    interface: str
    address: str
    prefix: int
    # 0 if unknown.
    mtu: int = 0
    # An IPv6 privacy address.
    temporary: bool = False

    @property
    def network(self) -> Network:
        return ipaddress.ip_network(f"{self.address}/{self.prefix}", strict=False)


@dataclass(frozen=True)
class ListeningPort:
    port: int
    address: str
    # "" if unknown.
    process: str


@dataclass(frozen=True)
class FileSystem:
    mount: str
    total_bytes: int
    free_bytes: int
    writable: bool
    # Both are 0 on a file system without a limit on inodes.
    inodes_total: int = 0
    inodes_free: int = 0

    @property
    def used_percent(self) -> float:
        """Disk usage as the kubelet computes it."""
        return 100.0 * (1 - self.free_bytes / self.total_bytes) if self.total_bytes else 0.0


@dataclass(frozen=True)
class ApiProbe:
    """The response of one API address to one host."""

    host: str
    port: int
    status: int | None
    # Why there was no answer.
    error: str = ""
    # The API server's version. Only a host that is not a node asks for it.
    version: str = ""

    @property
    def ready(self) -> bool:
        return self.status in READY_STATUS


@dataclass(frozen=True)
class VrrpPeer:
    """A sender of VRRP advertisements in the network segment."""

    source: str
    vrid: int
    vips: tuple[str, ...]


@dataclass(frozen=True)
class KubernetesFacts:
    """Traces of a cluster on the host."""

    kubelet_version: str = ""
    kubeadm_version: str = ""
    containerd_version: str = ""
    runc_version: str = ""
    ca_pem: str = ""
    etcd_ca_pem: str = ""
    front_proxy_ca_pem: str = ""
    kubelet_server: str = ""
    kubelet_ca_pem: str = ""
    has_kubelet_conf: bool = False
    node_name: str = ""
    # The kubelet's --node-ip, and whether it comes from kubelet_extra_args instead of the join.
    node_ip: str = ""
    node_ip_overridden: bool = False
    # Manual changes to the files of the kubelet's service.
    kubelet_edits: tuple[Mapping[str, Any], ...] = ()
    admin_conf: bool = False
    bootstrap_conf: bool = False
    # Images of the static pods by component.
    manifests: Mapping[str, str] = field(default_factory=dict)
    second_manifests: tuple[SecondManifest, ...] = ()
    # Static pods with an HTTP proxy in their environment.
    proxied_pods: tuple[str, ...] = ()
    # The defect of each damaged file. See host/damaged_files.py.
    damaged: Mapping[str, str] = field(default_factory=dict)
    # The fingerprints of the keys in each intact file that the control planes share.
    key_marks: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    # The kubeadm action that was started here and has not finished, "" if there is none.
    marker: str = ""
    stopped_pods: StoppedPods = field(default_factory=StoppedPods)
    # Whether an operation of an earlier run is still running on the host.
    busy: bool = False
    etcd_data: str = "absent"
    # While an external etcd member's first start is incomplete, its initial cluster state: "new" or "existing".
    etcd_initial: str = ""
    etcd_servers: tuple[str, ...] = ()
    probes: tuple[ApiProbe, ...] = ()
    # What a control plane resolves the endpoint's name to.
    endpoint_addresses: tuple[str, ...] = ()
    # The record of an unfinished change_endpoint.
    endpoint_change: Mapping[str, Any] = field(default_factory=dict)

    @property
    def api_image(self) -> str:
        return self.manifests.get("kube-apiserver", "")

    @property
    def runs_api(self) -> bool:
        return "kube-apiserver" in self.manifests

    def version_of(self, component: str) -> Version | None:
        """The installed version of containerd, runc or a static pod."""
        binaries = {"containerd": self.containerd_version, "runc": self.runc_version}
        if component in binaries:
            return known_version(binaries[component])
        return image_version(self.manifests.get(component, ""))


@dataclass(frozen=True)
class KernelFacts:
    release: str = ""
    # Whether kubeadm can read its configuration, and the required options that are not set there.
    has_config: bool | None = None
    missing_options: tuple[str, ...] = ()
    # Distribution packages with modules that it lacks. The kube_host role installs them.
    missing_packages: tuple[str, ...] = ()

    @property
    def version(self) -> tuple[int, ...]:
        """The major and minor version. Empty if unknown."""
        return tuple(map(int, re.findall(r"[0-9]+", self.release)[:2]))


@dataclass(frozen=True)
class PacketFilterFacts:
    exists: bool = False
    # See firewall/packet_filter.py.
    config: str = ""
    is_loaded: bool = False
    is_enabled: bool = False


def parse_packet_filter(raw: Any) -> PacketFilterFacts:
    found = read.mapping(raw)
    return PacketFilterFacts(
        bool(found), read.text(found.get("config")), bool(found.get("loaded")), bool(found.get("enabled"))
    )


@dataclass(frozen=True)
class NodeInfo:
    """The facts of one host. None, "" and empty mean unknown."""

    name: str
    hostname: str = ""
    machine_id: str = ""
    product_uuid: str = ""
    boot_id: str = ""
    os_id: str = ""
    os_family: str = ""
    os_version: str = ""
    os_base: BaseRelease = field(default_factory=BaseRelease)
    arch: str = ""
    is_32_bit: bool = False
    cpu_count: int | None = None
    # The x86-64 microarchitecture level.
    cpu_level: int | None = None
    memory_mib: int | None = None
    swap: tuple[str, ...] = ()
    cgroup: str = ""
    cgroup_controllers: tuple[str, ...] = ()
    # Of those that kubeadm needs.
    missing_commands: tuple[str, ...] = ()
    init: str = ""
    # See cluster/delivered.py.
    delivered: Mapping[str, Any] = field(default_factory=dict)
    epoch: float | None = None
    synchronized: bool | None = None
    disks: Mapping[str, FileSystem] = field(default_factory=dict)
    addresses: tuple[InterfaceAddress, ...] = ()
    default_route: bool | None = None
    # Whether an IPv6 default route exists, and its interface if it comes from router advertisements.
    ipv6_route: bool | None = None
    advertised_route: str = ""
    macs: frozenset[str] = frozenset()
    listening: tuple[ListeningPort, ...] = ()
    packages: Mapping[str, str] = field(default_factory=dict)
    origin: SoftwareOrigin = UNKNOWN
    features: Mapping[str, bool] = field(default_factory=dict)
    kernel: KernelFacts = KernelFacts()
    arp_address: str = ""
    arp_mac: str = ""
    vrrp: tuple[VrrpPeer, ...] = ()
    # The inputs digest of each receipt that still matches the host.
    receipts: Mapping[str, str] = field(default_factory=dict)
    etcd: EtcdStatus | None = None
    etcd_stopped: bool = False
    # The latency of the disk that etcd will use. It is measured only on a fresh machine.
    etcd_sync_ms: float | None = None
    kubernetes: KubernetesFacts = KubernetesFacts()
    settings: ControlPlaneSettings | None = None
    # Firewall chains that may block ports, and the address that Ansible connects from.
    firewall: tuple[Chain, ...] = ()
    controller: str = ""
    packet_filter: PacketFilterFacts = PacketFilterFacts()

    def interface_with(self, address: str) -> InterfaceAddress | None:
        return next((entry for entry in self.addresses if entry.address == address), None)


def endpoint_change(nodes: Iterable[NodeInfo]) -> EndpointChange | None:
    """The change of the API endpoint that these hosts have recorded, if any."""
    return latest_change(node.kubernetes.endpoint_change for node in nodes)


def _present(values: Mapping[str, Any]) -> dict[str, str]:
    return {str(name): read.text(value) for name, value in values.items() if value is not None}


def endpoint_of(url: str) -> tuple[str, int]:
    parts = urlsplit(url)
    return parts.hostname or "", parts.port or 443


def _probes(api: Mapping[str, Any]) -> tuple[ApiProbe, ...]:
    answers = {str(url): read.mapping(answer) for url, answer in sorted(api.items())}
    return tuple(
        ApiProbe(
            *endpoint_of(url),
            read.number(answer.get("status")),
            read.text(answer.get("error")),
            read.text(answer.get("version")),
        )
        for url, answer in answers.items()
    )


def _addresses(rows: Any) -> tuple[InterfaceAddress, ...]:
    return tuple(
        InterfaceAddress(
            read.text(row.get("interface")),
            read.text(row["address"]),
            read.number(row.get("prefix")) or 0,
            read.number(row.get("mtu")) or 0,
            bool(row.get("temporary")),
        )
        for row in read.rows(rows)
        if is_address(read.text(row.get("address")))
    )


def parse_disks(values: Mapping[str, Any]) -> dict[str, FileSystem]:
    return {
        str(path): FileSystem(
            read.text(entry.get("mount")),
            read.number(entry.get("total_bytes")) or 0,
            read.number(entry.get("free_bytes")) or 0,
            entry.get("writable") is not False,
            read.number(entry.get("inodes_total")) or 0,
            read.number(entry.get("inodes_free")) or 0,
        )
        for path, entry in values.items()
        if isinstance(entry, Mapping)
    }


def _listening(rows: Any) -> tuple[ListeningPort, ...]:
    return tuple(
        ListeningPort(read.number(row.get("port")) or 0, read.text(row.get("address")), read.text(row.get("process")))
        for row in read.rows(rows)
    )


def _vrrp(rows: Any) -> tuple[VrrpPeer, ...]:
    return tuple(
        VrrpPeer(
            read.text(row.get("source")),
            read.number(row.get("vrid")) or 0,
            tuple(map(read.text, read.items(row.get("vip")))),
        )
        for row in read.rows(rows)
    )


def parse_kubernetes(kubernetes: Mapping[str, Any]) -> KubernetesFacts:
    raw = as_kubernetes(kubernetes)
    kubelet_conf, marker = raw.get("kubelet_conf"), raw.get("marker")
    return KubernetesFacts(
        kubelet_version=read.text(raw.get("kubelet_version")),
        kubeadm_version=read.text(raw.get("kubeadm_version")),
        containerd_version=read.text(raw.get("containerd_version")),
        runc_version=read.text(raw.get("runc_version")),
        ca_pem=read.text(raw.get("ca_pem")),
        etcd_ca_pem=read.text(raw.get("etcd_ca_pem")),
        front_proxy_ca_pem=read.text(raw.get("front_proxy_ca_pem")),
        kubelet_server=read.text(read.mapping(kubelet_conf).get("server")),
        kubelet_ca_pem=read.text(read.mapping(kubelet_conf).get("ca_pem")),
        has_kubelet_conf=bool(kubelet_conf),
        node_name=read.text(raw.get("node_name")),
        node_ip=read.text(raw.get("node_ip")),
        node_ip_overridden=bool(raw.get("node_ip_overridden")),
        kubelet_edits=tuple(read.rows(raw.get("kubelet_edits"))),
        admin_conf=bool(raw.get("admin_conf")),
        bootstrap_conf=bool(raw.get("bootstrap_conf")),
        manifests={str(name): read.text(image) for name, image in read.mapping(raw.get("manifests")).items()},
        second_manifests=parse_second_manifests(raw),
        proxied_pods=tuple(map(read.text, read.items(raw.get("proxied_pods")))),
        damaged=_present(read.mapping(raw.get("damaged"))),
        key_marks={str(path): tuple(read.items(marks)) for path, marks in read.mapping(raw.get("key_marks")).items()},
        # An unreadable marker still marks an unfinished operation.
        marker=(read.text(read.mapping(marker).get("action")) or "unknown") if marker else "",
        stopped_pods=StoppedPods.of(raw),
        busy=bool(raw.get("busy")),
        etcd_data=read.text(raw.get("etcd_data")) or "absent",
        etcd_initial=read.text(raw.get("etcd_initial")),
        etcd_servers=tuple(map(read.text, read.items(raw.get("etcd_servers")))),
        endpoint_addresses=tuple(map(read.text, read.items(raw.get("endpoint_addresses")))),
        probes=_probes(read.mapping(raw.get("api"))),
        endpoint_change=read.mapping(raw.get("endpoint_change")),
    )


def _texts(values: Any) -> tuple[str, ...]:
    return tuple(map(read.text, read.items(values)))


def _kernel(release: Any, raw: Mapping[str, Any]) -> KernelFacts:
    return KernelFacts(
        read.text(release),
        read.flag(raw.get("has_config")),
        _texts(raw.get("missing_options")),
        _texts(raw.get("missing_packages")),
    )


def parse_node_info(name: str, node: Mapping[str, Any]) -> NodeInfo:
    raw = as_node(node)
    system, clock, arp = read.mapping(raw.get("os")), read.mapping(raw.get("time")), read.mapping(raw.get("arp"))
    return NodeInfo(
        name=name,
        hostname=read.text(raw.get("hostname")),
        machine_id=read.text(raw.get("machine_id")),
        product_uuid=read.text(raw.get("product_uuid")).lower(),
        boot_id=read.text(raw.get("boot_id")),
        os_id=read.text(system.get("id")).lower(),
        os_family=read.text(system.get("family")),
        os_version=read.text(system.get("version")),
        os_base=base_release(system),
        arch=read.text(system.get("arch")),
        is_32_bit=system.get("bits") == 32,
        cpu_level=read.number(raw.get("cpu_level")),
        cpu_count=read.number(raw.get("cpu_count")) or None,
        memory_mib=read.number(raw.get("memory_mib")) or None,
        swap=tuple(read.text(device) for device in read.items(raw.get("swap"))),
        cgroup=read.text(raw.get("cgroup")),
        cgroup_controllers=_texts(raw.get("cgroup_controllers")),
        missing_commands=_texts(raw.get("missing_commands")),
        kernel=_kernel(system.get("kernel"), read.mapping(raw.get("kernel"))),
        init=read.text(raw.get("init")),
        delivered=read.mapping(raw.get("delivered")),
        epoch=float(clock["epoch"]) if isinstance(clock.get("epoch"), (int, float)) else None,
        synchronized=read.flag(clock.get("synchronized")),
        disks=parse_disks(read.mapping(raw.get("disks"))),
        addresses=_addresses(raw.get("addresses")),
        default_route=bool(raw.get("default_route")) if raw.get("addresses") else None,
        ipv6_route=bool(raw.get("ipv6_route")) if raw.get("addresses") else None,
        advertised_route=read.text(read.mapping(raw.get("ipv6_route")).get("advertised")),
        macs=frozenset(read.text(mac).lower() for mac in read.mapping(raw.get("macs")).values() if mac),
        listening=_listening(raw.get("listening")),
        packages=_present(read.mapping(raw.get("packages"))),
        origin=parse_origin(raw.get("origin"), raw.get("units")),
        features={
            str(key): value
            for key, value in read.mapping(read.mapping(raw.get("kernel")).get("features")).items()
            if isinstance(value, bool)
        },
        arp_address=read.text(arp.get("address")) if arp.get("answered") else "",
        arp_mac=read.text(arp.get("mac")).lower() if arp.get("answered") else "",
        vrrp=_vrrp(raw.get("vrrp")),
        receipts={
            str(name): read.text(read.mapping(known).get("inputs"))
            for name, known in read.mapping(raw.get("receipts")).items()
        },
        etcd=parse_etcd_status(raw.get("etcd")),
        etcd_stopped=is_stopped(raw.get("units")),
        etcd_sync_ms=raw.get("etcd_sync_ms"),
        kubernetes=parse_kubernetes(kubernetes_of(raw)),
        settings=parse_settings(raw),
        firewall=parse_chains(read.rows(read.mapping(raw.get("firewall")).get("chains"))),
        controller=read.text(read.mapping(raw.get("firewall")).get("client")),
        packet_filter=parse_packet_filter(raw.get("packet_filter")),
    )
