"""The short run: common faults at the worst moments, and a few random sequences with a fixed seed.

`python3 -m tests.faults model` runs a long search, and test_planted_bugs.py checks that this one can fail.
"""

from __future__ import annotations

import pytest

from tests.model.actions import PowerOff, PowerOn
from tests.model.outages import is_slow, outages
from tests.model.rules import OPERATIONS
from tests.model.scenario import Scenario
from tests.model.state_machine import Coverage, search
from tests.model.states import UNFINISHED, reach, topologies
from tests.model.topologies import TOPOLOGIES

SEED, SEQUENCES = 6, 3


def test_anything_fails_while_a_run_waits() -> None:
    """A reboot with OS updates stops every part of every kind of machine."""
    scenarios = [Scenario(*actions) for actions in outages("patch", is_slow)]
    assert any(not scenario.outcome.has_finished for scenario in scenarios)


@pytest.mark.parametrize("state", UNFINISHED)
def test_the_power_fails_and_a_worker_is_added_in_an_unfinished_state(state: str) -> None:
    scenario = reach(state, topologies(state, "add-worker")[0])
    hosts = scenario.world.inventory.hosts
    scenario.do(*map(PowerOff, hosts), *map(PowerOn, hosts))
    scenario.attempt(OPERATIONS["add-worker"])


@pytest.mark.parametrize("topology", TOPOLOGIES)
def test_random_sequences_keep_the_invariants(topology: str) -> None:
    coverage = Coverage()
    search(SEED, SEQUENCES, coverage, TOPOLOGIES[topology])
    assert len(coverage.states) > SEQUENCES
