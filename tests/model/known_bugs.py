"""Bugs that the model has found and that are not fixed yet. The searches skip them, and test_known_bugs.py has each."""

from __future__ import annotations

from tests.model.invariants import ViolationError
from tests.model.scenario import Scenario


def explain(scenario: Scenario, violation: ViolationError) -> str:
    return ""
