# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of the hosts and the cluster, from which an endpoint change is planned. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ..common.addresses import LOCAL_HOSTS, is_address
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER
from ..common.urls import host_port, split_endpoint, with_port
from ..common.x509 import comparable_name
from ..load_balancer.endpoint_change import Endpoint, EndpointChange, latest_change
from ..operation.snapshot import Machine


@dataclass(frozen=True)
class EndpointMachine(Machine):
    """Adds the result of endpoint_info."""

    address: str = ""
    change: Mapping[str, Any] | None = None
    # The server of each kubeconfig in /etc/kubernetes.
    kubeconfigs: Mapping[str, str] = field(default_factory=dict)
    restart_due: bool = False
    # Why the kubelet would start with other settings than it runs with.
    kubelet_outdated: str = ""
    has_ca_key: bool = False
    certificate_names: Sequence[str] = ()
    balancer: Mapping[str, Any] = field(default_factory=dict)
    # The ports on which the kube_lb role has configured this node's proxy.
    proxy_ports: Sequence[int] = ()
    resolved: Mapping[str, Sequence[str]] = field(default_factory=dict)
    probes: Mapping[str, str] = field(default_factory=dict)
    clients: Sequence[Mapping[str, Any]] = ()

    def uses_own_api(self, kubeconfig: str) -> bool:
        """Whether this control plane's file points to its own API server, and so does not depend on the endpoint."""
        host, port = split_endpoint(self.kubeconfigs.get(kubeconfig, ""))
        is_proxy = host in LOCAL_HOSTS and port in map(str, self.proxy_ports)
        return CONTROL_PLANE in self.roles and host in (self.address, *LOCAL_HOSTS) and not is_proxy


@dataclass(frozen=True)
class StoredEndpoints:
    """The endpoint as HOST:PORT in each place of the API. A place that does not exist is empty."""

    stored: str = ""
    stored_names: Sequence[str] = ()
    cluster_info: str = ""
    kube_proxy: str = ""
    pod_network: Sequence[str] = ()
    restart_due: bool = False
    # Whether each node is Ready.
    nodes: Mapping[str, bool] = field(default_factory=dict)


@dataclass(frozen=True)
class EndpointRequest:
    target: Endpoint
    retire: bool = False
    force: bool = False
    # The certificate names that the inventory asks for. They are never dropped.
    certificate_names: Sequence[str] = ()
    provider: str = ""
    # Whether the nodes use an HTTP proxy.
    uses_proxy: bool = False
    # The nodes that run a local proxy with the target.
    local_proxies: Sequence[str] = ()
    # kube_api_port, even if the target has no VIP.
    api_port: int = 6443


@dataclass(frozen=True)
class EndpointFacts:
    machines: Sequence[EndpointMachine]
    cluster: StoredEndpoints
    # The objects that refer to the previous endpoint. Read only before it is retired.
    references: Sequence[str] = ()
    # The dedicated load balancers that have left kube_lb, and that the retirement stops.
    leaving: Sequence[EndpointMachine] = ()

    def with_role(self, role: str) -> list[EndpointMachine]:
        return [machine for machine in self.machines if role in machine.roles]

    @property
    def nodes(self) -> list[EndpointMachine]:
        return [machine for machine in self.machines if machine.is_node]

    @property
    def recorded(self) -> EndpointChange | None:
        return latest_change(machine.change for machine in self.machines)

    @property
    def own_names(self) -> list[str]:
        """kubeadm puts a control plane's address and node name in its certificate."""
        return [own for machine in self.with_role(CONTROL_PLANE) for own in (machine.address, machine.name)]

    def _served(self, target: Endpoint) -> Endpoint | None:
        """The VIP that kube_lb serves, without a `server`. Nodes with local proxies may just have left the group."""
        served = {machine.name: machine.balancer for machine in self.with_role(LOAD_BALANCER) if machine.balancer}
        if not served and target.proxy_port:
            names = self.cluster.stored_names
            served = {one.name: one.balancer for one in self.nodes if one.balancer and one.balancer["vip"] in names}
        for first in served.values():
            interfaces = {name: str(one["interface"]) for name, one in served.items()}
            return Endpoint(first["vip"], first["port"], "", first["vrid"], interfaces)
        return None

    def _client_endpoint(self, request: EndpointRequest) -> Endpoint:
        """With local proxies, only certSANs stores it: as the target's names, or those that nothing else explains."""
        target, stored = request.target, self.cluster.stored_names
        kept = (target.vip, split_endpoint(target.server)[0])
        explained = set(map(comparable_name, (*kept, *LOCAL_HOSTS, *self.own_names, *request.certificate_names)))
        dropped = [name for name in stored if comparable_name(name) not in explained]
        kept_vip, kept_name = (name if comparable_name(name) in map(comparable_name, stored) else "" for name in kept)
        vip = kept_vip or next(filter(is_address, dropped), "")
        found = self._served(target) or Endpoint(vip, request.api_port, "")
        if kept_name not in ("", target.vip):
            server = host_port(kept_name, found.port) if found.vip else target.server
        else:
            server = with_port(next((name for name in dropped if not is_address(name)), found.vip), found.port)
        return replace(found, server=server, port=int(split_endpoint(server)[1] or 0))

    def running(self, request: EndpointRequest) -> Endpoint:
        """The endpoint of a cluster without a record. Without controlPlaneEndpoint, cluster-info has the only one."""
        target = request.target
        server = self.cluster.stored or self.cluster.cluster_info
        host, port = split_endpoint(server)
        # kubeadm accepts a controlPlaneEndpoint without a port, and adds it in cluster-info.
        server = server if port else self.cluster.cluster_info
        if host in LOCAL_HOSTS and server != target.server:
            return replace(self._client_endpoint(request), proxy_port=int(split_endpoint(server)[1]))
        if served := self._served(target):
            return replace(served, server=server)
        for address, network_port in map(split_endpoint, self.cluster.pod_network):
            return Endpoint(address, int(network_port), server)
        vip = target.vip if server == target.server and target.vip in self.cluster.stored_names else host
        return Endpoint(vip, int(split_endpoint(server)[1]), server)
