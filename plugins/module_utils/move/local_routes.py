# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the source address of a node's connections to itself and to the etcd members. Pure.

An IPv4 address that is added to a subnet is secondary, and Linux connects from the subnet's primary address. When that
is removed, etcd's HTTP gateway hangs on the connection to its own listener, and the member loses its peers until their
connections time out.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from ipaddress import IPv4Interface, IPv4Network, ip_address
from typing import Any

from ..common.addresses import is_address
from .rewrite import Move


def _secondaries(link: Mapping[str, Any]) -> Iterator[tuple[str, str, IPv4Network]]:
    """Each secondary IPv4 address of an interface, with its subnet's primary address and the subnet."""
    rows = [row for row in link.get("addr_info") or () if row.get("family") == "inet"]
    subnets = [(row, IPv4Interface((row.get("address", row["local"]), row["prefixlen"])).network) for row in rows]
    primaries = {subnet: row["local"] for row, subnet in subnets if not row.get("secondary")}
    return ((row["local"], primaries[subnet], subnet) for row, subnet in subnets if row.get("secondary"))


def _through_routers(paths: Sequence[Mapping[str, Any]], device: str, subnet: IPv4Network) -> Iterator[str]:
    """Host routes that repeat the current paths which leave through a router in this subnet."""
    for path in paths:
        gateway = path.get("gateway", "")
        if path.get("dev") == device and is_address(gateway) and ip_address(gateway) in subnet and "table" not in path:
            yield f"{path['dst']}/32 via {gateway} dev {device}"


def route_commands(
    links: Sequence[Mapping[str, Any]],
    move: Move,
    members: Sequence[str] = (),
    paths: Sequence[Mapping[str, Any]] = (),
) -> list[list[str]]:
    """The commands that make the new address the source.

    links: the output of `ip -j address`. paths: that of `ip -j route get` for the members.

    The kernel creates the same local route once the old address is gone. An abandoned address gets its original route
    back, because the kernel would not delete a modified one together with the address.

    Each of the other etcd members gets a host route. The other routes are left alone, because the kernel deletes a
    route with its source address, and removing the new address must not cut off the machine.
    """
    commands = []
    for link in links:
        for address, primary, subnet in _secondaries(link):
            if address in move.old or (address in move.new and primary in move.old):
                device, source = link["ifname"], address if address in move.new else primary
                peers = [one for one in members if is_address(one) and ip_address(one) in subnet]
                routes = [f"local {address} dev {device} table local proto kernel scope host"]
                routes += [f"{peer}/32 dev {device}" for peer in peers]
                routes += _through_routers(paths, device, subnet)
                commands += [["ip", "route", "replace", *route.split(), "src", source] for route in routes]
    return commands
