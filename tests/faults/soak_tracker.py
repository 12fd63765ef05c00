# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the model in step with a real cluster, and reports where the two differ.

A run cannot be killed at an exact step of the model. The tracker therefore keeps every state of the model that agrees
with what the cluster has shown so far. It is a divergence if none does.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict
from typing import Any

from tests.model.actions import Action, Create, Play
from tests.model.observation import Observation, observe
from tests.model.simulation import KILLED, PASSED, Outcome, apply
from tests.model.world import World

Facts = Mapping[str, Any]


def facts_of(observation: Observation) -> dict[str, Any]:
    """An observation as flat JSON, which can be stored and compared entry by entry."""
    facts: dict[str, Any] = {f"host {host.name}": asdict(host) for host in observation.hosts}
    facts |= {f"Node {node.name}": asdict(node) for node in observation.nodes}
    facts |= {"etcd": observation.members, "stored version": observation.stored_version}
    return dict(json.loads(json.dumps(facts)))


def differences(world: World, cluster: Facts) -> list[str]:
    model = facts_of(observe(world))
    names = [name for name in sorted({*model, *cluster}) if model.get(name) != cluster.get(name)]
    return [f"{name} is {cluster.get(name)}, but {model.get(name)} in the model" for name in names]


def _interrupted(world: World, play: Play) -> Iterator[Outcome]:
    """The outcomes of a run that may have stopped anywhere."""
    whole = apply(world, play)
    yield Outcome(world, KILLED)
    yield from (apply(world, play.stopped_at(step)) for step in whole.steps)
    yield whole


class Tracker:
    def __init__(self) -> None:
        self.outcomes = [apply(World(), Create())]

    @property
    def outcome(self) -> Outcome:
        return self.outcomes[0]

    @property
    def world(self) -> World:
        return self.outcome.world

    def advance(self, action: Action, status: str = PASSED) -> str:
        """Apply what has happened to the cluster. Returns the divergence if the run should have ended differently."""
        worlds = list({outcome.world.fingerprint(): outcome.world for outcome in self.outcomes}.values())
        expected = [apply(world, action) for world in worlds]
        agreeing = [outcome for outcome in expected if (outcome.status == PASSED) == (status == PASSED)]
        if not isinstance(action, Play) or (agreeing and status != KILLED):
            self.outcomes = agreeing
            return ""
        self.outcomes = [outcome for world in worlds for outcome in _interrupted(world, action)]
        if status == KILLED:
            return ""
        return f"{action} has {status}, but {expected[0].status} in the model. {expected[0].message}".strip()

    def _closest(self, cluster: Facts) -> tuple[list[Outcome], Sequence[str]]:
        compared = [(outcome, differences(outcome.world, cluster)) for outcome in self.outcomes]
        fewest = min((found for _outcome, found in compared), key=len)
        return [outcome for outcome, found in compared if len(found) == len(fewest)], fewest

    def agrees_with(self, cluster: Facts) -> bool:
        return not self._closest(cluster)[1]

    def narrow(self, cluster: Facts) -> str:
        """Keep the states that are closest to the cluster. Returns the divergence if they still differ from it."""
        self.outcomes, found = self._closest(cluster)
        return "; ".join(found)
