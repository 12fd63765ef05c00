# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The jobs of the release set, and how they are split across machines."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from tests.faults.catalog import CAMPAIGNS
from tests.faults.release.exercised import exercised_among
from tests.faults.support.numbered_steps import as_span, span


@dataclass(frozen=True)
class Job:
    """Steps of a campaign that start on a new lab. An interrupted job starts over.

    estimate: in minutes, until a run has recorded its duration.
    """

    campaign: str
    estimate: int
    points: tuple[int, ...] = ()
    new_seed: bool = False

    @property
    def selected(self) -> str:
        """The argument of --points."""
        return as_span(self.points)

    @property
    def title(self) -> str:
        return f"{self.campaign} --points {self.selected}" if self.points else self.campaign


JOBS = tuple(
    Job(name, minutes, tuple(span(selected)), campaign.has_new_seeds)
    for name, campaign in CAMPAIGNS.items()
    if not campaign.left_out
    for part in campaign.parts
    for selected, minutes in part.jobs.items()
)


def exercised_file(job: Job, changed: Iterable[str]) -> str:
    """The first of the changed files that the job exercises, or ""."""
    return exercised_among(CAMPAIGNS[job.campaign].part_of(job.points[0]), changed)


def shard(jobs: Sequence[Job], number: int, count: int) -> list[Job]:
    """The jobs of one of `count` machines, which are numbered from 1.

    Only the estimates count, so no result changes the split. A campaign stays whole, so that no two machines write the
    same result file. The longest campaign goes first, each to the machine with the least work.
    """
    minutes: Counter[str] = Counter()
    for job in jobs:
        minutes[job.campaign] += job.estimate
    loads, machine_of = [0] * count, {}
    for campaign, total in minutes.most_common():
        least_loaded = loads.index(min(loads))
        loads[least_loaded] += total
        machine_of[campaign] = least_loaded + 1
    return [job for job in jobs if machine_of[job.campaign] == number]
