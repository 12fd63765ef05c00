# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Long campaigns whose steps have numbers, so that a run can resume at any of them."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass

from bench.tables import source_line, table
from tests.e2e.support import Site
from tests.faults.reports import report_rows
from tests.faults.support.steps import Failed, Passed, StepAction, timed

Steps = Sequence[tuple[str, StepAction]]


@dataclass(frozen=True)
class NumberedStep:
    """A step's result. kubernetes: the cluster's version when it ended. note: what it measured."""

    number: int
    name: str
    kubernetes: str
    seconds: float
    problem: str
    note: str


def running_version(site: Site) -> str:
    return str(json.loads(site.kubectl("version", "-o", "json"))["serverVersion"]["gitVersion"]).lstrip("v")


def numbers(groups: Mapping[int, Steps]) -> list[int]:
    return [first + offset for first, group in groups.items() for offset in range(len(group))]


def run(site: Site, groups: Mapping[int, Steps], only: Collection[int]) -> Iterator[NumberedStep]:
    """Run the selected steps, stopping at the first failure. Each group is keyed by the number of its first step."""
    for first, group in groups.items():
        for number, (name, action) in enumerate(group, first):
            if only and number not in only:
                continue
            result = timed(name, action)
            note = result.problem.note if isinstance(result.problem, Passed | Failed) else ""
            yield NumberedStep(number, name, site.version, result.seconds, str(result.problem), note)
            if result.problem:
                return


def section(title: str, setup: str, data: report_rows.Run) -> list[str]:
    """A campaign's section of results/details.md."""
    rows = [
        [
            *(row["number"], row["name"], row["kubernetes"], f"{row['seconds']:.0f}", row["note"]),
            report_rows.verdict(row["problem"], "passed"),
        ]
        for row in report_rows.numbered(data)
    ]
    columns = ["step", "what", "Kubernetes", "s", "measured", "result"]
    return [f"## {title}", "", *source_line(data), setup, "", *table(columns, rows)]
