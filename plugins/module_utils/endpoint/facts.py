# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of the hosts and the cluster, from which an endpoint change is planned. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..common.addresses import LOOPBACKS
from ..common.urls import split_endpoint
from ..load_balancer.endpoint_change import Endpoint, EndpointChange, latest_change
from ..operation.snapshot import Machine

CONTROL_PLANE, WORKER, LOAD_BALANCER = "control_plane", "worker", "load_balancer"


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
    resolved: Mapping[str, Sequence[str]] = field(default_factory=dict)
    probes: Mapping[str, str] = field(default_factory=dict)
    clients: Sequence[Mapping[str, Any]] = ()

    def uses_own_api(self, kubeconfig: str) -> bool:
        """Whether this control plane's file points to its own API server, and so does not depend on the endpoint."""
        host = split_endpoint(self.kubeconfigs.get(kubeconfig, ""))[0]
        return CONTROL_PLANE in self.roles and host in (self.address, "localhost", *LOOPBACKS)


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
    uses_proxy: bool = False


@dataclass(frozen=True)
class EndpointFacts:
    machines: Sequence[EndpointMachine]
    cluster: StoredEndpoints
    # The objects that refer to the previous endpoint. Read only before it is retired.
    references: Sequence[str] = ()

    def with_role(self, role: str) -> list[EndpointMachine]:
        return [machine for machine in self.machines if role in machine.roles]

    @property
    def nodes(self) -> list[EndpointMachine]:
        return [machine for machine in self.machines if machine.is_node]

    @property
    def recorded(self) -> EndpointChange | None:
        return latest_change(machine.change for machine in self.machines)

    def running(self, target: Endpoint) -> Endpoint:
        """The endpoint of a cluster without a record. Without controlPlaneEndpoint, cluster-info has the only one."""
        server = self.cluster.stored or self.cluster.cluster_info
        host, port = split_endpoint(server)
        # kubeadm accepts a controlPlaneEndpoint without a port, and adds it in cluster-info.
        server = server if port else self.cluster.cluster_info
        served = {machine.name: machine.balancer for machine in self.with_role(LOAD_BALANCER) if machine.balancer}
        for first in served.values():
            interfaces = {name: str(one["interface"]) for name, one in served.items()}
            return Endpoint(first["vip"], first["port"], server, first["vrid"], interfaces)
        for address, network_port in map(split_endpoint, self.cluster.pod_network):
            return Endpoint(address, int(network_port), server)
        vip = target.vip if server == target.server and target.vip in self.cluster.stored_names else host
        return Endpoint(vip, int(split_endpoint(server)[1]), server)
