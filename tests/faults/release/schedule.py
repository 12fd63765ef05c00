# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides from the recorded attempts which jobs of the release set are due."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from tests.faults.release.selection import Job, exercised_file
from tests.faults.reports import attempts
from tests.faults.reports.attempts import Attempt
from tests.faults.reports.provenance import Repository


@dataclass(frozen=True)
class Status:
    """A job, and what its latest attempt means for the commit under test."""

    job: Job
    text: str
    is_due: bool
    has_passed: bool = False
    last: Attempt | None = None

    @property
    def recorded_seconds(self) -> int:
        return self.last.passed_seconds if self.last and self.last.points == self.job.points else 0

    @property
    def minutes(self) -> float:
        return self.recorded_seconds / 60 or self.job.estimate

    def seed(self, commit: str) -> int:
        """Each commit has its own seed. One that has not passed is kept, so that a rerun cannot evade its failure."""
        return self.last.seed if self.last and self.last.outcome != attempts.PASSED else int(commit[:5], 16)


@dataclass(frozen=True)
class Schedule:
    """retry: repeat what failed on the same code. exercised: finds a changed file that a job exercises."""

    repository: Repository
    results: Path
    retry: bool = False
    exercised: Callable[[Job, Sequence[str]], str] = exercised_file

    def status(self, job: Job) -> Status:
        covering = [one for one in attempts.load(self.results, job.campaign) if one.covers(job.points)]
        if not covering:
            return Status(job, "no run on record", is_due=True)
        last = covering[-1]
        text = f"{last.outcome} on {last.commit}"
        changed = self.repository.changed_files(last.commit)
        if last.outcome != attempts.PASSED:
            # The cause of a failure is unknown, so any change may be its fix.
            is_due = last.outcome == attempts.UNFINISHED or self.retry or changed != []
            return Status(job, f"{text}: {last.error}" if last.error else text, is_due, last=last)
        if changed is None:
            return Status(job, f"{text}, whose code is unknown", is_due=True, last=last)
        if file := self.exercised(job, changed):
            return Status(job, f"{text}; changed since: {file}", is_due=True, last=last)
        return Status(job, text, is_due=False, has_passed=True, last=last)


def next_job(waiting: Sequence[Status], minutes: float) -> Status | None:
    """The first job that fits into the time left."""
    return next((status for status in waiting if status.minutes <= minutes), None)


def listing(statuses: Sequence[Status]) -> str:
    width = max((len(status.job.title) for status in statuses), default=0)
    lines = [
        f"{'due' if one.is_due else '':3}  {one.job.title:{width}}  {one.minutes:3.0f} min "
        f"{'recorded' if one.recorded_seconds else 'estimate'}  {one.text}"
        for one in statuses
    ]
    due = [status for status in statuses if status.is_due]
    passed = sum(status.has_passed for status in statuses)
    hours = sum(status.minutes for status in due) / 60
    total = f"{passed} passed, {len(statuses) - passed - len(due)} failed, {len(due)} due ({hours:.1f} hours)"
    return "\n".join([*lines, total])
