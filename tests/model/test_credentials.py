"""A leak, an expired CA and a dead machine never wait for each other, or for an unfinished operation."""

from __future__ import annotations

import pytest

from tests.model.actions import Action, Age, Destroy, Play, PowerOff
from tests.model.scenario import Scenario
from tests.model.states import UNFINISHED

LEAK, EXTEND = (Play("rotate_ca", rotate_mode=mode) for mode in ("leak", "extend"))
EXPIRY = Age(3700)
SEQUENCES: dict[str, tuple[Action, ...]] = {
    "leak-without-first-control-plane": (PowerOff("cp1"), LEAK),
    "leak-with-lost-control-plane": (Destroy("cp1"), LEAK),
    "leak-during-pause": (*UNFINISHED["ca-rotation"], LEAK),
    "leak-during-endpoint-switch": (*UNFINISHED["endpoint-switch"], LEAK),
    "expiry-without-first-control-plane": (EXPIRY, PowerOff("cp1"), EXTEND),
    "expiry-with-lost-control-plane": (EXPIRY, Destroy("cp1"), EXTEND),
    "expiry-during-pause": (*UNFINISHED["ca-rotation"], EXPIRY, EXTEND),
    "expiry-with-stopped-pods": (*UNFINISHED["static-pods"], EXPIRY, EXTEND),
    "first-control-plane-dies-during-restart": (*UNFINISHED["ca-restart"], Destroy("cp1"), Play("rotate_ca")),
    "first-control-plane-dies-during-pause": (*UNFINISHED["ca-rotation"], Destroy("cp1"), Play("rotate_ca")),
}


@pytest.mark.parametrize("name", SEQUENCES)
def test_the_emergency_comes_first_and_the_cluster_recovers(name: str) -> None:
    scenario = Scenario(*SEQUENCES[name])
    if scenario.actions[-1] in (LEAK, EXTEND):
        assert "cp2: replace the certificates" in scenario.outcome.steps, scenario.outcome.message
    scenario.recovery()
