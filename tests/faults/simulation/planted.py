# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plants the bugs of tests/model/planted_bugs.py, one at a time. The model must find each. Needs no lab."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from bench.tables import source_line, table
from tests.faults.reports.report_rows import Run, verdict
from tests.model.planted_bugs import BUG_IN_TASKS, BUGS, COMPARISON, SEARCHES, Verdict, run_checks


@dataclass(frozen=True)
class Planting:
    bug: str
    test: str
    invariant: str
    problem: str


def _miss(outcome: Verdict) -> str:
    if outcome.invariant:
        return ""
    return f"{outcome.test} has crashed: {outcome.message}" if outcome.test else "not found"


def rows(work: Path) -> Iterator[Planting]:
    for bug in (*BUGS, BUG_IN_TASKS):
        outcome = run_checks(work / bug.name, [bug.edit], bug.checks)
        yield Planting(bug.effect, outcome.test, outcome.invariant, _miss(outcome))
    outcome = run_checks(work / "unchanged", (), (*SEARCHES, *COMPARISON))
    yield Planting("None", outcome.test, outcome.invariant, outcome.test and f"{outcome.test}: {outcome.message}")


def section(data: Run) -> list[str]:
    """The campaign's section of results/details.md."""
    cells = [
        [run["bug"], f"`{run['test']}`" if run["test"] else "", run["invariant"], verdict(run["problem"], "passed")]
        for run in data["runs"]
    ]
    return [
        "## Bugs planted for the model",
        "",
        *source_line(data),
        "Each bug was planted in a copy of the collection, and one of the model's general checks had to report a "
        "broken invariant. Without a bug, all of them had to pass. The bugs were known when the checks were written.",
        "",
        *table(["bug", "first failing test", "invariant", "result"], cells),
    ]
