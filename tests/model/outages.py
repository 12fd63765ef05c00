"""Sequences in which a machine loses power, or API servers crash, during a run."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator

from tests.model.actions import Action, Create, Play
from tests.model.rules import OPERATIONS, VICTIMS_DURING_RUNS
from tests.model.scenario import Scenario


def kind_of(step: str) -> str:
    """A step without its hosts and its number."""
    return re.sub(r"\b(cp|w|lb)\d:? ?| \(\d+\)$", "", step).strip()


def is_slow(step: str) -> bool:
    """These steps take minutes on a real cluster, so most failures fall into one of them."""
    return kind_of(step) in ("cordon", "upgrade the packages", "finish the drained tasks", "uncordon")


def prepared(operation: str) -> tuple[Action, ...]:
    """The operation, on a cluster where it has something to do."""
    return (Create(encrypted=operation != "enable-encryption"), *OPERATIONS[operation])


def outages(operation: str, is_chosen: Callable[[str], bool]) -> Iterator[tuple[Action, ...]]:
    """One sequence for each chosen step and each victim."""
    *edits, play = prepared(operation)
    assert isinstance(play, Play)
    for step in filter(is_chosen, Scenario(*edits, play).outcome.steps):
        yield from ((*edits, play.losing(host, step)) for host in VICTIMS_DURING_RUNS)
