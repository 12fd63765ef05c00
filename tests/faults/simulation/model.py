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
from tests.model.topologies import TOPOLOGIES

# In each topology.
SEQUENCES = 150


@dataclass(frozen=True)
class SearchResult:
    seed: int
    topology: str
    sequences: int
    states: int
    cpu_seconds: float
    problem: str


def rows(seed: int) -> Iterator[SearchResult]:
    from tests.model.invariants import ViolationError  # noqa: PLC0415 - the report must not need Hypothesis
    from tests.model.state_machine import Coverage, search  # noqa: PLC0415 - see above

    for topology, layout in TOPOLOGIES.items():
        coverage, started = Coverage(), time.process_time()
        try:
            search(seed, SEQUENCES, coverage, layout)
            problem = ""
        except ViolationError as violation:
            problem = f"{violation.invariant}: {coverage.last_failure}"
        seconds = time.process_time() - started
        yield SearchResult(seed, topology, len(coverage.sequences), len(coverage.states), seconds, problem)


def section(data: Run) -> list[str]:
    """The campaign's section of results/details.md."""
    cells = [
        [
            *(run["seed"], run.get("topology", "vip"), run["sequences"], run["states"]),
            *(f"{run['cpu_seconds']:.0f}", verdict(run["problem"], "passed")),
        ]
        for run in data["runs"]
    ]
    return [
        "## Random sequences on a model",
        "",
        *source_line(data),
        "The collection's plans and checks ran against a simulated cluster. After each operation, interruption or "
        "fault, the printed next steps had to lead to a healthy cluster. Only distinct sequences and states count.",
        "",
        *table(["seed", "topology", "sequences", "states", "CPU seconds", "result"], cells),
    ]
