# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster as a run found it before its first change. Pure.

The rolling playbooks, repair_node, shutdown, startup and the takeover of a VIP plan from it. The other operations need
different facts, and read their own.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, fields, replace
from datetime import datetime
from functools import cached_property
from typing import Any, Generic, TypeVar, cast

from ..cluster.endpoint_host import endpoint_host, resolved_on
from ..cluster.facts import NodeInfo, parse_node_info
from ..common.cluster_result import ClusterResult
from ..common.findings import Finding
from ..common.host_choice import best_host
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, MONITOR, WORKER
from ..common.node_result import NodeResult
from ..etcd.quorum import Cluster
from .maintenance import MACHINE, Maintenance, Topology, plan_maintenance

ROLE_TITLES = {
    CONTROL_PLANE: "control plane",
    WORKER: "worker",
    ETCD: "etcd",
    LOAD_BALANCER: "load balancer",
    MONITOR: "monitor",
}


@dataclass(frozen=True)
class Taint:
    key: str
    effect: str


@dataclass(frozen=True)
class ApiNode:
    """A Node object of the Kubernetes API."""

    name: str
    ready: bool = False
    kubelet_version: str = ""
    # Such as containerd://2.1.4.
    runtime: str = ""
    unschedulable: bool = False
    # Whether a playbook has cordoned it. An operator's cordon sets only `unschedulable`.
    cordoned: bool = False
    taints: tuple[Taint, ...] = ()
    addresses: tuple[str, ...] = ()
    # When it joined, in the API's format, which sorts by time.
    created: str = ""


@dataclass(frozen=True)
class Machine:
    """An inventory host. An operation that reads more from its hosts adds fields in a subclass."""

    name: str
    roles: tuple[str, ...]
    # Why the host could not be read, or "" if it responded.
    problem: str = ""
    # The `node` result of node_info. Plans use `facts`, and parse only their own sections from this.
    report: NodeResult = field(default_factory=NodeResult)
    # None if it has not joined, or if the API is down.
    node: ApiNode | None = None

    @cached_property
    def facts(self) -> NodeInfo:
        return parse_node_info(self.name, self.report)

    @property
    def is_node(self) -> bool:
        """Whether the inventory makes it a Kubernetes node."""
        return CONTROL_PLANE in self.roles or WORKER in self.roles

    @property
    def is_ready(self) -> bool:
        return self.node is not None and self.node.ready

    @property
    def title(self) -> str:
        return ", ".join(ROLE_TITLES[role] for role in self.roles)

    def shared_fields(self) -> dict[str, Any]:
        """The arguments with which a subclass extends this machine."""
        return {shared.name: getattr(self, shared.name) for shared in fields(Machine)}


@dataclass(frozen=True)
class ApiStatus:
    # Why the API could not be read, or "" if it responded.
    problem: str = ""
    # The version that the API server of each control plane reports, or "" if it does not respond.
    versions: Mapping[str, str] = field(default_factory=dict)
    # The `cluster` result of cluster_info, for the sections that only one operation requests.
    report: ClusterResult = field(default_factory=ClusterResult)


@dataclass(frozen=True)
class BalancerBackend:
    """An API server as one HAProxy sees it."""

    up: bool
    # Whether it was taken out of service on purpose, and not by a failed health check.
    drained: bool = False


@dataclass(frozen=True)
class LoadBalancer:
    name: str
    backends: Mapping[str, BalancerBackend] = field(default_factory=dict)
    # Why HAProxy could not be queried, or "" if it responded.
    problem: str = ""


@dataclass(frozen=True)
class WorkloadStatus:
    """The workloads that can block a drain."""

    # The rows of kube_drain's dry run: the pods that cannot be evicted now.
    blocked_pods: Sequence[Mapping[str, str]] = ()
    # The `installed` result of addon_gate.
    addons: Sequence[Mapping[str, Any]] = ()
    # Add-on gates that are closed or skipped.
    gates: Sequence[Finding] = ()
    # Admission webhooks that can block pods while nodes are down.
    webhooks: Sequence[Finding] = ()


MachineT_co = TypeVar("MachineT_co", bound=Machine, covariant=True)
ExtendedT = TypeVar("ExtendedT", bound=Machine)


@dataclass(frozen=True)
class ClusterSnapshot(Generic[MachineT_co]):
    """A part that could not be read has a `problem`. Whether that stops the run is for the plan to decide."""

    # The hosts that the playbook inspected, in the inventory's order.
    machines: tuple[MachineT_co, ...]
    now: datetime
    api: ApiStatus = field(default_factory=ApiStatus)
    etcd: Cluster = field(default_factory=lambda: Cluster(()))
    # Why `etcd` has no members.
    etcd_problem: str = ""
    # The hosts that run an etcd member, whether or not the playbook inspected them.
    etcd_hosts: tuple[str, ...] = ()
    balancers: tuple[LoadBalancer, ...] = ()
    workloads: WorkloadStatus = field(default_factory=WorkloadStatus)
    # "" if the cluster has only local proxies.
    vip: str = ""
    control_plane_addresses: Mapping[str, str] = field(default_factory=dict)
    # Whether the inventory enables the eviction guard.
    wants_eviction_guard: bool = True
    # Whether the nodes reach the API through their own proxies, so that only outside clients use the VIP.
    has_local_proxies: bool = False
    # The nodes that run a proxy. These are never in `balancers`, unless they also serve the VIP.
    local_proxies: tuple[str, ...] = ()
    # The addresses of the API servers in each proxy that could be read. Empty if the node does not have one yet.
    proxy_backends: Mapping[str, tuple[str, ...]] = field(default_factory=dict)

    def extended(self, extend: Callable[[Machine], ExtendedT]) -> ClusterSnapshot[ExtendedT]:
        """The same cluster, with an operation's own facts added to each machine."""
        snapshot = cast("ClusterSnapshot[ExtendedT]", self)
        return replace(snapshot, machines=tuple(extend(machine) for machine in self.machines))

    @cached_property
    def by_name(self) -> Mapping[str, MachineT_co]:
        return {machine.name: machine for machine in self.machines}

    @property
    def responding(self) -> list[MachineT_co]:
        return [machine for machine in self.machines if not machine.problem]

    @property
    def unreachable(self) -> list[MachineT_co]:
        return [machine for machine in self.machines if machine.problem]

    @property
    def nodes(self) -> list[MachineT_co]:
        """The control planes and workers of the inventory."""
        return [machine for machine in self.machines if machine.is_node]

    @property
    def etcd_leader(self) -> str:
        """Empty if no member has reported one."""
        return next((member.name for member in self.etcd.members if member.leader), "")

    @property
    def endpoint_host(self) -> str:
        """The control plane whose name or address is the API endpoint, or ""."""
        planes = [] if self.having(LOAD_BALANCER) or not self.vip else self.having(CONTROL_PLANE)
        addresses = {machine.name: self.control_plane_addresses.get(machine.name, "") for machine in planes}
        return endpoint_host(self.vip, addresses, resolved_on(machine.facts for machine in planes))

    def having(self, role: str) -> list[MachineT_co]:
        return [machine for machine in self.machines if role in machine.roles]

    def names(self, role: str) -> list[str]:
        return [machine.name for machine in self.having(role)]

    @cached_property
    def _topology(self) -> Topology:
        roles = {machine.name: machine.roles for machine in self.machines}
        return Topology(roles, self.names(CONTROL_PLANE), self.names(ETCD), self.names(LOAD_BALANCER))

    def maintenance(self, name: str, stops: Collection[str] = (MACHINE,)) -> Maintenance:
        """The steps that tasks/service/ will take to stop these parts of a machine."""
        return plan_maintenance(self._topology, name, stops, self._topology.load_balancers)

    def drained_on(self, name: str) -> tuple[str, ...]:
        """The load balancers on which this control plane was taken out of service."""
        backends = {balancer.name: balancer.backends.get(name) for balancer in self.balancers}
        return tuple(sorted(balancer for balancer, backend in backends.items() if backend and backend.drained))

    def is_out_of_service(self, machine: Machine) -> bool:
        """Whether an interrupted run has left the machine cordoned, or drained in HAProxy."""
        return bool((machine.node and machine.node.cordoned) or self.drained_on(machine.name))

    def healthy_control_plane(self) -> str:
        """The best control plane for a cluster-wide step, or "" if there is none."""
        responding = {machine.name for machine in self.responding}
        serving = {name for name, version in self.api.versions.items() if version}
        return best_host(self.names(CONTROL_PLANE), responding, serving)

    def healthy_etcd_host(self) -> str:
        """The best etcd host for a query or a snapshot, or "" if there is none.

        A follower is preferred, because every write goes through the leader.
        """
        healthy = {member.name for member in self.etcd.voters if member.healthy}
        followers = healthy - {member.name for member in self.etcd.voters if member.leader}
        responding = {machine.name for machine in self.responding}
        # The playbook may not have inspected every etcd host.
        not_unreachable = set(self.etcd_hosts) - {machine.name for machine in self.unreachable}
        return best_host(self.etcd_hosts, not_unreachable, healthy, followers, responding)
