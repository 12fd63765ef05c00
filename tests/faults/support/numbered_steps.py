# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a campaign's steps. They have numbers, so that a run can select any of them."""

from __future__ import annotations

import json
import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass

from lab.errors import LabError
from tests.e2e.support import Site
from tests.faults.support.steps import Failed, Passed, Recoverable, StepAction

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
    """Run the selected steps, or all, until one has a failure that is not Recoverable.

    Each group is keyed by the number of its first step. A failed lab command counts as the step's problem.
    """
    for first, group in groups.items():
        for number, (name, action) in enumerate(group, first):
            if only and number not in only:
                continue
            began = time.monotonic()
            try:
                problem = action()
            except LabError as error:
                problem = str(error)
            note = problem.note if isinstance(problem, Passed | Failed) else ""
            yield NumberedStep(number, name, site.version, round(time.monotonic() - began, 1), str(problem), note)
            if problem and not isinstance(problem, Recoverable):
                return


def span(text: str) -> list[int]:
    """Parse numbers and ranges, such as 3-7,9."""
    found: set[int] = set()
    for part in text.split(","):
        first, _dash, last = part.partition("-")
        if int(first) > int(last or first):
            raise ValueError(part)
        found.update(range(int(first), int(last or first) + 1))
    return sorted(found)


def as_span(selected: Collection[int]) -> str:
    """The inverse of `span`."""
    starts = [number for number in sorted(selected) if number - 1 not in selected]
    ends = [number for number in sorted(selected) if number + 1 not in selected]
    return ",".join(str(start) if start == end else f"{start}-{end}" for start, end in zip(starts, ends, strict=True))
