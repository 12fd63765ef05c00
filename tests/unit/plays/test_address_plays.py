# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbooks on an inventory that has DNS names instead of addresses."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.plays.test_removal_plays import ACTIVE, Make, left, make
from tests.unit.preflight_world import ADDRESSES, World

__all__ = ["make"]

DEAD = {"failed": True, "unreachable": True, "msg": "no route to host"}
STORAGE = {"interface": "eth1", "address": "172.16.0.9", "prefix": 24, "family": 4}


class NamesOnly(Rehearsal):
    def inventory(self) -> dict[str, Any]:
        found = super().inventory()
        for group in found["all"]["children"].values():
            for variables in group["hosts"].values():
                del variables["kube_node_ip"]
                variables["ansible_host"] = "{{ inventory_hostname }}.invalid"
        return found


def by_name(folder: Path, plays: Rehearsal, *dead: str, recorded: dict[str, str] | None = None) -> Rehearsal:
    """The same cluster and answers. Its nodes run with their addresses, and have gained a second interface."""
    answers: dict[str, Any] = dict.fromkeys(dead, DEAD)
    for name, node in plays.world.nodes.items():
        facts = {"addresses": node["addresses"], "named": {"etcd": recorded or {}}}
        if node["kubernetes"]["kubelet_conf"]:
            facts |= {"addresses": [STORAGE, *node["addresses"]], "running": ADDRESSES[name], "joined": True}
        answers.setdefault(name, {"address_facts": facts})
    return NamesOnly(folder / "names", plays.world, {**plays.answers, "address_info": answers})


def haproxy_servers(plays: Rehearsal, host: str) -> dict[str, str]:
    files = [file for call in plays.of("host_config", host) for file in call.arguments.get("files", [])]
    text = [file["content"] for file in files if file["path"] == "/etc/haproxy/haproxy.cfg"][-1]
    return {line.split()[1]: line.split()[2] for line in text.splitlines() if " track " in line}


def test_site_creates_a_cluster_with_the_detected_addresses(tmp_path: Path) -> None:
    fresh = Rehearsal(tmp_path / "fresh", World())
    fresh.settle()
    plays = by_name(tmp_path, fresh)
    plays.answers["kubeadm"] = {"*": {"failed": True, "msg": "The rehearsal ends here"}}
    plays.play("site")
    assert "The rehearsal ends here" in plays.output, plays.output
    assert sorted(call.host for call in plays.of("address_info")) == sorted(ADDRESSES), "each host once, no records"
    assert "'advertiseAddress': '10.0.0.21'" in str(plays.of("kubeadm", "cp1")[0].arguments)
    assert ".invalid" not in str([call.arguments for call in plays.calls])


def test_a_dead_control_plane_is_replaced(tmp_path: Path, make: Make) -> None:
    cluster = make(dead="cp1", new=(("cp4", "control_plane", "10.0.0.24"),))
    left(cluster, "cp2", "cp3", "cp4")
    cluster.answers["node_info"]["cp4"]["node"]["units"] = {"containerd": ACTIVE, "kubelet": ACTIVE}
    plays = by_name(tmp_path, cluster, "cp1", recorded={"cp1": "10.0.0.21"})
    assert plays.play("replace_node", "-e", "nodes=cp1", "-e", "replacement=cp4") == 0, plays.output
    assert [call.host for call in plays.of("address_info")].count("cp1") == 1, "every attempt takes a timeout"
    order = plays.order()
    assert order.index("kube_node_absent cp1") < order.index("kubeadm cp4")
    assert haproxy_servers(plays, "lb1") == {f"cp{number}": f"10.0.0.2{number}:6443" for number in (2, 3, 4)}
    assert "https://10.0.0.21:6443" in plays.of("cluster_info")[0].arguments["endpoints"]


def test_a_dead_control_plane_without_a_record_stops_a_limited_run(tmp_path: Path, make: Make) -> None:
    plays = by_name(tmp_path, make(dead="cp1"), "cp1")
    assert plays.play("site", "--limit", "w1") != 0
    assert {call.module for call in plays.calls} == {"address_info"}
    assert sorted(call.host for call in plays.calls) == sorted(ADDRESSES)
    words = " ".join(plays.output.split())
    assert "cp1: it cannot be read, and no machine has a record of its address: no route to host" in words
    assert "w2:" not in words
