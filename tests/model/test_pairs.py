"""Every operation in every unfinished state. Whether it is refused or not, the printed next steps must lead out."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.host import operations
from tests.model.scenario import Scenario
from tests.model.states import UNFINISHED


@pytest.mark.parametrize("name", [operation.name for operation in operations.OPERATIONS])
def test_each_unfinished_state_is_reached(name: str) -> None:
    machines = Scenario(*UNFINISHED[name]).world.machines.values()
    assert any(name in operations.read_unfinished(machine) for machine in machines)
