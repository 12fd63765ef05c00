# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nftables rules that cut a host off from its peers. They have their own table, so no firewall changes."""

from __future__ import annotations

import re
from dataclasses import dataclass

from ..common.addresses import parse_address
from ..reset.owned import DRILL_TABLE

VRRP = 112
# These hooks also see forwarded packets, and the real address behind a Service.
DIRECTIONS = {"incoming": ("prerouting", "saddr"), "outgoing": ("postrouting", "daddr")}


@dataclass(frozen=True)
class Partition:
    """The addresses that the host is cut off from, and the ports that stay open."""

    peers: tuple[str, ...] = ()
    ssh_ports: tuple[int, ...] = ()


def ruleset(partition: Partition, seconds: int) -> str:
    """The kernel forgets the peers after `seconds`, so the partition ends even if the rollback program cannot run."""
    peers = [parse_address(peer) for peer in partition.peers]
    commands = [f"add table {DRILL_TABLE}"]
    for version in (4, 6):
        commands.append(f"add set {DRILL_TABLE} peers{version} {{ type ipv{version}_addr; flags timeout; }}")
        elements = ", ".join(f"{peer} timeout {seconds}s" for peer in peers if peer.version == version)
        if elements:
            commands.append(f"add element {DRILL_TABLE} peers{version} {{ {elements} }}")
    # `accept` only leaves this table. The host's firewall still sees the packet.
    exceptions = [
        # In both directions, because a peer may be this host's jump host, or the reverse.
        *(f"tcp {side} {port} accept" for port in partition.ssh_ports for side in ("sport", "dport")),
        "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept",
        # A standby keepalived that hears no advertisements would take the VIP, and with it the clients.
        f"meta l4proto {VRRP} accept",
    ]
    for chain, (hook, address) in DIRECTIONS.items():
        commands.append(f"add counter {DRILL_TABLE} {chain}")
        commands.append(f"add chain {DRILL_TABLE} {chain} {{ type filter hook {hook} priority -10; }}")
        drop = f"counter name {chain} drop"
        rules = [*exceptions, f"ip {address} @peers4 {drop}", f"ip6 {address} @peers6 {drop}"]
        commands += [f"add rule {DRILL_TABLE} {chain} {rule}" for rule in rules]
    return "\n".join(commands) + "\n"


def parse_counters(text: str) -> dict[str, int]:
    """The dropped packets by direction, from `nft list counters`."""
    counted = dict(re.findall(r"counter (\w+) \{\s*packets (\d+)", text))
    return {direction: int(counted.get(direction, 0)) for direction in DIRECTIONS}
