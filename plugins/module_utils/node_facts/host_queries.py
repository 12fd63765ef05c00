# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The queries that node_info runs in the background: to API servers, etcd, its disk and the network segment."""

from __future__ import annotations

import ipaddress
import os
from functools import partial
from typing import Any

from ..common.addresses import is_address
from ..common.node_result import NodeResult
from ..common.paths import ADMIN_CONF, KUBELET_CONF, MARKER
from ..common.urls import host_port, is_base_url, split_endpoint, with_port
from ..errors import InputError
from ..host import network as host_net
from ..host import network_probes as host_probe
from ..host.host import Host
from ..host.kubernetes import yaml_scalar
from ..load_balancer import local_proxy

# A node or an external etcd member has one of these files.
IN_SERVICE = (KUBELET_CONF, "/etc/etcd/etcd.env")
ETCD_DATA = "/var/lib/etcd"
DISK_TIMEOUT = 3.0


def check_options(params: dict[str, Any]) -> None:
    for path in params["disk_paths"]:
        if not path.startswith("/") or ".." in path.split("/") or "\0" in path:
            raise InputError("`disk_paths` has a relative path", found=repr(path[:80]), next_step="Make it absolute")
    if params["arp_probe"]:
        try:
            ipaddress.ip_address(params["arp_probe"]["address"])
        except ValueError as exc:
            raise InputError("`arp_probe` has no IP address", found=str(exc)[:120], next_step="Correct it") from exc


def query_api(url: str, *, rejoins: bool = False) -> dict[str, Any]:
    """A host that may be about to join also asks for the version, because the run may not read that control plane."""
    response = host_probe.probe_api(url)
    # An unfinished join has written kubelet.conf already.
    if response["status"] and (rejoins or os.path.exists(MARKER) or not any(map(os.path.exists, IN_SERVICE))):
        response["version"] = host_probe.probe_version(url)
    return response


def with_own_servers(urls: list[str], host: Host, haproxy: dict[str, Any] | None) -> list[str]:
    """Add the servers that this host uses, which the inventory may no longer list. haproxy: from read_haproxy."""
    if not urls:
        return []
    kubelet = yaml_scalar(host.read_text(KUBELET_CONF) or "", "server") or ""
    own = [with_port(kubelet.removeprefix("https://").rstrip("/"), 443)]
    if haproxy:
        own += [host_port(local_proxy.ADDRESS, haproxy["local_port"])] if haproxy["local_port"] else []
        own += haproxy["backends"].values()
    return list(dict.fromkeys([*urls, *filter(is_base_url, (f"https://{server}" for server in own))]))


def query_servers(background: host_probe.BackgroundProbes, params: dict[str, Any]) -> None:
    for url in params["api_urls"]:
        no_response = {"status": None, "error": "no response in time", "latency_ms": None}
        ask = partial(query_api, url, rejoins=bool(params.get("replaced")))
        background.start(f"api {url}", ask, no_response, 4 * host_probe.API_TIMEOUT)
    if params["etcd"] and all(map(os.path.exists, host_probe.ETCD_FILES)):
        from .local_etcd import probe_etcd  # noqa: PLC0415 - most hosts have no etcd, and would compile its client

        no_response = {"msg": "the etcd on this host did not respond in time"}
        query = partial(probe_etcd, *host_probe.ETCD_FILES)
        background.start("etcd", query, no_response, 3 * host_probe.ETCD_TIMEOUT)


def endpoint_name(host: Host) -> str:
    """The DNS name in a control plane's admin.conf, or ""."""
    name = split_endpoint((yaml_scalar(host.read_text(ADMIN_CONF) or "", "server") or "").removeprefix("https://"))[0]
    return "" if is_address(name) else name


def query_endpoint(background: host_probe.BackgroundProbes, host: Host) -> None:
    if name := endpoint_name(host):
        background.start("endpoint", partial(host_probe.resolve, name), [], 4 * host_probe.API_TIMEOUT)


def query_etcd_disk(background: host_probe.BackgroundProbes, host: Host) -> None:
    """A host that is in service is never measured: the test would compete with etcd, and slow down every run."""
    if not any(map(host.exists, (*IN_SERVICE, f"{ETCD_DATA}/member"))):
        from ..host.disk_latency import sync_milliseconds  # noqa: PLC0415 - only fresh machines need it

        background.start("disk", partial(sync_milliseconds, host.real(ETCD_DATA)), 1000 * DISK_TIMEOUT, DISK_TIMEOUT)


def query_network(background: host_probe.BackgroundProbes, params: dict[str, Any], network: NodeResult) -> None:
    """Listen for VRRP advertisements of the address's family, and find out which machine already has the address."""
    seconds, family = params["vrrp_listen_seconds"], 6 if ":" in (params["arp_probe"] or {}).get("address", "") else 4
    if seconds > 0:
        local = [a for a in network["addresses"] if a["family"] == family]
        addresses, interfaces = [a["address"] for a in local], sorted({a["interface"] for a in local})
        listen = partial(host_probe.listen_vrrp, seconds, addresses, interfaces if family == 6 else None)
        background.start("vrrp", listen, [], seconds + 1)
    if params["arp_probe"]:
        query_arp(background, params["arp_probe"], network)


def query_arp(background: host_probe.BackgroundProbes, wanted: dict[str, Any], network: NodeResult) -> None:
    """Probe on the given interface, or else on the one whose subnet contains the address."""
    address = wanted["address"]
    interface = wanted["interface"] or host_net.interface_for(address, network["addresses"]) or ""
    no_response = {"address": address, "interface": interface, "answered": False, "mac": None, "error": None}
    if interface in network["macs"]:
        query = partial(host_probe.probe_arp, address, interface, network["macs"][interface])
        background.start("arp", query, no_response, host_probe.ARP_TRIES * host_probe.ARP_WAIT + 0.5)
    else:
        result = dict(no_response, error="no Ethernet interface has a subnet with this address")
        background.start("arp", partial(dict, result), result, 1)
