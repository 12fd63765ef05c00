"""Firewall preflight with the user's own rules: their order, rules that are not understood, and the pod networks."""

from __future__ import annotations

import json
from collections.abc import Iterable
from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall import firewalld, nftables, ufw
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall import rules as rl
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.commands import nft_rule
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.openings import Opening, owned_openings
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.rules import Chain, Rule
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.settings import parse_settings
from tests.unit.plugins.module_utils import firewall_samples as samples
from tests.unit.plugins.module_utils.preflight.test_preflight_firewall import (
    NFT_FORWARD,
    NFT_INPUT,
    NODES,
    PODS,
    closed,
    managed,
)
from tests.unit.preflight_world import World, blank, existing

MANAGE: dict[str, Any] = {"kube_host_firewall": "manage"}
KUBELET = ((10250, 10250),)
TRUSTS_PODS = f"trusted (active)\n  target: ACCEPT\n  sources: {PODS}\n"
OPEN_PORTS = "  ports: 10250/tcp 8472/udp 4240/tcp 179/tcp\n"


def worker(chains: Iterable[Chain], world: World | None = None, **values: Any) -> World:
    world = world or blank()
    world.nodes["w1"]["firewall"] = {"chains": [chain.as_dict() for chain in chains], "client": ""}
    world.hosts["w1"]["firewall"] = values
    world.cluster["kube_cni"] = values.get("kube_cni", "flannel")
    return world


def zones(*rich: str, public: str = "", others: str = TRUSTS_PODS, policies: str = "") -> tuple[Chain, ...]:
    rules = "".join(f"\t{rule}\n" for rule in rich)
    listing = f"public (default, active)\n  target: default\n{public}  rich rules:\n{rules}\n{others}"
    return firewalld.parse_chains(listing, "public", lambda _name: (), policies=policies)


def policy(egress: str, *rich: str, target: str = "CONTINUE", priority: int = -1) -> str:
    settings = f"  priority: {priority}\n  target: {target}\n  ingress-zones: ANY\n  egress-zones: {egress}\n"
    return f"own (active)\n{settings}  rich rules:\n" + "".join(f"\t{rule}\n" for rule in rich)


def ufw_rules(*rules: tuple[str, str]) -> tuple[Chain, ...]:
    text = "".join(f"### tuple ### {header}\n-A ufw-user-input {line}\n\n" for header, line in rules)
    return ufw.parse_chains(ufw.UfwFiles(samples.UFW_DEFAULTS, samples.UFW_BEFORE, text))


DENY = ("deny tcp 10250 0.0.0.0/0 any 0.0.0.0/0 in", "-p tcp --dport 10250 -j DROP")
ALLOW_ALL = ("allow any any 0.0.0.0/0 any 10.0.0.0/8 in", "-s 10.0.0.0/8 -j ACCEPT")


@pytest.mark.parametrize("mode", ["check", "manage"])
def test_a_ufw_rule_that_comes_first_is_named(mode: str) -> None:
    finding = worker(ufw_rules(DENY), kube_host_firewall=mode).only_finding("firewall", "fatal")
    assert "10250/tcp" in finding.found
    assert "(ufw deny from any to any port 10250 proto tcp)" in finding.next_step
    assert "ufw prepend allow proto tcp from 10.0.0.0/24 to any port 10250" in finding.next_step
    assert "Set kube_host_firewall" not in finding.next_step


def test_one_denied_address_is_found_in_an_allowed_network() -> None:
    one = ("deny any any 0.0.0.0/0 any 10.0.0.22 in", "-s 10.0.0.22 -j DROP")
    assert "ufw deny from 10.0.0.22" in worker(ufw_rules(one, ALLOW_ALL)).only_finding("firewall").next_step
    stranger = ("deny any any 0.0.0.0/0 any 10.0.0.66 in", "-s 10.0.0.66 -j DROP")
    assert not worker(ufw_rules(stranger, ALLOW_ALL)).findings("firewall")
    assert not worker(ufw_rules(ALLOW_ALL, DENY)).findings("firewall")


@pytest.mark.parametrize(("priority", "ahead"), [(0, -1), (-20, -21), (100, -1)])
def test_a_rich_rule_that_comes_first_is_named(priority: int, ahead: int) -> None:
    drop = f'rule priority="{priority}" port port="10250" protocol="tcp" drop'
    finding = worker(zones(drop), **MANAGE).only_finding("firewall", "fatal")
    assert f"({drop})" in finding.next_step
    assert f'--add-rich-rule=rule priority="{ahead}" family="ipv4" source address="10.0.0.0/24"' in finding.next_step


def test_a_last_rule_that_drops_everything_closes_no_open_port() -> None:
    last = 'rule priority="32767" family="ipv4" source address="0.0.0.0/0" drop'
    assert not worker(zones(last, public=OPEN_PORTS)).findings("firewall")
    world = worker(zones(last), **MANAGE)
    assert not world.findings("firewall")
    assert Opening("firewalld", "public", NODES, "", "tcp", KUBELET) in managed(world, "w1")


def test_policies_are_evaluated_around_the_zone() -> None:
    assert not worker(zones(policies=policy("HOST", target="ACCEPT"))).findings("firewall")
    late = policy("HOST", target="DROP", priority=1).replace("ANY", "public")
    assert not worker(zones(public=OPEN_PORTS, policies=late)).findings("firewall")
    finding = worker(zones(public=OPEN_PORTS, policies=policy("HOST", target="DROP")), **MANAGE).only_finding(
        "firewall"
    )
    assert finding.next_step.endswith("(the policy own)")


def test_an_unrelated_policy_does_not_turn_manage_off() -> None:
    icmp = policy("HOST", 'rule family="ipv4" icmp-type name="redirect" accept')
    assert worker(zones(policies=icmp)).only_finding("firewall", "fatal")
    assert Opening("firewalld", "public", NODES, "", "tcp", KUBELET) in managed(
        worker(zones(policies=icmp), **MANAGE), "w1"
    )


def test_owned_rules_are_read_as_written_whatever_their_zone_matches() -> None:
    mark = 'rule priority="6443" family="ipv4" source address='
    others = f'internal\n  sources: 10.0.0.21\n\t{mark}"{NODES}" port port="10250" protocol="tcp" accept\n'
    others += f'{TRUSTS_PODS}  ports: 80/tcp\n\t{mark}"{PODS}" accept\n'
    assert set(owned_openings(zones(others=others))) == {
        Opening("firewalld", "internal", NODES, "", "tcp", KUBELET),
        Opening("firewalld", "trusted", PODS),
    }


ROUTED: list[dict[str, Any]] = [
    {"kube_cni_flannel_backend": "host-gw"},
    {"kube_cni": "calico", "kube_cni_calico_backend": "bgp"},
    {"kube_cni": "cilium", "kube_cni_cilium_routing": "native"},
]


@pytest.mark.parametrize("values", ROUTED, ids=["flannel", "calico", "cilium"])
def test_without_a_tunnel_nodes_must_reach_the_pods(values: dict[str, Any]) -> None:
    chains = zones(public=OPEN_PORTS)
    assert worker(chains, **values).only_finding("firewall").found.endswith(": traffic from nodes to pods")
    world = worker(chains, **values, **MANAGE)
    assert not world.findings("firewall")
    assert managed(world, "w1") == {Opening("firewalld", "trusted", f"10.0.0.{last}/32") for last in (21, 22, 23, 42)}
    to_pods = policy("ANY", f'rule family="ipv4" destination address="{PODS}" accept')
    assert not worker(zones(public=OPEN_PORTS, policies=to_pods), **values).findings("firewall")
    assert not worker(zones(public=OPEN_PORTS, policies=policy("trusted", target="ACCEPT")), **values).findings(
        "firewall"
    )


def test_pods_stay_trusted_after_the_user_adds_a_policy() -> None:
    trusted = f'{TRUSTS_PODS}\trule priority="6443" family="ipv4" source address="{PODS}" accept\n'
    chains = zones(public=OPEN_PORTS, others=trusted, policies=policy("ANY", target="ACCEPT"))
    assert not worker(chains, **MANAGE).ask().openings


def test_with_a_tunnel_no_node_is_trusted() -> None:
    assert not worker(zones(public=OPEN_PORTS), **MANAGE).ask().openings


@pytest.mark.parametrize("zone", ["internal\n  sources: 10.0.0.0/24\n", "work\n  sources: 10.0.0.21\n"])
def test_nodes_in_another_zone_need_a_policy(zone: str) -> None:
    world = worker(zones(public=OPEN_PORTS, others=f"{zone}{OPEN_PORTS}{TRUSTS_PODS}"), **ROUTED[0], **MANAGE)
    step = world.only_finding("firewall", "fatal").next_step
    assert f"(the zone {zone.split(maxsplit=1)[0]})" in step
    assert "--new-policy=pods" in step
    assert f'destination address="{PODS}" accept' in step
    assert Opening("firewalld", "trusted", "10.0.0.21/32") not in managed(world, "w1")


def test_a_zone_with_nodes_and_pods_forwards_between_them() -> None:
    zone = f"cluster\n  sources: {NODES} {PODS}\n  forward: yes\n{OPEN_PORTS}"
    assert not worker(zones(others=zone), **ROUTED[0]).findings("firewall")


@pytest.mark.parametrize("rule", [Rule(True, unsure=True), Rule(True, interfaces=("docker0",))], ids=["dnat", "docker"])
def test_forwarding_that_is_only_perhaps_allowed(rule: Rule) -> None:
    chains = [Chain("nftables", NFT_FORWARD, rl.FORWARD, False, (rule,))]
    finding = worker(chains, kube_cni="calico").only_finding("firewall", "warning")
    assert finding.next_step == "Make sure that it forwards traffic between pods"
    world = worker(chains, kube_cni="calico", **MANAGE)
    assert managed(world, "w1") == {Opening("nftables", NFT_FORWARD, PODS), Opening("nftables", NFT_FORWARD, "", PODS)}
    assert not world.findings("firewall")


def test_manage_opens_what_is_only_perhaps_open_but_bypasses_no_filter_in_front_of_an_open_port() -> None:
    perhaps = Chain("nftables", NFT_INPUT, rl.INPUT, False, (Rule(True, unsure=True),))
    assert Opening("nftables", NFT_INPUT, NODES, "", "tcp", KUBELET) in managed(worker([perhaps], **MANAGE), "w1")
    world = worker([replace(perhaps, rules=(Rule(False, unsure=True), Rule(True)))], **MANAGE)
    assert not world.ask().openings
    assert "cannot evaluate" in world.only_finding("firewall", "warning").found


def with_settings(text: str) -> list[Chain]:
    everything = zones(public="  target: ACCEPT\n")
    return [replace(chain, settings=firewalld.parse_settings(text)[1]) for chain in everything]


@pytest.mark.parametrize("text", ["", "IPv6_rpfilter=yes", "IPv6_rpfilter = strict-forward"])
def test_the_reverse_path_filter_stops_a_new_ipv6_cluster_with_cilium(text: str) -> None:
    chains = with_settings(text)
    finding = worker(chains, blank().in_both(), kube_cni="cilium").only_finding("firewall", "fatal")
    assert "Set IPv6_rpfilter=no in /etc/firewalld/firewalld.conf" in finding.next_step
    worker(chains, existing().in_both(), kube_cni="cilium").only_finding("firewall", "warning")
    worker(chains, blank().in_both()).only_finding("firewall", "warning")
    assert not worker(chains, kube_cni="cilium").findings("firewall")


def test_other_global_settings() -> None:
    assert not worker(with_settings("IPv6_rpfilter=loose"), blank().in_both(), kube_cni="cilium").findings("firewall")
    strict = with_settings("StrictForwardPorts=yes")
    assert "rejects connections to Services" in worker(strict).only_finding("firewall", "fatal").found
    assert not worker(strict, kube_cni="cilium").findings("firewall")


def opened(world: World, **values: Any) -> set[tuple[str, str, int]]:
    world.cluster["kube_cni"] = values.get("kube_cni", "flannel")
    found = managed(closed(world, "nftables", "w1", **MANAGE, **values), "w1")
    return {(one.source, one.protocol, low) for one in found for low, _high in one.ports or ((0, 0),) if one.protocol}


def test_flannels_wireguard_has_one_port_per_family() -> None:
    udp = {one for one in opened(blank().in_both(), kube_cni_flannel_backend="wireguard") if one[1] == "udp"}
    assert udp == {(NODES, "udp", 51820), ("fd00::/64", "udp", 51821)}


def test_ciliums_tunnel_is_opened_in_the_family_that_it_uses() -> None:
    assert ("fd00::/64", "udp", 8472) not in opened(blank().in_both(), kube_cni="cilium")
    values = {"underlayProtocol": "ipv6"}
    assert ("fd00::/64", "udp", 8472) in opened(blank().in_both(), kube_cni="cilium", kube_cni_cilium_values=values)
    world = blank().in_both()
    for given in (world.cluster, *world.hosts.values()):
        for name in {"kube_pod_cidr", "kube_service_cidr", "kube_node_ip"} & set(given):
            given[name] = ",".join(given[name].split(",")[::-1])
    assert {(NODES, "udp", 8472), ("fd00::/64", "tcp", 10250)} <= opened(world, kube_cni="cilium")


@pytest.mark.parametrize(
    ("values", "added", "removed"),
    [
        ({"tunnelProtocol": "geneve"}, {(NODES, "udp", 6081)}, {(NODES, "udp", 8472)}),
        ({"encryption": {"enabled": True, "type": "wireguard"}}, {(NODES, "udp", 51871)}, set()),
        ({"encryption": {"enabled": True}}, {(f"10.0.0.{last}/32", "esp", 0) for last in (21, 22, 23, 42)}, set()),
        ({"encryption": {"enabled": False, "type": "wireguard"}}, set(), set()),
        (
            {"hubble": {"relay": {"enabled": True}, "listenAddress": ":4300"}},
            {(NODES, "tcp", 4300), (PODS, "tcp", 4300)},
            set(),
        ),
        ({"authentication": {"mutual": {"spire": {"enabled": True}}}}, {(NODES, "tcp", 4250)}, set()),
        ({"encryption": "on"}, set(), set()),
    ],
)
def test_ciliums_ports_follow_its_values(values: dict[str, Any], added: set[Any], removed: set[Any]) -> None:
    before, after = (
        opened(blank(), kube_cni="cilium"),
        opened(blank(), kube_cni="cilium", kube_cni_cilium_values=values),
    )
    assert (after - before, before - after) == (added, removed)


def test_the_egress_gateway_needs_a_tunnel_even_in_native_mode() -> None:
    assert "vxlan" not in parse_settings(ROUTED[2]).features
    assert (
        "vxlan"
        in parse_settings({**ROUTED[2], "kube_cni_cilium_values": {"egressGateway": {"enabled": True}}}).features
    )


def test_nftables_must_accept_the_packets_for_ciliums_proxy() -> None:
    l7: dict[str, Any] = {"kube_cni": "cilium", "kube_cni_cilium_l7": True}
    assert opened(blank(), **l7) - opened(blank(), kube_cni="cilium") == {("0.0.0.0/0", rl.PROXY, 0)}
    assert "L7 proxy" not in closed(blank(), "ufw", "w1", **l7).only_finding("firewall").found
    opening = Opening("nftables", NFT_INPUT, "0.0.0.0/0", "", rl.PROXY)
    assert "meta mark and 0xf00 == 0x200 accept" in " ".join(nft_rule(opening))
    source = samples._match(samples._field("ip", "saddr"), {"prefix": {"addr": "0.0.0.0", "len": 0}})
    mark = samples._match({"&": [{"meta": {"key": "mark"}}, 3840]}, 512)
    rows = [samples.NFTABLES["nftables"][3], samples._rule(2, source, mark, samples.ACCEPT, comment=rl.OWNER)]
    assert owned_openings(nftables.Table(json.dumps({"nftables": rows})).chains(lasting=True)) == {opening: 2}


def test_a_custom_flannel_port_replaces_the_default_only_for_flannel() -> None:
    assert {one for one in opened(blank(), kube_cni_flannel_port=8475) if one[1] == "udp"} == {(NODES, "udp", 8475)}
    assert (NODES, "udp", 8472) in opened(blank(), kube_cni="cilium", kube_cni_flannel_port=8475)
