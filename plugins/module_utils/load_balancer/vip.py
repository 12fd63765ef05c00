# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive the VRRP router ID and the network interface from the API's VIP."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Mapping
from typing import Any

from ..common.next_steps import SetVariable
from ..errors import InputError

# VRRP reserves 0, and a VIP may end in .0 in a network larger than /24.
VRID_FOR_ZERO = 255


def _parse(vip: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address:
    try:
        return ipaddress.ip_address(vip)
    except ValueError as exc:
        raise InputError(
            "The VIP is not an IP address",
            where="kube_vip",
            found=repr(vip)[:60],
            next_step=SetVariable("kube_vip").saying("Set kube_vip to an address like 192.0.2.10"),
        ) from exc


def vrid(vip: str) -> int:
    """The VRRP router ID for a VIP: its last byte, so two clusters on one network segment get different IDs."""
    return _parse(vip).packed[-1] or VRID_FOR_ZERO


def interface_for(vip: str, addresses: Iterable[Mapping[str, Any]]) -> str | None:
    """Find the interface whose subnet contains the VIP, given node_info's addresses. The longest prefix wins.

    The host's own addresses take precedence over the VIP itself, which is present only while this host holds it.
    """
    address = _parse(vip)
    found = []
    for entry in addresses:
        if int(entry["family"]) != address.version or int(entry["prefix"]) >= address.max_prefixlen:
            continue
        network = ipaddress.ip_network(f"{entry['address']}/{entry['prefix']}", strict=False)
        if address in network:
            found.append((str(entry["address"]) == vip, -network.prefixlen, str(entry["interface"])))
    return min(found)[2] if found else None
