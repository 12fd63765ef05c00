# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive what a firewall must allow from the user's Helm values for Cilium. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from . import ports


def value_at(values: Any, path: str) -> Any:
    """The value at a path like encryption.type, or None."""
    for name in path.split("."):
        values = values.get(name) if isinstance(values, Mapping) else None
    return values


def tunnel(values: Any, *, is_native: bool) -> str:
    """The feature of Cilium's tunnel, or "". The egress gateway and DSR with Geneve need one even in native mode."""
    uses = value_at(values, "egressGateway.enabled") or value_at(values, "loadBalancer.dsrDispatch") == "geneve"
    if is_native and not uses:
        return ""
    return ports.GENEVE if value_at(values, "tunnelProtocol") == "geneve" else ports.VXLAN


def features(values: Any) -> Iterator[str]:
    """The features besides the tunnel that the values turn on."""
    if value_at(values, "encryption.enabled"):
        yield ports.CILIUM_WIREGUARD if value_at(values, "encryption.type") == "wireguard" else ports.IPSEC
    if value_at(values, "hubble.relay.enabled") and value_at(values, "hubble.listenAddress"):
        yield ports.HUBBLE
    if value_at(values, "authentication.mutual.spire.enabled"):
        yield ports.MUTUAL_AUTH


def custom_ports(values: Any) -> dict[str, int]:
    """The ports that the values change, by their path."""
    paths = ("hubble.listenAddress", "authentication.mutual.port")
    given = {path: str(value_at(values, path)).rpartition(":")[2] for path in paths}
    return {path: int(text) for path, text in given.items() if text.isdecimal()}
