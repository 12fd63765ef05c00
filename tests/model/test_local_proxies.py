# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters whose nodes reach the API through their own proxies."""

from __future__ import annotations

from dataclasses import replace
from unittest.mock import patch

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook
from tests.model import kubeconfig
from tests.model.actions import Action, Create, Destroy, Enlist, Play, PowerOff, PowerOn, Set, Unlist
from tests.model.drivers.maintenance import Maintenance
from tests.model.invariants import ViolationError, stranded_nodes
from tests.model.inventory import ADDRESSES, PROXIES, VIP_VARIABLE
from tests.model.rules import OPERATIONS
from tests.model.scenario import Scenario
from tests.model.simulation import PASSED, REFUSED
from tests.model.state_machine import Coverage, search
from tests.model.topologies import PROXIES_ONLY

WITH_VIP = Create(local_proxies=True)
REMOVAL = Play("remove_node", nodes="cp3", remove_confirm_no_tolerance=True)


def passes(scenario: Scenario, *actions: Action) -> None:
    for action in actions:
        outcome = scenario.do(action)
        assert outcome.status == PASSED, f"{action}: {outcome.message}"


def test_a_worker_that_misses_the_replacement_of_every_control_plane_is_repaired() -> None:
    scenario = Scenario(PROXIES_ONLY, PowerOff("w1"), Destroy("cp1"))
    for old, new in (("cp1", "cp4"), ("cp2", "cp5"), ("cp3", "cp6")):
        passes(scenario, Enlist(new), Play("replace_node", nodes=old, replacement=new))
        assert any("update its proxy" in step for step in scenario.outcome.next_steps)
        scenario.do(Unlist(old))
    scenario.do(PowerOn("w1"))
    assert list(stranded_nodes(scenario.world)) == ["the proxy on w1 has no live backend"]
    assert [action.playbook for action in scenario.recovery() if isinstance(action, Play)] == ["site"]


def stale_worker(*replaced: str, encrypted: bool = True) -> Scenario:
    """w1 was off while these control planes were replaced."""
    scenario = Scenario(replace(PROXIES_ONLY, encrypted=encrypted), PowerOff("w1"))
    for old, new in zip(replaced, ("cp4", "cp5")):
        passes(scenario, Enlist(new), Play("replace_node", nodes=old, replacement=new), Unlist(old))
    scenario.do(PowerOn("w1"))
    assert "w1" in scenario.world.working_kubelets
    return scenario


@pytest.mark.parametrize(
    "name", ["reboot", "maintain", "upgrade", "restart", "renew", "rotate-ca", "rotate-key", "enable-encryption"]
)
def test_the_last_api_server_that_a_proxy_knows_is_not_stopped(name: str) -> None:
    scenario = stale_worker("cp1", "cp2", encrypted=name != "enable-encryption")
    refusal = scenario.do(*OPERATIONS[name])
    assert (refusal.status, refusal.steps) == (REFUSED, ())
    assert "w1: its proxy has missed a change of the control plane nodes, and loses the API when cp3" in refusal.message
    repair, _rerun = refusal.next_steps[0].alternatives[0]
    assert repair == Playbook("repair_node", nodes="w1")
    passes(scenario, Play("repair_node", nodes="w1"), OPERATIONS[name][-1])


@pytest.mark.parametrize(
    ("replaced", "actions"),
    [
        (["cp1", "cp2"], [Play("reboot", nodes="cp4")]),
        (["cp1"], [Play("reboot", nodes="cp3")]),
        (["cp1", "cp2"], [PowerOff("w1"), Play("reboot", nodes="cp3")]),
        (["cp1", "cp2"], [Enlist("cp6"), Play("replace_node", nodes="cp3", replacement="cp6")]),
    ],
    ids=["another-server", "knows-two", "dead-worker", "updated-first"],
)
def test_a_stale_proxy_that_loses_nothing_stops_no_run(replaced: list[str], actions: list[Action]) -> None:
    outcome = stale_worker(*replaced).do(*actions)
    assert outcome.has_finished, outcome.message
    assert outcome.steps


@pytest.mark.slow
def test_a_removal_recovers_from_an_interruption_at_any_step() -> None:
    steps = Scenario(PROXIES_ONLY, REMOVAL).outcome.steps
    assert steps.index("w1: configure the proxy") < steps.index("remove the etcd member cp3")
    for step in steps:
        Scenario(PROXIES_ONLY, REMOVAL.stopped_at(step)).recovery()


@pytest.mark.slow
@pytest.mark.parametrize("create", [PROXIES_ONLY, WITH_VIP], ids=["proxies", "vip"])
@pytest.mark.parametrize(
    "name",
    ["upgrade", "add-worker", "replace-control-plane", "renew", "rotate-ca", "restore", "restore-cluster", "startup"],
)
def test_an_operation_ends_with_a_healthy_cluster(create: Create, name: str) -> None:
    scenario = Scenario(create, *OPERATIONS[name])
    assert scenario.outcome.status == PASSED, scenario.outcome.message
    scenario.recovery()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("create", "edits"),
    [
        (Create(), [Set(PROXIES, value=True)]),
        (Create(), [Set(PROXIES, value=True), Set(VIP_VARIABLE, ""), Unlist("lb1"), Unlist("lb2")]),
        (WITH_VIP, [Set(PROXIES, value=False)]),
    ],
    ids=["both", "proxies", "back"],
)
def test_a_change_of_the_endpoint_resumes_at_any_step(create: Create, edits: list[Action]) -> None:
    switch, retire = Play("change_endpoint"), Play("change_endpoint", endpoint_retire=True)
    for step in Scenario(create, *edits, switch).outcome.steps:
        scenario = Scenario(create, *edits, switch.stopped_at(step))
        assert set(scenario.world.working_kubelets) == set(scenario.world.store.nodes), step
        passes(scenario, switch, retire)
        assert bool(scenario.world.machines["w1"].proxy_backends) == (create != WITH_VIP)


@pytest.mark.slow
def test_dead_load_balancers_stop_neither_the_nodes_nor_an_upgrade() -> None:
    scenario = Scenario(WITH_VIP, PowerOff("lb1"), PowerOff("lb2"), *OPERATIONS["upgrade"])
    assert "w1: install the kubelet" in scenario.outcome.steps, scenario.outcome.message
    assert "w1" in scenario.world.working_kubelets


def test_the_invariants_notice_a_kubeconfig_that_stays_behind() -> None:
    scenario = Scenario(PROXIES_ONLY, PowerOff("cp1"), Play("verify"), PowerOn("cp1"))
    assert kubeconfig.address(scenario.world) == ADDRESSES["cp2"]
    with patch.object(Maintenance, "release_kubeconfig"), pytest.raises(ViolationError, match="kubectl stays"):
        scenario.do(Play("reboot", nodes="cp2"))
    with patch.object(kubeconfig, "fail_over"), pytest.raises(ViolationError, match="reconnects kubectl"):
        scenario.do(PowerOff("cp2"), Play("verify"))


@pytest.mark.slow
@pytest.mark.parametrize("create", [PROXIES_ONLY, WITH_VIP], ids=["proxies", "vip"])
def test_random_sequences_keep_the_invariants(create: Create) -> None:
    coverage, sequences = Coverage(), 8
    search(1, sequences, coverage, create)
    assert len(coverage.states) > sequences
