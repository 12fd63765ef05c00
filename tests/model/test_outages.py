"""A machine fails during each playbook. The run must not make that worse, and its next steps must lead out."""

from __future__ import annotations

import pytest

from tests.model.outages import is_slow, kind_of, outages, steps_of
from tests.model.rules import BASIC_OPERATIONS
from tests.model.scenario import Scenario

# These change nothing in a healthy cluster, so they have no step at which a machine could fail.
IDLE = ("site", "backup", "reconcile", "startup")
CHANGING = [name for name in (*BASIC_OPERATIONS, "change-flags", "patch", "remove-balancer") if name not in IDLE]


@pytest.mark.slow
@pytest.mark.parametrize("operation", CHANGING)
def test_a_machine_fails_after_each_kind_of_step(operation: str) -> None:
    """The machines take turns, because all combinations would take an hour. The random search draws from them all."""
    first_steps = {kind_of(step): step for step in reversed(steps_of(operation))}
    assert first_steps
    for number, step in enumerate(first_steps.values()):
        sequences = list(outages(operation, step.__eq__))
        Scenario(*sequences[number % len(sequences)]).recovery()


@pytest.mark.slow
def test_anything_fails_while_an_upgrade_waits() -> None:
    scenarios = [Scenario(*actions) for actions in outages("upgrade", is_slow)]
    assert any(not scenario.outcome.has_finished for scenario in scenarios)
