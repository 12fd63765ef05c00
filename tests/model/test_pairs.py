"""Every operation in every unfinished state. Whether it is refused or not, the printed next steps must lead out."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.host import operations
from tests.model import known_bugs
from tests.model.invariants import ViolationError
from tests.model.rules import OPERATIONS
from tests.model.scenario import Scenario
from tests.model.states import UNFINISHED, WITHOUT_RECORD

STATES = UNFINISHED | WITHOUT_RECORD


@pytest.mark.parametrize("name", [operation.name for operation in operations.OPERATIONS])
def test_each_unfinished_state_is_reached(name: str) -> None:
    machines = Scenario(*UNFINISHED[name]).world.machines.values()
    assert any(name in operations.read_unfinished(machine) for machine in machines)


@pytest.mark.parametrize("operation", OPERATIONS)
@pytest.mark.parametrize("state", STATES)
def test_pair_has_a_way_out(state: str, operation: str) -> None:
    scenario = Scenario(*STATES[state])
    try:
        scenario.do(*OPERATIONS[operation])
        scenario.recovery()
    except ViolationError as violation:
        if not known_bugs.explain(scenario, violation):
            raise
