# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A long random search of the model in tests/model. Needs no lab."""

from __future__ import annotations

import time
from collections.abc import Iterator
from dataclasses import dataclass

from bench.tables import source_line, table
from tests.faults.reports.report_rows import Run, verdict

SEQUENCES = 300


@dataclass(frozen=True)
class SearchResult:
    seed: int
    sequences: int
    states: int
    cpu_seconds: float
    problem: str


def rows(seed: int) -> Iterator[SearchResult]:
    from tests.model.invariants import ViolationError  # noqa: PLC0415 - the report must not need Hypothesis
    from tests.model.state_machine import Coverage, search  # noqa: PLC0415 - see above

    coverage, started = Coverage(), time.process_time()
    try:
        search(seed, SEQUENCES, coverage)
        problem = ""
    except ViolationError as violation:
        problem = f"{violation.invariant}: {coverage.last_failure}"
    yield SearchResult(seed, len(coverage.sequences), len(coverage.states), time.process_time() - started, problem)


def section(data: Run) -> list[str]:
    """The campaign's section of results/details.md."""
    cells = [
        [run["seed"], run["sequences"], run["states"], f"{run['cpu_seconds']:.0f}", verdict(run["problem"], "passed")]
        for run in data["runs"]
    ]
    return [
        "## Random sequences on a model",
        "",
        *source_line(data),
        "The collection's plans and checks ran against a simulated cluster. After each operation, interruption or "
        "fault, the printed next steps had to lead to a healthy cluster. Only distinct sequences and states count.",
        "",
        *table(["seed", "sequences", "states", "CPU seconds", "result"], cells),
    ]
