"""The cluster layout, derived from the inventory."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import API_PORT, address_of, make_layout

ROOT = Path(__file__).parents[5]
GROUPS = {
    "kube_control_plane": ["cp2", "cp1", "cp3"],
    "kube_node": ["w1", "w2"],
    "kube_lb": ["lb1", "lb2"],
}
ETCD = {**GROUPS, "etcd": ["etcd1", "etcd2", "etcd3"]}


def variables(name: str) -> dict[str, Any]:
    return {"ansible_host": f"{name}.example.com"}


def urls(port: int, *names: str) -> list[str]:
    return [f"https://{name}.example.com:{port}" for name in names]


def test_stacked_in_the_order_of_the_inventory() -> None:
    found = make_layout(GROUPS, variables, {"vip": "192.0.2.10"})
    assert (found.control_planes, found.workers, found.load_balancers) == tuple(GROUPS.values())
    assert found.etcd_machines == []
    assert found.etcd_hosts == ["cp2", "cp1", "cp3"]
    assert found.etcd_urls == urls(2379, "cp2", "cp1", "cp3")
    assert found.vip_url == "https://192.0.2.10:6443"
    assert found.api_urls == [found.vip_url, *urls(6443, "cp2", "cp1", "cp3")]
    assert found.roles["cp1"] == ["control_plane", "etcd"]
    assert found.roles["lb1"] == ["load_balancer"]
    assert "w1" not in found.addresses
    assert "w1" not in found.roles, "of a thousand workers nothing is kept but the name"


@pytest.mark.parametrize(
    ("endpoint", "more"),
    [
        ("", []),
        ("192.0.2.10:6443", []),
        ("api.example.com", ["https://api.example.com:6443"]),
        ("api.example.com:443", ["https://api.example.com:443"]),
    ],
)
def test_the_api_is_also_known_by_its_name(endpoint: str, more: list[str]) -> None:
    found = make_layout(GROUPS, variables, {"vip": "192.0.2.10", "endpoint": endpoint})
    assert found.known_urls == [*found.api_urls, *more]


def test_external_etcd() -> None:
    found = make_layout(ETCD, variables, {"vip": "192.0.2.10", "etcd_leaving": "etcd2"})
    assert found.etcd_machines == ["etcd1", "etcd2", "etcd3"]
    assert found.etcd_hosts == ["etcd1", "etcd3"]
    assert found.etcd_urls == urls(2379, "etcd1", "etcd3")
    assert found.roles["cp1"] == ["control_plane"]


def test_those_that_leave_are_nowhere() -> None:
    found = make_layout(ETCD, variables, {"vip": "192.0.2.10", "leaving": "cp2, w1,lb1, etcd3"})
    assert found.control_planes == ["cp1", "cp3"]
    assert found.etcd_urls == urls(2379, "etcd1", "etcd2")
    # A leaving host keeps its roles, because its software and certificates are still needed until it is reset.
    text = json.dumps({**found.as_dict(), "leaving": [], "host_roles": {}, "software_roles": {}})
    for name in ("cp2", "w1", "lb1", "etcd3"):
        assert name not in text


def test_a_control_plane_that_leaves_does_not_become_a_worker() -> None:
    groups = {"kube_control_plane": ["one", "two"], "kube_node": ["one", "two", "three"]}
    assert make_layout(groups, variables, {"leaving": "one"}).workers == ["three"]


def test_a_machine_that_is_everything() -> None:
    groups = {"kube_control_plane": ["node1"], "kube_lb": ["node1"], "etcd": ["node1"]}
    found = make_layout(groups, variables, {"vip": "192.0.2.10", "api_port": 8443, "bind_port": "6443"})
    assert found.roles == {"node1": ["control_plane", "etcd", "load_balancer"]}
    assert found.etcd_machines == []
    assert found.api_urls == ["https://192.0.2.10:8443", *urls(6443, "node1")]


def test_a_worker_that_is_something_else_too() -> None:
    assert make_layout({"kube_node": ["w1", "w2"], "kube_lb": ["w1"]}, variables, {}).roles == {
        "w1": ["worker", "load_balancer"]
    }


@pytest.mark.parametrize(
    ("given", "address"),
    [
        ({"kube_node_ip": "192.0.2.1", "ansible_host": "jump"}, "192.0.2.1"),
        ({"kube_node_ip": "", "ansible_host": "192.0.2.2"}, "192.0.2.2"),
        ({}, "cp1"),
    ],
)
def test_address(given: dict[str, Any], address: str) -> None:
    assert address_of("cp1", given) == address


def test_addresses_of_ipv6_are_in_brackets() -> None:
    found = make_layout(
        {"kube_control_plane": ["cp1"]}, lambda _name: {"kube_node_ip": "2001:db8::1"}, {"vip": "2001:db8::a"}
    )
    assert found.api_urls == ["https://[2001:db8::a]:6443", "https://[2001:db8::1]:6443"]
    assert found.etcd_urls == ["https://[2001:db8::1]:2379"]


def test_an_empty_inventory() -> None:
    found = make_layout({}, variables, {})
    assert found.control_planes == found.etcd_urls == []
    assert found.api_urls == [], "no address is made up"


def test_the_port_is_the_default_of_the_role() -> None:
    shared = yaml.safe_load((ROOT / "roles" / "kube" / "defaults" / "main.yml").read_text())
    assert shared["kube_api_port"] == shared["kube_api_bind_port"] == API_PORT
