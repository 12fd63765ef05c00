# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the variables that determine what a firewall must allow. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..common import validators as read
from ..common.input_types import as_list
from . import ports
from .rules import network

CHECK, MANAGE, IGNORE = "check", "manage", "ignore"
_PORTS = ("etcd_backup_ssh_port", "kube_bundle_share_port")
# The variables that are read here.
NAMES = (
    "kube_host_firewall", "kube_host_firewall_clients", "kube_cni", "kube_cni_flannel_backend",
    "kube_cni_cilium_routing", "kube_cni_cilium_pod_cidr", "kube_cni_calico_backend", "etcd_backup_enabled",
    "etcd_backup_peers", "kube_bundle_file", "kube_bundle_share", "kube_monitor_thanos", *_PORTS,
)  # fmt: skip
# By pod network: the variable that selects its backend, and the features that each backend needs.
POD_NETWORKS: dict[str, tuple[str, dict[str, tuple[str, ...]]]] = {
    "flannel": ("kube_cni_flannel_backend", {"vxlan": (ports.VXLAN,), "wireguard": (ports.WIREGUARD,)}),
    "cilium": ("kube_cni_cilium_routing", {"vxlan": (ports.VXLAN, ports.CILIUM), "native": (ports.CILIUM,)}),
    "calico": ("kube_cni_calico_backend", {"vxlan": (ports.CALICO_VXLAN,), "bgp": (ports.CALICO_BGP,)}),
}


@dataclass(frozen=True)
class FirewallSettings:
    mode: str = CHECK
    # The networks and addresses of API clients, and the entries that could not be parsed.
    clients: tuple[str, ...] = ()
    invalid_clients: tuple[str, ...] = ()
    # See ports.py.
    features: tuple[str, ...] = (ports.VXLAN,)
    # A second pod CIDR, if any.
    pods: str = ""
    ports: Mapping[str, int] = field(default_factory=dict, hash=False)


def _value(values: Mapping[str, Any], name: str, reader: read.Reader, default: Any) -> Any:
    """Read a variable, falling back to the default if it is invalid. Variable validation reports the error."""
    try:
        return reader(values[name]) if name in values else default
    except ValueError:
        return default


def _of_pod_network(values: Mapping[str, Any]) -> tuple[str, ...]:
    provider = str(values.get("kube_cni", "flannel"))
    variable, needed = POD_NETWORKS.get(provider, ("", {}))
    found = needed.get(str(values.get(variable, ports.VXLAN)), ())
    if not values.get("kube_cni_cilium_pod_cidr"):
        return found
    if provider == "cilium":
        return tuple(ports.CILIUM_POOL if one == ports.VXLAN else one for one in found)
    # A migration to Cilium needs both.
    return (*found, ports.CILIUM_POOL, ports.CILIUM) if provider == "flannel" else found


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
    clients = _clients(values.get("kube_host_firewall_clients"))
    return FirewallSettings(
        mode=_value(values, "kube_host_firewall", read.choice(CHECK, MANAGE, IGNORE), CHECK),
        clients=tuple(filter(_is_network, clients)),
        invalid_clients=tuple(one for one in clients if not _is_network(one)),
        features=tuple(_features(values)),
        pods=str(_value(values, "kube_cni_cilium_pod_cidr", read.optional(read.ipv4_network), "")),
        ports={name: _value(values, name, read.port, 0) for name in _PORTS if name in values},
    )
