# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The ports that a cluster uses, and which hosts connect to them. Pure.

This table is the single source for the preflight checks, the firewall rules and the requirements page.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field

from .rules import ESP, IP_PROTOCOLS, PROXY, VRRP

CONTROLLER, CLIENTS, PODS = "controller", "clients", "pods"
MACHINES, NODES, CONTROL_PLANES = "machines", "nodes", "control planes"
LOAD_BALANCERS, MEMBERS, MONITORS = "load balancers", "etcd's members", "monitors"
ANYWHERE = "anywhere"
FLANNEL_PORT = 8472
# Optional cluster features.
VXLAN, WIREGUARD, BACKUP_PEERS, SHARED_BUNDLE = "vxlan", "wireguard", "backup peers", "shared bundle"
THANOS = "thanos"
# The inventory has no load balancers: clients, or an external load balancer, connect directly to the API servers.
DIRECT_API = "direct API"
CILIUM, CILIUM_POOL, CALICO_VXLAN, CALICO_BGP = "cilium", "cilium pool", "calico vxlan", "calico bgp"
GENEVE, CILIUM_WIREGUARD, IPSEC, HUBBLE, MUTUAL_AUTH = "geneve", "cilium wireguard", "ipsec", "hubble", "mutual auth"


@dataclass(frozen=True)
class Port:
    sources: tuple[str, ...]
    target: str
    protocol: str
    ports: tuple[int, int] = (0, 0)
    # The variable that overrides the port.
    variable: str = ""
    # If set, only clusters with this feature need the port.
    feature: str = ""
    # False for SSH, which Ansible has just used, and for traffic that kube-proxy redirects before the firewall sees it.
    checked: bool = True
    # Whether the user must add the rule manually. The collection never changes rules for the SSH port.
    by_hand: bool = False
    # 4 or 6 if only that IP family uses the port.
    family: int = 0


TABLE = (
    Port((CONTROLLER,), MACHINES, "tcp", (22, 22), checked=False),
    Port((CONTROLLER, NODES, CLIENTS, MONITORS), LOAD_BALANCERS, "tcp", (6443, 6443), "kube_api_port"),
    Port((CONTROLLER, MACHINES, PODS, MONITORS), CONTROL_PLANES, "tcp", (6443, 6443), "kube_api_bind_port"),
    Port((CLIENTS,), CONTROL_PLANES, "tcp", (6443, 6443), "kube_api_bind_port", DIRECT_API),
    Port((CONTROL_PLANES,), MEMBERS, "tcp", (2379, 2379)),
    Port((MEMBERS,), MEMBERS, "tcp", (2379, 2380)),
    Port((CONTROL_PLANES, PODS, MONITORS), NODES, "tcp", (10250, 10250)),
    Port((LOAD_BALANCERS,), LOAD_BALANCERS, VRRP),
    Port((NODES,), NODES, "udp", (FLANNEL_PORT, FLANNEL_PORT), "kube_cni_flannel_port", VXLAN),
    Port((NODES,), NODES, "udp", (51820, 51820), feature=WIREGUARD, family=4),
    Port((NODES,), NODES, "udp", (51821, 51821), feature=WIREGUARD, family=6),
    Port((NODES,), NODES, "udp", (8473, 8473), feature=CILIUM_POOL),
    Port((NODES,), NODES, "tcp", (4240, 4240), feature=CILIUM),
    Port((NODES,), NODES, "udp", (6081, 6081), feature=GENEVE),
    Port((NODES,), NODES, "udp", (51871, 51871), feature=CILIUM_WIREGUARD),
    Port((NODES,), NODES, ESP, feature=IPSEC),
    Port((NODES, PODS), NODES, "tcp", (4244, 4244), "hubble.listenAddress", HUBBLE),
    Port((NODES,), NODES, "tcp", (4250, 4250), "authentication.mutual.port", MUTUAL_AUTH),
    Port((NODES,), NODES, "udp", (4789, 4789), feature=CALICO_VXLAN),
    Port((NODES,), NODES, "tcp", (179, 179), feature=CALICO_BGP),
    Port((MEMBERS,), MEMBERS, "tcp", (22, 22), "etcd_backup_ssh_port", BACKUP_PEERS, by_hand=True),
    Port((MACHINES,), MACHINES, "tcp", (8406, 8406), "kube_bundle_share_port", SHARED_BUNDLE),
    # node_exporter, and relays for the metrics that etcd, the Kubernetes controllers and HAProxy serve on loopback.
    Port((MONITORS,), MACHINES, "tcp", (9100, 9100)),
    Port((MONITORS,), MEMBERS, "tcp", (9356, 9356)),
    Port((MONITORS,), CONTROL_PLANES, "tcp", (9357, 9358)),
    Port((MONITORS,), LOAD_BALANCERS, "tcp", (9359, 9359)),
    # Alertmanager instances gossip about the notifications they have sent.
    Port((MONITORS,), MONITORS, "tcp", (9094, 9094)),
    Port((MONITORS,), MONITORS, "udp", (9094, 9094)),
    Port((MONITORS,), MONITORS, "tcp", (10901, 10901), feature=THANOS),
    Port((CLIENTS,), NODES, "tcp", (30000, 32767), checked=False),
)


@dataclass(frozen=True)
class Surroundings:
    """The cluster's addresses, features and ports, which determine the traffic a host must accept."""

    # Addresses of machines by role, and of clients, pods and the controller.
    addresses: Mapping[str, Collection[str]]
    features: Collection[str] = ()
    # Ports by variable.
    ports: Mapping[str, int] = field(default_factory=dict)


@dataclass(frozen=True)
class Need:
    """A port of a host that these addresses have to reach."""

    protocol: str
    ports: tuple[int, int]
    sources: tuple[str, ...]
    by_hand: bool = False


def needs(address: str, around: Surroundings, table: Iterable[Port] = TABLE) -> Iterator[Need]:
    """Yield the traffic that must be able to reach the host with this address."""
    for row in table:
        if not row.checked or address not in around.addresses.get(row.target, ()):
            continue
        if (row.feature and row.feature not in around.features) or row.family not in (0, 6 if ":" in address else 4):
            continue
        port = around.ports.get(row.variable)
        sources = dict.fromkeys(one for role in row.sources for one in around.addresses.get(role, ()))
        sources.pop(address, None)
        if sources:
            yield Need(row.protocol, (port, port) if port else row.ports, tuple(sources), row.by_hand)


def port_text(protocol: str, ports: tuple[int, int]) -> str:
    low, high = ports
    if protocol in IP_PROTOCOLS:
        return f"{protocol.upper()} (IP protocol {IP_PROTOCOLS[protocol]})"
    if protocol == PROXY:
        return "the packets for Cilium's L7 proxy"
    return f"{low}/{protocol}" if low == high else f"{low}-{high}/{protocol}"
