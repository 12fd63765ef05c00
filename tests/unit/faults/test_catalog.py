# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The catalog's jobs have exactly the steps that the campaigns define."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path
from unittest.mock import Mock

import pytest

from bench import cluster
from lab import cilium, settings
from tests.faults import __main__ as command
from tests.faults.catalog import CAMPAIGNS
from tests.faults.simulation import soak
from tests.faults.support import campaign, logged_campaign, numbered_steps
from tests.faults.support.campaign import STEPS_PER_PART, Campaign, Part
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.systems import systems_patches


def only_list(_site: object, groups: Mapping[int, Steps], only: Collection[int]) -> Iterator[NumberedStep]:
    for number in numbered_steps.numbers(groups):
        if not only or number in only:
            yield NumberedStep(number, "", "", 0, "", "")


@pytest.mark.parametrize("name", [name for name in CAMPAIGNS if name != "soak"])
def test_the_jobs_have_every_step(name: str, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(numbered_steps, "run", only_list)
    # The only command that may run before the first step lists the lab's containers.
    monkeypatch.setattr(subprocess, "run", Mock(return_value=subprocess.CompletedProcess([], 0, b"[]", b"")))
    # A part may set variables for its playbooks.
    monkeypatch.setattr(os, "environ", dict(os.environ))
    monkeypatch.setattr(cilium, "helm", Mock())
    monkeypatch.setattr(campaign, "bundle_of", Mock())
    monkeypatch.setattr(systems_patches, "publish", Mock())
    monkeypatch.setattr(cluster, "WORK", tmp_path)
    monkeypatch.setattr(logged_campaign, "LOGS", tmp_path)
    lab = settings.load({"LAB_NAME": "listed", "XDG_CACHE_HOME": str(tmp_path)})
    for position, part in enumerate(CAMPAIGNS[name].parts):
        rows = part.run(lab, tmp_path, (), {"reuse": False, "seed": 1, "focus": ""})
        assert [row.number for row in rows] == part.steps, "update the jobs in tests/faults/catalog.py"
        assert part.steps[0] // STEPS_PER_PART == position


def test_a_part_builds_its_bundles_first(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    built = []
    monkeypatch.setattr(campaign, "bundle_of", lambda _cache, release: built.append(release.kubernetes))
    monkeypatch.setattr(cluster, "WORK", tmp_path)
    part = Part(lambda _site, _only: iter([NumberedStep(1, "", "", 0, "", "")]), (), {"1": 1}, "", bundles=["1.34.3"])
    next(part.run(settings.load({"LAB_NAME": "listed", "XDG_CACHE_HOME": str(tmp_path)}), tmp_path, (), {}))
    assert built == ["1.34.3"]


def test_the_jobs_of_the_soak_have_every_round() -> None:
    for part in CAMPAIGNS["soak"].parts:
        assert [number % STEPS_PER_PART for number in part.steps] == [*soak.ROUNDS, soak.CLOSING]


@pytest.mark.parametrize(
    ("points", "events"),
    [
        ((), [(1, True), (2, True), "down", (101, False), (102, False)]),
        ((2, 102), [(2, True), "down", (102, False)]),
        ((101,), [(101, True)]),
    ],
)
def test_only_the_first_part_continues_on_a_kept_lab(
    points: tuple[int, ...], events: list[object], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    seen: list[object] = []

    def rows(_site: object, only: Collection[int], *, reuse: bool) -> Iterator[NumberedStep]:
        return (NumberedStep(number, "", "", 0, "", str(reuse)) for number in only or (1, 2))

    parts = [Part(rows, ["cp1"], {selected: 1}, "", options=["reuse"]) for selected in ("1-2", "101-102")]
    monkeypatch.setitem(CAMPAIGNS, "two", Campaign("", parts))
    monkeypatch.setattr(command, "WORK", tmp_path)
    monkeypatch.setattr(command, "containers", lambda _settings: "down" not in seen)
    monkeypatch.setattr(command.nodes, "down", lambda _settings: seen.append("down"))
    lab = settings.load({"LAB_NAME": "listed", "XDG_CACHE_HOME": str(tmp_path)})
    (inventory := tmp_path / "listed" / "inventory").mkdir(parents=True)
    for row in command.rows_of("two", lab, Mock(points=points, keep=True)):
        seen.extend([(row["number"], row["note"] == "True")])
    assert seen == events
    assert inventory.exists() == ("down" not in events)
