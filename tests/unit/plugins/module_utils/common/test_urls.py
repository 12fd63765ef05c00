# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Addresses in URLs and in host:port pairs, in every form that users write them."""

from __future__ import annotations

import ipaddress
from urllib.parse import urlsplit

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import parse_address, parse_network
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import (
    bracketed,
    host_port,
    https_url,
    is_base_url,
    split_endpoint,
    with_port,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.validators import NotAllowedError, node_addresses

ADDRESSES = st.ip_addresses()
PORTS = st.integers(1, 65535)
LABELS = st.from_regex(r"[a-z]([a-z0-9-]{0,5}[a-z0-9])?", fullmatch=True)
NAMES = st.lists(LABELS, min_size=1, max_size=3).map(".".join)


def forms(address: ipaddress.IPv4Address | ipaddress.IPv6Address) -> list[str]:
    """Return the ways in which a user might write the address."""
    if isinstance(address, ipaddress.IPv4Address):
        packed = address.packed
        return [str(address), f"::ffff:{address}", f"::FFFF:{packed[0]:x}{packed[1]:02x}:{packed[2]:x}{packed[3]:02x}"]
    texts = [str(address), address.exploded, str(address).upper(), address.exploded.upper()]
    return [*texts, *(f"[{text}]" for text in texts), f"{address}%eth0", f" {address} "]


@given(ADDRESSES, PORTS)
def test_an_address_comes_back_from_a_url(address: ipaddress.IPv4Address | ipaddress.IPv6Address, port: int) -> None:
    url = https_url(str(address), port)
    parts = urlsplit(url)
    assert (ipaddress.ip_address(parts.hostname or ""), parts.port) == (address, port)
    assert is_base_url(url)
    assert url == f"https://{host_port(str(address), port)}"


@given(ADDRESSES.map(str) | NAMES, PORTS, PORTS)
def test_an_endpoint_has_one_port(host: str, port: int, other: int) -> None:
    complete = host_port(host, port)
    assert split_endpoint(complete) == (host, str(port))
    assert split_endpoint(host) == split_endpoint(bracketed(host)) == (host, "")
    assert with_port(host, port) == with_port(bracketed(host), port) == complete
    assert with_port(complete, other) == complete


@given(ADDRESSES)
def test_every_form_of_an_address_is_understood_and_one_is_accepted(
    address: ipaddress.IPv4Address | ipaddress.IPv6Address,
) -> None:
    usual = getattr(address, "ipv4_mapped", None) or address
    for text in forms(address):
        assert parse_address(text) == usual
        try:
            assert node_addresses(text) == [text] == [str(usual)]
        except NotAllowedError as exc:
            # The message shows what to write instead.
            assert text != str(usual) or "a routable unicast address" in str(exc)
            assert str(usual) in str(exc) or "a routable unicast address" in str(exc)


@given(ADDRESSES, st.integers(0, 128))
def test_every_form_of_a_network(address: ipaddress.IPv4Address | ipaddress.IPv6Address, prefix: int) -> None:
    network = ipaddress.ip_network(f"{address}/{min(prefix, address.max_prefixlen)}", strict=False)
    assert parse_network(str(network)) == parse_network(network.exploded.upper()) == network


@pytest.mark.parametrize(
    ("address", "url"),
    [
        ("192.0.2.11", "https://192.0.2.11:6443"),
        ("2001:db8::1", "https://[2001:db8::1]:6443"),
        ("cp1.example.org", "https://cp1.example.org:6443"),
    ],
)
def test_where_something_answers(address: str, url: str) -> None:
    assert https_url(address, 6443) == url


@pytest.mark.parametrize(
    ("text", "schemes", "expected"),
    [
        ("https://192.0.2.31:2380", (), True),
        ("https://[2001:db8::31]:2380", (), True),
        ("https://[::ffff:192.0.2.31]:2380", (), True),
        ("https://etcd-1.example.org:2380", (), True),
        ("http://192.0.2.31:2380", (), False),
        ("http://192.0.2.31:2380", ("http", "https"), True),
        ("https://192.0.2.31", (), False),
        ("https://192.0.2.31:2380/", (), False),
        ("https://192.0.2.31:2380\n", (), False),
        ("https://-x:2380", (), False),
        ("https://a,b:2380", (), False),
        ("https://192.0.2.31:\u0662\u0663", (), False),
        ("", (), False),
    ],
)
def test_a_url_of_etcd_is_an_address_and_a_port(text: str, schemes: tuple[str, ...], expected: bool) -> None:
    assert is_base_url(text, *schemes) is expected
