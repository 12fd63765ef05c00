# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the API is, and whether it is alive: with a VIP, with local proxies, and with both. Pure.

Only the control planes' own addresses show which API server responds. The VIP, a node's proxy and a DNS name are
routes, which may lead to any of them, or to one that the inventory does not list.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..common.addresses import LOCAL_HOSTS, is_address, parse_address
from ..common.urls import host_port, https_url, split_endpoint
from .facts import NodeInfo

THE_VIP = "the VIP"
# An address or a name, and a port.
Server = tuple[str, int]


@dataclass(frozen=True)
class ApiResponses:
    """What has responded. Each value says whether it was ready."""

    # The API servers of the inventory's control planes, by name.
    control_planes: Mapping[str, bool] = field(default_factory=dict)
    # THE_VIP, and descriptions of the other routes that nodes use.
    routes: Mapping[str, bool] = field(default_factory=dict)
    # Descriptions of the API servers that nodes still use, although the inventory does not list them.
    unlisted: Mapping[str, bool] = field(default_factory=dict)
    vip_asked: bool = False

    @property
    def live(self) -> frozenset[str]:
        """The control planes whose own API server is ready."""
        return frozenset(name for name, is_ready in self.control_planes.items() if is_ready)

    @property
    def vip_responds(self) -> bool:
        return self.routes.get(THE_VIP, False)

    @property
    def all(self) -> dict[str, bool]:
        return {**self.control_planes, **self.routes, **self.unlisted}

    @property
    def not_ready(self) -> list[str]:
        return sorted(name for name, is_ready in self.all.items() if not is_ready)

    def apart_from(self, control_planes: Collection[str]) -> list[str]:
        """Everything else that responds. If one of these control planes does, the routes may lead to it."""
        routes = self.routes if self.control_planes.keys().isdisjoint(control_planes) else {}
        return sorted({*self.control_planes, *routes, *self.unlisted}.difference(control_planes))


@dataclass(frozen=True)
class ApiAddresses:
    """Where the inventory expects the API."""

    # The address of each control plane, by name.
    control_planes: Mapping[str, str]
    bind_port: int
    # An address or a name. "" if the cluster has only local proxies.
    vip: str
    vip_port: int

    @property
    def vip_url(self) -> str:
        return https_url(self.vip, self.vip_port) if self.vip else ""

    @property
    def control_plane_urls(self) -> dict[str, str]:
        return {name: https_url(address, self.bind_port) for name, address in self.control_planes.items()}

    @property
    def urls(self) -> list[str]:
        """The VIP first, then each API server, so that a repair works without the load balancers."""
        return [*filter(None, [self.vip_url]), *self.control_plane_urls.values()]

    def seen_by_client(self, cluster: Mapping[str, Any]) -> ApiResponses:
        """cluster: the result of cluster_info for `urls`."""
        ready = {url for url, result in (cluster.get("api_versions") or {}).items() if result.get("version")}
        return ApiResponses(
            control_planes={name: True for name, url in self.control_plane_urls.items() if url in ready},
            routes={THE_VIP: True} if self.vip_url in ready else {},
            vip_asked=bool(self.vip),
        )

    def seen_by_hosts(self, nodes: Mapping[str, NodeInfo]) -> ApiResponses:
        """From the probes of node_info, which asks `urls` and the servers that each host is configured to use."""
        vip = _server(self.vip, self.vip_port)
        owners = {_server(address, self.bind_port): name for name, address in self.control_planes.items()}
        probes = [probe for node in nodes.values() for probe in node.kubernetes.probes]
        # A server that was ready for any host counts as ready.
        answered = sorted((probe for probe in probes if probe.status is not None), key=lambda probe: probe.ready)
        responses = {_server(probe.host, probe.port): probe.ready for probe in answered}
        routes, unlisted = _used_servers(nodes, owners, vip)
        if vip in responses:
            routes = {THE_VIP: responses[vip], **routes}
        control_planes = {}
        for server, name in owners.items():
            # If something responds on a host without an API server, other software uses the port.
            may_run_api = name not in nodes or nodes[name].kubernetes.runs_api
            if server in responses and may_run_api:
                control_planes[name] = responses[server]
        return ApiResponses(
            control_planes=control_planes,
            routes=routes,
            unlisted=unlisted,
            vip_asked=any(_server(probe.host, probe.port) == vip for probe in probes),
        )


def _server(host: str, port: int) -> Server:
    return str(parse_address(host)) if is_address(host) else host, port


def _parse_server(endpoint: str) -> Server:
    host, port = split_endpoint(endpoint.removeprefix("https://").rstrip("/"))
    return _server(host.lower(), int(port or 443))


def _backends(node: NodeInfo) -> set[Server]:
    return set(map(_parse_server, node.origin.haproxy.backends.values()))


def _own_responses(node: NodeInfo) -> Iterator[tuple[Server, bool]]:
    """From the host's proxy, its kubelet's server and the backends of its HAProxy."""
    used = {_parse_server(node.kubernetes.kubelet_server), *_backends(node)}
    for probe in node.kubernetes.probes:
        server = _server(probe.host, probe.port)
        if probe.status is not None and (server in used or probe.host in LOCAL_HOSTS):
            yield server, probe.ready


def _balanced_addresses(nodes: Mapping[str, NodeInfo]) -> set[str]:
    """kube_control_plane_endpoint, and the addresses of the load balancers, which may still include a previous VIP."""
    names = {split_endpoint(node.settings.desired.join_endpoint)[0] for node in nodes.values() if node.settings}
    balancers = [node for node in nodes.values() if node.origin.haproxy.serves_vip]
    return names | {entry.address for node in balancers for entry in node.addresses}


def _used_servers(
    nodes: Mapping[str, NodeInfo], listed: Collection[Server], vip: Server
) -> tuple[dict[str, bool], dict[str, bool]]:
    """The `routes` without the VIP, and the `unlisted` API servers."""
    routes: dict[str, bool] = {}
    unlisted: dict[str, bool] = {}
    balanced = _balanced_addresses(nodes)
    for name, node in sorted(nodes.items()):
        backends = _backends(node)
        for server, is_ready in _own_responses(node):
            if server == vip or server in listed:
                continue
            if server[0] in LOCAL_HOSTS:
                title, is_route = f"the local proxy on {name}", not backends or not backends.isdisjoint(listed)
            else:
                title = host_port(*server)
                is_route = server not in backends and (server[0] in balanced or not is_address(server[0]))
            found = routes if is_route else unlisted
            found[title] = found.get(title, False) or is_ready
    return routes, unlisted
