"""Sequences in which a machine loses power, or API servers crash, during a run."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import product

from tests.model.actions import Action, Play
from tests.model.rules import NEED_VIP, OPERATIONS, VICTIMS_DURING_RUNS
from tests.model.scenario import Scenario
from tests.model.topologies import TOPOLOGIES, topology_of


def kind_of(step: str) -> str:
    """A step without its hosts and its number."""
    return re.sub(r"\b(cp|w|lb)\d:? ?| \(\d+\)$", "", step).strip()


def is_slow(step: str) -> bool:
    """These steps take minutes on a real cluster, so most failures fall into one of them."""
    return kind_of(step) in ("cordon", "upgrade the packages", "finish the drained tasks", "uncordon")


def prepared(operation: str, topology: str) -> tuple[Action, ...]:
    """The operation, on a cluster where it has something to do."""
    return (replace(TOPOLOGIES[topology], encrypted=operation != "enable-encryption"), *OPERATIONS[operation])


def steps_of(operation: str) -> dict[str, list[str]]:
    """Each step of the operation, with the topologies that have it."""
    steps: dict[str, list[str]] = {}
    for topology in ["vip"] if operation in NEED_VIP else TOPOLOGIES:
        for step in Scenario(*prepared(operation, topology)).outcome.steps:
            steps.setdefault(step, []).append(topology)
    return steps


def outages(operation: str, is_chosen: Callable[[str], bool]) -> Iterator[tuple[Action, ...]]:
    """One sequence for each chosen step and each victim, in one of the topologies that have both."""
    for (step, having), host in product(steps_of(operation).items(), VICTIMS_DURING_RUNS):
        possible = [topology for topology in having if topology == "vip" or not host.startswith("lb")]
        if is_chosen(step) and possible:
            *edits, play = prepared(operation, topology_of(step, host) if len(possible) > 1 else possible[0])
            assert isinstance(play, Play)
            yield (*edits, play.losing(host, step))
