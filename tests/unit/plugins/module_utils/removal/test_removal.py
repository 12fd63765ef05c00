# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The removal plan: each machine's state, the refusals and the numbers they quote, and the hosts of each play."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.plan import plan_removal
from tests.unit.removal_world import Removal, fatal, parts

FIVE = ("cp1", "cp2", "cp3", "cp4", "cp5")
STATES = ("alive", "dead", "lost")


def world(state: str, name: str, **more: object) -> Removal:
    made = Removal(**more)
    return {"alive": lambda *_names: made, "dead": made.lose, "lost": made.wipe}[state](name)


@pytest.mark.parametrize("name", ["cp1", "cp2", "cp3"])
@pytest.mark.parametrize("state", STATES)
def test_any_control_plane_of_four_leaves_the_first_one_included(name: str, state: str) -> None:
    plan = world(state, name, planes=FIVE[:4], leader="cp1").ask(name)
    assert fatal(plan) == []
    result = plan.as_dict()
    assert [(one["name"], one["state"]) for one in result["machines"]] == [(name, state)]
    assert result["members"] == [
        {"name": name, "member_id": f"id-{name}", "peer_urls": [f"https://{Removal(FIVE[:4]).address(name)}:2380"]}
    ]
    assert result["forget"] == [{"name": name, "drained": state == "alive", "dead": state != "alive"}]
    assert name not in (result["reader"], *parts(plan)["through"])
    assert parts(plan)["rewrite"] == ["lb1", "lb2"]
    assert parts(plan).get("reset", []) == parts(plan).get("drain", []) == ([name] if state == "alive" else [])


def test_the_plan_moves_the_leadership_and_shows_the_tolerance() -> None:
    plan = Removal(planes=FIVE[:4], leader="cp2").ask("cp2")
    assert any("transfer leadership" in step.does for step in plan.steps)
    assert plan.tolerance == {
        "before": "etcd 4 of 4 voters, 1 can fail, 4 API servers",
        "during": "etcd 3 of 3 voters, 1 can fail, 3 API servers",
        "after": "etcd 3 of 3 voters, 1 can fail, 3 API servers",
    }


# Each row: the number of control plane nodes, the dead ones, the ones to remove, the number of fatal findings, and text
# that the findings must contain.
TABLE = [
    (5, (), ("cp5",), 1, "5 -> 4 voters: 4 voters (quorum 3) tolerate the failure of 1, the same as 3"),
    (5, (), ("cp4", "cp5"), 0, ""),
    (5, ("cp5",), ("cp5",), 0, ""),
    (5, ("cp4", "cp5"), ("cp4", "cp5"), 0, ""),
    (5, ("cp4", "cp5"), ("cp3",), 1, "3 of 5 voters healthy, quorum 3"),
    (5, ("cp5",), ("cp4", "cp5"), 0, ""),
    (4, (), ("cp4",), 0, ""),
    (4, (), ("cp3", "cp4"), 1, "no failure tolerance"),
    (3, (), ("cp3",), 1, "after its removal 2 of 2 voters are healthy, 2 are needed, leaving no failure tolerance"),
    (3, ("cp3",), ("cp3",), 0, ""),
    (3, ("cp2",), ("cp3",), 1, "after the removal of \"cp3\" 1 of 2 voters is healthy"),
    (3, ("cp3",), ("cp2", "cp3"), 1, "no failure tolerance"),
    (3, (), ("cp2", "cp3"), 1, "no failure tolerance"),
    (2, ("cp2",), ("cp2",), 1, "quorum is lost, so start the failed members first"),
    (1, (), ("cp1",), 2, "no API server responds except on cp1"),
]  # fmt: skip


@pytest.mark.parametrize(("count", "dead", "named", "refusals", "words"), TABLE)
def test_truth_table(count: int, dead: tuple[str, ...], named: tuple[str, ...], refusals: int, words: str) -> None:
    plan = Removal(planes=FIVE[:count]).lose(*dead).ask(*named)
    found = fatal(plan)
    assert len(found) == refusals, found
    assert not words or any(words in text for text in found), found


def test_what_was_confirmed_is_allowed_and_said_aloud() -> None:
    even = Removal(planes=FIVE).ask("cp5", confirm_even=True)
    assert fatal(even) == []
    assert "the same as 3" in str(even.findings)
    bare = Removal().ask("cp3", confirm_no_tolerance=True)
    assert fatal(bare) == []
    assert "no other member may fail until one is added" in str(bare.findings)
    assert bare.as_dict()["confirmed"] is True
    # The confirmation does not allow a removal without quorum.
    assert fatal(Removal().lose("cp2").ask("cp3", confirm_no_tolerance=True))


def test_the_last_control_plane_stays_also_with_an_external_etcd() -> None:
    outside = Removal(planes=("cp1", "cp2"), etcd=("e1", "e2", "e3"))
    assert fatal(outside.ask("cp2")) == []
    assert "cp1 is the only control plane node" in str(outside.ask("cp2").findings)
    outside.silent.add("cp1")
    assert "no API server responds except on cp2" in fatal(outside.ask("cp2"))[0]


def test_a_majority_is_not_behind_the_members() -> None:
    lost = Removal(quorum=False).lose("cp2")
    assert "etcd has lost its quorum" in fatal(lost.ask("cp2"))[0]
    # A worker has no etcd member.
    assert fatal(lost.ask("w1")) == []


def test_nobody_sees_etcd() -> None:
    world = Removal()
    world.sick.update(world.planes)
    assert "etcd does not respond on any remaining machine" in fatal(world.ask("cp2"))


@pytest.mark.parametrize(
    ("away", "unready", "sick", "age", "words"),
    [
        (True, False, True, 3.0, "its kubelet is running (Ready, Lease renewed 3 s ago)"),
        (True, True, False, 300.0, "its etcd responds"),
        (False, False, True, 3.0, "a fresh machine responds"),
        (False, True, False, 300.0, "a fresh machine responds"),
    ],
)
def test_what_contradicts_itself_is_refused(away: bool, unready: bool, sick: bool, age: float, words: str) -> None:
    world = Removal(planes=FIVE)
    world.silent.add("cp2")
    world.ages["cp2"] = age
    for wanted, names in ((away, world.away), (not away, world.blank), (unready, world.unready), (sick, world.sick)):
        if wanted:
            names.add("cp2")
    plan = world.ask("cp2", confirm_even=True)
    assert any(words in text for text in fatal(plan)), fatal(plan)
    assert parts(plan).get("reset", []) == parts(plan).get("drain", []) == []


def test_a_node_whose_lease_ran_out_is_dead_before_the_node_controller_says_so() -> None:
    world = Removal().lose("w1")
    world.unready.clear()
    assert fatal(world.ask("w1")), "its Lease is young"
    world.ages["w1"] = 51.0
    plan = world.ask("w1")
    assert (fatal(plan), plan.request.machines[0].state) == ([], "dead")


def test_an_api_server_that_answers_speaks_for_life() -> None:
    world = Removal(etcd=("e1", "e2", "e3")).lose("cp2")
    world.silent.clear()
    assert "its API server responds" in fatal(world.ask("cp2"))[0]


def test_a_host_that_only_refuses_to_be_looked_at_is_not_dead() -> None:
    world = Removal()
    world.broken.add("w1")
    assert "cannot read its facts: sudo" in fatal(world.ask("w1"))[0]


def test_names_are_exact() -> None:
    plan = Removal().ask("w")
    assert 'named exactly "w"' in fatal(plan)[0]
    plan = Removal().ask("w1")
    assert [one["name"] for one in plan.as_dict()["forget"]] == ["w1"]
    assert "w10" not in str(plan.as_dict())


def test_one_that_the_inventory_has_forgotten_is_known_by_its_node_and_its_member() -> None:
    world = Removal(planes=FIVE[:4]).lose("cp4")
    world.unlisted.add("cp4")
    plan = world.ask("cp4")
    assert (fatal(plan), plan.as_dict()["machines"][0]["state"]) == ([], "dead")
    assert plan.as_dict()["machines"][0]["roles"] == ["control_plane", "etcd"]
    assert parts(plan)["rewrite"] == ["lb1", "lb2"]
    world.unready.clear()
    world.ages["cp4"] = 1.0
    assert "its kubelet is running" in fatal(world.ask("cp4"))[0]


def test_what_is_gone_already_is_no_error_and_the_balancers_are_looked_after() -> None:
    world = Removal(planes=FIVE[:4]).wipe("cp4")
    world.nodeless.add("cp4")
    world.memberless.add("cp4")
    plan = world.ask("cp4")
    assert (fatal(plan), plan.as_dict()["members"]) == ([], [])
    assert parts(plan)["rewrite"] == ["lb1", "lb2"]


def test_another_clusters_machine_is_not_cleaned(monkeypatch: pytest.MonkeyPatch) -> None:
    module = "ansible_collections.quorum.kubeadm.plugins.module_utils.removal.checks.same_ca"
    monkeypatch.setattr(module, lambda one, other: one == other)
    world = Removal()
    world.authorities["w1"] = "another CA"
    assert fatal(world.ask("w1")) == ["the CA in kubelet.conf is not this cluster's"]


def test_a_worker_touches_nothing_but_itself_and_one_control_plane() -> None:
    plan = Removal().ask("w1")
    assert parts(plan) == {"drain": ["w1"], "reset": ["w1"], "through": ["cp1"]}
    assert plan.tolerance == {"before": "2 workers", "during": "1 workers", "after": "1 workers"}
    last = Removal(workers=("w1",)).ask("w1")
    assert fatal(last) == []
    assert "no other worker is ready" in str(last.findings)


def test_a_kubelet_that_is_silent_on_a_living_machine_drains_nothing() -> None:
    world = Removal()
    world.unready.add("w1")
    plan = world.ask("w1")
    assert parts(plan) == {"reset": ["w1"], "through": ["cp1"]}
    assert plan.as_dict()["forget"] == [{"name": "w1", "drained": False, "dead": True}]


@pytest.mark.parametrize("state", STATES)
def test_a_load_balancer_leaves_its_peer(state: str) -> None:
    plan = world(state, "lb2").ask("lb2")
    assert fatal(plan) == []
    assert parts(plan)["rewrite"] == ["lb1"]
    assert parts(plan).get("balancer", []) == (["lb2"] if state == "alive" else [])
    assert plan.as_dict()["forget"] == []
    assert plan.tolerance["after"] == "1 load balancers"
    assert ("its keepalived will take the VIP" in str(plan.findings)) == (state == "dead")


def test_the_only_load_balancer_stays() -> None:
    assert (
        "HAProxy responds on no load balancer except lb1 (0 others" in fatal(Removal(balancers=("lb1",)).ask("lb1"))[0]
    )
    world = Removal()
    world.silent.add("lb1")
    assert "HAProxy responds on no load balancer except lb2 (1 others" in fatal(world.ask("lb2"))[0]
    assert "HAProxy responds on no load balancer except lb1, lb2" in fatal(Removal().ask("lb1", "lb2"))[0]


def test_a_load_balancer_that_nobody_reaches_may_still_hold_the_vip() -> None:
    world = Removal(holder="").lose("lb2")
    assert "the VIP responds and no other load balancer has it" in fatal(world.ask("lb2"))[0]


def test_a_silent_load_balancer_does_not_stop_the_removal_of_a_control_plane() -> None:
    world = Removal(planes=FIVE[:4])
    world.silent.add("lb2")
    plan = world.ask("cp4")
    assert fatal(plan) == []
    assert "its configuration will not be updated" in str(plan.findings)
    assert plan.as_dict()["drained_balancers"] == ["lb1"]


@pytest.mark.parametrize("state", STATES)
def test_a_machine_of_an_external_etcd(state: str) -> None:
    etcd = ("e1", "e2", "e3", "e4")
    plan = world(state, "e4", etcd=etcd).ask("e4")
    assert fatal(plan) == []
    result, touched = plan.as_dict(), parts(plan)
    # The etcd role removes a healthy member and stops its service.
    assert [one["name"] for one in result["members"]] == ([] if state == "alive" else ["e4"])
    assert touched.get("member", []) == (["e4"] if state == "alive" else [])
    assert touched["outdated"] == ["cp1", "cp2", "cp3"]
    assert (result["reader"], result["forget"]) == ("e1", [])


def test_somebody_who_stays_has_to_be_reachable() -> None:
    world = Removal()
    world.away.update([*world.planes, *world.balancers])
    assert "Ansible cannot log in to any remaining machine" in fatal(world.ask("w1"))


def test_etcd_is_changed_through_a_machine_that_stays() -> None:
    world = Removal(planes=FIVE[:4], leader="cp4")
    world.away.update(("cp1", "cp2", "cp3"))
    assert "etcd does not respond on any remaining machine" in fatal(world.ask("cp4"))


def test_the_api_is_not_asked_on_a_machine_that_goes() -> None:
    assert "kube_api_via is cp4" in fatal(Removal(planes=FIVE[:4]).ask("cp4", api_via="cp4"))[0]


def test_pods_that_cannot_leave_stop_it_unless_the_policy_says_otherwise() -> None:
    rows = [{"node": "w1", "pod": "shop/web", "found": "PDB allows none", "next": "wait"}]
    assert fatal(Removal().ask("w1", drains=rows)) == ["shop/web: PDB allows none"]
    assert fatal(Removal().ask("w1", drains=rows, policy="wait")) == []
    assert fatal(Removal().lose("w1").ask("w1", drains=rows)) == [], "a dead machine's pods are not asked"


def test_several_of_different_kinds_at_once() -> None:
    plan = Removal(planes=FIVE).lose("cp5", "w10").ask("cp4", "cp5", "w1", "w10", "lb2")
    assert fatal(plan) == []
    # The dead member is removed first, because etcd still needs the other one.
    assert [one["name"] for one in plan.as_dict()["members"]] == ["cp5", "cp4"]
    assert parts(plan)["drain"] == ["cp4", "w1"]
    assert parts(plan)["rewrite"] == ["lb1"]


def test_three_machines_that_are_everything_take_one_another_s_pods() -> None:
    planes = ("cp1", "cp2", "cp3")
    world = Removal(workers=planes, balancers=planes, holder="cp1")
    plan = world.ask("cp3", confirm_even=True, confirm_no_tolerance=True)
    assert not fatal(plan)
    assert not [finding for finding in plan.findings if finding.check == "workers"]
    assert plan.tolerance["after"].endswith("2 API servers, 2 load balancers, 2 workers")


def test_a_machine_that_is_another_one_is_refused_once() -> None:
    """The certificate identifies the machine. Without one, the files that the reset would read identify it."""
    by_files = Removal(known_as={"w1": "w9"})
    (found,) = fatal(by_files.ask("w1"))
    assert "knows it as w9" in found
    by_files.certified_as["w1"] = "w9"
    (found,) = fatal(by_files.ask("w1"))
    assert "this machine is the node w9" in found
    assert fatal(Removal(known_as={"w1": "w1"}).ask("w1")) == []


@pytest.mark.parametrize(
    ("state", "replacement", "level"), [("alive", "", "fatal"), ("lost", "cp1", "fatal"), ("dead", "", "warning")]
)
def test_the_control_plane_that_is_the_endpoint(state: str, replacement: str, level: str) -> None:
    made = world(state, "cp1", planes=FIVE[:4], balancers=(), leader="cp2")

    def levels(name: str) -> list[str]:
        inputs = replace(made.inputs([name]), vip=made.address("cp1"), replacement=replacement and name)
        return [finding.level for finding in plan_removal(inputs).findings if finding.check == "endpoint"]

    assert (levels("cp1"), levels("cp3")) == ([level], [])
