# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The keys of node_info's `node`, for the module and its readers. The module's RETURN describes the values.

A reader gets an empty result from a host that has not responded, so no key is required.
"""

from __future__ import annotations

from typing import Any, TypedDict, cast

from .unchecked import mapping


class KubernetesResult(TypedDict, total=False):
    kubelet_version: str | None
    kubeadm_version: str | None
    containerd_version: str | None
    runc_version: str | None
    ca_pem: str | None
    etcd_ca_pem: str | None
    front_proxy_ca_pem: str | None
    kubelet_conf: dict[str, str | None] | None
    node_name: str | None
    node_ip: str | None
    node_ip_overridden: bool
    kubelet: dict[str, Any]
    kubelet_edits: list[dict[str, Any]]
    admin_conf: bool
    bootstrap_conf: bool
    manifests: dict[str, str | None]
    second_manifests: list[dict[str, Any]]
    proxied_pods: list[str]
    stopped_pods: dict[str, Any]
    pods_dir: str
    damaged: dict[str, str]
    key_marks: dict[str, list[str]]
    marker: dict[str, Any] | None
    endpoint_change: dict[str, Any] | None
    ca_rotation: dict[str, Any] | None
    unfinished: dict[str, str]
    busy: bool
    etcd_servers: list[str]
    etcd_data: str
    etcd_initial: str
    etcd_start: dict[str, Any] | None
    api: dict[str, dict[str, Any]]
    endpoint_addresses: list[str]


class NodeResult(TypedDict, total=False):
    hostname: str
    machine_id: str | None
    product_uuid: str | None
    boot_id: str | None
    container: str | None
    init: str | None
    python: str
    os: dict[str, Any]
    kernel: dict[str, Any]
    cgroup: str
    cgroup_controllers: list[str] | None
    cpu_count: int
    cpu_level: int | None
    memory_mib: int
    swap: list[str]
    time: dict[str, Any]
    disks: dict[str, dict[str, Any]]
    missing_commands: list[str]
    packages: dict[str, str | None]
    delivered: dict[str, Any]
    origin: dict[str, Any]
    units: dict[str, dict[str, Any]]
    addresses: list[dict[str, Any]]
    macs: dict[str, str]
    default_route: dict[str, Any] | None
    ipv6_route: dict[str, Any] | None
    listening: list[dict[str, Any]]
    arp: dict[str, Any] | None
    vrrp: list[dict[str, Any]]
    firewall: dict[str, Any] | None
    packet_filter: dict[str, Any] | None
    kubernetes: KubernetesResult
    # What etcd_info would return on this host: `etcd`, or an error.
    etcd: dict[str, Any] | None
    etcd_sync_ms: float | None
    receipts: dict[str, Any]
    backups: dict[str, Any] | None
    component_files: dict[str, Any] | None
    running: dict[str, Any] | None
    upgrade: dict[str, Any] | None
    health: dict[str, Any] | None
    # The action plugin adds these on the controller.
    release_arch: str
    installed_packages: list[str]
    keepalived_subsecond_checks: bool
    desired: dict[str, Any]


def as_node(node: Any) -> NodeResult:
    """A registered `node` with its type. Empty if there is none."""
    return cast("NodeResult", mapping(node))


def as_kubernetes(kubernetes: Any) -> KubernetesResult:
    """A registered `node.kubernetes` with its type. Empty if there is none."""
    return cast("KubernetesResult", mapping(kubernetes))


def kubernetes_of(node: Any) -> KubernetesResult:
    return as_kubernetes(as_node(node).get("kubernetes"))
