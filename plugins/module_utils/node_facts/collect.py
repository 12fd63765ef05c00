# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the facts of a host, for node_info and its two smaller variants.

Ansible sends a module with every file that it can import, whether or not the call needs it. So this file imports only
what all calls read, and each module passes in the readers for its other options.
"""

from __future__ import annotations

import platform
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from ..cluster import backup_encryption
from ..common.node_result import NodeResult
from ..common.paths import CONTAINERD_ROOT, PACKAGE_RECORD
from ..common.units import EVICTION_GUARD
from ..firewall import detect as firewall
from ..host import facts, network_probes
from ..host import network as host_net
from ..host.delivered import read_delivered
from ..host.host import Host
from ..host.kernel import read_kernel
from ..host.kubelet_files import read_kubelet_service
from ..host.kubernetes import read_kubernetes
from ..host.lock import still_busy
from ..host.systemd import read_units
from ..reset.origin import read_haproxy, read_origin
from . import host_queries

Facts = dict[str, Any]
UNITS = ("containerd", "kubelet", "haproxy", "keepalived", "etcd", EVICTION_GUARD)


@dataclass(frozen=True)
class OptionalReaders:
    """None for the options that a module does not have."""

    receipts: Callable[[Host], Facts] | None = None
    settings: Callable[[Host, network_probes.BackgroundProbes], Callable[[Facts], Facts | None]] | None = None
    component_files: Callable[[Host, dict[str, Any]], Facts | None] | None = None
    upgrade: Callable[[Host, NodeResult], Facts] | None = None
    health: Callable[[Host, NodeResult], Facts] | None = None
    certificates: Callable[[Host, dict[str, Any]], list[Facts]] | None = None


def package_facts(host: Host, names: list[str]) -> dict[str, str | None]:
    if not host.exists(PACKAGE_RECORD):
        return facts.read_packages(host, names)
    from ..host.package_transactions import read_finished_packages  # noqa: PLC0415 - few hosts have a record

    return read_finished_packages(host, names)


def collect(host: Host, params: dict[str, Any], readers: OptionalReaders) -> NodeResult:
    """Slow queries run in the background while the files are read."""
    busy = still_busy(params["settle_seconds"])
    network = host_net.read_network(host)
    background = network_probes.BackgroundProbes()
    api_urls = host_queries.with_own_servers(params["api_urls"], host, read_haproxy(host))
    host_queries.query_servers(background, {**params, "api_urls": api_urls})
    host_queries.query_endpoint(background, host)
    running = readers.settings(host, background) if readers.settings and params["desired"] else None
    valid_receipts = readers.receipts(host) if readers.receipts and params["receipts"] else {}
    if params.get("settled") not in valid_receipts:
        host_queries.query_network(background, params, network)
    units = read_units(host, [*UNITS, *firewall.UNITS, "systemd-resolved"])
    moved = {CONTAINERD_ROOT: params["containerd_root"]} if params["containerd_root"].startswith("/") else {}
    node: NodeResult = {
        **facts.read_identity(host),
        **facts.read_hardware(host),
        **facts.read_prerequisites(host),
        **network,
        "python": platform.python_version(),
        "delivered": read_delivered(
            host, params["resolv_confs"], resolved=units["systemd-resolved.service"].is_running
        ),
        "os": facts.read_os(host),
        "disks": {path: facts.read_disk(host, moved.get(path, path)) for path in params["disk_paths"]},
        "listening": host_net.read_listening(host, params["watch_ports"]),
        "packages": package_facts(host, params["packages"]),
        "kernel": read_kernel(host, params["kernel_modules"]),
        "units": {name: units[f"{name}.service"].info() for name in UNITS},
        "kubernetes": read_kubernetes(host) | read_kubelet_service(host),
        "receipts": valid_receipts,
        "origin": read_origin(host, units["keepalived.service"].main_pid),
        "component_files": readers.component_files(host, params) if readers.component_files else None,
        "backups": backup_encryption.configured(host.read_text(backup_encryption.CONFIG_PATH)),
        "firewall": firewall.read_firewall(host, units),
        "packet_filter": firewall.read_packet_filter(host, units),
    }
    node["upgrade"] = readers.upgrade(host, node) if readers.upgrade and params["upgrade"] else None
    node["health"] = readers.health(host, node) if readers.health and params["health"] else None
    # This starts last. While this thread is busy, waiting for the interpreter would count as the disk's latency.
    if params.get("etcd_disk"):
        host_queries.query_etcd_disk(background, host)
    answers = background.results()
    node["kubernetes"]["api"] = {url: answers[f"api {url}"] for url in api_urls}
    node["kubernetes"]["endpoint_addresses"] = answers.get("endpoint", [])
    node["kubernetes"]["busy"] = busy
    node["etcd_sync_ms"] = answers.get("disk")
    node["etcd"] = answers.get("etcd")
    node["arp"] = answers.get("arp")
    node["vrrp"] = answers.get("vrrp", [])
    node["running"] = running(answers) if running else None
    return node


def read_node(params: dict[str, Any], readers: OptionalReaders) -> dict[str, Any]:
    """The module's result. The action plugin parses the certificates."""
    host_queries.check_options(params)
    host = Host()
    result: dict[str, Any] = {"changed": False, "node": collect(host, params, readers)}
    if readers.certificates and params["certificates"]:
        result["certificates"] = readers.certificates(host, params["certificates"])
    return result
