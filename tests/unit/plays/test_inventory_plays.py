# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real-world inventories, from file to output: each one either runs or yields one report with all its problems."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import pytest

from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.preflight_world import World, blank_node

Make = Callable[..., Rehearsal]
# Plan only, without preparing any machine.
PLAN = ("-e", '{"site_new": []}')
# The test doubles use no connection. If anything else runs, it stays on this machine.
HERE = ("-e", "ansible_connection=local")

EVERYTHING = """
[kube_control_plane]
node1 ansible_host=10.0.0.21
node2 ansible_host=10.0.0.22
node3 ansible_host=10.0.0.23
[kube_node]
node[1:3]
[etcd:children]
kube_control_plane
[k8s_cluster:children]
kube_control_plane
kube_node
[all:vars]
ansible_user=deploy
ansible_become=true
ansible_port=2222
kube_vip=10.0.0.100
kube_preflight_allow_no_lb=true
kube_host_set_hostname=false
kube_ignore_preflight_errors=Mem,Swap
"""
JUMP_HOST = """
all:
  vars:
    kube_vip: 10.0.0.100
    ansible_user: ops
    ansible_become: true
    ansible_ssh_common_args: -o ProxyJump=ops@bastion.example.com
  children:
    kube_lb: {hosts: {lb1.k8s.example.com: {ansible_host: 10.0.0.11}, lb2.k8s.example.com: {ansible_host: 10.0.0.12}}}
    kube_control_plane:
      hosts:
        cp1.k8s.example.com: {ansible_host: 198.51.100.21, kube_node_ip: 10.0.0.21}
        cp2.k8s.example.com: {ansible_host: 198.51.100.22, kube_node_ip: 10.0.0.22}
        cp3.k8s.example.com: {ansible_host: 198.51.100.23, kube_node_ip: 10.0.0.23}
    kube_node: {hosts: {w1.k8s.example.com: {ansible_host: 10.0.0.41}}}
    monitoring: {hosts: {w1.k8s.example.com: }}
"""
BUILDER = """
all:
  vars: {kube_vip: 10.0.0.100}
  hosts:
    node1: {ansible_host: 10.0.0.21, ip: 10.0.0.21, access_ip: 10.0.0.21}
    node2: {ansible_host: 10.0.0.22, ip: 10.0.0.22, access_ip: 10.0.0.22}
    node3: {ansible_host: 10.0.0.41, ip: 10.0.0.41, access_ip: 10.0.0.41}
    node4: {ansible_host: 10.0.0.42, ip: 10.0.0.42, access_ip: 10.0.0.42}
  children:
    kube_control_plane: {hosts: {node1: , node2: }}
    kube_node: {hosts: {node1: , node2: , node3: , node4: }}
    etcd: {hosts: {node1: , node2: , node3: }}
    k8s_cluster: {children: {kube_control_plane: , kube_node: }}
    calico_rr: {hosts: {}}
"""
ONE_OF_ALL = """
[kube_control_plane]
node1 ansible_host=10.0.0.21
[kube_node]
node1
node2 ansible_host=10.0.0.41
node3 ansible_host=10.0.0.42
[all:vars]
kube_vip=10.0.0.100
"""
OLD_NAMES = """
[kube-master]
node1 ansible_host=10.0.0.21
[kube_node]
node2 ansible_host=10.0.0.41
node3 ansible_host=10.0.0.42
[etcd]
node1
node2
node3
[all:vars]
kube_vip=10.0.0.100
"""
DNS_NAMES = """
[kube_control_plane]
node1 ansible_host=node1.example.com ip=10.0.0.21
[kube_node]
node2 ansible_host=node2.example.com ip=10.0.0.41
[all:vars]
kube_vip=10.0.0.100
kube_pod_cdir=10.32.0.0/16
kube_my_site=berlin
"""
ONE_HOST = """
[kube_control_plane]
node1 ansible_host=127.0.0.1 ansible_port=2222
[all:vars]
kube_vip=10.0.0.100
"""
WORKERS_LOST = """
[kube_control_plane]
node1 ansible_host=10.0.0.21
[kube_nodes]
node2 ansible_host=10.0.0.41
[all:vars]
kube_preflight_allow_no_lb=yes
"""
OTHER_GROUPS = """
[control_plane]
node1 ansible_host=10.0.0.21
[workers]
node2 ansible_host=10.0.0.41
[all:vars]
kube_vip=10.0.0.100
"""
LONG_NAMES = """
all:
  vars: {kube_vip: 10.0.0.100, kube_lb_vrid: many, kube_api_port: "6443"}
  children:
    kube_control_plane:
      hosts:
        cp-01.prod.eu-central-1.compute.internal.platform.example-company.com: {ansible_host: 10.0.0.21}
"""


@pytest.fixture
def make(tmp_path: Path) -> Make:
    """A run with this inventory. `addresses` are the addresses on the machines' interfaces."""

    def create(text: str | bytes, addresses: Mapping[str, str] | None = None) -> Rehearsal:
        plays = Rehearsal(tmp_path / "rehearsal", World())
        file = tmp_path / (
            "hosts.ini" if b"\n[" in (text if isinstance(text, bytes) else text.encode()) else "hosts.yaml"
        )
        file.write_bytes(text if isinstance(text, bytes) else text.encode())
        plays.inventory_file = str(file)
        nodes: dict[str, Any] = {
            name: {"node": {"receipts": {}, **blank_node(name, address)}} for name, address in (addresses or {}).items()
        }
        away = {"failed": True, "unreachable": True, "msg": "no route to host"}
        running = {"node1": "10.0.0.21", "node2": "10.0.0.41"}
        detected = {name: {"address_facts": {"running": address}} for name, address in running.items()}
        plays.answers = {"node_info": {"*": away, **nodes}, "address_info": detected}
        return plays

    return create


def printed(plays: Rehearsal) -> str:
    """The output without line breaks."""
    return " ".join(plays.output.split())


def contains(output: str, part: str) -> bool:
    """Whether all words appear in this order. The report wraps lines within its columns."""
    rest = iter(output.split())
    return all(any(word in found for found in rest) for word in part.split())


@pytest.mark.parametrize(
    ("text", "addresses"),
    [
        (EVERYTHING, {"node1": "10.0.0.21", "node2": "10.0.0.22", "node3": "10.0.0.23"}),
        (
            JUMP_HOST,
            {
                **{f"lb{number}.k8s.example.com": f"10.0.0.1{number}" for number in (1, 2)},
                **{f"cp{number}.k8s.example.com": f"10.0.0.2{number}" for number in (1, 2, 3)},
                "w1.k8s.example.com": "10.0.0.41",
            },
        ),
    ],
    ids=["everything", "jump host"],
)
def test_an_inventory_that_runs(make: Make, text: str, addresses: dict[str, str]) -> None:
    plays = make(text, addresses)
    assert plays.play("phases/site_prepare", *HERE, *PLAN) == 0, plays.output
    assert "starts a new cluster" in plays.output


@pytest.mark.parametrize(
    ("text", "says"),
    [
        (
            BUILDER,
            [
                "2 control plane nodes tolerate",
                "both contain",
                "node3 the host is in both etcd and kube_node",
                "kube_lb is empty",
            ],
        ),
        (ONE_OF_ALL, ["kube_lb is empty", "node1 is the only control plane node"]),
        (OLD_NAMES, ["kube-master: did you mean kube_control_plane?", "the host is in both etcd and kube_node"]),
        (DNS_NAMES, ["did you mean kube_pod_cidr?"]),
        (ONE_HOST, ["kube_lb is empty"]),
        (WORKERS_LOST, ["kube_nodes: did you mean kube_node?", "kube_vip is not set"]),
        (LONG_NAMES, ["name has 69 characters", "kube_lb_vrid", "kube_lb is empty"]),
    ],
    ids=["builder", "one of all", "old names", "DNS names", "one host", "workers lost", "long names"],
)
def test_an_inventory_that_is_refused_with_all_that_is_wrong(make: Make, text: str, says: list[str]) -> None:
    plays = make(text)
    assert plays.play("site", *HERE) != 0
    missing = [part for part in says if not contains(plays.output, part)]
    assert not missing, f"{missing}\n{plays.output}"
    assert "kube_my_site" not in plays.output
    assert not plays.of("host_config")


@pytest.mark.parametrize("words", [(), ("-e", "kube_host_set_hostname=No")])
def test_false_as_text_is_false(make: Make, words: tuple[str, ...]) -> None:
    """Lower-case `false` is a string in an INI file, as is everything passed with -e."""
    text = EVERYTHING if not words else EVERYTHING.replace("hostname=false", "hostname=true")
    plays = make(text, {f"node{number}": f"10.0.0.2{number}" for number in (1, 2, 3)})
    plays.play("phases/site_prepare", *HERE, "-e", "kube_source=bundle", *words)
    calls = [call for call in plays.of("host_config", "node1") if "sysctls" in call.arguments]
    assert calls, plays.output
    assert not any("hostname" in call.arguments for call in calls)


@pytest.mark.parametrize(
    ("playbook", "words", "says"),
    [
        ("site", (), ["control_plane: did you mean kube_control_plane?", "workers: did you mean kube_node?"]),
        ("verify", (), ["No hosts match. Nothing was changed", "Rename these groups"]),
        ("bundle", ("--limit", "node1"), ["--limit node1 excludes the Ansible host"]),
    ],
)
def test_a_run_without_a_host_fails(make: Make, playbook: str, words: tuple[str, ...], says: list[str]) -> None:
    plays = make(OTHER_GROUPS)
    assert plays.play(playbook, *HERE, *words) != 0
    assert not [part for part in says if part not in printed(plays)], plays.output
    assert not plays.calls


def test_a_limit_without_a_host_of_the_cluster_fails(make: Make) -> None:
    plays = make(ONE_OF_ALL + "[other]\nbastion\n")
    assert plays.play("upgrade", *HERE, "--limit", "bastion") != 0
    assert "--limit bastion excludes all hosts" in printed(plays)
    assert "node1, node2, node3" in printed(plays)


def test_an_external_etcd_that_there_is_none_of_cannot_be_upgraded(make: Make) -> None:
    plays = make(ONE_OF_ALL)
    assert plays.play("upgrade_etcd", *HERE) != 0
    assert "there is no external etcd" in printed(plays)


def test_a_run_without_an_inventory_fails(make: Make) -> None:
    plays = make("")
    plays.inventory_file = ""
    assert plays.play("site", *HERE) != 0
    assert "-i INVENTORY" in printed(plays)


def test_an_inventory_in_utf_16_is_named(make: Make) -> None:
    """PowerShell writes UTF-16 when it redirects output."""
    plays = make(ONE_OF_ALL.replace("\n", "\r\n").encode("utf-16"))
    assert plays.play("site", *HERE) != 0
    assert "is in UTF-16-LE" in printed(plays)
