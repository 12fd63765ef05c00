# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the Helm values for Cilium's chart, including the user's overrides. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ..common.addresses import split
from ..common.secret_flags import HIDDEN
from ..common.secret_names import is_secret
from ..common.secret_text import hide_shapes
from ..errors import InputError
from .settings import NATIVE, PodNetwork

Values = dict[str, Any]
# Collection variables control these values, because other parts of the collection depend on them.
OWNED = {
    "kubeProxyReplacement": "kube_proxy",
    "k8sServiceHost": "kube_vip",
    "k8sServicePort": "kube_api_port",
    "routingMode": "kube_cni_cilium_routing",
    "ipv4NativeRoutingCIDR": "kube_pod_cidr",
    "ipv6NativeRoutingCIDR": "kube_pod_cidr",
    "hubble.enabled": "kube_cni_cilium_hubble",
    "l7Proxy": "kube_cni_cilium_l7",
    "envoy.enabled": "kube_cni_cilium_l7",
    "ipam.mode": "kube_cni_cilium_pod_cidr",
    "ipam.operator.clusterPoolIPv4PodCIDRList": "kube_cni_cilium_pod_cidr",
    "tunnelPort": "kube_cni_cilium_pod_cidr",
}
# flannel occupies the default VXLAN port during a migration.
POOL_PORT = 8473
# As the secondary pod network, Cilium writes no CNI configuration and does not drop traffic from unknown pods.
SECOND: Mapping[str, Any] = {
    "cni": {"customConf": True, "uninstall": False},
    # Only the operator removes its taint, so it would outlive a rollback.
    "operator": {"unmanagedPodWatcher": {"restart": False}, "setNodeTaints": False},
    "policyEnforcementMode": "never",
    "bpf": {"hostLegacyRouting": True},
}
# The other components also read their settings only at startup. The operator creates a feature's CRDs only then.
_ROLL = {"rollOutPods": True}
RESTARTS = {"operator": _ROLL, "envoy": _ROLL, "hubble": {"relay": _ROLL, "ui": _ROLL}, "standaloneDnsProxy": _ROLL}


def own_values(network: PodNetwork) -> Values:
    """The values that this collection sets."""
    several = network.nodes > 1
    # Pods get addresses from their node's part of kube_pod_cidr. Without relay and TLS, Hubble listens only on a local
    # socket and needs no certificates, so the chart renders the same output every time.
    values: Values = {
        "kubeProxyReplacement": not network.kube_proxy,
        "k8sServiceHost": network.endpoint[0],
        "k8sServicePort": network.endpoint[1],
        "ipam": {"mode": "kubernetes"},
        "l7Proxy": network.l7,
        "envoy": {"enabled": network.l7},
        "hubble": {"enabled": network.hubble, "listenAddress": "", "tls": {"enabled": False}},
        # Two operator replicas cannot share a node.
        "operator": {
            "replicas": 2 if several else 1,
            "podDisruptionBudget": {"enabled": several, "maxUnavailable": 1},
        },
        # Agents read their settings only at startup, so a change restarts them one node at a time.
        "rollOutCiliumPods": True,
        "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 1}},
    }
    values = merge(values, RESTARTS) | _families(network)
    if network.pool:
        values["ipam"] = {"mode": "cluster-pool", "operator": {"clusterPoolIPv4PodCIDRList": [network.pool]}}
        values |= {"tunnelPort": POOL_PORT} if network.routing != NATIVE else {}
    if network.bundled:
        # The bundle's checksums already verify these images.
        by_tag: Values = {"image": {"useDigest": False}}
        values = merge(values, {**by_tag, "operator": by_tag, "envoy": by_tag})
    return values


def _families(network: PodNetwork) -> Values:
    """The routing mode and IP families. The chart defaults to IPv4 only, also for the tunnel's underlay."""
    networks = {f"ipv{6 if ':' in one else 4}": one for one in split(network.pool or network.pod_cidr)}
    values: Values = {} if "ipv6" not in networks else {"ipv6": {"enabled": True}}
    only_ipv6 = list(networks) == ["ipv6"]
    values |= {"ipv4": {"enabled": False}} if only_ipv6 else {}
    if network.routing == NATIVE:
        routed = {f"{family}NativeRoutingCIDR": one for family, one in networks.items()}
        return {**values, "routingMode": "native", **routed, "autoDirectNodeRoutes": True}
    underlay = {"underlayProtocol": "ipv6"} if only_ipv6 else {}
    return {**values, "routingMode": "tunnel", "tunnelProtocol": "vxlan", **underlay}


def merge(values: Mapping[str, Any], more: Mapping[str, Any]) -> Values:
    """Merge mappings and replace everything else, as Helm does."""
    merged = dict(values)
    for name, value in more.items():
        known = merged.get(name)
        merged[name] = merge(known, value) if isinstance(known, Mapping) and isinstance(value, Mapping) else value
    return merged


def leaves(values: Mapping[str, Any], path: str = "") -> Iterator[tuple[str, Any]]:
    """Each value with its path, like operator.replicas."""
    for name, value in values.items():
        if isinstance(value, Mapping) and value:
            yield from leaves(value, f"{path}{name}.")
        else:
            yield f"{path}{name}", value


def chart_values(network: PodNetwork) -> Values:
    """All values for the chart. Raises InputError if the user overrides one that a collection variable controls."""
    taken = [path for path, _value in leaves(network.values) if path in OWNED]
    if taken:
        raise InputError(
            "Some of these Cilium values are controlled by collection variables",
            where="kube_cni_cilium_values",
            found=", ".join(taken),
            next_step=f"Remove them, and set {', '.join(dict.fromkeys(OWNED[path] for path in taken))}",
        )
    if network.local_proxy_port and dict(leaves(network.values)).get("operator.hostNetwork") is False:
        raise InputError(
            "Cilium's operator reaches the local proxy only from the node's network",
            where="kube_cni_cilium_values",
            found="operator.hostNetwork is false",
            next_step="Remove this value",
        )
    return merge(merge(own_values(network), network.values), SECOND if network.is_second else {})


def missing_families(network: PodNetwork) -> list[str]:
    """The IP families of the cluster that Cilium would not serve with these settings."""
    given = dict(leaves(merge(own_values(network), network.values)))
    served = {"IPv4": given.get("ipv4.enabled", True), "IPv6": given.get("ipv6.enabled", False)}
    needed = ("IPv6" if ":" in one else "IPv4" for one in split(network.pod_cidr))
    return [family for family in needed if not served[family]]


def _shown(path: str, value: Any) -> str:
    text = str(value).lower() if isinstance(value, bool) else str(value)
    return HIDDEN if any(is_secret(key, text) for key in path.split(".")) else hide_shapes(text, keep_ids=True)


def added_values(network: PodNetwork) -> list[str]:
    """Describe the user's values for the plan, with the defaults that they replace."""
    own = dict(leaves(own_values(network)))
    return [
        f"{path}: {_shown(path, value)}" + (f" instead of {_shown(path, own[path])}" if path in own else "")
        for path, value in leaves(network.values)
    ]
