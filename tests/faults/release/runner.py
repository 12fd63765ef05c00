# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the jobs that are due, one at a time. Results reach the checkout only when their job has ended."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from lab.errors import LabError
from lab.shell import say
from tests.faults.release.frozen import RESULTS, FrozenCopy
from tests.faults.release.schedule import Status, next_job
from tests.faults.reports import attempts
from tests.faults.reports.attempts import Attempt

# A job has hung after twice its expected time plus this, which allows for building Cilium or an add-on.
SPARE_MINUTES = 45.0


@dataclass
class Runner:
    """seed: for the jobs that do not get a new one. publish: rewrites the result pages."""

    copy: FrozenCopy
    seed: int
    remove_lab: Callable[[], object]
    publish: Callable[[], object]

    def run(self, due: Sequence[Status], minutes: float) -> None:
        deadline, waiting = time.monotonic() + 60 * minutes, list(due)
        try:
            while status := next_job(waiting, (deadline - time.monotonic()) / 60):
                waiting.remove(status)
                self.clean_up()
                self.attempt(status)
                self.publish()
        finally:
            self.clean_up()

    def clean_up(self) -> None:
        self.copy.stop_leftovers()
        try:
            self.remove_lab()
        except LabError as error:
            # Each campaign tries again when it creates its machines.
            say(f"The lab was not removed: {error}")

    def attempt(self, status: Status) -> None:
        job, results = status.job, self.copy.path / RESULTS
        seed = status.seed(self.copy.commit) if job.new_seed else self.seed
        arguments = ["-m", "tests.faults", job.campaign, "--seed", str(seed)]
        arguments += ["--points", job.selected] if job.points else []
        log = self.copy.logs / f"{'-'.join(filter(None, (job.campaign, job.selected)))}.log"
        limit = 2 * status.minutes + SPARE_MINUTES
        say(f"{time.strftime('%H:%M')} {job.title}: about {status.minutes:.0f} min, see {log}")

        self.copy.take_results()
        # A campaign that cannot even start must not inherit an earlier outcome.
        attempts.record(results, job.campaign, Attempt(job.points, self.copy.commit, seed))
        began = time.monotonic()
        exit_status = self.copy.run(arguments, log, 60 * limit)
        seconds = round(time.monotonic() - began)
        self.copy.stop_leftovers()

        attempt = attempts.load(results, job.campaign)[-1]
        if attempt.outcome == attempts.UNFINISHED:
            error = f"stopped after {limit:.0f} min" if exit_status is None else f"exit status {exit_status}"
            attempt = replace(attempt, outcome=attempts.ABORTED, error=error, seconds=seconds)
            attempts.record(results, job.campaign, attempt)
        self.copy.return_results(job.campaign)
        say(f"{time.strftime('%H:%M')} {job.title}: {attempt.outcome} after {seconds / 60:.0f} min. {attempt.error}")
