"""Every playbook in every unfinished state. Whether it is refused or not, the printed next steps must lead out."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.host import operations
from tests.model.rules import BASIC_OPERATIONS
from tests.model.scenario import Scenario
from tests.model.states import UNFINISHED, WITHOUT_RECORD, try_pair


@pytest.mark.parametrize("name", [operation.name for operation in operations.OPERATIONS])
def test_each_unfinished_state_is_reached(name: str) -> None:
    machines = Scenario(*UNFINISHED[name]).world.machines.values()
    assert any(name in operations.read_unfinished(machine) for machine in machines)


@pytest.mark.parametrize("operation", BASIC_OPERATIONS)
@pytest.mark.parametrize("state", UNFINISHED)
def test_pair_has_a_way_out(state: str, operation: str) -> None:
    try_pair(state, operation)


@pytest.mark.parametrize("operation", ["site", "add-worker", "replace-wiped-control-plane"])
@pytest.mark.parametrize("state", WITHOUT_RECORD)
def test_a_join_without_a_record_to_refuse_it_has_a_way_out(state: str, operation: str) -> None:
    try_pair(state, operation)
