"""Bugs that are not fixed yet. The searches skip them, and test_regressions.py expects their sequences to fail."""

from __future__ import annotations

from dataclasses import dataclass

from tests.model.actions import Play
from tests.model.invariants import ViolationError
from tests.model.scenario import Scenario


@dataclass(frozen=True)
class KnownBug:
    reason: str
    # A violation is this bug if its text has the symptom, and the sequence has run all of these playbooks.
    symptom: str
    playbooks: tuple[str, ...] = ()


KNOWN_BUGS: dict[str, KnownBug] = {
}


def explain(scenario: Scenario, violation: ViolationError) -> str:
    """The name of the known bug that causes this violation, if any."""
    played = {action.playbook for action in scenario.actions if isinstance(action, Play)}
    matches = (name for name, bug in KNOWN_BUGS.items() if bug.symptom in str(violation) and played >= {*bug.playbooks})
    return next(matches, "")
