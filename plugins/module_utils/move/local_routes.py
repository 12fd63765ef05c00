# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the source address of a node's connections to itself. Pure.

An IPv4 address that is added to a subnet is secondary, and Linux connects to it from the subnet's primary address.
etcd's HTTP gateway keeps such a connection to its own listener, and hangs when the source address is removed.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from ipaddress import IPv4Interface
from typing import Any

from .rewrite import Move


def _secondaries(link: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Each secondary IPv4 address of an interface, with the primary address of its subnet."""
    rows = [row for row in link.get("addr_info") or () if row.get("family") == "inet"]
    subnets = [(row, IPv4Interface((row.get("address", row["local"]), row["prefixlen"])).network) for row in rows]
    primaries = {subnet: row["local"] for row, subnet in subnets if not row.get("secondary")}
    return ((row["local"], primaries[subnet]) for row, subnet in subnets if row.get("secondary"))


def route_commands(links: Sequence[Mapping[str, Any]], move: Move) -> list[list[str]]:
    """The commands that make the new address its own source. links: the output of `ip -j address`.

    The kernel creates the same route once the old address is gone. An abandoned address gets its original route back,
    because the kernel would not delete a modified one together with the address.
    """
    commands = []
    for link in links:
        for address, primary in _secondaries(link):
            if address in move.old or (address in move.new and primary in move.old):
                route = f"local {address} dev {link['ifname']} table local proto kernel scope host"
                source = address if address in move.new else primary
                commands.append(["ip", "route", "replace", *route.split(), "src", source])
    return commands
