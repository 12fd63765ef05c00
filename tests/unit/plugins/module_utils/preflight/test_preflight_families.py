# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""IPv6-only and dual-stack clusters: what preflight accepts, and what Kubernetes would reject."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from tests.unit.preflight_world import World, blank, existing, external

SINGLE, BOTH = World.in_ipv6, World.in_both
Change = Callable[[World], World]


def told(world: World) -> set[tuple[str, str, str]]:
    """Return the findings without their messages, which contain addresses."""
    return {(finding.host, finding.check, finding.level) for finding in world.ask().findings}


@pytest.mark.parametrize("change", [SINGLE, BOTH])
@pytest.mark.parametrize("make", [blank, existing, external])
def test_the_same_machines_are_judged_alike(make: Callable[[], World], change: Change) -> None:
    world = make()
    other = change(world)
    assert told(other) == told(world)
    assert not other.ask().fatal
    assert other.ask().plan.hosts == world.ask().plan.hosts
    assert other.ask().plan.state == world.ask().plan.state


@pytest.mark.parametrize("change", [SINGLE, BOTH])
def test_networks_that_overlap(change: Change) -> None:
    world = change(blank())
    world.cluster["kube_service_cidr"] = world.cluster["kube_service_cidr"].replace("fd00:10:96::", "fd00:10:244::")
    assert "fd00:10:244::/56 and kube_service_cidr fd00:10:244::/112 overlap" in world.only_finding("overlap").found


def test_the_nodes_network_is_not_that_of_the_pods() -> None:
    world = blank().in_both()
    world.cluster["kube_pod_cidr"] = "10.244.0.0/16,fd00::/56"
    found = [finding for finding in world.findings("overlap") if finding.host == "w1"]
    assert "its address fd00::41 overlaps kube_pod_cidr fd00::/56" in found[0].found


@pytest.mark.parametrize(
    ("pods", "flags", "fits"),
    [
        ("fd00:1::/56", {}, True),
        ("fd00:1::/62", {}, False),  # four nodes
        ("fd00:1::/48", {}, True),
        ("fd00:1::/47", {}, False),  # too many for kubeadm
        ("fd00:1::/64", {"node-cidr-mask-size-ipv6": 72}, True),
        ("fd00:1::/64", {"node-cidr-mask-size-ipv4": 72}, False),
    ],
)
def test_the_size_of_the_pod_network(pods: str, flags: dict[str, int], fits: bool) -> None:
    world = blank().in_ipv6()
    world.cluster["kube_pod_cidr"] = pods
    world.rules["controller_manager_args"] = flags
    assert bool(world.findings("network-size")) is not fits


@pytest.mark.parametrize(("services", "fits"), [("/107", False), ("/108", True), ("/124", True), ("/125", False)])
def test_the_size_of_the_service_network(services: str, fits: bool) -> None:
    world = blank().in_ipv6()
    world.cluster["kube_service_cidr"] = f"fd00:9::{services}"
    assert bool(world.findings("network-size")) is not fits


def test_the_first_family_is_everywhere_the_same() -> None:
    world = blank().in_both()
    world.cluster["kube_service_cidr"] = "fd00:10:96::/112,10.96.0.0/12"
    finding = world.only_finding("family")
    assert "IPv6 is mixed with the IPv4 VIP 10.0.0.100: kube_service_cidr fd00:10:96::/112" in finding.found
    assert "list IPv4 first" in finding.next_step


def test_a_node_needs_an_address_of_each_family() -> None:
    world = blank().in_both()
    world.hosts["w1"]["kube_node_ip"] = "10.0.0.41"
    finding = world.only_finding("family")
    assert (finding.host, finding.next_step) == ("w1", "Set kube_node_ip to 10.0.0.41,fd00::41 for w1")
    world.hosts["w1"]["kube_node_ip"] = "10.0.0.41,fd00::41"
    # Load balancers and etcd use only the primary address family.
    world.hosts["lb1"]["kube_node_ip"] = "10.0.0.11"
    assert not world.findings("family")


def test_services_of_a_family_that_no_pod_has() -> None:
    world = blank().in_both()
    world.cluster["kube_pod_cidr"] = "10.244.0.0/16"
    assert "kube_pod_cidr has no IPv6 network" in world.only_finding("family").found


def test_a_second_address_that_is_not_on_the_node() -> None:
    world = blank().in_both()
    world.hosts["w1"]["kube_node_ip"] = "10.0.0.41,fd00::99"
    assert "fd00::99 is not on any of its interfaces (fd00::41)" in world.only_finding("node-ip").found


def test_two_nodes_with_the_same_second_address() -> None:
    world = blank().in_both()
    world.hosts["w2"]["kube_node_ip"] = "10.0.0.42,fd00::41"
    assert "w1 and w2 have the same address fd00::41" in world.only_finding("duplicate-address").found


def test_calico_is_set_up_for_ipv4() -> None:
    world = blank().in_ipv6()
    world.cluster["kube_cni"] = "calico"
    assert "flannel or cilium" in world.only_finding("family").next_step


def test_a_default_route_for_each_family() -> None:
    world = blank().in_both()
    world.nodes["w1"]["ipv6_route"] = None
    assert "no IPv6 default route" in world.only_finding("route", "warning").found


def test_a_route_that_a_node_would_lose() -> None:
    world = blank().in_ipv6()
    world.nodes["w1"]["ipv6_route"]["advertised"] = "eth0.7"
    assert "{net.ipv6.conf.eth0/7.accept_ra: 2}" in world.only_finding("route", "warning").next_step
    ipv4 = blank()
    ipv4.nodes["w1"]["ipv6_route"] = {"interface": "eth0", "advertised": "eth0"}
    assert not ipv4.findings("route")


@pytest.mark.parametrize(
    ("name", "value", "usual"),
    [
        ("kube_vip", "[FD00::100]", "fd00::100"),
        ("kube_vip", "fd00:0:0:0:0:0:0:100", "fd00::100"),
        ("kube_pod_cidr", "FD00:10:244::/56", "fd00:10:244::/56"),
        ("kube_service_cidr", " fd00:10:96::/112", "fd00:10:96::/112"),
    ],
)
def test_another_form_of_the_same_is_answered_with_the_usual_one(name: str, value: str, usual: str) -> None:
    world = blank().in_ipv6()
    world.cluster[name] = value
    assert world.only_finding("input").next_step == f"Set {name} to {usual}, which is the canonical form"


@pytest.mark.parametrize("value", ["fe80::41%eth0", "fe80::41", "ff02::1", "::", "fd00::41,fd00::42", "::1"])
def test_addresses_that_no_kubelet_takes(value: str) -> None:
    world = blank().in_ipv6()
    world.hosts["w1"]["kube_node_ip"] = value
    assert world.only_finding("input").host == "w1"


def test_a_foreign_router_of_the_other_family_does_not_count() -> None:
    world = blank().in_ipv6()
    world.nodes["lb1"]["vrrp"] = [{"source": "10.0.0.5", "vrid": 255, "priority": 100, "vip": []}]
    assert not world.findings("vrid")
    world.nodes["lb1"]["vrrp"] = [{"source": "fe80::5", "vrid": 255, "priority": 100, "vip": []}]
    assert "fe80::5 uses the same VRRP router ID" in world.only_finding("vrid").found


def test_a_running_cluster_keeps_its_families() -> None:
    world = existing().in_ipv6()
    world.kubernetes("cp1")["kubelet_conf"]["server"] = "https://[fd00::99]:6443"
    found = world.only_finding("address-changed").found
    assert "at [fd00::99]:6443, but the inventory has [fd00::100]:6443 or [fd00::21]:6443" in found
