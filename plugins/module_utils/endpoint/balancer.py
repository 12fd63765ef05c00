# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read which clients are connected to a load balancer or a local proxy."""

from __future__ import annotations

import ipaddress
import sys
from collections.abc import Callable, Collection, Iterator
from typing import Any

from ..host.host import Host

ESTABLISHED, LISTENING = "01", "0A"
SAMPLE_SECONDS = 0.5


def _socket_address(text: str) -> tuple[str, int]:
    """The kernel prints an address as 32-bit words in the host's byte order."""
    words, _colon, port = text.partition(":")
    packed = b"".join(int(words[at : at + 8], 16).to_bytes(4, sys.byteorder) for at in range(0, len(words), 8))
    address = ipaddress.ip_address(packed)
    return str(getattr(address, "ipv4_mapped", None) or address), int(port, 16)


def parse_connections(table: str, ports: Collection[int]) -> Iterator[tuple[str, int, str, bool]]:
    """From /proc/net/tcp: local address, local port, client, and whether the connection is still open."""
    for fields in map(str.split, table.splitlines()[1:]):
        if len(fields) > 3 and fields[3] != LISTENING:
            (address, port), (client, _port) = _socket_address(fields[1]), _socket_address(fields[2])
            if port in ports:
                yield address, port, client, fields[3] == ESTABLISHED


def watch_clients(
    host: Host, ports: Collection[int], seconds: float, sleep: Callable[[float], None]
) -> list[dict[str, Any]]:
    """The clients that connect within this time. The kernel also remembers some that left in the last minute."""
    seen: dict[tuple[str, int, str], bool] = {}
    for sample in range(int(seconds / SAMPLE_SECONDS) + 1):
        sleep(SAMPLE_SECONDS if sample else 0)
        for table in ("/proc/net/tcp", "/proc/net/tcp6"):
            for address, port, client, is_open in parse_connections(host.read_text(table) or "", ports):
                key = (address, port, client)
                # A connection that opens and closes between two samples first appears as a closed one.
                seen[key] = is_open or seen.get(key, sample > 0)
    return [
        {"address": address, "port": port, "client": client, "active": active}
        for (address, port, client), active in sorted(seen.items())
    ]
