# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the address that a host runs with, and the addresses that it has recorded for other machines."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import Any
from urllib.parse import urlsplit

from ..common import paths
from ..common.addresses import is_address, parse_address, split
from ..common.host_timeouts import scaled
from ..common.paths import ADMIN_CONF
from ..common.urls import https_url, split_endpoint
from ..errors import KubeadmError
from ..etcd.client import EtcdApi, tls_transport
from ..host.host import Host
from ..host.kubelet_files import KUBEADM_FLAGS, read_flags
from ..host.kubernetes import etcd_servers
from ..host.manifest_flags import flag
from ..host.network import parse_addresses
from ..host.network_probes import ETCD_FILES, BackgroundProbes
from ..kube.client import KubeApi, node_path, open_api
from ..reset import owned
from ..reset.origin import BACKEND

API_SERVER = f"{paths.STATIC_PODS}/kube-apiserver.yaml"
KEEPALIVED = owned.UNIT_FILES[owned.KEEPALIVED]
EXPORTER = "/etc/systemd/system/quorum-kubeadm-node-exporter.service"
# Where the services of a machine that is not a node have its address.
SERVICES = {
    "/etc/etcd/etcd.env": r"""^ETCD_INITIAL_ADVERTISE_PEER_URLS=["']?https://([^\s"',]+)""",
    KEEPALIVED: r"^\s*unicast_src_ip (\S+)",
    EXPORTER: r"--web\.listen-address=(\S+)",
    "/etc/systemd/system/quorum-kubeadm-alertmanager.service": r"--cluster\.listen-address=(\S+)",
}
QUERY_SECONDS = scaled(5.0)


def _addresses(values: Iterable[str | None]) -> list[str]:
    """Drops names, and the `::` with which a kubelet selects only an IP family."""
    parsed = [parse_address(value) for value in values if value and is_address(value)]
    return [str(address) for address in parsed if not (address.is_unspecified or address.is_loopback)]


def _search(host: Host, path: str, pattern: str) -> str:
    found = re.search(pattern, host.read_text(path) or "", re.MULTILINE)
    return found[1] if found else ""


def running_address(host: Host) -> str:
    """kubeadm's flags have what the node joined with, even if kubelet_extra_args overrides it."""
    flags = read_flags(host, KUBEADM_FLAGS) if host.exists(paths.KUBELET_CONF) else []
    given = [word.partition("=")[2] for word in flags if word.startswith("--node-ip=")]
    if node := _addresses(split(given[-1] if given else "")):
        return ",".join(node)
    services = [split_endpoint(_search(host, path, pattern))[0] for path, pattern in SERVICES.items()]
    return next(iter(_addresses([flag(host.read_text(API_SERVER) or "", "advertise-address"), *services])), "")


def read_own(host: Host) -> dict[str, Any]:
    return {
        "addresses": parse_addresses(host.run(["ip", "-j", "addr"]).out)[0],
        "running": running_address(host),
        "joined": host.exists(paths.KUBELET_CONF),
    }


def internal_addresses(api: KubeApi) -> dict[str, str]:
    """With resourceVersion=0, an API server answers from its cache, and so even after etcd has lost quorum."""
    found = {}
    for node in api.list(node_path(), {"resourceVersion": "0"}):
        entries = (node.get("status") or {}).get("addresses") or []
        if internal := _addresses(entry.get("address") for entry in entries if entry.get("type") == "InternalIP"):
            found[node["metadata"]["name"]] = ",".join(internal)
    return found


def member_addresses(etcd: EtcdApi) -> list[tuple[str, str]]:
    """A member that has never started has no name."""
    return [
        (member.get("name") or "", address)
        for member in etcd.members(linearizable=False).get("members") or []
        for address in _addresses(urlsplit(url).hostname for url in member.get("peerURLs") or [])[:1]
    ]


def _query_nodes(host: Host) -> dict[str, str]:
    """The endpoint in admin.conf may be down, or lead to a dead machine, so this asks the host's own API server."""
    manifest = host.read_text(API_SERVER) or ""
    address = flag(manifest, "advertise-address")
    endpoints = [https_url(address, flag(manifest, "secure-port") or 6443)] if address else []
    access = {"kubeconfig": host.real(ADMIN_CONF), "endpoints": endpoints, "timeout": 0}
    return internal_addresses(open_api(access, dry_run=True))


def _query_members(host: Host) -> list[tuple[str, str]]:
    url = https_url(split(running_address(host) or "127.0.0.1")[0], 2379)
    return member_addresses(EtcdApi(url, tls_transport(*map(host.real, ETCD_FILES)), QUERY_SECONDS))


def _query_services(host: Host) -> dict[str, Any]:
    """The result is None for a service that the host does not have, or that does not respond."""

    def attempt(query: Callable[[Host], Any]) -> Any:
        try:
            return query(host)
        except (KubeadmError, OSError):
            return None

    background = BackgroundProbes()
    background.start("nodes", lambda: attempt(_query_nodes), None, QUERY_SECONDS)
    background.start("etcd", lambda: attempt(_query_members), None, QUERY_SECONDS)
    return background.results()


def read_records(host: Host) -> dict[str, Any]:
    answers = _query_services(host)
    members = answers["etcd"] or []
    backends = BACKEND.findall(host.read_text(paths.HAPROXY_CONFIG) or "")
    servers = [urlsplit(url).hostname for url in etcd_servers(host.read_text(API_SERVER) or "")]
    readers = _addresses(_search(host, EXPORTER, r"^IPAddressAllow=(.*)$").split())
    return {
        "named": {
            "nodes": answers["nodes"] or {},
            "etcd": {name: address for name, address in members if name},
            "backends": {name: split_endpoint(server)[0] for name, server in backends},
        },
        "peers": {
            "etcd": [address for _name, address in members] or _addresses(servers),
            "load_balancer": _addresses(_search(host, KEEPALIVED, r"unicast_peer \{([^}]*)\}").split()),
            # The first one is the host's own.
            "monitor": readers[1:],
        },
    }
