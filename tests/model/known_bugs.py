"""Bugs that are not fixed yet. The searches skip them, and test_regressions.py expects their sequences to fail."""

from __future__ import annotations

from dataclasses import dataclass

from tests.model.actions import Play
from tests.model.invariants import ViolationError
from tests.model.scenario import Scenario


@dataclass(frozen=True)
class KnownBug:
    reason: str
    # A violation is this bug if it has the symptom, and its sequence has these playbooks and kinds of action.
    symptom: str
    needs: tuple[str, ...] = ()


KNOWN_BUGS: dict[str, KnownBug] = {
}


def explain(scenario: Scenario, violation: ViolationError) -> str:
    """The name of the known bug that causes this violation, if any."""
    played = {action.playbook if isinstance(action, Play) else type(action).__name__ for action in scenario.actions}
    matches = (name for name, bug in KNOWN_BUGS.items() if bug.symptom in str(violation) and played >= {*bug.needs})
    return next(matches, "")
