# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the variables that determine what a firewall must allow. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..common import validators as read
from ..common.input_types import as_dict, as_list
from . import cilium_values, ports
from .rules import network

CHECK, MANAGE, IGNORE = "check", "manage", "ignore"
AUTO, PUBLIC, PRIVATE = "auto", "public", "private"
_PORTS = ("etcd_backup_ssh_port", "kube_bundle_share_port")
_FLANNEL_PORT = "kube_cni_flannel_port"
# The variables that are read here.
NAMES = (
    "kube_host_firewall", "kube_host_firewall_clients", "kube_cni", "kube_cni_flannel_backend",
    "kube_cni_cilium_routing", "kube_cni_cilium_pod_cidr", "kube_cni_calico_backend", "etcd_backup_enabled",
    "etcd_backup_peers", "kube_bundle_file", "kube_bundle_share", "kube_monitor_thanos", "kube_cni_cilium_values",
    "kube_cni_cilium_l7", "kube_proxy", "kube_node_network", "kube_control_plane_etcd_external", *_PORTS, _FLANNEL_PORT,
    "kube_host_packet_filter", "kube_host_packet_filter_trusted",
)  # fmt: skip
# By pod network: the variable that selects its backend, and the features that each backend needs.
# Cilium's features depend on its Helm values.
POD_NETWORKS: dict[str, tuple[str, dict[str, tuple[str, ...]]]] = {
    "flannel": ("kube_cni_flannel_backend", {"vxlan": (ports.VXLAN,), "wireguard": (ports.WIREGUARD,)}),
    "cilium": ("kube_cni_cilium_routing", {"vxlan": (), "native": ()}),
    "calico": ("kube_cni_calico_backend", {"vxlan": (ports.CALICO_VXLAN,), "bgp": (ports.CALICO_BGP,)}),
}
_ROUTED = ("host-gw", "native", "bgp")


@dataclass(frozen=True)
class FirewallSettings:
    mode: str = CHECK
    # The networks and addresses of API clients.
    clients: tuple[str, ...] = ()
    # Whether the host gets a packet filter, and the networks that pass it.
    packet_filter: bool = False
    trusted: tuple[str, ...] = ()
    # The variable and the text of each entry in those lists that could not be parsed.
    invalid_networks: tuple[tuple[str, str], ...] = ()
    # See ports.py.
    features: tuple[str, ...] = (ports.VXLAN,)
    # A second pod CIDR, if any.
    pods: str = ""
    ports: Mapping[str, int] = field(default_factory=dict, hash=False)
    # Whether pod traffic crosses the nodes' network without encapsulation.
    routed: bool = False
    # Whether Cilium redirects traffic to its L7 proxy, and the IP family that its tunnel prefers.
    proxy: bool = False
    underlay: int = 4
    # Whether kube-proxy translates the addresses of Services.
    kube_proxy: bool = True
    # Whether Cilium runs the portmap plugin, without which it implements hostPort only in place of kube-proxy.
    portmap: bool = False
    # The value of kube_node_network.
    network: str = AUTO
    # Whether etcd runs on machines outside the inventory.
    foreign_etcd: bool = False

    @property
    def flannel_port(self) -> int:
        return self.ports.get(_FLANNEL_PORT) or ports.FLANNEL_PORT


def _value(values: Mapping[str, Any], name: str, reader: read.Reader, default: Any) -> Any:
    """Read a variable, falling back to the default if it is invalid. Variable validation reports the error."""
    try:
        return reader(values[name]) if name in values else default
    except ValueError:
        return default


def _provider(values: Mapping[str, Any]) -> str:
    return str(values.get("kube_cni", "flannel"))


def _backend(values: Mapping[str, Any]) -> str:
    variable, _needed = POD_NETWORKS.get(_provider(values), ("", {}))
    return str(values.get(variable, ports.VXLAN))


def _has_cilium(values: Mapping[str, Any]) -> bool:
    """A pool next to flannel announces a migration, which needs the ports of both."""
    provider = _provider(values)
    return provider == "cilium" or (provider == "flannel" and bool(values.get("kube_cni_cilium_pod_cidr")))


def _chart_values(values: Mapping[str, Any]) -> Mapping[str, Any]:
    try:
        return as_dict(values.get("kube_cni_cilium_values") or {})
    except (TypeError, ValueError):
        return {}  # Variable validation reports the error.


def _of_pod_network(values: Mapping[str, Any]) -> Iterator[str]:
    provider = _provider(values)
    if provider != "cilium":
        yield from POD_NETWORKS.get(provider, ("", {}))[1].get(_backend(values), ())
    if _has_cilium(values):
        chart, is_native = _chart_values(values), _backend(values) == "native"
        tunnel = cilium_values.tunnel(chart, is_native=is_native)
        if tunnel:
            yield ports.CILIUM_POOL if values.get("kube_cni_cilium_pod_cidr") and not is_native else tunnel
        yield ports.CILIUM
        yield from cilium_values.features(chart)


def _features(values: Mapping[str, Any]) -> Iterator[str]:
    yield from _of_pod_network(values)
    backups = _value(values, "etcd_backup_enabled", read.truth, False)
    if backups and _value(values, "etcd_backup_peers", read.truth, True):
        yield ports.BACKUP_PEERS
    if values.get("kube_bundle_file") and _value(values, "kube_bundle_share", read.truth, False):
        yield ports.SHARED_BUNDLE
    if _value(values, "kube_monitor_thanos", read.truth, False):
        yield ports.THANOS


def _is_network(text: str) -> bool:
    try:
        network(text)
    except ValueError:
        return False
    return True


def _clients(value: Any) -> list[str]:
    """Return the entries as strings. A mapping counts as a single, invalid entry."""
    return [str(one).strip() for one in ([value] if isinstance(value, Mapping) and value else as_list(value))]


def parse_settings(values: Mapping[str, Any]) -> FirewallSettings:
    """values: the host's inventory variables that are listed in NAMES."""
    lists = {
        name: _clients(values.get(name)) for name in ("kube_host_firewall_clients", "kube_host_packet_filter_trusted")
    }
    clients, trusted = (tuple(filter(_is_network, entries)) for entries in lists.values())
    # Cilium's tunnel shares its row of the table with flannel's, but does not follow this variable.
    variables = (*_PORTS, _FLANNEL_PORT) if _provider(values) == "flannel" else _PORTS
    given = {name: _value(values, name, read.port, 0) for name in variables if name in values}
    chart = _chart_values(values)
    return FirewallSettings(
        mode=_value(values, "kube_host_firewall", read.choice(CHECK, MANAGE, IGNORE), CHECK),
        clients=clients,
        packet_filter=_value(values, "kube_host_packet_filter", read.truth, False),
        trusted=tuple(str(network(one)) for one in trusted),
        invalid_networks=tuple((name, one) for name in lists for one in lists[name] if not _is_network(one)),
        features=tuple(_features(values)),
        pods=str(_value(values, "kube_cni_cilium_pod_cidr", read.optional(read.ipv4_network), "")),
        ports={**given, **cilium_values.custom_ports(chart)},
        routed=_backend(values) in _ROUTED,
        proxy=_has_cilium(values) and _value(values, "kube_cni_cilium_l7", read.truth, False),
        underlay=6 if cilium_values.value_at(chart, "underlayProtocol") == "ipv6" else 4,
        kube_proxy=_value(values, "kube_proxy", read.truth, values.get("kube_cni") != "cilium"),
        portmap=cilium_values.value_at(chart, "cni.chainingMode") == "portmap",
        network=_value(values, "kube_node_network", read.choice(AUTO, PUBLIC, PRIVATE), AUTO),
        foreign_etcd=bool(values.get("kube_control_plane_etcd_external")),
    )
