# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The packets used to discover the owner of an IPv6 address and VRRP routers."""

from __future__ import annotations

import ipaddress
import struct

from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.host import ipv6_packets as subject

MAC, PEER = bytes.fromhex("02fc00000001"), bytes.fromhex("02fc000000ff")
VIP = ipaddress.IPv6Address("fd00::12:3456").packed
ADDRESSES = st.ip_addresses(v=6)


def answer(address: bytes, kind: int = subject.ADVERTISEMENT) -> bytes:
    ethernet = bytes.fromhex("333300000001") + PEER + b"\x86\xdd"
    header = struct.pack("!IHBB", 6 << 28, 32, subject.ICMPV6, 255) + address + ipaddress.IPv6Address("ff02::1").packed
    return ethernet + header + struct.pack("!BBHI", kind, 0, 0, 0x20000000) + address + b"\x02\x01" + PEER


def test_the_question_reaches_whoever_may_have_the_address() -> None:
    frame = subject.solicitation(MAC, VIP)
    assert len(frame) == 14 + 40 + 24
    assert frame[:12] == bytes.fromhex("3333ff123456") + MAC
    assert frame[14 + 7] == 255, "others are dropped"
    assert frame[22:38] == subject.UNSPECIFIED, "RFC 4862: a host without an address sends from the unspecified one"
    assert ipaddress.IPv6Address(frame[38:54]) == ipaddress.IPv6Address("ff02::1:ff12:3456")
    assert frame[62:78] == VIP


@given(ADDRESSES)
def test_the_checksum_is_right(address: ipaddress.IPv6Address) -> None:
    """The checksum of a packet that includes its own checksum is zero."""
    frame = subject.solicitation(MAC, address.packed)
    assert subject.checksum(frame[22:38], frame[38:54], frame[54:]) == 0


def test_only_an_answer_for_the_address_counts() -> None:
    assert subject.parse_advertisement(answer(VIP), VIP) == "02:fc:00:00:00:ff"
    assert subject.parse_advertisement(answer(ipaddress.IPv6Address("fd00::1").packed), VIP) is None
    assert subject.parse_advertisement(answer(VIP, subject.SOLICITATION), VIP) is None
    assert subject.parse_advertisement(answer(VIP)[:77], VIP) is None


def packet(vrid: int, priority: int, addresses: list[ipaddress.IPv6Address], version: int = 3) -> bytes:
    source, group = ipaddress.IPv6Address("fe80::7").packed, ipaddress.IPv6Address("ff02::12").packed
    body = bytes([version << 4 | 1, vrid, priority, len(addresses)]) + b"\0\x1e\0\0"
    body += b"".join(address.packed for address in addresses)
    return struct.pack("!IHBB", 6 << 28, len(body), subject.VRRP, 255) + source + group + body


@given(st.integers(0, 255), st.integers(0, 255), st.lists(ADDRESSES, max_size=5))
def test_any_vrrp_advertisement_is_read_back(vrid: int, priority: int, addresses: list[ipaddress.IPv6Address]) -> None:
    expected = {"source": "fe80::7", "vrid": vrid, "priority": priority, "vip": list(map(str, addresses))}
    assert subject.parse_vrrp(packet(vrid, priority, addresses)) == expected


def test_other_packets_are_not_vrrp() -> None:
    assert subject.parse_vrrp(packet(1, 1, [], version=2)) is None
    assert subject.parse_vrrp(b"\x45" + packet(1, 1, [])[1:]) is None


@given(st.binary(max_size=200))
def test_no_packet_breaks_the_parsers(data: bytes) -> None:
    subject.parse_vrrp(data)
    subject.parse_advertisement(data, VIP)
