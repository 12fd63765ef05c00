"""The soak's logic, with a second model in place of the lab."""

from __future__ import annotations

import random
from dataclasses import dataclass, field

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.ledger import AcknowledgedWrite
from lab.errors import LabError
from tests.faults.simulation.soak_backups import Discarded, lost_writes
from tests.faults.simulation.soak_rounds import Event, Round, RunResult
from tests.faults.simulation.soak_tracker import Facts, Tracker, facts_of
from tests.model import kubeconfig
from tests.model.actions import Action, Destroy, Elect, Play, PowerOff
from tests.model.inventory import ADDRESSES
from tests.model.observation import observe
from tests.model.rules import OPERATIONS
from tests.model.scenario import Scenario
from tests.model.simulation import FAILED, KILLED, REFUSED, apply
from tests.model.topologies import PROXIES_ONLY, TOPOLOGIES
from tests.model.world import World


@dataclass
class SimulatedCluster:
    scenario: Scenario = field(default_factory=Scenario)

    def change(self, action: Action, world: World) -> None:
        self.scenario.do(action)

    def play(self, play: Play, world: World, kill_after: int) -> RunResult:
        steps = apply(self.scenario.world, play).steps
        outcome = self.scenario.do(play.stopped_at(steps[kill_after - 1]) if 0 < kill_after <= len(steps) else play)
        return RunResult(FAILED if outcome.status == REFUSED else outcome.status, outcome.next_steps)

    def leader(self) -> str:
        return self.scenario.world.leader

    def observe(self, is_expected: object) -> Facts:
        return facts_of(observe(self.scenario.world))

    def kubeconfig_host(self) -> str:
        return next((name for name, own in ADDRESSES.items() if own == kubeconfig.address(self.scenario.world)), "")

    def kubectl_error(self) -> str:
        return "" if kubeconfig.works(self.scenario.world) else "connection refused"


def round_in(topology: str) -> tuple[SimulatedCluster, Round]:
    cluster = SimulatedCluster(Scenario(TOPOLOGIES[topology]))
    return cluster, Round(cluster, Tracker(TOPOLOGIES[topology]))


@pytest.mark.parametrize("topology", TOPOLOGIES)
def test_a_killed_run_and_a_lost_machine_are_tracked_and_repaired(topology: str) -> None:
    cluster, current = round_in(topology)
    current.operate(OPERATIONS["change-flags"], progress=0.15)
    current.change([Destroy("w1")])
    current.recover()
    assert (current.divergences, current.faults) == ([], 1)
    assert cluster.scenario.recovery() == []


def test_the_model_follows_the_leader_that_the_cluster_has_elected() -> None:
    cluster, events = SimulatedCluster(Scenario(Elect("cp1"))), list[Event]()
    current = Round(cluster, Tracker(), events.append)
    current.operate(OPERATIONS["break-flags"])
    assert cluster.scenario.world.store.nodes["cp2"].is_cordoned
    assert current.divergences == []
    assert Elect("cp1") in [event.action for event in events]


@pytest.mark.parametrize(
    ("topology", "operations"),
    [("proxies", "upgrade restore-cluster"), ("vip", "shutdown"), ("proxies", "recover-snapshot replace-wiped-worker")],
)
def test_the_recommended_steps_work_without_going_back(topology: str, operations: str) -> None:
    cluster, current = round_in(topology)
    for name in operations.split():
        current.operate(OPERATIONS[name])
    current.recover()
    assert (current.divergences, cluster.scenario.recovery()) == ([], [])


def test_kubectl_may_fail_with_its_machine_but_not_after_the_next_playbook() -> None:
    class StuckCluster(SimulatedCluster):
        def kubeconfig_host(self) -> str:
            return "cp1"

        def kubectl_error(self) -> str:
            return "no route to host"

    current = Round(StuckCluster(Scenario(PROXIES_ONLY)), Tracker(PROXIES_ONLY))
    current.change([PowerOff("cp1")])
    assert current.divergences == []
    current.play(Play("verify"))
    assert current.divergences == ['after Play("verify"), kubectl fails through cp1: no route to host']


def test_a_seed_determines_the_round() -> None:
    rounds = [Round(SimulatedCluster(), Tracker()) for _ in range(2)]
    for current in rounds:
        current.disturb(random.Random(1))
    assert rounds[0].story == rounds[1].story != []


def test_a_cluster_that_differs_from_the_model_is_reported() -> None:
    current = Round(SimulatedCluster(Scenario(PowerOff("w1"))), Tracker())
    current.play(Play("verify"))
    status, state = current.divergences
    assert "has failed, but passed in the model" in status
    assert "Node w1 is {'name': 'w1', 'is_ready': False" in state


def test_hosts_may_finish_a_killed_task_in_any_order_but_may_not_skip_a_task() -> None:
    shutdown, tracker = Play("shutdown", confirm="kubernetes"), Tracker()
    tracker.advance(shutdown, KILLED)
    for step, agrees in (("cp1: cordon", True), ("cp1: record shutdown", False)):
        facts = facts_of(observe(Scenario(shutdown.stopped_at(step)).world))
        facts["Node w1"]["is_cordoned"] = True
        assert tracker.agrees_with(facts) == agrees


def test_a_cluster_that_prints_no_next_step_is_a_dead_end() -> None:
    class SilentCluster(SimulatedCluster):
        def play(self, play: Play, world: World, kill_after: int) -> RunResult:
            return RunResult(super().play(play, world, kill_after).status)

    current = Round(SilentCluster(), Tracker())
    current.change([Destroy("w1")])
    with pytest.raises(LabError, match="do not lead to a healthy cluster"):
        current.recover()


def test_only_writes_between_a_snapshot_and_its_restore_may_be_missing() -> None:
    acks = [AcknowledgedWrite("new", seq, version, 0, 0) for seq, version in enumerate((10, 20, 30, 900, 901), 1)]
    assert lost_writes(acks, {"new": "1,4-5"}, [Discarded(10, 100)]) == (2, 0)
    assert lost_writes(acks, {"new": "4"}, [Discarded(10, 100)]) == (2, 2)
    assert lost_writes(acks, {}, []) == (0, 5)
