# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of move_node, with the real findings of site's preflight."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import make_layout
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import Cluster, Member
from ansible_collections.quorum.kubeadm.plugins.module_utils.move.facts import MoveFacts, MoveRequest, MoveStatus
from ansible_collections.quorum.kubeadm.plugins.module_utils.move.plan import MovePlan, plan_move
from tests.unit.plays.rehearsal import GROUPS
from tests.unit.preflight_world import ADDRESSES, PLANES, VIP, WORKERS, World

NEW = "10.0.0.121"


def cluster(*planes: str) -> World:
    world = World()
    for name in set(PLANES) - set(planes or PLANES):
        world.drop(name)
    world.rules["allow_even"] = True
    world.running(*(planes or PLANES), *WORKERS)
    for name in (*(planes or PLANES), *WORKERS):
        world.kubernetes(name)["node_ip"] = ADDRESSES[name]
    return world


def readdress(world: World, name: str, address: str = NEW, *, lost: bool = False) -> World:
    world.hosts[name]["ansible_host"] = address
    kept = [row for row in world.nodes[name]["addresses"] if not (lost and row["address"] == ADDRESSES[name])]
    world.nodes[name]["addresses"] = [*kept, {"interface": "eth0", "address": address, "prefix": 24, "family": 4}]
    return world


def etcd(*names: str, down: tuple[str, ...] = (), learner: str = "") -> Cluster:
    return Cluster(tuple(Member(name, name, healthy=name not in down, learner=name == learner) for name in names))


def ask(world: World, name: str, *, downtime: bool = False, status: Any = None, **changed: Any) -> MovePlan:
    groups: dict[str, list[str]] = {}
    for host, values in world.hosts.items():
        groups.setdefault(GROUPS[values["groups"][0]], []).append(host)
    layout, preflight = make_layout(groups, world.hosts.__getitem__, {"vip": VIP}), world.ask()
    moving = MoveStatus([ADDRESSES.get(name, "")], [NEW], outdated=True, endpoint=[VIP])
    facts = MoveFacts(
        layout=layout,
        hosts={host: parse_node_info(host, raw) for host, raw in world.nodes.items()},
        status=replace(moving, **(status or {})),
        nodes={node: [ADDRESSES[node]] for node in layout.nodes if node in ADDRESSES},
        etcd=etcd(*layout.control_planes),
        preflight=preflight.findings,
        joining=preflight.plan.as_dict()["joined"],
    )
    return plan_move(MoveRequest(name, VIP, downtime), replace(facts, **changed))


def refusal(plan: MovePlan) -> str:
    assert plan.is_refused
    assert not plan.moves
    return "; ".join(f"{one.host}: {one.found}. {one.next_step}" for one in plan.findings if one.level == "fatal")


def test_a_worker_is_drained_and_touches_no_other_host() -> None:
    plan = ask(readdress(cluster(), "w1"), "w1")
    assert (plan.moves, plan.drain, plan.restarts, plan.has_old) == (True, "drained", False, True)
    assert [*plan.balancers, *plan.peers, *plan.drain_on] == []


def test_a_control_plane_leaves_haproxy_behind_the_safety_check() -> None:
    plan = ask(readdress(cluster(), "cp1"), "cp1")
    assert (plan.moves, plan.takes_down, plan.peers) == (True, True, ["cp2", "cp3"])
    assert plan.drain_on == plan.balancers == ["lb1", "lb2"]


def test_a_node_that_has_lost_its_address_is_only_cordoned() -> None:
    blocked = [{"node": "cp1", "pod": "shop/web", "found": "no disruptions", "next": "Wait", "reason": "budget"}]
    plan = ask(readdress(cluster(), "cp1", lost=True), "cp1", etcd=etcd(*PLANES, down=("cp1",)), blocked=blocked)
    assert (plan.moves, plan.drain, plan.takes_down, plan.restarts) == (True, "cordoned", False, True)
    assert "shop/web" in refusal(ask(readdress(cluster(), "cp1"), "cp1", blocked=blocked))


def test_a_node_that_is_named_after_its_address_cannot_move() -> None:
    world, name = cluster(), "10.0.0.77"
    world.add(name, "worker", NEW)
    world.node_of(name)
    world.kubernetes(name)["node_ip"] = name
    assert "its name is its old address" in refusal(ask(world, name))


def test_a_node_at_its_address_is_left_alone() -> None:
    plan = ask(cluster(), "w1", status={"old": [], "new": [ADDRESSES["w1"]], "outdated": False})
    assert (plan.moves, plan.is_refused) == (False, False)


def test_a_switched_node_is_not_taken_down_again() -> None:
    world = readdress(cluster(), "cp1")
    world.kubernetes("cp1").update(node_ip=NEW, kubelet_conf={"server": f"https://{NEW}:6443"})
    plan = ask(world, "cp1", status={"recorded": True, "outdated": False})
    assert (plan.moves, plan.drain, plan.restarts, plan.stops) == (True, "", False, [])
    assert plan.recreates_pods
    assert not ask(world, "cp1", status={"recorded": True, "outdated": False, "recreated": True}).recreates_pods


@pytest.mark.parametrize(
    ("changed", "says"),
    [
        ({"status": {"endpoint": [ADDRESSES["cp1"]]}}, "is also the API endpoint"),
        ({"status": {"endpoint": [NEW]}}, "is also the API endpoint"),
        ({"status": {"new": ["fd00::1"]}}, "same IP families"),
        ({"status": {"new": ["10.0.0.99"]}}, "not on any of its interfaces"),
        ({"status": {"stopped": True}}, "unfinished restart"),
        ({"status": {"missing_keys": ["ca.key"]}}, "lacks ca.key"),
        ({"status": {"other_uses": ["bind-address in kube-apiserver"]}}, "bind-address"),
        ({"nodes": {"cp1": [], "w9": [NEW]}}, "address of the Node w9"),
        ({"nodes": {}}, "no Node with this name"),
        ({"nodes": None}, "the API does not respond"),
        ({"etcd": None}, "etcd does not respond"),
        ({"etcd": etcd(*PLANES, down=("cp2",))}, "1 of 3 voters is healthy"),
        ({"etcd": etcd(*PLANES, "cp4", learner="cp4")}, "a learner is joining"),
        ({"joining": ["w3"]}, "w3: it has not joined"),
    ],
)
def test_refusals(changed: dict[str, Any], says: str) -> None:
    assert says in refusal(ask(readdress(cluster(), "cp1"), "cp1", **changed))


@pytest.mark.parametrize(("name", "says"), [("w", "named exactly 'w'"), ("lb1", "not a Kubernetes node")])
def test_only_a_node_can_move(name: str, says: str) -> None:
    assert says in refusal(ask(cluster(), name))


@pytest.mark.parametrize("name", ["cp1", "cp2", "lb2"])
def test_every_host_that_has_the_address_must_respond(name: str) -> None:
    world = readdress(cluster(), "cp1")
    world.unreachable(name)
    assert f"{name}: it does not respond" in refusal(ask(world, "cp1"))


def test_another_nodes_machine_is_never_moved() -> None:
    world = readdress(cluster(), "w1")
    world.kubernetes("w1")["node_name"] = "w2"
    assert "this machine is the node w2" in refusal(ask(world, "w1"))


def test_a_second_control_plane_is_refused_and_a_second_worker_waits() -> None:
    assert "cp2: it joined with" in refusal(ask(readdress(readdress(cluster(), "cp1"), "cp2", "10.0.0.122"), "cp1"))
    plan = ask(readdress(readdress(cluster(), "cp1"), "w2", "10.0.0.122", lost=True), "cp1")
    assert (plan.moves, plan.waiting) == (True, ["w2"])


def test_the_only_control_plane_needs_permission_unless_it_is_down() -> None:
    world = readdress(cluster("cp1"), "cp1")
    world.answers(VIP, NEW)
    assert "allow_downtime=true" in refusal(ask(world, "cp1"))
    assert ask(world, "cp1", downtime=True).moves
    world = readdress(cluster("cp1"), "cp1", lost=True)
    world.answers()
    plan = ask(world, "cp1", nodes=None, etcd=None)
    assert (plan.moves, plan.api_down, plan.drain) == (True, True, "")


def test_one_of_two_members_needs_its_old_address() -> None:
    assert ask(readdress(cluster("cp1", "cp2"), "cp1"), "cp1", downtime=True).moves
    lost = readdress(cluster("cp1", "cp2"), "cp1", lost=True)
    assert "not safe" in refusal(ask(lost, "cp1", downtime=True))
