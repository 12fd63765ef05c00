# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The replacement plan: when the old machine is removed, what is refused, and which hosts the join needs."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.plan import RemovalPlan
from tests.unit.removal_world import Removal, fatal, parts


def does(plan: RemovalPlan) -> list[str]:
    """Return the steps in abbreviated form."""
    words = ("prepare", "join", "etcd member", "reset", "delete its Node")
    return [next(word for word in words if word in step.does) for step in plan.steps if any(
        word in step.does for word in words)]  # fmt: skip


def test_a_blank_machine_under_the_name_of_the_first_control_plane() -> None:
    plan = Removal(leader="cp2").wipe("cp1").ask("cp1", replacement="cp1")
    assert fatal(plan) == []
    assert plan.turn == "middle"
    assert does(plan) == ["prepare", "etcd member", "delete its Node", "join"]
    assert plan.tolerance == {
        "before": "etcd 2 of 3 voters, 0 can fail, 2 API servers",
        "during": "etcd 2 of 2 voters, 0 can fail, 2 API servers",
        "after": "etcd 3 of 3 voters, 1 can fail, 3 API servers",
    }
    result, touched = plan.as_dict(), parts(plan)
    assert result["confirmed"] is True
    # The join needs the machine, a control plane node to join through, and the load balancers that it configures.
    assert "rewrite" not in touched
    assert touched["kube_replace_hosts"] == ["cp1", "cp2", "lb1", "lb2"]
    assert "cp1" in touched["kube_removal_look"]


def test_a_dead_machine_and_one_of_another_name() -> None:
    world = Removal(leader="cp1", more={"control_plane": ("cp4",)}).lose("cp2")
    plan = world.ask("cp2", replacement="cp4")
    assert fatal(plan) == []
    # The dead member is removed first, because etcd refuses a fourth member while one of three is down.
    assert (plan.turn, does(plan)) == ("middle", ["prepare", "etcd member", "delete its Node", "join"])
    assert parts(plan)["kube_replace_hosts"] == ["cp1", "cp4", "lb1", "lb2"]


def test_a_living_machine_and_one_of_another_name_joins_first() -> None:
    plan = Removal(more={"control_plane": ("cp4",)}).ask("cp2", replacement="cp4")
    assert fatal(plan) == []
    assert (plan.turn, does(plan)) == ("last", ["prepare", "join", "etcd member", "reset", "delete its Node"])
    assert plan.tolerance == {
        "before": "etcd 3 of 3 voters, 1 can fail, 3 API servers",
        "during": "etcd 4 of 4 voters, 1 can fail, 3 API servers",
        "after": "etcd 3 of 3 voters, 1 can fail, 3 API servers",
    }
    # The join has already removed the old machine from the load balancer configuration.
    assert plan.as_dict()["drained_balancers"] == []


def test_the_only_control_plane_is_replaced_by_one_that_joins_first() -> None:
    plan = Removal(planes=("cp1",), more={"control_plane": ("cp2",)}).ask("cp1", replacement="cp2")
    assert fatal(plan) == ["it is the only control plane node, so cp2 must join before it can be replaced"]
    plan = Removal(planes=("cp1", "cp2")).ask("cp1", replacement="cp2")
    assert (fatal(plan), plan.turn) == ([], "last")
    # There is no other host through which the old machine could be removed.
    assert (plan.reader, parts(plan)["through"]) == ("cp2", ["cp2"])


def test_it_joins_later_where_etcd_would_not_take_it_now() -> None:
    world = Removal(planes=("cp1", "cp2", "cp3", "cp4", "cp5"), more={"control_plane": ("cp6",)}).lose("cp4", "cp5")
    assert world.ask("cp3", replacement="cp6").turn == "middle"
    assert fatal(world.ask("cp3", replacement="cp6")), "another member is down, and without this one there is no quorum"


def test_the_same_machine_is_cleaned_first_and_joins_again() -> None:
    plan = Removal().ask("cp2", replacement="cp2", replace_working=True)
    assert (fatal(plan), plan.turn) == ([], "first")
    assert does(plan) == ["etcd member", "reset", "delete its Node", "prepare", "join"]
    assert plan.as_dict()["drained_balancers"] == ["lb1", "lb2"]


def test_a_run_that_was_killed_after_the_removal_only_joins() -> None:
    world = Removal().wipe("cp2")
    world.nodeless.add("cp2")
    world.memberless.add("cp2")
    plan = world.ask("cp2", replacement="cp2")
    assert (fatal(plan), plan.turn, plan.as_dict()["members"]) == ([], "middle", [])
    assert parts(plan)["kube_replace_hosts"] == ["cp1", "cp2", "lb1", "lb2"]


@pytest.mark.parametrize("ready", [True, False])
def test_a_run_that_was_killed_while_it_joined_goes_on(ready: bool) -> None:
    world = Removal()
    world.joining.add("cp2")
    if not ready:
        world.unready.add("cp2")
        world.sick.add("cp2")
    plan = world.ask("cp2", replacement="cp2")
    result, touched = plan.as_dict(), parts(plan)
    assert (fatal(plan), plan.turn) == ([], "middle")
    assert (result["members"], result["forget"], touched.get("reset")) == ([], [], None)
    assert does(plan) == ["prepare", "join"]
    # A removal treats it like any healthy machine.
    assert world.ask("cp2", confirm_no_tolerance=True).request.machines[0].state == "alive"


@pytest.mark.parametrize(("name", "why"), [("cp2", ""), ("w1", ""), ("lb1", ""), ("e2", "external")])
def test_a_machine_that_serves_is_not_replaced_by_itself_a_second_time(name: str, why: str) -> None:
    world = Removal(etcd=("e1", "e2", "e3") if why else ())
    plan = world.ask(name, replacement=name)
    result, touched = plan.as_dict(), parts(plan)
    assert (fatal(plan), does(plan), plan.request.machines[0].state) == ([], [], "serving")
    assert (result["members"], result["forget"]) == ([], [])
    assert not {"drain", "member", "balancer", "reset"} & set(touched)
    assert "-e replace_anew=true" in plan.request.machines[0].reason
    # site still runs on this host, because the earlier run may have been interrupted before it applied the last
    # settings.
    assert name in touched["kube_replace_hosts"]


@pytest.mark.parametrize("part", ["unready", "sick", "silent"])
def test_one_of_which_a_part_is_ill_is_replaced_by_itself(part: str) -> None:
    world = Removal()
    getattr(world, part).add("cp2")
    assert "reset" in does(world.ask("cp2", replacement="cp2"))


def test_a_run_that_was_killed_after_the_join_only_removes() -> None:
    world = Removal(planes=("cp1", "cp2", "cp3", "cp4"))
    plan = world.ask("cp2", replacement="cp4")
    assert (fatal(plan), plan.turn) == ([], "last")
    assert [one["name"] for one in plan.as_dict()["members"]] == ["cp2"]
    assert plan.tolerance["after"].startswith("etcd 3 of 3 voters, 1 can fail")


def test_a_dead_machine_needs_one_that_takes_its_place() -> None:
    plan = Removal().lose("cp2").ask("cp2", replacement="cp2")
    assert "no replacement machine responds" in fatal(plan)[0]
    assert "-e replacement=NAME" in str(plan.findings)


def test_the_replacement_has_to_be_there_and_of_the_same_kind() -> None:
    assert "not in the inventory" in fatal(Removal().ask("cp2", replacement="cp9"))[0]
    there = Removal(more={"worker": ("w3",)})
    assert "cp2 is in kube_control_plane, but its replacement is not" in fatal(there.ask("cp2", replacement="w3"))[0]
    away = Removal(more={"control_plane": ("cp4",)})
    away.away.add("cp4")
    assert "the replacement does not respond" in fatal(away.ask("cp2", replacement="cp4"))[0]
    assert "2 machines are named" in fatal(Removal().ask("cp1", "cp2", replacement="cp1"))[0]


@pytest.mark.parametrize(("state", "turn"), [("alive", "last"), ("dead", "middle")])
def test_a_machine_of_an_external_etcd_by_one_of_another_name(state: str, turn: str) -> None:
    world = Removal(etcd=("e1", "e2", "e3"), more={"etcd": ("e4",)})
    plan = (world.lose("e2") if state == "dead" else world).ask("e2", replacement="e4")
    assert (fatal(plan), plan.turn) == ([], turn)
    # The join changes the configuration of every API server.
    assert parts(plan)["kube_replace_hosts"] == ["cp1", "cp2", "cp3", "e1", "e3", "e4"]
    assert "outdated" not in parts(plan)


def test_a_blank_machine_of_an_external_etcd_needs_its_place_free_first() -> None:
    plan = Removal(etcd=("e1", "e2", "e3"), leader="e1").wipe("e2").ask("e2", replacement="e2")
    assert (fatal(plan), plan.turn) == ([], "first")


def test_a_load_balancer_and_a_worker() -> None:
    plan = Removal(balancers=("lb1",), holder="").wipe("lb1").ask("lb1", replacement="lb1")
    assert fatal(plan) == [], "a machine that no longer serves clients is replaced even if it is the only one"
    assert parts(plan)["kube_replace_hosts"] == ["cp1", "lb1"]
    plan = Removal().wipe("w1").ask("w1", replacement="w1")
    assert (fatal(plan), plan.turn) == ([], "middle")
    assert parts(plan)["kube_replace_hosts"] == ["cp1", "w1"]
    assert plan.tolerance == {"before": "1 workers", "during": "1 workers", "after": "2 workers"}
