"""Firewalls: the traffic that their listings allow, and the commands that change the rules."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import NFTABLES_DROP_IN, NFTABLES_RULES
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall import (
    detect,
    firewalld,
    host,
    iptables,
    nftables,
    ufw,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall import rules as rl
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.commands import by_hand, change_commands
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.openings import Opening, owned_openings
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.rules import Chain, Traffic, parse_chains
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.systemd import read_units
from tests.unit.plugins.module_utils import firewall_samples as samples
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok

UFW = ufw.UfwFiles(samples.UFW_DEFAULTS, samples.UFW_BEFORE, samples.UFW_RULES)
PODS = "10.244.0.0/16"
NODES = "10.0.0.0/24"


def services(name: str) -> list[tuple[str, str]]:
    return firewalld.parse_service(samples.SSH_SERVICE)[0] if name == "ssh" else []


CHAINS = {
    "firewalld": firewalld.parse_chains(samples.FIREWALLD, "public", services),
    "ufw": ufw.parse_chains(UFW),
    "iptables": iptables.parse_chains(samples.IPTABLES),
    "nftables": nftables.Table(json.dumps(samples.NFTABLES)).chains(lasting=True),
}


def state(chains: tuple[Chain, ...], source: str, protocol: str, port: int = 0, interface: str = "eth0") -> str:
    return chains[0].evaluate(Traffic(source, "10.0.0.21", interface, protocol, port)).state


@pytest.mark.parametrize(
    ("program", "source", "protocol", "port", "expected"),
    [
        ("firewalld", "10.1.0.5", "tcp", 22, "open"),
        ("firewalld", "10.1.0.5", "tcp", 8080, "open"),
        ("firewalld", "10.0.0.5", "tcp", 2380, "open"),
        ("firewalld", "10.1.0.5", "tcp", 2380, "closed"),
        ("firewalld", "10.0.0.12", "vrrp", 0, "open"),
        ("firewalld", "10.0.0.11", "vrrp", 0, "closed"),
        ("firewalld", "10.0.0.66", "tcp", 22, "closed"),
        ("firewalld", "10.244.1.7", "tcp", 10250, "open"),
        ("ufw", "10.1.0.5", "tcp", 22, "open"),
        ("ufw", "10.0.0.5", "tcp", 2380, "open"),
        ("ufw", "10.0.0.5", "udp", 2380, "closed"),
        ("ufw", "10.1.0.5", "tcp", 6443, "closed"),
        ("ufw", "10.0.0.12", "vrrp", 0, "open"),
        ("iptables", "10.0.0.5", "tcp", 8050, "open"),
        ("iptables", "192.0.2.5", "tcp", 8050, "closed"),
        ("iptables", "10.0.0.5", "tcp", 6443, "closed"),
        # The result depends on an excluded address.
        ("iptables", "10.0.0.5", "udp", 8472, "unsure"),
        ("nftables", "10.0.0.5", "tcp", 6443, "open"),
        ("nftables", "10.1.0.5", "tcp", 6443, "closed"),
        ("nftables", "10.9.1.1", "udp", 8472, "open"),
        ("nftables", "10.0.0.11", "vrrp", 0, "open"),
        ("nftables", "10.0.0.5", "tcp", 22, "unsure"),
    ],
)
def test_what_comes_to_the_host(program: str, source: str, protocol: str, port: int, expected: str) -> None:
    assert state(CHAINS[program], source, protocol, port) == expected


def test_a_long_list_of_attackers_is_left_out() -> None:
    """Otherwise, every run would send tens of thousands of addresses to the controller."""
    table = json.loads(json.dumps(samples.NFTABLES))
    attackers = {"family": "inet", "table": "filter", "name": "attackers", "elem": [f"192.0.2.{n}" for n in range(250)]}
    saddr = {"payload": {"protocol": "ip", "field": "saddr"}}
    drop = {**samples.NFTABLES["nftables"][6]["rule"], "expr": [
        {"match": {"op": "==", "left": saddr, "right": "@attackers"}}, {"drop": None}]}  # fmt: skip
    table["nftables"][6:6] = [{"set": attackers}, {"rule": drop}]
    assert nftables.Table(json.dumps(table)).chains(lasting=True) == CHAINS["nftables"]


def test_a_rule_for_another_interface_does_not_count() -> None:
    assert state(CHAINS["nftables"], "10.0.0.5", "udp", 8472) == "closed"
    assert state(CHAINS["nftables"], "10.0.0.5", "udp", 8472, "eth1") == "open"


@pytest.mark.parametrize(
    ("program", "expected"), [("firewalld", "open"), ("ufw", "open"), ("iptables", "closed"), ("nftables", "closed")]
)
def test_what_passes_between_pods(program: str, expected: str) -> None:
    assert CHAINS[program][1].evaluate(Traffic(PODS, PODS, "flannel.1", "tcp", 9)).state == expected


def test_firewalld_stops_pods_unless_their_network_is_trusted() -> None:
    closed = [chain.without_owned() for chain in CHAINS["firewalld"]][1]
    assert closed.evaluate(Traffic(PODS, PODS, "flannel.1", "tcp", 9)).state == "closed"


def test_rules_outside_of_zones_leave_firewalld_undecided() -> None:
    chains = firewalld.parse_chains(samples.FIREWALLD, "public", services, has_more=True)
    assert state(chains, "10.1.0.5", "tcp", 2380) == "unsure"
    assert state(chains, "10.1.0.5", "tcp", 22) == "open"


@pytest.mark.parametrize("program", CHAINS)
def test_facts_travel_as_json(program: str) -> None:
    rows = json.loads(json.dumps([chain.as_dict() for chain in CHAINS[program]]))
    assert parse_chains(rows) == CHAINS[program]


OWNED: dict[str, set[Opening]] = {
    "firewalld": {
        Opening("firewalld", "public", NODES, "", "tcp", ((2379, 2380),)),
        Opening("firewalld", "public", "10.0.0.12/32", "", "vrrp"),
        Opening("firewalld", "trusted", PODS),
    },
    "ufw": {
        Opening("ufw", "input", NODES, "", "tcp", ((2379, 2380), (6443, 6443))),
        Opening("ufw", "input", "10.0.0.12/32"),
        Opening("ufw", "forward", PODS),
    },
    "nftables": {Opening("nftables", "inet filter input", NODES, "", "tcp", ((6443, 6443),))},
    "iptables": set(),
}


@pytest.mark.parametrize("program", OWNED)
def test_own_rules_are_recognized_as_what_made_them(program: str) -> None:
    assert set(owned_openings(CHAINS[program])) == OWNED[program]


@pytest.mark.parametrize("program", OWNED)
def test_nothing_to_do_is_no_command(program: str) -> None:
    assert not change_commands(owned_openings(CHAINS[program]), OWNED[program])


def lines(program: str, *, closing: bool) -> list[str]:
    current = owned_openings(CHAINS[program])
    return [" ".join(words) for words in (change_commands(current, []) if closing else change_commands({}, current))]


def test_commands_of_firewalld() -> None:
    rule = 'rule priority="6443" family="ipv4" source address='
    node_rules = (
        f'--add-rich-rule={rule}"10.0.0.0/24" port port="2379-2380" protocol="tcp" accept '
        f'--add-rich-rule={rule}"10.0.0.12" protocol value="112" accept'
    )
    opening = lines("firewalld", closing=False)
    assert opening == [
        f"firewall-cmd --zone=public {node_rules}",
        f"firewall-cmd --permanent --zone=public {node_rules}",
        "firewall-cmd --zone=trusted --add-source=10.244.0.0/16",
        "firewall-cmd --permanent --zone=trusted --add-source=10.244.0.0/16",
        f'firewall-cmd --zone=trusted --add-rich-rule={rule}"10.244.0.0/16" accept',
        f'firewall-cmd --permanent --zone=trusted --add-rich-rule={rule}"10.244.0.0/16" accept',
    ]
    assert lines("firewalld", closing=True) == [line.replace("--add-", "--remove-") for line in opening]


def test_commands_of_ufw() -> None:
    assert lines("ufw", closing=False) == [
        "ufw route allow from 10.244.0.0/16 comment quorum.kubeadm",
        "ufw allow proto tcp from 10.0.0.0/24 to any port 2379:2380,6443 comment quorum.kubeadm",
        "ufw allow from 10.0.0.12 comment quorum.kubeadm",
    ]
    assert lines("ufw", closing=True) == [
        "ufw route delete allow from 10.244.0.0/16",
        "ufw delete allow proto tcp from 10.0.0.0/24 to any port 2379:2380,6443",
        "ufw delete allow from 10.0.0.12",
    ]


def test_commands_of_nftables() -> None:
    assert lines("nftables", closing=False) == [
        'nft insert rule inet filter input ip saddr 10.0.0.0/24 tcp dport { 6443 } accept comment "quorum.kubeadm"'
    ]
    assert lines("nftables", closing=True) == ["nft delete rule inet filter input handle 15"]


def test_rules_by_hand_have_no_mark() -> None:
    """Manual rules must never be mistaken for the collection's rules, which it removes."""
    iptables_rule = Opening("iptables", "INPUT", NODES, "", "tcp", ((6443, 6443),))
    text = by_hand([*sorted(one for openings in OWNED.values() for one in openings), iptables_rule])
    assert "quorum" not in text
    assert "priority" not in text
    assert "for mode in '' --permanent; do firewall-cmd $mode --zone=trusted --add-source=10.244.0.0/16; done" in text
    assert text.endswith("iptables -I INPUT -s 10.0.0.0/24 -p tcp -m multiport --dports 6443 -j ACCEPT")


def nft_host(tmp_path: Path) -> FakeHost:
    tables = {"nftables": [{"table": {"family": "inet", "name": "filter"}}, {"table": {"family": "ip", "name": "nat"}}]}
    units = (
        "Id=firewalld.service\nActiveState=inactive\n\nId=nftables.service\nActiveState=active\nUnitFileState=enabled\n"
    )
    machine = FakeHost(tmp_path, {
        "systemctl show": ok(units),
        "systemctl daemon-reload": ok(),
        "nft --json list tables": ok(json.dumps(tables)),
        "nft --json list table inet filter": ok(json.dumps(samples.NFTABLES)),
        "nft insert": ok(),
        "nft delete": ok(),
    })  # fmt: skip
    (tmp_path / "sys/module/nf_tables").mkdir(parents=True)
    return machine


KUBELET = Opening("nftables", "inet filter input", NODES, "", "tcp", ((10250, 10250),))


def test_rules_of_nftables_survive_a_reboot(tmp_path: Path) -> None:
    machine = nft_host(tmp_path)
    plan = host.make_plan(machine, [KUBELET])
    written = [f"write {NFTABLES_RULES}", f"write {NFTABLES_DROP_IN}"]
    assert [" ".join(step.split()[:2]) for step in plan.steps()] == ["nft insert", "nft delete", *written]
    host.apply_plan(machine, plan)
    rules = (machine.read_text(NFTABLES_RULES) or "").splitlines()
    assert rules[1:] == [" ".join(plan.commands[0][1:])], "the file has the command that was run"
    assert "ExecStartPost=-/usr/sbin/nft -f /etc/quorum-kubeadm/firewall.nft" in (
        machine.read_text(NFTABLES_DROP_IN) or ""
    )
    assert machine.commands()[-1] == "systemctl daemon-reload"
    # The fake still lists the old rules, and the files are already up to date.
    assert not host.make_plan(machine, [KUBELET]).files
    host.apply_plan(machine, host.make_plan(machine, []))
    assert not machine.exists(NFTABLES_RULES)
    assert not machine.exists(NFTABLES_DROP_IN)


def test_a_rule_that_is_refused_is_named(tmp_path: Path) -> None:
    machine = nft_host(tmp_path)
    machine.programs["nft insert"] = Result(1, "", "Error: Could not process rule")
    with pytest.raises(CommandError, match="rejected a rule") as caught:
        host.apply_plan(machine, host.make_plan(machine, [KUBELET]))
    assert caught.value.found == "Error: Could not process rule"
    assert "nft insert rule inet filter input" in caught.value.where


def facts_of(machine: FakeHost) -> dict[str, Any] | None:
    return detect.read_firewall(machine, read_units(machine, list(detect.UNITS)))


def test_a_host_without_a_firewall_starts_none_of_their_programs(tmp_path: Path) -> None:
    machine = FakeHost(tmp_path, {"systemctl show": ok()})
    assert facts_of(machine) is None
    assert [command.split()[0] for command in machine.commands()] == ["systemctl"]


def test_ufw_is_read_from_its_files(tmp_path: Path) -> None:
    machine = FakeHost(tmp_path, {"systemctl show": ok(), "ufw": ok()})
    machine.write("/etc/ufw/ufw.conf", "ENABLED=yes\n")
    machine.write("/etc/default/ufw", UFW.defaults)
    machine.write("/etc/ufw/before.rules", UFW.before)
    machine.write("/etc/ufw/user.rules", UFW.rules)
    facts = facts_of(machine)
    assert facts
    assert [(row["hook"], row["family"]) for row in facts["chains"]] == [
        (hook, family) for family in (4, 6) for hook in (rl.INPUT, rl.FORWARD)
    ]
    machine.write("/etc/ufw/ufw.conf", "ENABLED=no\n")
    assert facts_of(machine) is None


def test_what_kubernetes_has_in_iptables_is_no_firewall(tmp_path: Path) -> None:
    """Every node has these rules, so handling them must be cheap."""
    tables = {"nftables": [{"table": {"family": "ip", "name": name}} for name in ("nat", "filter", "kube-proxy")]}
    programs = {"systemctl show": ok(), "nft --json list tables": ok(json.dumps(tables))}
    machine = FakeHost(tmp_path, {**programs})
    (tmp_path / "sys/module/nf_tables").mkdir(parents=True)
    machine.programs["iptables-save"] = ok(samples.NODE_IPTABLES)
    assert not detect.find_firewalls(machine).found
    machine.programs["iptables-save"] = ok(samples.IPTABLES)
    assert [row["place"] for row in (facts_of(machine) or {})["chains"]] == ["INPUT", "FORWARD"]


IN_IPV6 = {
    "10.0.0.0/24": "fd00::/64",
    "10.0.0.12/32": "fd00::12/128",
    "10.0.0.12": "fd00::12",
    "10.0.0.66": "fd00::66",
    "10.244.0.0/16": "fd00:10:244::/56",
    '"ipv4"': '"ipv6"',
    "ufw-": "ufw6-",
}


def in_ipv6(text: str) -> str:
    """Return the IPv6 version of a firewall listing."""
    for one, other in IN_IPV6.items():
        text = text.replace(one, other)
    return text


UFW_IPV6 = ufw.UfwFiles("IPV6=yes", "", "", in_ipv6(samples.UFW_BEFORE), in_ipv6(samples.UFW_RULES))


@pytest.mark.parametrize(
    ("program", "chains"),
    [
        ("firewalld", firewalld.parse_chains(in_ipv6(samples.FIREWALLD), "public", services)),
        ("ufw", ufw.parse_chains(UFW_IPV6)[2:]),
    ],
)
def test_rules_for_ipv6_are_read_like_those_for_ipv4(program: str, chains: tuple[Chain, ...]) -> None:
    expected = {replace(opening, source=in_ipv6(opening.source)) for opening in OWNED[program]}
    assert set(owned_openings(chains)) == expected
    assert chains[0].evaluate(Traffic("fd00::5", "fd00::21", "eth0", "tcp", 2380)).state == "open"
    assert chains[0].evaluate(Traffic("fd00:1::5", "fd00::21", "eth0", "tcp", 2380)).state == "closed"
    if program == "firewalld":
        text = " ".join(word for command in change_commands({}, expected) for word in command)
        assert 'family="ipv6" source address="fd00::12" protocol value="112" accept' in text


def test_ufw_without_ipv6_lets_in_none() -> None:
    assert ufw.parse_chains(UFW)[2].evaluate(Traffic("fd00::5", "", "eth0", "tcp", 22)).state == "closed"


def test_a_table_of_nftables_for_both_families() -> None:
    nodes = samples._match(samples._field("ip6", "saddr"), {"prefix": {"addr": "fd00::", "len": 64}})
    only_ipv4 = samples._match({"meta": {"key": "nfproto"}}, "ipv4")
    ports = [samples._match(samples._field("tcp", "dport"), port) for port in (6443, 22)]
    chain = {"chain": {**samples._BASE, "name": "input", "handle": 1, "hook": "input"}}
    rules = [samples._rule(2, nodes, ports[0], samples.ACCEPT), samples._rule(3, only_ipv4, ports[1], samples.ACCEPT)]
    (found,) = nftables.Table(json.dumps({"nftables": [chain, *rules]})).chains(lasting=True)
    states = {
        (source, port): found.evaluate(Traffic(source, "", "eth0", "tcp", port)).state
        for source in ("fd00::5", "fd01::5", "10.0.0.5")
        for port in (6443, 22)
    }
    assert [key for key, state in states.items() if state == "open"] == [("fd00::5", 6443), ("10.0.0.5", 22)]


@pytest.mark.parametrize("is_legacy", [False, True])
def test_iptables_rules_that_nft_does_not_list_are_found(tmp_path: Path, is_legacy: bool) -> None:
    machine = FakeHost(tmp_path, {"systemctl show": ok(), "iptables-save": ok(samples.IPTABLES)})
    if is_legacy:
        machine.programs["nft --json list tables"] = ok("{}")
        machine.write("/proc/net/ip_tables_names", "filter\n")
    assert [row["place"] for row in (facts_of(machine) or {})["chains"]] == ["INPUT", "FORWARD"]
