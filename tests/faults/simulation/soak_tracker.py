# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the model in step with a real cluster, and reports where the two differ.

A run cannot be killed at an exact step of the model. The tracker therefore keeps every state of the model that agrees
with what the cluster has shown so far. It is a divergence if none does.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict
from itertools import groupby
from typing import Any

from tests.model.actions import Action, Create, Play
from tests.model.observation import Observation, observe
from tests.model.simulation import KILLED, PASSED, apply
from tests.model.topologies import VIP_ONLY
from tests.model.world import World

Facts = Mapping[str, Any]
# One state of the model. If a run was killed in a task that runs on several hosts at once, the cluster may be a mixture
# of the states before and during that task, because the model changes one host after the other.
Candidate = tuple[World, ...]


def facts_of(observation: Observation) -> dict[str, Any]:
    """An observation as flat JSON, which can be stored and compared entry by entry."""
    facts: dict[str, Any] = {f"host {host.name}": asdict(host) for host in observation.hosts}
    facts |= {f"Node {node.name}": asdict(node) for node in observation.nodes}
    facts |= {"etcd": observation.members, "stored version": observation.stored_version}
    return dict(json.loads(json.dumps(facts)))


def differences(worlds: Sequence[World], cluster: Facts) -> list[str]:
    """The facts of the cluster that none of these states has."""
    models = [facts_of(observe(world)) for world in worlds]
    return [
        f"{name} is {cluster.get(name)}, but {models[0].get(name)} in the model"
        for name in sorted({*models[0], *cluster})
        if all(model.get(name) != cluster.get(name) for model in models)
    ]


def _interrupted(world: World, play: Play) -> Iterator[Candidate]:
    """The states in which a run may have stopped."""
    whole = apply(world, play)
    previous = world
    yield (previous,)
    for _task, steps in groupby(whole.steps, key=lambda step: step.partition(": ")[2] or step):
        stopped = [apply(world, play.stopped_at(step)).world for step in steps]
        yield from ((state,) for state in stopped)
        if len(stopped) > 1:
            yield (previous, *stopped)
        previous = stopped[-1]
    yield (whole.world,)


def _distinct(candidates: Iterable[Candidate]) -> list[Candidate]:
    unique = (tuple({world.fingerprint(): world for world in candidate}.values()) for candidate in candidates)
    return list({tuple(world.fingerprint() for world in candidate): candidate for candidate in unique}.values())


class Tracker:
    def __init__(self, layout: Create = VIP_ONLY) -> None:
        self.candidates: list[Candidate] = [(apply(World(), layout).world,)]

    @property
    def worlds(self) -> list[World]:
        return [world for candidate in self.candidates for world in candidate]

    @property
    def world(self) -> World:
        return self.candidates[0][0]

    def advance(self, action: Action, status: str = PASSED) -> str:
        """Apply what has happened to the cluster. Returns the divergence if the run should have ended differently."""
        expected = [[apply(world, action) for world in candidate] for candidate in self.candidates]
        agreeing = [
            tuple(outcome.world for outcome in outcomes if (outcome.status == PASSED) == (status == PASSED))
            for outcomes in expected
        ]
        if not isinstance(action, Play) or (any(agreeing) and status != KILLED):
            self.candidates = _distinct(filter(None, agreeing))
            return ""
        self.candidates = _distinct(candidate for world in self.worlds for candidate in _interrupted(world, action))
        if status == KILLED:
            return ""
        return f"{action} has {status}, but {expected[0][0].status} in the model. {expected[0][0].message}".strip()

    def _closest(self, cluster: Facts) -> tuple[list[Candidate], Sequence[str]]:
        """A single state is preferred to a mixture."""
        compared = [(candidate, differences(candidate, cluster)) for candidate in self.candidates]
        ranks = [(len(found), len(candidate) > 1) for candidate, found in compared]
        best = [entry for entry, rank in zip(compared, ranks, strict=True) if rank == min(ranks)]
        return [candidate for candidate, _found in best], best[0][1]

    def agrees_with(self, cluster: Facts) -> bool:
        return not self._closest(cluster)[1]

    def narrow(self, cluster: Facts) -> str:
        """Keep the candidates that are closest to the cluster. Returns the divergence if they still differ from it."""
        self.candidates, found = self._closest(cluster)
        return "; ".join(found)
