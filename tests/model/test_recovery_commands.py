# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands that a recovery prints lead to a healthy cluster, whichever machines were lost."""

from __future__ import annotations

import re
from collections.abc import Sequence
from itertools import combinations

import pytest

from tests.model.actions import PREVIEWED, Action, Create, Destroy, Enlist, Play, PowerOff, Wipe
from tests.model.drivers.backup import MANUAL
from tests.model.rules import OPERATIONS
from tests.model.scenario import Scenario
from tests.model.simulation import PASSED, REFUSED

TOPOLOGIES = {"proxies": Create(local_proxies=True, vip=False), "vip": Create(), "both": Create(local_proxies=True)}
THREE, FIVE = ("cp1", "cp2", "cp3"), ("cp1", "cp2", "cp3", "cp4", "cp5")
GROW = (Enlist("cp4"), Enlist("cp5"), Play("add_nodes", nodes="cp4,cp5"))
# The replacements that are running before the recovery. Each other one starts just before its command.
RUNNING = {"none": slice(0), "all": slice(None), "last": slice(-1, None)}


def passes(scenario: Scenario, *actions: Action) -> None:
    for action in actions:
        outcome = scenario.do(action)
        assert outcome.status == PASSED, f"{scenario}: {outcome.message}"


def replacements(scenario: Scenario) -> list[str]:
    """The machines in the replace_node commands that the last run has printed."""
    return list(dict.fromkeys(re.findall(r"replace_node -i \S+ -e nodes=(\w+)", " ".join(scenario.outcome.next_steps))))


def recover(scenario: Scenario, lost: Sequence[str], running: Sequence[str], playbook: str, **options: str) -> None:
    scenario.do(*map(Destroy, lost), *map(Wipe, running))
    passes(scenario, Play(playbook, lost_nodes=",".join(lost), confirm=PREVIEWED, **options))
    due = replacements(scenario)
    assert set(due) >= set(lost)
    while due:
        name = due.pop(0)
        scenario.do(*([Wipe(name)] if name in lost and name not in running else []))
        passes(scenario, Play("replace_node", nodes=name))
        assert set(replacements(scenario)) == set(due) - {"w1"}, "it names what is still due"
    passes(scenario, Play("verify"))


def test_the_first_two_control_planes_are_replaced_through_the_third() -> None:
    recover(Scenario(TOPOLOGIES["proxies"]), THREE[:2], THREE[:2], "recover_quorum")


@pytest.mark.slow
@pytest.mark.parametrize("running", RUNNING)
@pytest.mark.parametrize("topology", TOPOLOGIES)
def test_any_two_of_three_are_lost(topology: str, running: str) -> None:
    for lost in combinations(THREE, 2):
        recover(Scenario(TOPOLOGIES[topology]), lost, lost[RUNNING[running]], "recover_quorum")
        recover(Scenario(TOPOLOGIES[topology]), lost, lost[RUNNING[running]], "restore_etcd", snapshot=MANUAL)


@pytest.mark.slow
@pytest.mark.parametrize("running", RUNNING)
def test_any_majority_of_five_is_lost(running: str) -> None:
    for lost in (*combinations(FIVE, 3), *combinations(FIVE, 4)):
        recover(Scenario(TOPOLOGIES["proxies"], *GROW), lost, lost[RUNNING[running]], "recover_quorum")


@pytest.mark.slow
@pytest.mark.parametrize("running", RUNNING)
@pytest.mark.parametrize(
    ("topology", "others"),
    [("proxies", ["w1"]), ("vip", ["lb1"]), ("vip", ["w1", "lb1", "lb2"]), ("both", ["w1", "lb1", "lb2"])],
)
def test_workers_and_load_balancers_are_lost_too(topology: str, others: list[str], running: str) -> None:
    lost = [*others, "cp1", "cp2"]
    recover(Scenario(TOPOLOGIES[topology]), lost, lost[RUNNING[running]], "recover_quorum")


@pytest.mark.slow
@pytest.mark.parametrize("topology", TOPOLOGIES)
def test_a_worker_can_be_replaced_before_the_control_planes(topology: str) -> None:
    scenario = Scenario(TOPOLOGIES[topology], *map(Destroy, ("cp1", "cp2", "w1")), Wipe("w1"))
    passes(scenario, Play("recover_quorum", lost_nodes="cp1,cp2", confirm=PREVIEWED), Play("replace_node", nodes="w1"))
    assert replacements(scenario) == ["cp1", "cp2"]


@pytest.mark.slow
@pytest.mark.parametrize(("topology", "status"), [("vip", REFUSED), ("both", PASSED)])
def test_a_join_needs_a_load_balancer_only_without_proxies(topology: str, status: str) -> None:
    scenario = Scenario(TOPOLOGIES[topology], *map(Destroy, ("cp1", "cp2", "lb1", "lb2")), Wipe("cp1"))
    passes(scenario, Play("recover_quorum", lost_nodes="cp1,cp2", confirm=PREVIEWED))
    assert scenario.do(Play("replace_node", nodes="cp1")).status == status, scenario.outcome.message
    assert "lb1" in replacements(scenario)


@pytest.mark.slow
def test_a_dead_member_and_a_failure_during_the_run_still_fail_it() -> None:
    scenario = Scenario(TOPOLOGIES["proxies"], *GROW, Destroy("cp1"), Wipe("cp1"), PowerOff("cp2"))
    assert "hosts cp2" in scenario.do(Play("replace_node", nodes="cp1")).message

    scenario = Scenario(TOPOLOGIES["vip"], Destroy("cp1"), Destroy("cp2"), Wipe("cp1"))
    passes(scenario, Play("recover_quorum", lost_nodes="cp1,cp2", confirm=PREVIEWED))
    replace = Play("replace_node", nodes="cp1")
    message = scenario.do(replace.losing("lb2", scenario.steps_of([replace])[-1])).message
    assert "hosts lb2" in message
    assert "cp2" not in message


@pytest.mark.slow
@pytest.mark.parametrize("topology", TOPOLOGIES)
def test_restore_cluster_passes_while_a_lost_worker_is_still_off(topology: str) -> None:
    scenario = Scenario(TOPOLOGIES[topology], Destroy("w1"))
    passes(scenario, *OPERATIONS["restore-cluster"])
    assert replacements(scenario) == ["w1"]
    passes(scenario, Wipe("w1"), Play("replace_node", nodes="w1"), Play("verify"))
