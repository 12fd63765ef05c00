# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Campaigns that run steps in order on the same machines and stop at the first failure."""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from typing import Self

from lab.errors import LabError
from tests.e2e.support import Run

StepAction = Callable[[], str]


class Passed(str):
    """The empty problem of a step that passed, with what the step measured."""

    note: str

    def __new__(cls, note: str) -> Self:
        passed = super().__new__(cls)
        passed.note = note
        return passed


class Failed(str):
    """The problem of a step that failed, with what the step measured."""

    note: str

    def __new__(cls, problem: str, note: str) -> Self:
        failed = super().__new__(cls, problem)
        failed.note = note
        return failed


@dataclass(frozen=True)
class StepResult:
    """A step, its duration and its problem ("" if it passed)."""

    name: str
    seconds: float
    problem: str


def timed(name: str, work: StepAction) -> StepResult:
    """Run one step. A failed lab command is recorded as the step's problem instead of aborting the report."""
    began = time.monotonic()
    try:
        problem = work()
    except LabError as exc:
        problem = str(exc)
    return StepResult(name, time.monotonic() - began, problem)


def run_steps(parts: Iterable[tuple[str, StepAction]]) -> Iterator[StepResult]:
    """Run the steps, stopping at the first failure."""
    for name, work in parts:
        step = timed(name, work)
        yield step
        if step.problem:
            return


def problem_of(run: Run, *, unchanged: bool = False) -> str:
    """Check a run that ends with verify. Returns the problem, or ""."""
    if run.status:
        return run.problem()
    if not run.verify.get("ok"):
        return f"verify: {run.verify.get('counts')}"
    tasks = f" in {run.changed_tasks()}" if run.changed_tasks() else ""
    return f"changed: {run.changed()}{tasks}" if unchanged and run.changed() else ""


def refused(run: Run, *words: str) -> str:
    """Check that a run failed with these words and changed nothing. Returns the problem, or ""."""
    told = re.sub(r"\s+", " ", run.text)
    missing = [word for word in words if word not in told]
    if not run.status or run.changed():
        return f"not refused: status {run.status}, changed {run.changed()}"
    return f"not said: {'; '.join(missing)}" if missing else ""
