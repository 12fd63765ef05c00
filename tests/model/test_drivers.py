"""The drivers keep to the order of their playbooks."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest
import yaml

from tests.model.actions import Action, Create, Play, parse_action
from tests.model.rules import OPERATIONS
from tests.model.scenario import Scenario

PLAYBOOKS = Path(__file__).resolve().parents[2] / "playbooks"


@cache
def _load(path: Path) -> list[dict[str, str]]:
    return list(yaml.load(path.read_text(), yaml.CSafeLoader))


def _plays(path: Path) -> Iterator[str]:
    """For each play, a pattern for the groups that it may run on."""
    for play in _load(path):
        # A computed part of a group's name can be anything.
        text = re.sub(r"' ~ [^~]+ ~ '", "[a-z]+", str([play.get("hosts"), play.get("vars")]).replace("\\'", "'"))
        yield "|".join(re.findall(r"'(kube_(?:[a-z_]|\[a-z\]\+)+)'", text))
        if imported := play.get("ansible.builtin.import_playbook"):
            yield from _plays(path.parent / imported)


@pytest.mark.parametrize("name", OPERATIONS)
def test_a_driver_runs_its_plays_in_the_order_of_the_playbook(name: str) -> None:
    play = OPERATIONS[name][-1]
    assert isinstance(play, Play)
    outcome = Scenario(Create(encrypted=play.playbook != "enable_encryption"), *OPERATIONS[name]).outcome
    remaining = _plays(PLAYBOOKS / f"{play.playbook}.yml")
    for group in outcome.plays:
        assert any(re.fullmatch(pattern, group) for pattern in remaining), f"no further play runs on {group}"


@pytest.mark.parametrize(
    "action", [Create(), *(action for actions in OPERATIONS.values() for action in actions)], ids=repr
)
def test_an_action_is_plain_data(action: Action) -> None:
    assert parse_action(action.as_dict()) == action
