# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which address a host gets if the inventory has only its name."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import address_detection as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.address_candidates import candidates
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.common.address_plan import make_search
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.common.cluster_layout import hosts_without_address
from tests.unit.preflight_world import blank

VIP = "10.0.0.100"
ROLES = {
    "cp": ["control_plane", "etcd"],
    "w": ["worker"],
    "lb": ["load_balancer"],
    "etcd": ["etcd"],
    "mon": ["monitor"],
}
TWO = ("eth0 10.0.0.41/24", "eth1 172.16.0.41/24")


def rows(*addresses: str) -> list[dict[str, Any]]:
    parts = [text.replace("/", " ").split() for text in ("lo 127.0.0.1/8", *addresses)]
    return [{"interface": name, "address": address, "prefix": int(prefix)} for name, address, prefix in parts]


def machine(*addresses: str, **facts: Any) -> subject.AddressFacts:
    return subject.AddressFacts(rows(*addresses), **facts)


def detect(facts: dict[str, subject.AddressFacts], *dead: str, **search: Any) -> subject.AddressDetection:
    wanted = {name: ROLES[name.rstrip("0123456789")] for name in (*facts, *dead)}
    problems = dict.fromkeys(dead, "no route to host")
    return subject.AddressDetection(subject.AddressSearch(wanted, facts, problems, vips=[VIP], **search))


@pytest.mark.parametrize(
    "other",
    [
        "docker0 172.17.0.1/16",
        "br-0123456789ab 172.18.0.1/16",
        "cni0 10.244.0.1/24",
        "flannel.1 10.244.0.0/32",
        "cilium_host 10.244.0.7/32",
        "kube-ipvs0 10.96.0.1/32",
        "virbr0 192.168.122.1/24",
        "eth0 fe80::1/64",
        "eth1 169.254.3.4/16",
        f"eth0 {VIP}/24",
        "eth0 10.0.0.200/32",
    ],
)
def test_an_implausible_address_is_no_candidate(other: str) -> None:
    assert [str(one) for one in candidates(rows(other, "eth0 10.0.0.41/24"), [VIP])] == ["10.0.0.41 (eth0)"]


@pytest.mark.parametrize("own", ["br0 10.0.0.41/24", "br-lan 10.0.0.41/24", "eth0 10.0.0.41/32", "wg0 10.0.0.41/24"])
def test_the_only_address_is_certain(own: str) -> None:
    found = detect({"w1": machine(own, "eth0 2001:db8::41/64")})
    assert (found.addresses, found.is_certain) == ({"w1": "10.0.0.41"}, True)


def test_several_addresses_are_one_finding_with_the_lines_to_add() -> None:
    (finding,) = detect({"w1": machine(*TWO)}).findings("site")
    assert (finding.host, finding.level) == ("w1", "fatal")
    assert finding.found == "it has several possible addresses: 10.0.0.41 (eth0), 172.16.0.41 (eth1)"
    assert finding.next_step.endswith("add `kube_node_ip: 10.0.0.41` or `kube_node_ip: 172.16.0.41` to w1")


def test_a_machine_without_the_clusters_ip_family_is_refused() -> None:
    (finding,) = detect({"w1": machine("eth0 fd00::41/64")}).findings("site")
    assert "no IPv4 address" in finding.found


def test_an_address_that_every_machine_has_does_not_count() -> None:
    facts = {f"w{number}": machine("eth0 10.0.2.15/24", f"eth1 192.168.56.{number}/24") for number in (1, 2)}
    assert detect(facts).addresses == {"w1": "192.168.56.1", "w2": "192.168.56.2"}


def test_a_new_machine_takes_the_subnet_of_the_others_but_a_node_does_not() -> None:
    found = detect({"w1": machine(*TWO)}, given=["172.16.0.21"])
    assert (found.addresses, found.is_certain) == ({"w1": "172.16.0.41"}, False)
    assert detect({"w1": machine(*TWO, joined=True)}, given=["172.16.0.21"]).missing == ["w1"]


@pytest.mark.parametrize("addresses", [TWO, TWO[1:]], ids=["second interface", "address lost"])
def test_a_running_machine_keeps_its_address(addresses: tuple[str, ...]) -> None:
    facts = {"w1": machine(*addresses, running="10.0.0.41")}
    assert detect(facts, given=["172.16.0.21"], hints={"w1": ["172.16.0.41"]}).addresses == {"w1": "10.0.0.41"}


@pytest.mark.parametrize(("addresses", "expected"), [(TWO, "10.0.0.41"), (TWO[1:], "172.16.0.41")])
def test_move_node_takes_the_new_address_once_the_old_one_is_gone(addresses: tuple[str, ...], expected: str) -> None:
    facts = {"w1": machine(*addresses, running="10.0.0.41", joined=True)}
    assert detect(facts, moves=True).addresses == {"w1": expected}


@pytest.mark.parametrize(("own", "expected"), [(TWO, "172.16.0.41"), (TWO[:1], "10.0.0.41")])
def test_a_wiped_machine_gets_its_recorded_address_if_it_has_it(own: tuple[str, ...], expected: str) -> None:
    plane = machine(running="10.0.0.21", named={"nodes": {"w1": "172.16.0.41"}})
    assert detect({"cp1": plane, "w1": machine(*own)}).addresses["w1"] == expected


def test_dual_stack_nodes_get_both_addresses_in_the_order_of_the_networks() -> None:
    facts = {
        "w1": machine("eth0 10.0.0.41/24", "eth0 fd00::41/64"),
        "lb1": machine("eth0 10.0.0.11/24", "eth0 fd00::11/64", named={"nodes": {"w2": "10.0.0.42,fd00::42,fd01::1"}}),
    }
    found = detect(facts, "w2", families=subject.ip_families("fd10::/56,10.244.0.0/16"))
    assert found.addresses == {"w1": "fd00::41,10.0.0.41", "lb1": "fd00::11", "w2": "fd00::42,10.0.0.42"}


@pytest.mark.parametrize("kind", subject.NAMED_RECORDS)
def test_a_dead_machine_has_its_recorded_address(kind: str) -> None:
    found = detect({"cp1": machine(running="10.0.0.21", named={kind: {"cp2": "10.0.0.22"}})}, "cp2")
    assert (found.addresses["cp2"], found.findings("site")) == ("10.0.0.22", [])


def test_load_balancers_that_disagree_are_no_record() -> None:
    facts = {
        f"lb{number}": machine(running=f"10.0.0.1{number}", named={"backends": {"cp2": f"10.0.{number}.22"}})
        for number in (1, 2)
    }
    assert detect(facts, "cp2").missing == ["cp2"]


@pytest.mark.parametrize(("dead", "role"), [("lb2", "load_balancer"), ("etcd2", "etcd"), ("mon2", "monitor")])
def test_the_only_dead_peer_has_the_only_unclaimed_address(dead: str, role: str) -> None:
    facts = {"lb1": machine(running="10.0.0.11", peers={role: ["10.0.0.11", "10.0.0.12"]})}
    assert detect(facts, dead).addresses[dead] == "10.0.0.12"
    assert len(detect(facts, dead, dead.replace("2", "3")).missing) == 2, "either of them could have it"


def test_the_address_of_a_member_with_another_name_is_not_unclaimed() -> None:
    plane = machine(running="10.0.0.21", named={"etcd": {"cp2": "10.0.0.22"}}, peers={"etcd": ["10.0.0.22"]})
    assert detect({"cp1": plane}, "cp4").missing == ["cp4"]


@pytest.mark.parametrize(
    ("playbook", "dead", "level"),
    [
        ("site", "lb2", "fatal"),
        ("monitoring", "w1", "fatal"),
        ("recover_quorum", "cp2", "fatal"),
        ("recover_quorum", "w1", "warning"),
        ("startup", "cp2", "warning"),
    ],
)
def test_an_unknown_address_stops_the_playbooks_that_need_it(playbook: str, dead: str, level: str) -> None:
    (finding,) = detect({}, dead).findings(playbook)
    assert (finding.host, finding.level) == (dead, level)
    assert "no route to host" in finding.found


def test_only_a_dead_machine_leaves_without_an_address() -> None:
    found = detect({"w1": machine(*TWO)}, "cp2").findings("replace_node", leaving=["w1", "cp2"])
    assert [finding.host for finding in found] == ["w1"]


def test_the_lenient_playbooks_exist() -> None:
    assert {*subject.NEED_NO_ADDRESS, *subject.NEED_CORE_ADDRESSES} <= set(specs.public_playbooks())


def test_only_names_and_loopback_addresses_are_detected() -> None:
    hostvars = {
        "a.example.com": {},
        "alias": {"ansible_host": "ssh-alias"},
        "forwarded": {"ansible_host": "127.0.0.1"},
        "10.0.0.1": {"ansible_host": "a.example.com"},
        "10.0.0.2": {},
        "explicit": {"ansible_host": "a.example.com", "kube_node_ip": "{{ ip }}"},
        "six": {"ansible_host": "fd00::1"},
    }
    layout = {"host_roles": hostvars, "nodes": ["alias", "forwarded"], "etcd_hosts": ["10.0.0.1"]}
    assert hosts_without_address(layout, hostvars, "site") == ["a.example.com", "alias", "forwarded", "10.0.0.1"]
    assert hosts_without_address(layout, hostvars, "adopt") == ["a.example.com"]


@pytest.mark.parametrize(
    ("vip", "variables"), [("172.16.0.41", {}), (VIP, {"ip": "172.16.0.41"})], ids=["own endpoint", "kubespray"]
)
def test_the_inventory_may_suggest_one_of_the_candidates(vip: str, variables: dict[str, str]) -> None:
    cluster = {"host_roles": {"cp1": ROLES["cp"]}, "control_planes": ["cp1"], "addresses": {"cp1": "cp1"}}
    options = {"hosts": ["cp1"], "vip": vip, "networks": "", "playbook": "site", "delegated": []}
    hostvars = {"cp1": {"__address_facts": {"address_facts": {"addresses": rows(*TWO)}}, **variables}}
    search = make_search({**options, "cluster": {**cluster, "monitors": [], "load_balancers": []}}, hostvars)
    assert subject.AddressDetection(search).addresses == {"cp1": "172.16.0.41"}


def test_an_address_behind_nat_is_one_finding_with_the_line_to_add() -> None:
    world = blank()
    world.hosts["w1"]["ansible_host"] = "203.0.113.41"
    (finding,) = world.ask().fatal
    assert finding.found == "ansible_host 203.0.113.41 is not on any of its interfaces (10.0.0.41)"
    assert finding.next_step.endswith("add `kube_node_ip: 10.0.0.41` to w1")


def test_an_address_can_be_a_name() -> None:
    world = blank()
    world.add("10.0.0.77", "worker", "10.0.0.77")
    del world.hosts["10.0.0.77"]["ansible_host"]
    assert not world.ask().fatal


@pytest.mark.parametrize(
    ("name", "step"), [("Node_1.Example.com", "Call it node-1.example.com"), ("x" * 64, "at most 63")]
)
def test_an_invalid_name_is_one_finding(name: str, step: str) -> None:
    world = blank()
    world.add(name, "worker", "10.0.0.77")
    (finding,) = world.ask().fatal
    assert step in finding.next_step
