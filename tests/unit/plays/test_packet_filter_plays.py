# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The packet filters learn of a machine before it joins or moves, and forget it after its removal."""

from __future__ import annotations

from pathlib import Path

from tests.unit.filtered_world import add_filtered, filtered
from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.plays.test_move_plays import NEW, readdressed
from tests.unit.preflight_world import ADDRESSES, PLANES, WORKERS, existing

DOWN = {"failed": True, "unreachable": True, "msg": "no route to host"}


def with_filters(plays: Rehearsal) -> Rehearsal:
    plays.variables["kube_host_packet_filter"] = True
    plays.answers["packet_filter"] = {"*": {"steps": []}}
    for name in (*PLANES, *WORKERS):
        plays.answers["node_info"][name]["node"]["packet_filter"] = plays.world.nodes[name]["packet_filter"]
    return plays


def growing(folder: Path, name: str, group: str) -> Rehearsal:
    plays = serving(folder, local_proxies=True, vip=False)
    filtered(plays.world)
    plays.answers["node_info"][name] = {"node": {"receipts": {}, **add_filtered(plays.world, name, group, "10.0.0.9")}}
    return with_filters(plays)


def test_a_worker_joins_after_the_update_although_another_is_down(tmp_path: Path) -> None:
    plays = growing(tmp_path, "w3", "worker")
    plays.answers["packet_filter"]["w2"] = DOWN
    plays.play("add_nodes", "-e", "nodes=w3")
    before_join = plays.order()[: plays.order().index("kubeadm w3")]
    assert {f"packet_filter {name}" for name in plays.world.hosts} <= set(before_join), plays.output
    assert plays.of("packet_filter", "w1")[0].arguments == {"state": "updated", "admit": {"w3": ["10.0.0.9"]}}
    assert "could not update its packet" in " ".join(plays.output.split())


def test_no_member_joins_while_another_would_drop_its_traffic(tmp_path: Path) -> None:
    plays = growing(tmp_path, "cp4", "control_plane")
    plays.answers["packet_filter"]["cp3"] = DOWN
    add_filtered(plays.world, "cp5", "control_plane", "10.0.0.8")
    assert plays.play("add_nodes", "-e", "nodes=cp4") != 0
    assert "its etcd member would drop the traffic" in " ".join(plays.output.split()), plays.output
    assert plays.calls[-1].module == "packet_filter"


def test_a_removed_worker_is_forgotten_last(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    filtered(plays.world)
    with_filters(plays).play("remove_node", "-e", "nodes=w2")
    calls = plays.of("packet_filter")
    assert {call.host: call.arguments["forget"] for call in calls} == {key: ["w2"] for key in (*PLANES, "w1")}, (
        plays.output
    )
    assert plays.calls.index(plays.of("node_reset")[-1]) < plays.calls.index(calls[0])


def test_both_addresses_are_admitted_before_a_move(tmp_path: Path) -> None:
    plays = readdressed(tmp_path)
    for name, node in filtered(existing()).nodes.items():
        plays.world.nodes[name]["packet_filter"] = node.get("packet_filter")
    plays.answers["move_pods"] = {"*": {"failed": True, "msg": "not ready"}}
    with_filters(plays).play("move_node", "-e", "nodes=cp1")
    calls = plays.of("packet_filter")
    assert sorted(call.host for call in calls) == [*PLANES, *WORKERS], plays.output
    assert all(f'"cp1":["{NEW}","{ADDRESSES["cp1"]}"]' in call.arguments["config"] for call in calls)
    assert plays.calls.index(calls[-1]) < plays.calls.index(plays.of("kube_drain")[-1])
