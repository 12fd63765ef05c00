# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host's network: addresses, default route, listening ports and their processes."""

from __future__ import annotations

import ipaddress
import json
import os
import re
from dataclasses import dataclass
from typing import Any

from ..common.node_result import NodeResult
from .host import Host

LISTEN = "0A"
RTF_UP, RTF_GATEWAY = 1, 2
# Marks a route that the kernel, rather than a daemon like systemd-networkd, learned from router advertisements.
RTF_ADDRCONF = 0x40000
# With this accept_ra value, the kernel accepts router advertisements even when forwarding is enabled.
ACCEPT_ALWAYS = "2"


@dataclass(frozen=True)
class Route:
    """The default route with the lowest metric."""

    interface: str
    gateway: str | None
    family: int
    advertised: bool = False


@dataclass(frozen=True)
class ListeningSocket:
    """A listening TCP socket."""

    port: int
    address: str
    inode: int


def parse_addresses(text: str) -> tuple[list[dict[str, Any]], dict[str, str]]:
    """Addresses and MACs from `ip -j addr`."""
    try:
        links = json.loads(text or "[]")
    except ValueError:
        links = []
    addresses: list[dict[str, Any]] = []
    macs: dict[str, str] = {}
    for link in links:
        name = str(link.get("ifname", ""))
        if link.get("link_type") == "ether":
            macs[name] = str(link.get("address", ""))
        for entry in link.get("addr_info", []):
            if entry.get("local"):
                family = 6 if entry.get("family") == "inet6" else 4
                prefix = int(entry.get("prefixlen", 0))
                row = {"interface": name, "address": entry["local"], "prefix": prefix, "family": family}
                row |= {flag: True for flag in ("dynamic", "temporary", "deprecated") if entry.get(flag)}
                addresses.append({**row, "mtu": int(link["mtu"])} if "mtu" in link else row)
    return addresses, macs


def parse_route4(text: str) -> Route | None:
    """The default route with the lowest metric, from /proc/net/route."""
    best: tuple[int, Route] | None = None
    for line in text.splitlines()[1:]:
        words = line.split()
        if len(words) < 8 or words[1] != "00000000" or words[7] != "00000000" or not int(words[3], 16) & RTF_UP:
            continue
        raw = bytes.fromhex(words[2])[::-1]
        gateway = str(ipaddress.IPv4Address(raw)) if int(words[3], 16) & RTF_GATEWAY else None
        if best is None or int(words[6]) < best[0]:
            best = (int(words[6]), Route(words[0], gateway, 4))
    return best[1] if best else None


def parse_route6(text: str) -> Route | None:
    """The default route with the lowest metric, from /proc/net/ipv6_route."""
    best: tuple[int, Route] | None = None
    for line in text.splitlines():
        words = line.split()
        if len(words) < 10 or words[0] != "0" * 32 or words[1] != "00" or words[9] == "lo":
            continue
        gateway = ipaddress.IPv6Address(bytes.fromhex(words[4]))
        metric = int(words[5], 16)
        flags = int(words[8], 16)
        if flags & RTF_UP and (best is None or metric < best[0]):
            best = (metric, Route(words[9], str(gateway) if int(gateway) else None, 6, bool(flags & RTF_ADDRCONF)))
    return best[1] if best else None


def source_address(route: Route, addresses: list[dict[str, Any]]) -> str | None:
    """The source address for the route: the one in the gateway's subnet, otherwise the interface's first."""
    local = [a for a in addresses if a["interface"] == route.interface and a["family"] == route.family]
    local = [a for a in local if not ipaddress.ip_address(a["address"]).is_link_local] or local
    if route.gateway:
        gateway = ipaddress.ip_address(route.gateway)
        for entry in local:
            if gateway in ipaddress.ip_network(f"{entry['address']}/{entry['prefix']}", strict=False):
                return str(entry["address"])
    return str(local[0]["address"]) if local else None


def interface_for(address: str, addresses: list[dict[str, Any]]) -> str | None:
    """The interface whose subnet contains the address."""
    target = ipaddress.ip_address(address)
    for entry in addresses:
        network = ipaddress.ip_network(f"{entry['address']}/{entry['prefix']}", strict=False)
        if target.version == network.version and target in network and network.prefixlen < network.max_prefixlen:
            return str(entry["interface"])
    return None


def parse_tcp(text: str) -> list[ListeningSocket]:
    """The listening sockets in /proc/net/tcp or /proc/net/tcp6."""
    listeners = []
    for line in text.splitlines()[1:]:
        words = line.split()
        if len(words) >= 10 and words[3] == LISTEN:
            raw, port = words[1].split(":")
            listeners.append(ListeningSocket(int(port, 16), _kernel_address(raw), int(words[9])))
    return listeners


def _kernel_address(raw: str) -> str:
    """The kernel prints addresses as 32-bit words in host byte order (little endian on the supported platforms)."""
    content = bytes.fromhex(raw)
    content = b"".join(content[i : i + 4][::-1] for i in range(0, len(content), 4))
    address = ipaddress.ip_address(content)
    return str(getattr(address, "ipv4_mapped", None) or address)


def socket_owners(host: Host, inodes: set[int]) -> dict[int, str]:
    """Names of the processes that own these sockets."""
    owners: dict[int, str] = {}
    for pid in host.names("/proc"):
        if len(owners) == len(inodes):
            break
        if not pid.isdigit():
            continue
        for descriptor in host.names(f"/proc/{pid}/fd"):
            try:
                target = os.readlink(host.real(f"/proc/{pid}/fd/{descriptor}"))
            except OSError:
                continue
            found = re.match(r"socket:\[(\d+)\]$", target)
            if found and int(found.group(1)) in inodes:
                owners[int(found.group(1))] = (host.read_text(f"/proc/{pid}/comm") or "").strip()
    return owners


def read_listening(host: Host, ports: list[int]) -> list[dict[str, Any]]:
    """The processes that listen on these ports. File descriptors in /proc are searched only if a port is in use."""
    if not ports:
        return []
    sockets = parse_tcp(host.read_text("/proc/net/tcp") or "") + parse_tcp(host.read_text("/proc/net/tcp6") or "")
    used = [s for s in sockets if s.port in ports]
    owners = socket_owners(host, {s.inode for s in used}) if used else {}
    rows = {(s.port, s.address): owners.get(s.inode) for s in used}
    return [{"port": p, "address": a, "process": name} for (p, a), name in sorted(rows.items())]


def read_network(host: Host) -> NodeResult:
    addresses, macs = parse_addresses(host.run(["ip", "-j", "addr"]).out)
    ipv4 = parse_route4(host.read_text("/proc/net/route") or "")
    ipv6 = parse_route6(host.read_text("/proc/net/ipv6_route") or "")
    advertised = ipv6.interface if ipv6 and ipv6.advertised and not _accepts_always(host, ipv6.interface) else ""
    return {
        "addresses": addresses,
        "macs": macs,
        "default_route": _as_dict(ipv4 or ipv6, addresses),
        "ipv6_route": _as_dict(ipv6, addresses, advertised=advertised),
    }


def _accepts_always(host: Host, interface: str) -> bool:
    return (host.read_text(f"/proc/sys/net/ipv6/conf/{interface}/accept_ra") or "").strip() == ACCEPT_ALWAYS


def _as_dict(route: Route | None, addresses: list[dict[str, Any]], **more: str) -> dict[str, Any] | None:
    if route is None:
        return None
    address = source_address(route, addresses)
    return {"interface": route.interface, "address": address, "gateway": route.gateway, **more}
