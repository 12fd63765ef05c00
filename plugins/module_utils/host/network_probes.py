# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Network probes with timeouts: API servers, owners of an address, VRRP routers."""

from __future__ import annotations

import ctypes
import json
import socket
import struct
import threading
import time
from functools import partial
from typing import Any, Callable

from ..common.host_timeouts import scaled
from . import ipv6_packets as ipv6

API_TIMEOUT = scaled(1.0)
ETCD_TIMEOUT = scaled(2.0)
VERSION_BYTES = 4096
ETCD_URL = "https://127.0.0.1:2379"
ETCD_PKI = "/etc/kubernetes/pki/etcd"
ETCD_FILES = (f"{ETCD_PKI}/ca.crt", f"{ETCD_PKI}/healthcheck-client.crt", f"{ETCD_PKI}/healthcheck-client.key")
ARP_TRIES = 3
ARP_WAIT = 0.3
ETH_P_IP, ETH_P_ARP, VRRP = 0x0800, 0x0806, 112
SO_ATTACH_FILTER = 26
VRRP_GROUP, VRRP_GROUP_IPV6 = "224.0.0.18", "ff02::12"
# Offset of the protocol (next header) field in the IP header.
PROTOCOL_AT = {ETH_P_IP: 9, ipv6.ETH_P_IPV6: 6}


class BackgroundProbes:
    """Runs probes in background threads. A probe that does not finish in time returns its default."""

    def __init__(self) -> None:
        self._results: dict[str, Any] = {}
        self._threads: list[tuple[threading.Thread, float]] = []

    def start(self, key: str, probe: Callable[[], Any], default: Any, seconds: float) -> None:
        self._results[key] = default

        def work() -> None:
            self._results[key] = probe()

        thread = threading.Thread(target=work, daemon=True)
        thread.start()
        self._threads.append((thread, time.monotonic() + seconds))

    def results(self) -> dict[str, Any]:
        for thread, deadline in self._threads:
            thread.join(max(0.0, deadline - time.monotonic()))
        return dict(self._results)


def resolve(name: str) -> list[str]:
    try:
        return sorted({str(entry[4][0]) for entry in socket.getaddrinfo(name, None, type=socket.SOCK_STREAM)})
    except (OSError, UnicodeError):
        return []


def probe_api(url: str, timeout: float = API_TIMEOUT) -> dict[str, Any]:
    """GET /readyz without credentials. The certificate is not verified, so the response must not be trusted."""
    from ..common.http_client import probe  # noqa: PLC0415 - slow to import and rarely needed

    started = time.monotonic()
    status, error = probe(url, timeout)
    return {"status": status, "error": error, "latency_ms": round((time.monotonic() - started) * 1000)}


def probe_version(url: str, timeout: float = API_TIMEOUT) -> str:
    """The version that an API server reports without credentials, or "". Like probe_api, it must not be trusted."""
    from ..common import http_client  # noqa: PLC0415 - slow to import and rarely needed

    try:
        connection = http_client.Connection(http_client.ready_url(url)[:2], timeout, http_client.unverified_context())
        with http_client.answered(connection, "GET", "/version") as response:
            return str(json.loads(response.read(VERSION_BYTES))["gitVersion"])[:80]
    except (OSError, ValueError, KeyError, TypeError):
        return ""


def arp_request(mac: bytes, address: bytes) -> bytes:
    """An ARP probe (RFC 5227) for this address. The sender's address is 0.0.0.0, so no ARP cache is changed."""
    ethernet = b"\xff" * 6 + mac + struct.pack("!H", ETH_P_ARP)
    return ethernet + struct.pack("!HHBBH", 1, ETH_P_IP, 6, 4, 1) + mac + b"\0" * 4 + b"\0" * 6 + address


def parse_arp_reply(frame: bytes, address: bytes) -> str | None:
    """The MAC that answered for the address, from an Ethernet frame."""
    if len(frame) < 42 or frame[12:14] != b"\x08\x06" or frame[20:22] != b"\x00\x02" or frame[28:32] != address:
        return None
    return ":".join(f"{octet:02x}" for octet in frame[22:28])


def probe_arp(address: str, interface: str, mac: str) -> dict[str, Any]:
    """Find the MAC that owns the address on this segment, without using or changing the neighbor cache."""
    own = bytes.fromhex(mac.replace(":", ""))
    parse_reply: Callable[[bytes], str | None]
    if ":" in address:
        target = socket.inet_pton(socket.AF_INET6, address)
        kind, request, parse_reply = (
            ipv6.ETH_P_IPV6,
            ipv6.solicitation(own, target),
            partial(ipv6.parse_advertisement, address=target),
        )
    else:
        target = socket.inet_aton(address)
        kind, request, parse_reply = ETH_P_ARP, arp_request(own, target), partial(parse_arp_reply, address=target)
    result: dict[str, Any] = {"address": address, "interface": interface, "answered": False, "mac": None, "error": None}
    try:
        with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(kind)) as raw:
            raw.bind((interface, kind))
            for _attempt in range(ARP_TRIES):
                raw.send(request)
                found = _await(raw, ARP_WAIT, parse_reply)
                if found:
                    return dict(result, answered=True, mac=found)
    except OSError as exc:
        return dict(result, error=str(exc))
    return result


def _await(raw: socket.socket, seconds: float, parse_reply: Callable[[bytes], str | None]) -> str | None:
    deadline = time.monotonic() + seconds
    while (left := deadline - time.monotonic()) > 0:
        raw.settimeout(left)
        try:
            found = parse_reply(raw.recv(2048))
        except socket.timeout:
            return None
        if found:
            return found
    return None


def parse_vrrp(packet: bytes) -> dict[str, Any] | None:
    """Parse an IPv4 packet with a VRRP advertisement, version 2 or 3."""
    header = (packet[0] & 15) * 4 if packet else 0
    if len(packet) < header + 8 or header < 20 or packet[9] != VRRP:
        return None
    kind, vrid, priority, count = packet[header : header + 4]
    body = packet[header + 8 : header + 8 + 4 * count]
    if kind & 15 != 1 or kind >> 4 not in (2, 3):
        return None
    addresses = [socket.inet_ntoa(body[i : i + 4]) for i in range(0, len(body) - 3, 4)]
    return {"source": socket.inet_ntoa(packet[12:16]), "vrid": vrid, "priority": priority, "vip": addresses}


def listen_vrrp(seconds: float, addresses: list[str], interfaces: list[str] | None = None) -> list[dict[str, Any]]:
    """List the VRRP routers heard by multicast or unicast. A packet socket also sees firewalled packets.

    addresses: the host's addresses, for IPv4. interfaces: used instead of them for IPv6.
    """
    kind, parse = (ETH_P_IP, parse_vrrp) if interfaces is None else (ipv6.ETH_P_IPV6, ipv6.parse_vrrp)
    # Classic BPF program that passes only packets of protocol 112, so other traffic does not wake this process.
    program = struct.pack("HBBI" * 4, 0x30, 0, 0, PROTOCOL_AT[kind], 0x15, 0, 1, VRRP, 6, 0, 0, 0xFFFF, 6, 0, 0, 0)
    code = ctypes.create_string_buffer(program)
    heard: dict[tuple[str, int], dict[str, Any]] = {}
    deadline = time.monotonic() + seconds
    try:
        group = _join_vrrp_group(addresses) if interfaces is None else _join_ipv6_group(interfaces)
        with group, socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(kind)) as raw:
            raw.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HL", 4, ctypes.addressof(code)))
            while (left := deadline - time.monotonic()) > 0:
                raw.settimeout(left)
                advert = parse(raw.recv(2048))
                if advert:
                    heard[(advert["source"], advert["vrid"])] = advert
    except OSError:
        pass  # The time is up, or packet sockets are not allowed here: return what was received.
    return [heard[key] for key in sorted(heard)]


def _join_vrrp_group(addresses: list[str]) -> socket.socket:
    """Join the VRRP multicast group on every address, so that switches forward its packets."""
    member = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    for address in addresses:
        try:
            group = socket.inet_aton(VRRP_GROUP) + socket.inet_aton(address)
            member.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, group)
        except OSError:
            continue
    return member


def _join_ipv6_group(interfaces: list[str]) -> socket.socket:
    member = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
    group = socket.inet_pton(socket.AF_INET6, VRRP_GROUP_IPV6)
    for interface in interfaces:
        try:
            index = struct.pack("@I", socket.if_nametoindex(interface))
            member.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_JOIN_GROUP, group + index)
        except OSError:
            continue
    return member
