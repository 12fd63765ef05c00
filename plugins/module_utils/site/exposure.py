# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What strangers can reach or read on a machine with a public address. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from ..cluster.address_candidates import LOCAL_INTERFACE
from ..cluster.facts import InterfaceAddress, NodeInfo
from ..common.addresses import parse_address, parse_network
from ..common.next_steps import OR, Manual, NextStep, Playbook, SetVariable, join_steps
from ..firewall import ports as pt
from ..firewall.openings import Target, evaluate
from ..firewall.settings import AUTO, PUBLIC, FirewallSettings

CHECK = "exposure"
# Python's is_private includes the ranges for documentation, and lacks 100.64.0.0/10, which VPNs use.
_PRIVATE = ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "198.18.0.0/15", "fc00::/7")
INTERNAL = tuple(map(parse_network, (*_PRIVATE, "127.0.0.0/8", "169.254.0.0/16", "::1/128", "fe80::/10")))
# Addresses that no firewall rule is meant for. Nothing is sent to them.
STRANGERS = {4: "203.0.113.254", 6: "2001:db8:ffff::1"}
ENCRYPTED = (pt.WIREGUARD, pt.CILIUM_WIREGUARD, pt.IPSEC)
CLEAR_TUNNELS = (pt.VXLAN, pt.CILIUM_POOL, pt.GENEVE, pt.CALICO_VXLAN)
ETCD_PORTS = (("etcd", "tcp", 2379), ("etcd's peer port", "tcp", 2380))
_CLOSE_PORTS = NextStep(SetVariable("kube_host_packet_filter", value=True), " and run ", Playbook("site"))
_WIREGUARD = NextStep(
    SetVariable("kube_cni_flannel_backend", "wireguard"), ". A running cluster then needs ", Playbook("upgrade_cni")
)
_ENCRYPT = NextStep(Manual("Turn on the pod network's encryption"))


@dataclass(frozen=True)
class Exposure:
    # The ports that strangers can reach.
    ports: tuple[str, ...]
    is_unencrypted: bool
    can_use_wireguard: bool

    @property
    def found(self) -> str:
        problems = [f"no firewall on it keeps strangers from {', '.join(self.ports)}"] if self.ports else []
        problems += ["pod traffic to other nodes is not encrypted"] if self.is_unencrypted else []
        return f"it has a public address: {', and '.join(problems)}"

    @property
    def step(self) -> NextStep:
        steps = [_CLOSE_PORTS] if self.ports else []
        if self.is_unencrypted:
            steps.append(_WIREGUARD if self.can_use_wireguard else _ENCRYPT)
        private = SetVariable("kube_node_network", "private")
        return NextStep(
            join_steps(". Then ", steps), OR, ". If your provider's network protects the machines, ", private
        )


def is_public(address: str, node_network: str = AUTO) -> bool:
    if node_network != AUTO:
        return node_network == PUBLIC
    parsed = parse_address(address)
    return not any(parsed in network for network in INTERNAL)


def node_ports(settings: FirewallSettings) -> Iterator[tuple[str, str, int]]:
    """These listen on all addresses. WireGuard is left out, because it ignores strangers."""
    yield "the kubelet", "tcp", 10250
    if settings.kube_proxy:
        yield "kube-proxy's health check", "tcp", 10256
    for row in pt.TABLE:
        if row.feature in CLEAR_TUNNELS and row.feature in settings.features:
            yield "the pod network", row.protocol, settings.ports.get(row.variable) or row.ports[0]


def _is_open(node: NodeInfo, entry: InterfaceAddress, protocol: str, port: int) -> bool:
    need = pt.Need(protocol, (port, port), (STRANGERS[entry.network.version],))
    verdict = evaluate(node.firewall, [need], Target(entry.address, entry.interface, str))
    return not (verdict.closed or verdict.unsure)


def find_exposure(
    node: NodeInfo, address: str, settings: FirewallSettings, *, is_node: bool, has_etcd: bool
) -> Exposure | None:
    """address: the machine's address in the cluster."""
    entries = [entry for entry in node.addresses if not LOCAL_INTERFACE.fullmatch(entry.interface)]
    public = [
        one for one in entries if (":" in one.address) == (":" in address) and is_public(one.address, settings.network)
    ]
    reachable = []
    for entry in () if settings.packet_filter else public:
        ports = [
            *(node_ports(settings) if is_node else ()),
            *(ETCD_PORTS if has_etcd and entry.address == address else ()),
        ]
        reachable += [
            f"{name} ({port}/{protocol})" for name, protocol, port in ports if _is_open(node, entry, protocol, port)
        ]
    features = set(settings.features)
    is_clear = bool(settings.routed or features.intersection(CLEAR_TUNNELS)) and features.isdisjoint(ENCRYPTED)
    is_unencrypted = is_node and is_clear and any(entry.address == address for entry in public)
    is_flannel_vxlan = pt.VXLAN in features and pt.CILIUM not in features
    found = Exposure(tuple(dict.fromkeys(reachable)), is_unencrypted, is_flannel_vxlan)
    return found if reachable or is_unencrypted else None
