"""The VRRP router ID and the network interface of the VIP."""

from __future__ import annotations

import ipaddress

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.vip import interface_for, vrid


@given(st.ip_addresses().map(str))
def test_vrid_is_one_that_vrrp_takes(vip: str) -> None:
    assert 1 <= vrid(vip) <= 255
    assert vrid(vip) == (int(ipaddress.ip_address(vip)) % 256 or 255)


@pytest.mark.parametrize("vip", ["", "10.0.0", "fd00::g", "10.0.0.1/24", "10.0.0.256", "{{ vip }}"])
def test_vrid_refuses_what_is_no_address(vip: str) -> None:
    with pytest.raises(InputError):
        vrid(vip)


def row(interface: str, address: str, prefix: int, family: int = 4) -> dict[str, object]:
    return {"interface": interface, "address": address, "prefix": prefix, "family": family}


@pytest.mark.parametrize(
    ("rows", "expected"),
    [
        ([], None),
        ([row("eth0", "10.0.0.11", 24)], "eth0"),
        ([row("eth0", "10.0.1.11", 24)], None),
        ([row("eth0", "10.0.0.11", 16), row("eth1", "10.0.0.12", 24)], "eth1"),
        ([row("eth0", "10.0.0.100", 32), row("eth1", "10.0.0.12", 24)], "eth1"),
        ([row("eth0", "10.0.0.100", 24), row("eth1", "10.0.0.12", 24)], "eth1"),
        ([row("eth0", "fd00::1", 64, 6)], None),
    ],
)
def test_interface_for(rows: list[dict[str, object]], expected: str | None) -> None:
    assert interface_for("10.0.0.100", rows) == expected


def test_interface_for_an_ipv6_address() -> None:
    """Every interface has a link-local network, which never contains the VIP."""
    rows = [row("eth0", "fe80::1", 64, 6), row("eth0", "10.0.0.11", 8), row("eth1", "fd00::11", 64, 6)]
    assert interface_for("fd00::100", rows) == "eth1"
    assert interface_for("fd00:0:0:1::100", rows) is None
