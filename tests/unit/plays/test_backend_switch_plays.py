# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rehearses the switch of flannel's backend by upgrade_cni."""

from __future__ import annotations

import time
from pathlib import Path
from typing import Any

import pytest

from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.plays.test_pod_network_plays import flannel_cluster
from tests.unit.plugins.module_utils.preflight.test_preflight_firewall import only_ssh
from tests.unit.preflight_world import PLANES, WORKERS

NODES = (*PLANES, *WORKERS)
SWITCH = ["flannel_host started", "kube_apply", "flannel_restart restarted", "flannel_host adjusted"]
SWITCH += ["flannel_host finished"]


def facts(plays: Rehearsal, name: str) -> Any:
    return plays.answers["node_info"][name]["node"]


def runs(plays: Rehearsal, backend: str) -> None:
    for name in PLANES:
        facts(plays, name)["running"] = {"stored": {"flannel": {"Backend": {"Type": backend}}}}


@pytest.fixture
def plays(tmp_path: Path) -> Rehearsal:
    made = flannel_cluster(tmp_path)
    made.variables = {"kube_cni_flannel_backend": "wireguard"}
    runs(made, "vxlan")
    return made


def changes(plays: Rehearsal) -> list[str]:
    """Each step once, for all of its hosts."""
    modules = ("flannel_host", "flannel_restart", "kube_apply", "host_firewall", "drill_probe")
    calls = [call for call in plays.calls if call.module in modules and not call.check]
    words = [f"{call.module} {call.arguments.get('state', '')}".strip() for call in calls]
    words = [word for word in words if not word.endswith("checked")]
    return [word for number, word in enumerate(words) if number == 0 or words[number - 1] != word]


def told(plays: Rehearsal) -> str:
    return " ".join(plays.output.split())


def test_the_plan_states_the_interruption_and_probes_the_port(plays: Rehearsal) -> None:
    assert plays.play("upgrade_cni", "--check") == 0, plays.output
    assert "flannel switches from vxlan to wireguard on 5 nodes" in told(plays)
    assert "Interruption: pods on different nodes cannot reach each other" in told(plays)
    probes = [probe for call in plays.of("port_probe") for probe in call.arguments["send"]]
    assert {probe["target"] for probe in probes if probe["port"] == 51820} == set(NODES)
    assert changes(plays) == []


def test_both_ports_are_open_during_the_switch(plays: Rehearsal) -> None:
    plays.variables["kube_host_firewall"] = "manage"
    chains = [chain.as_dict() for chain in only_ssh("nftables") if chain.matters]
    facts(plays, "w1")["firewall"] = {"chains": chains, "client": "10.0.0.1"}
    assert plays.play("upgrade_cni") == 0, plays.output
    assert changes(plays) == [SWITCH[0], "host_firewall", *SWITCH[1:], "host_firewall"]
    assert all("51820" in str(call.arguments) and call.host == "w1" for call in plays.of("host_firewall"))
    assert '"Type": "wireguard"' in plays.of("kube_apply")[-1].arguments["manifest"]
    assert {call.host for call in plays.of("flannel_host")} == set(NODES)


@pytest.mark.parametrize(
    ("obstacle", "words"),
    [("kernel", "the kernel lacks wireguard"), ("firewall", "51820/udp"), ("network", "51820/udp from cp1 to w1")],
)
def test_an_obstacle_on_one_node_stops_the_run_before_any_change(plays: Rehearsal, obstacle: str, words: str) -> None:
    if obstacle == "kernel":
        facts(plays, "w1")["kernel"]["features"]["wireguard"] = False
    elif obstacle == "firewall":
        facts(plays, "w1")["firewall"] = {"chains": [chain.as_dict() for chain in only_ssh("ufw")], "client": ""}
    else:
        probe = {"source": "cp1", "target": "w1", "sender": "10.0.0.21", "protocol": "udp", "port": 51820}
        sent = {"unproven": [probe], "finished_at": time.time() + 3600}
        plays.answers["port_probe"] = {"cp1": sent, "w1": {"missing": [probe]}}
    assert plays.play("upgrade_cni") != 0
    assert words in told(plays)
    assert plays.order() == []


def test_a_killed_switch_is_resumed_although_the_config_map_has_the_new_backend(plays: Rehearsal) -> None:
    runs(plays, "wireguard")
    facts(plays, "w2")["kubernetes"]["unfinished"] = {"flannel-backend": ""}
    assert plays.play("upgrade_cni") == 0, plays.output
    assert "flannel finishes its switch to wireguard" in told(plays)
    assert changes(plays) == SWITCH


def test_an_unchanged_backend_is_upgraded_one_node_at_a_time(plays: Rehearsal) -> None:
    runs(plays, "wireguard")
    assert plays.play("upgrade_cni") == 0, plays.output
    assert "With WireGuard, a node's pods cannot reach other nodes" in told(plays)
    assert changes(plays) == ["drill_probe started", "drill_probe watched", "kube_apply", "drill_probe stopped"]
