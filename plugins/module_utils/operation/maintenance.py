# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Work out what it takes to put one machine out of service, from its roles and from what an operation stops. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from ..cluster.layout import ClusterLayout
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER, WORKER
from ..load_balancer.local_proxy import notice_seconds

# The parts that an operation can stop. One that the machine does not run is ignored. MACHINE stands for all of them.
PODS, KUBELET, API_SERVER, ETCD, VIP, MACHINE = "pods", "kubelet", "api_server", "etcd", "vip", "machine"
PARTS = (PODS, KUBELET, API_SERVER, ETCD, VIP, MACHINE)
# What roll_drained_tasks may stop, whatever the operation itself stops.
DRAINED_TASK_PARTS = (PODS, API_SERVER, ETCD, VIP)


@dataclass(frozen=True)
class Topology:
    """The fields of a ClusterLayout that matter here, for a plan that has only a snapshot."""

    host_roles: Mapping[str, Sequence[str]]
    control_planes: Sequence[str]
    etcd_hosts: Sequence[str]
    load_balancers: Sequence[str]
    local_proxies: Sequence[str] = ()
    local_proxy_check_seconds: int = 1


@dataclass(frozen=True)
class Maintenance:
    """The inputs of the task files in playbooks/tasks/service/."""

    roles: Sequence[str]
    # Whether the node is cordoned and drained, and its DaemonSet pods are awaited afterwards.
    drains: bool
    # The safety checks. That of a control plane includes its stacked etcd member.
    checks_control_plane: bool
    checks_etcd: bool
    other_control_planes: Sequence[str]
    # The load balancers on which the API server is drained, and those on which it is enabled afterwards.
    drain_on: Sequence[str]
    restore_on: Sequence[str]
    # How long the local proxies may need to notice that the other API servers are healthy. Nothing asks them.
    proxy_seconds: int
    stops_etcd: bool
    moves_leader: bool
    # The load balancers that can take over the VIP.
    vip_peers: Sequence[str]
    # The part that must be healthy before the machine returns to service: MACHINE, KUBELET or nothing.
    awaits: str

    @property
    def has_checks(self) -> bool:
        return self.checks_control_plane or self.checks_etcd or bool(self.vip_peers)

    def steps(self, *, evicts: bool = True) -> list[str]:
        """The steps of leave.yml, for a printed plan."""
        steps = {
            "drain" if evicts else "cordon": self.drains,
            "leave HAProxy": bool(self.drain_on),
            "move etcd leadership": self.moves_leader,
            "move the VIP": bool(self.vip_peers),
        }
        return [step for step, applies in steps.items() if applies]


def plan_maintenance(
    layout: ClusterLayout | Topology, host: str, stops: Collection[str], balancers: Sequence[str]
) -> Maintenance:
    """`host` may be leaving the cluster. `balancers` are the load balancers that can be configured."""
    roles = layout.host_roles[host]
    parts = set(PARTS if MACHINE in stops else stops)
    is_node = CONTROL_PLANE in roles or WORKER in roles
    stops_api_server = API_SERVER in parts and CONTROL_PLANE in roles
    stops_etcd = ETCD in parts and "etcd" in roles
    stops_balancer = VIP in parts and LOAD_BALANCER in roles
    other_control_planes = _without(host, layout.control_planes)
    balancers = balancers if stops_api_server else []
    awaits = KUBELET if KUBELET in parts and is_node else ""
    return Maintenance(
        roles=roles,
        drains=PODS in parts and is_node,
        checks_control_plane=stops_api_server,
        checks_etcd=stops_etcd and not stops_api_server,
        other_control_planes=other_control_planes if stops_api_server else [],
        # The only control plane stays in HAProxy, because kubeadm and the kubelets reach it through the VIP.
        drain_on=balancers if other_control_planes else [],
        restore_on=balancers,
        proxy_seconds=_proxy_seconds(layout) if stops_api_server and other_control_planes else 0,
        stops_etcd=stops_etcd,
        moves_leader=stops_etcd and bool(_without(host, layout.etcd_hosts)),
        vip_peers=_without(host, layout.load_balancers) if stops_balancer else [],
        awaits=MACHINE if MACHINE in parts else awaits,
    )


def _proxy_seconds(layout: ClusterLayout | Topology) -> int:
    return notice_seconds(layout.local_proxy_check_seconds) if layout.local_proxies else 0


def _without(host: str, hosts: Sequence[str]) -> list[str]:
    return [name for name in hosts if name != host]
