# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whom the packet filters admit, and which of them a run updates."""

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.packet_filter import PacketFilter, parse_filter
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import HostResults
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.packet_filters import check_packet_filters
from tests.unit.filtered_world import add_filtered, filtered
from tests.unit.preflight_world import PLANES, WORKERS, World, existing, external

NODES = (*PLANES, *WORKERS)


def installed(world: World, name: str) -> PacketFilter:
    config = parse_filter(world.nodes[name]["packet_filter"]["config"])
    assert config
    return config


def states(world: World) -> dict[str, str]:
    return {name: change["state"] for name, change in world.ask().filters.changes.items()}


def test_a_running_cluster_gets_no_filter_by_default() -> None:
    assert states(existing()) == {}


def test_each_role_closes_its_own_ports_and_a_second_run_changes_nothing() -> None:
    world = filtered(external())
    assert states(world) == {}
    assert "packet_filter" not in world.nodes["lb1"]
    ports = {name: [*installed(world, name).tcp, *installed(world, name).udp] for name in ("cp1", "etcd1")}
    assert ports == {"cp1": [10250, 10256, 8472], "etcd1": [2379, 2380]}
    assert installed(filtered(existing()), "cp1").tcp == [2379, 2380, 10250, 10256]
    assert installed(world, "w1").closed == ["10.244.0.0/16", "10.96.0.0/12"]


@pytest.mark.parametrize("broken", [{"loaded": False}, {"enabled": False}, {"config": "{"}, {"config": "[1]"}])
def test_a_broken_filter_is_reported_and_reinstalled(broken: dict[str, object]) -> None:
    world = filtered(existing())
    world.nodes["w1"]["packet_filter"] |= broken
    assert states(world) == {"w1": "present"}
    rows = check_packet_filters(HostResults(world.nodes, NODES), NODES, None)
    assert [(row.subject, row.status) for row in rows if row.status != "ok"] == [("w1", "warn")]


def test_turning_it_off_removes_it() -> None:
    world = filtered(existing())
    world.hosts["w2"]["firewall"] = {}
    assert states(world) == {"w2": "absent"}


def test_every_address_from_which_a_machine_may_send_is_admitted() -> None:
    world = existing().in_both()
    world.nodes["w1"]["addresses"] += [
        {"interface": "eth1", "address": "192.0.2.7", "prefix": 24},
        {"interface": "eth0", "address": "fd00::abcd", "prefix": 64, "temporary": True},
        {"interface": "eth0", "address": world.cluster["kube_vip"], "prefix": 24},
        {"interface": "docker0", "address": "172.17.0.1", "prefix": 16},
    ]
    assert installed(filtered(world), "cp1").machines["w1"] == ["10.0.0.41", "192.0.2.7", "fd00::/64", "fd00::41"]


def test_a_run_that_reads_few_hosts_updates_all_and_forgets_nothing() -> None:
    world = existing()
    world.nodes["w1"]["addresses"].append({"interface": "eth1", "address": "192.0.2.7", "prefix": 24})
    add_filtered(filtered(world), "w3", "worker", "10.0.0.43")
    world.only("cp1", "w3")
    assert "add_nodes" in world.only_finding("packet-filter").next_step
    world.limit = ""
    plan = world.ask().filters
    assert (plan.findings, plan.required) == ((), ())
    assert {name: plan.changes[name]["admit"] for name in ("cp2", "w1")} == {
        key: {"w3": ["10.0.0.43"]} for key in ("cp2", "w1")
    }
    assert "192.0.2.7" in plan.changes["w3"]["config"]
    assert "pod network on w3; update it on cp1" in plan.describe()[0]


def test_a_limited_run_may_rejoin_a_machine_that_is_still_admitted() -> None:
    world = filtered(existing())
    add_filtered(world, "w2", "worker", "10.0.0.42")
    world.only("cp1", "w2")
    assert not world.findings("packet-filter")


def test_a_machine_that_the_inventory_omits_stays_admitted() -> None:
    world = filtered(existing())
    world.drop("w2")
    assert states(world) == {}
    assert "remove_node" in world.only_finding("packet-filter", "warning").next_step


def test_a_new_member_requires_every_other_member() -> None:
    world = filtered(existing().etcd_runs(*PLANES))
    add_filtered(world, "cp4", "control_plane", "10.0.0.24")
    world.only("cp1", "cp4", "lb1", "lb2")
    assert world.ask().filters.required == PLANES


def test_a_worker_that_missed_a_join_is_named_and_updated() -> None:
    world = filtered(existing())
    stale = installed(world, "w1").with_machines({"gone": ["10.0.0.49"]}, ["w2"])
    world.nodes["w1"]["packet_filter"]["config"] = stale.as_json()
    (row,) = (row for row in check_packet_filters(HostResults(world.nodes, NODES), NODES, None) if row.status != "ok")
    assert (row.subject, row.status, row.found.endswith("the traffic of w2")) == ("w1", "fail", True)
    assert world.ask().filters.changes == {"w1": {"state": "present", "config": installed(world, "w2").as_json()}}
    assert not list(check_packet_filters(HostResults(world.nodes, NODES), NODES, read=[]))


def test_the_filter_ends_the_warning_about_open_ports() -> None:
    world = World()
    world.hosts["cp1"]["firewall"] = {"kube_node_network": "public", "kube_cni_flannel_backend": "wireguard"}
    assert "kube_host_packet_filter" in world.only_finding("exposure", "warning").next_step
    world.hosts["cp1"]["firewall"]["kube_host_packet_filter"] = True
    assert not world.findings("exposure")


def test_an_invalid_trusted_network_is_refused() -> None:
    world = World()
    world.hosts["w1"]["firewall"] = {"kube_host_packet_filter_trusted": ["10.9.0.0/16", "} accept"]}
    assert world.only_finding("input").found.startswith("kube_host_packet_filter_trusted has an invalid entry")
