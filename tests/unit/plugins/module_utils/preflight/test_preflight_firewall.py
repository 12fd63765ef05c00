"""Firewall preflight: which ports are closed, which this run opens, and which it leaves to the user."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall import firewalld
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall import rules as rl
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.openings import Opening
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.rules import Chain, Rule
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.settings import parse_settings
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_change import (
    Endpoint,
    EndpointChange,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight import firewall as subject
from tests.unit.preflight_world import BALANCERS, PLANES, World, blank, existing

NODES, PODS, CONTROLLER = "10.0.0.0/24", "10.244.0.0/16", "10.0.0.1"
SSH = Rule(True, protocols=("tcp",), ports=((22, 22),))
NFT_INPUT, NFT_FORWARD = "inet filter input", "inet filter forward"


def only_ssh(program: str, *more: Rule) -> list[Chain]:
    """Drop everything except SSH."""
    if program == "firewalld":
        return list(firewalld.parse_chains("public\n  target: default\n  ports: 22/tcp\n", "public", lambda _name: ()))
    places = {
        "ufw": ("input", "forward"),
        "nftables": (NFT_INPUT, NFT_FORWARD),
        "iptables": ("INPUT", "FORWARD"),
        "ip6tables": ("INPUT", "FORWARD"),
    }[program]
    rules = (*more, SSH)
    through, lasting = program in ("ufw", "iptables", "ip6tables"), program in ("ufw", "nftables")
    family = {"iptables": 4, "ip6tables": 6}.get(program, 0)
    return [
        Chain(program, places[0], rl.INPUT, False, rules, lasting, family),
        Chain(program, places[1], rl.FORWARD, through, (), lasting, family),
    ]


def closed(world: World, program: str, *names: str, client: str = CONTROLLER, **values: Any) -> World:
    for name in names or tuple(world.nodes):
        chains = [chain.as_dict() for chain in only_ssh(program) if chain.matters]
        world.nodes[name]["firewall"] = {"chains": chains, "client": client}
        world.hosts[name]["firewall"] = values
    return world


def step_of(world: World, host: str) -> str:
    found = [finding for finding in world.findings("firewall") if finding.host == host]
    assert len(found) == 1, found
    return found[0].next_step


@pytest.mark.parametrize("program", ["ufw", "nftables", "firewalld", "iptables"])
def test_closed_ports_are_named_with_the_commands_that_open_them(program: str) -> None:
    finding = closed(blank(), program, "cp2").only_finding("firewall")
    assert finding.host == "cp2"
    assert f"its firewall ({program}) blocks traffic that the cluster needs: 6443/tcp, 2379/tcp" in finding.found
    assert "2379-2380/tcp, 10250/tcp, 8472/udp" in finding.found
    assert ("traffic between pods" in finding.found) == (program in ("nftables", "firewalld"))
    commands = {
        "ufw": "ufw allow proto tcp from 10.0.0.0/24 to any port 2379:2380,6443,10250; ufw allow proto udp",
        "nftables": "ip saddr 10.0.0.0/24 tcp dport '{ 2379-2380,6443,10250 }' accept",
        "firewalld": '--zone=public \'--add-rich-rule=rule family="ipv4" source address=',
        "iptables": "iptables -I INPUT -s 10.0.0.0/24 -p tcp -m multiport --dports 2379:2380,6443,10250 -j ACCEPT",
    }
    assert commands[program] in finding.next_step
    assert ("Set kube_host_firewall to manage" in finding.next_step) == (program != "iptables")


def test_each_machine_needs_what_its_groups_do() -> None:
    world = closed(blank(), "ufw")
    assert "port 6443; ufw allow from 10.0.0.12" in step_of(world, "lb1")
    assert "port 6443; ufw allow from 10.0.0.11" in step_of(world, "lb2")
    assert "port 10250; ufw allow proto udp from 10.0.0.0/24 to any port 8472" in step_of(world, "w1")


def test_before_a_migration_to_cilium_its_ports_and_its_pods_are_let_in_as_well() -> None:
    pool = {"kube_cni_cilium_pod_cidr": "10.245.0.0/16"}
    found = closed(blank(), "nftables", "w1", **pool).only_finding("firewall")
    assert "8472/udp, 8473/udp, 4240/tcp" in found.found
    assert "10.245.0.0/16" in found.next_step
    after = closed(blank(), "nftables", "w1", kube_cni="cilium", **pool).only_finding("firewall")
    assert "8473/udp, 4240/tcp" in after.found
    assert "8472" not in after.found


def test_variables_decide_which_ports() -> None:
    world = closed(blank(), "ufw", "w1", kube_cni_flannel_backend="wireguard")
    world.cluster["kube_api_bind_port"] = 7443
    assert "51820/udp" in world.only_finding("firewall").found
    closed(world, "ufw", "cp1", etcd_backup_enabled=True, etcd_backup_ssh_port=2222)
    found = next(finding.found for finding in world.findings("firewall") if finding.host == "cp1")
    assert "7443/tcp" in found
    assert "2222/tcp" in found


@pytest.mark.parametrize("mode", ["ignore", "manage"])
def test_no_finding_if_it_is_the_users_or_if_this_run_opens_them(mode: str) -> None:
    world = closed(blank(), "ufw", kube_host_firewall=mode)
    assert not world.findings("firewall")
    assert bool(world.ask().openings) == (mode == "manage")


def test_open_ports_are_no_finding() -> None:
    world = closed(blank(), "nftables", "cp1")
    nodes = Rule(True, sources=(NODES,))
    pods = Rule(True, sources=(PODS,))
    world.nodes["cp1"]["firewall"]["chains"] = [
        Chain("nftables", NFT_INPUT, rl.INPUT, False, (nodes, pods)).as_dict(),
        Chain("nftables", NFT_FORWARD, rl.FORWARD, False, (pods,)).as_dict(),
    ]
    assert not world.findings("firewall")


def test_addresses_that_are_open_one_by_one_are_enough() -> None:
    world = closed(blank(), "ufw", "w1")
    every = tuple(f"{host['ansible_host']}/32" for host in world.hosts.values())
    rules = (Rule(True, sources=(*every, PODS)),)
    world.nodes["w1"]["firewall"]["chains"] = [Chain("ufw", "input", rl.INPUT, False, rules).as_dict()]
    assert not world.findings("firewall")


def managed(world: World, host: str) -> set[Opening]:
    def frozen(value: Any) -> Any:
        return tuple(map(frozen, value)) if isinstance(value, (list, tuple)) else value

    openings = world.ask().openings.get(host, [])
    return {Opening(**{name: frozen(value) for name, value in opening.items()}) for opening in openings}


def test_what_is_managed_is_opened_for_the_machines_and_nobody_else() -> None:
    world = closed(blank(), "nftables", "w1", kube_host_firewall="manage")
    kubelet = ((10250, 10250),)
    assert managed(world, "w1") == {
        Opening("nftables", NFT_INPUT, NODES, "", "tcp", kubelet),
        Opening("nftables", NFT_INPUT, PODS, "", "tcp", kubelet),
        Opening("nftables", NFT_INPUT, NODES, "", "udp", ((8472, 8472),)),
        Opening("nftables", NFT_FORWARD, PODS),
        Opening("nftables", NFT_FORWARD, "", PODS),
    }


def with_own_rules(world: World, host: str) -> World:
    """Simulate the state after a run has opened the ports."""
    rules: dict[str, list[Rule]] = {NFT_INPUT: [], NFT_FORWARD: []}
    for one in managed(world, host):
        given = {"sources": one.source, "destinations": one.destination, "protocols": one.protocol}
        conditions: dict[str, Any] = {name: (value,) for name, value in given.items() if value}
        rules[one.place].append(Rule(True, ports=one.ports, owned=True, handle=7, **conditions))
    world.nodes[host]["firewall"]["chains"] = [
        replace(chain, rules=(*rules[chain.place], *chain.rules)).as_dict() for chain in only_ssh("nftables")
    ]
    return world


def test_a_second_run_has_nothing_to_open() -> None:
    world = with_own_rules(closed(blank(), "nftables", "w1", kube_host_firewall="manage"), "w1")
    assert not world.ask().openings
    assert not world.findings("firewall")


def test_old_machines_let_in_a_new_one_from_another_network() -> None:
    world = existing()
    world = with_own_rules(closed(world, "nftables", "w1", kube_host_firewall="manage"), "w1")
    world.add("w9", "worker", "10.5.0.9")
    assert {opening.source for opening in managed(world, "w1")} == {NODES, "10.5.0.0/24", PODS, ""}
    # The same holds if this run cannot see the prefix length of the other hosts' network.
    world.outside("w2", *PLANES[1:])
    assert {opening.source for opening in managed(world, "w1")} == {NODES, "10.5.0.0/24", PODS, ""}
    world.drop("w9")
    assert not world.ask().openings


def test_in_a_public_network_each_machine_counts_for_itself() -> None:
    """The network is shared with untrusted hosts, and nothing else protects flannel's port."""
    world = blank()
    for number, host in enumerate(world.hosts):
        address = f"8.8.4.{number + 1}"
        world.hosts[host]["ansible_host"] = address
        world.nodes[host]["addresses"][1]["address"] = address
    sources = {opening.source for opening in managed(closed(world, "ufw", "w2", kube_host_firewall="manage"), "w2")}
    others = [host["ansible_host"] for name, host in world.hosts.items() if name in (*PLANES, "w1")]
    assert sources == {*(f"{address}/32" for address in others), PODS}


def test_a_machine_that_is_needed_no_longer_closes_its_ports() -> None:
    world = with_own_rules(closed(blank(), "nftables", "w1", kube_host_firewall="manage"), "w1")
    world.hosts["w1"]["groups"] = ["lb"]
    assert Opening("nftables", NFT_INPUT, NODES, "", "udp", ((8472, 8472),)) not in managed(world, "w1")
    assert managed(world, "w1")


def test_what_cannot_be_managed_is_left_to_the_user() -> None:
    finding = closed(blank(), "iptables", "w1", kube_host_firewall="manage").only_finding("firewall")
    assert finding.next_step.startswith("Run as root on the host: iptables -I INPUT")
    assert "boot-time ruleset" in finding.next_step


def test_a_controller_outside_is_named() -> None:
    world = closed(blank(), "ufw", "lb1", client="198.51.100.7", kube_host_firewall="manage")
    finding = world.only_finding("firewall", "warning")
    assert "blocks the Ansible host (198.51.100.7) from reaching the API on port 6443" in finding.found
    assert finding.next_step == "Add 198.51.100.7 to kube_host_firewall_clients"
    world.hosts["lb1"]["firewall"]["kube_host_firewall_clients"] = ["198.51.100.0/24"]
    assert not world.findings("firewall")
    world.hosts["lb1"]["firewall"]["kube_host_firewall_clients"] = ["office"]
    assert "kube_host_firewall_clients has an invalid entry: 'office'" in world.only_finding("input").found


@pytest.mark.parametrize(
    ("value", "clients", "invalid"),
    [
        ("192.0.2.0/24, 198.51.100.7,", ("192.0.2.0/24", "198.51.100.7"), ()),
        ("['192.0.2.0/24', '198.51.100.7']", ("192.0.2.0/24", "198.51.100.7"), ()),
        ("[192.0.2.0/24]", ("192.0.2.0/24",), ()),
        ("", (), ()),
        (None, (), ()),
        ({"office": "192.0.2.0/24"}, (), ("{'office': '192.0.2.0/24'}",)),
    ],
)
def test_clients_as_people_write_them(value: Any, clients: tuple[str, ...], invalid: tuple[str, ...]) -> None:
    settings = parse_settings({"kube_host_firewall_clients": value})
    assert (settings.clients, tuple(text for _name, text in settings.invalid_networks)) == (clients, invalid)


def test_each_firewall_is_judged_once(monkeypatch: pytest.MonkeyPatch) -> None:
    checked: list[str] = []

    def count(host: Any, *more: Any) -> Any:
        checked.append(host.name)
        return judge_firewall(host, *more)

    judge_firewall = subject._firewall
    monkeypatch.setattr(subject, "_firewall", count)
    world = closed(blank(), "ufw", client="198.51.100.7")
    assert world.findings("firewall")
    assert sorted(checked) == sorted(world.nodes)


def test_a_running_cluster_is_warned_but_a_machine_that_joins_stops_the_run() -> None:
    world = closed(existing(), "ufw", "w1")
    world.only_finding("firewall", "warning")
    world.add("w9", "worker", "10.0.0.49")
    world.only_finding("firewall", "fatal")


def test_rules_that_are_not_understood_are_a_warning_for_new_machines() -> None:
    world = closed(blank(), "nftables", "w1")
    chain = Chain("nftables", NFT_INPUT, rl.INPUT, False, (Rule(True, unsure=True),))
    world.nodes["w1"]["firewall"]["chains"] = [chain.as_dict()]
    finding = world.only_finding("firewall", "warning")
    assert "cannot evaluate" in finding.found
    assert "reach 10250/tcp, 8472/udp" in finding.next_step
    world.running(*PLANES, "w1", "w2")
    assert not world.findings("firewall")


def test_machines_outside_of_the_run_may_not_let_in_a_new_one() -> None:
    world = existing()
    world.add("w9", "worker", "10.5.0.9")
    world.hosts["w9"]["firewall"] = {"kube_host_firewall": "manage"}
    assert not world.findings("firewall")
    world.outside("w1", "w2")
    assert "2 machines outside this run" in world.only_finding("firewall", "warning").found


def test_without_load_balancers_clients_reach_the_api_servers() -> None:
    """An external load balancer is one such client."""
    client = "198.51.100.0/24"
    world = closed(blank(), "nftables", "cp1", kube_host_firewall="manage", kube_host_firewall_clients=[client])
    assert client not in {opening.source for opening in managed(world, "cp1")}
    for name in BALANCERS:
        world.drop(name)
    assert Opening("nftables", NFT_INPUT, client, "", "tcp", ((6443, 6443),)) in managed(world, "cp1")


def test_without_load_balancers_a_controller_outside_is_named() -> None:
    world = closed(blank(), "ufw", "cp1", client="198.51.100.7", kube_host_firewall="manage")
    for name in BALANCERS:
        world.drop(name)
    finding = world.only_finding("firewall", "warning")
    assert "the Ansible host (198.51.100.7) from reaching the API on port 6443" in finding.found


@pytest.mark.parametrize(
    ("program", "command"),
    [
        ("ufw", "ufw allow proto tcp from fd00::/64 to any port 10250"),
        ("nftables", "ip6 saddr fd00::/64 tcp dport '{ 10250 }' accept"),
        ("firewalld", 'rule family="ipv6" source address="fd00::/64" port port="10250" protocol="tcp" accept'),
        ("ip6tables", "ip6tables -I INPUT -s fd00::/64 -p tcp -m multiport --dports 10250 -j ACCEPT"),
    ],
)
def test_a_cluster_with_ipv6_has_the_same_rules(program: str, command: str) -> None:
    finding = closed(blank().in_ipv6(), program, "w1").only_finding("firewall")
    assert f"({program}) blocks traffic that the cluster needs: 10250/tcp, 8472/udp" in finding.found
    assert command in finding.next_step
    assert "10.0.0" not in finding.next_step


def test_the_firewall_of_the_other_family_does_not_count() -> None:
    assert not closed(blank(), "ip6tables").findings("firewall")
    assert not closed(blank().in_ipv6(), "iptables").findings("firewall")


def test_with_both_families_flannel_has_two_tunnels() -> None:
    both = managed(closed(blank().in_both(), "nftables", "w1", kube_host_firewall="manage"), "w1")
    pods, tunnel = "fd00:10:244::/56", ((8472, 8472),)
    assert both - managed(closed(blank(), "nftables", "w1", kube_host_firewall="manage"), "w1") == {
        Opening("nftables", NFT_INPUT, "fd00::/64", "", "udp", tunnel),
        Opening("nftables", NFT_FORWARD, pods),
        Opening("nftables", NFT_FORWARD, "", pods),
    }


def test_a_node_that_has_left_kube_lb_needs_the_vips_port_until_it_is_retired() -> None:
    world = closed(existing().with_local_proxies(), "ufw", "cp1", "cp2")
    previous = Endpoint("10.0.0.100", 8443, "10.0.0.100:8443", 100, {"cp1": "eth0"})
    world.kubernetes("cp1")["endpoint_change"] = EndpointChange(
        Endpoint("", 0, "", proxy_port=7445), previous
    ).as_dict()
    assert ["8443" in step_of(world, name) for name in ("cp1", "cp2")] == [True, False]
