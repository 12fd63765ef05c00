# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the roles and the state of each machine that is being removed. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace

from ..cluster.facts import NodeInfo
from ..cluster.inputs import GROUPS
from ..cluster.node_address import has_moved
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, WORKER
from ..common.next_steps import NextStep, Rerun
from ..etcd.cluster_status import EtcdStatus, peer_url
from ..etcd.quorum import Cluster, Member
from ..host.software_origin import HaproxyConfig
from ..host.stopped_pods import HOLD
from ..kube.node_heartbeat import is_served
from ..site import evidence

# LOST: its Node or member exists, but a fresh machine responds at its address. GONE: the cluster does not know it.
# UNCLEAR: the facts contradict each other, so the machine is not touched.
ALIVE, DEAD, LOST, GONE, UNCLEAR = "alive", "dead", "lost", "gone", "unclear"
# For a machine that keeps its name. JOINING: its join was interrupted. SERVING: it is already in service.
JOINING, SERVING = "joining", "serving"
STAYING = (JOINING, SERVING)
LB_UNITS = ("haproxy", "keepalived")
ROLE_TITLES = {CONTROL_PLANE: "control plane", WORKER: "worker", LOAD_BALANCER: "load balancer", ETCD: "etcd member"}
POWER_OFF = "power the machine off, or repair its connection"


@dataclass(frozen=True)
class NodeStatus:
    name: str
    role: str = WORKER
    # Whether its taints allow ordinary pods.
    takes_pods: bool = True
    ready: bool = False
    unschedulable: bool = False
    # Seconds since the kubelet renewed its Lease, None if unknown.
    lease_age: float | None = None

    @property
    def has_working_kubelet(self) -> bool:
        return is_served(self.ready, self.lease_age)


@dataclass(frozen=True)
class HostStatus:
    name: str
    # Empty if the host is not in the inventory.
    roles: frozenset[str] = frozenset()
    address: str = ""
    facts: NodeInfo | None = None
    # These two apply only if there are no facts.
    unreachable: bool = True
    problem: str = "it is not in the inventory"
    active_units: frozenset[str] = frozenset()

    @property
    def traces(self) -> tuple[str, ...]:
        """Descriptions of the cluster files and services found on the host."""
        if self.facts is None:
            return ()
        words = evidence.traces(self.facts.kubernetes)
        running = tuple(unit for unit in LB_UNITS if unit in self.active_units) if LOAD_BALANCER in self.roles else ()
        return (*words, *running)


@dataclass(frozen=True)
class MachineToRemove:
    name: str
    roles: frozenset[str] = frozenset()
    state: str = GONE
    reason: str = ""
    address: str = ""
    node: NodeStatus | None = None
    member: Member | None = None
    # Whether its etcd is a systemd service (external etcd), not a static pod.
    has_etcd_service: bool = False

    @property
    def title(self) -> str:
        roles = " and ".join(ROLE_TITLES[role] for role in GROUPS if role in self.roles)
        return f"{roles or 'unknown'}, {self.state}"

    @property
    def is_control_plane(self) -> bool:
        return CONTROL_PLANE in self.roles

    @property
    def is_load_balancer(self) -> bool:
        return LOAD_BALANCER in self.roles

    @property
    def is_node(self) -> bool:
        """Whether the inventory or the cluster lists the machine as a node."""
        return bool(self.roles & {CONTROL_PLANE, WORKER})

    @property
    def needs_node_deletion(self) -> bool:
        return self.is_node and self.state not in STAYING

    @property
    def can_drain(self) -> bool:
        """Only a working kubelet can stop the pods."""
        return self.state == ALIVE and self.node is not None and self.node.has_working_kubelet

    @property
    def needs_reset(self) -> bool:
        return self.state == ALIVE


@dataclass(frozen=True)
class ClusterFacts:
    hosts: Mapping[str, HostStatus]
    nodes: Mapping[str, NodeStatus] = field(default_factory=dict)
    etcd_status: EtcdStatus | None = None
    # Control planes whose own API server responds.
    live_apis: frozenset[str] = frozenset()
    # Load balancers whose HAProxy responds.
    live_balancers: frozenset[str] = frozenset()
    # The load balancer that holds the VIP, or "" if it is not one of those that responded.
    vip_holder: str = ""
    vip_responds: bool = False
    # The hosts that serve the VIP with a hand-built keepalived.
    foreign_balancers: tuple[str, ...] = ()
    # The control plane whose name or address is the API endpoint, or "".
    endpoint_host: str = ""
    has_local_proxies: bool = False
    # The inventory's VIP and ports, with which the remaining load balancers are configured.
    wanted_endpoint: HaproxyConfig = field(default_factory=HaproxyConfig)

    @property
    def has_external_etcd(self) -> bool:
        return any(ETCD in host.roles and CONTROL_PLANE not in host.roles for host in self.hosts.values())

    @property
    def etcd(self) -> Cluster:
        """The cluster has no members if no etcd responded."""
        return Cluster(self.etcd_status.members if self.etcd_status else ())

    def hosts_with(self, role: str) -> tuple[str, ...]:
        return tuple(name for name, host in self.hosts.items() if role in host.roles)


def merge_etcd_status(reported: Iterable[EtcdStatus]) -> EtcdStatus | None:
    """Merge the reports of several hosts. A member is healthy if it responded to any of them.

    A report from a member without quorum is used only if there is no other.
    """
    every = list(reported)
    linearizable = [status for status in every if status.linearizable]
    if not linearizable:
        return every[0] if every else None
    first = linearizable[0]
    same_cluster = [status for status in linearizable if status.cluster_id == first.cluster_id]
    healthy = {member.id: member for status in same_cluster for member in status.members if member.healthy}
    return replace(first, members=tuple(healthy.get(member.id, member) for member in first.members))


def member_of(etcd_status: EtcdStatus | None, name: str, address: str) -> Member | None:
    """The member at the host's address, unless it has another host's name. Otherwise the one with the exact name."""
    if etcd_status is None:
        return None
    there = etcd_status.at(address) if address else None
    return there if there and there.name in ("", name) else etcd_status.named(name)


def identify(cluster: ClusterFacts, name: str) -> MachineToRemove:
    host = cluster.hosts.get(name, HostStatus(name))
    node = cluster.nodes.get(name)
    member = member_of(cluster.etcd_status, name, host.address)
    roles = set(host.roles)
    if node and not roles & {CONTROL_PLANE, WORKER}:
        roles.add(CONTROL_PLANE if node.role == CONTROL_PLANE else WORKER)
    if member:
        roles.add(ETCD)
    machine = MachineToRemove(name, frozenset(roles), GONE, "", host.address, node, member)
    machine = replace(machine, has_etcd_service=ETCD in roles and CONTROL_PLANE not in roles)
    state, reason = _state(cluster, host, machine)
    return replace(machine, state=state, reason=reason)


def awaits_replacement(cluster: ClusterFacts, name: str) -> bool:
    """Whether the machine is out of service until it is replaced: it is lost, fresh, or fenced by a recovery.

    A dead etcd member does not count. No recovery has given it up, and it still weighs on the quorum.
    """
    host, machine = cluster.hosts[name], identify(cluster, name)
    may_be_member = not cluster.etcd.has_quorum and not host.roles.isdisjoint({CONTROL_PLANE, ETCD})
    if (machine.member or may_be_member) and machine.state != LOST:
        return False
    if host.facts is None or machine.state == UNCLEAR:
        return machine.state != UNCLEAR
    facts = host.facts.kubernetes
    if machine.has_etcd_service:
        return facts.etcd_data != "present"
    if not machine.is_node:
        # A load balancer whose services are only stopped still has its configuration.
        return machine.state != ALIVE and not host.facts.origin.haproxy.serves_vip
    is_fenced = facts.stopped_pods.cause == HOLD and not facts.runs_api and not cluster.has_external_etcd
    return is_fenced or not evidence.traces(facts)


def resume_replacement(cluster: ClusterFacts, machine: MachineToRemove, replace_working: bool) -> MachineToRemove:
    """A machine that keeps its name is not removed if its join was interrupted, or if it is already in service.

    replace_working: replace it even if it is in service. That is not the default, because repeating the command
    would replace it twice.
    """
    facts = cluster.hosts.get(machine.name, HostStatus(machine.name)).facts
    if facts is not None and facts.kubernetes.marker == evidence.JOIN:
        state, reason = JOINING, "its join was interrupted and will be resumed"
    elif facts is not None and has_moved(facts, [machine.address]):
        # Its kubelet still reports Ready, but only a new join gives the node its new address.
        return machine
    elif is_working(cluster, machine) and not replace_working:
        state, reason = (
            SERVING,
            NextStep("it is in service and is left unchanged; to replace it anyway: ", Rerun(replace_anew=True)),
        )
    else:
        return machine
    return replace(machine, state=state, reason=reason, node=None, member=None)


def is_working(cluster: ClusterFacts, machine: MachineToRemove) -> bool:
    """Whether every component that the machine should run is healthy."""
    node, member = machine.node, machine.member
    has_member = machine.has_etcd_service or (machine.is_control_plane and not cluster.has_external_etcd)
    components = {
        "kubelet": (machine.is_node, node is not None and node.has_working_kubelet and not node.unschedulable),
        "etcd": (has_member, member is not None and member.healthy),
        "API server": (machine.is_control_plane, machine.name in cluster.live_apis),
        "HAProxy": (machine.is_load_balancer, machine.name in cluster.live_balancers),
    }
    return machine.state == ALIVE and all(works for belongs, works in components.values() if belongs)


def _state(cluster: ClusterFacts, host: HostStatus, machine: MachineToRemove) -> tuple[str, str]:
    known = machine.node is not None or machine.member is not None
    if host.facts is not None:
        if host.traces:
            return ALIVE, ", ".join(host.traces)
        sign = _sign_of_life(machine)
        if sign:
            return UNCLEAR, f"a fresh machine responds at {host.address or host.name}, but {sign} elsewhere"
        return (LOST, "a fresh machine responds at its address") if known else (GONE, "the cluster does not know it")
    if not host.unreachable:
        return UNCLEAR, f"cannot read its facts: {host.problem}"
    sign = _sign_of_life(machine) or _service_responds(cluster, host)
    if sign:
        return UNCLEAR, f"it does not respond ({host.problem}), but {sign}"
    return (DEAD, host.problem) if known or host.roles else (GONE, host.problem)


def _sign_of_life(machine: MachineToRemove) -> str:
    if machine.node and machine.node.has_working_kubelet:
        return f"its kubelet is running ({_heartbeat(machine.node)})"
    if machine.member and machine.member.healthy:
        return f"its etcd responds ({', '.join(machine.member.client_urls) or peer_url(machine.address)})"
    return ""


def _service_responds(cluster: ClusterFacts, host: HostStatus) -> str:
    if host.name in cluster.live_apis:
        return "its API server responds"
    if LOAD_BALANCER in host.roles and cluster.vip_responds and not cluster.vip_holder:
        return "the VIP responds and no other load balancer has it"
    return ""


def _heartbeat(node: NodeStatus) -> str:
    age = "" if node.lease_age is None else f", Lease renewed {node.lease_age:g} s ago"
    return f"Ready{age}"
