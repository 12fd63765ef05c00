# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a campaign is defined. tests/faults/catalog.py has the definitions."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from lab.prebuilt import bundle_of
from lab.releases import release
from lab.settings import Settings
from tests.e2e.support import Site
from tests.faults.support.numbered_steps import NumberedStep, span

# The first part has the steps from 1, the second those from 101, and so on.
STEPS_PER_PART = 100


@dataclass(frozen=True)
class Part:
    """Steps that share a lab.

    rows: runs the steps. It gets the lab and the selected numbers, counted from 1. No number means all.
    machines: the lab's first machines. A part without any needs no lab.
    jobs: selections for --points that each start on a new lab, with their expected minutes on two 2 GHz Xeon cores.
        Together they must have every step.
    setup: the cluster and the conditions of its measurements, for results/details.md.
    cpus: the CPU limit of each machine, unless LAB_CPUS is set.
    kind: see lab.settings.Settings.machines.
    options: the keyword arguments that `rows` takes, out of `reuse`, `seed` and `focus`.
    runs_any_playbook: it runs commands from a page or from a run's output, so its source does not name its playbooks.
    bundles: the Kubernetes versions to build first, besides the default, the previous and the relinked one.
    """

    rows: Callable[..., Iterator[NumberedStep]]
    machines: Sequence[str]
    jobs: Mapping[str, int]
    setup: str
    cpus: float = 0.0
    kind: str = ""
    options: Sequence[str] = ()
    runs_any_playbook: bool = False
    bundles: Sequence[str] = ()

    @property
    def steps(self) -> list[int]:
        return span(",".join(self.jobs))

    def run(
        self, settings: Settings, work: Path, only: Collection[int], options: Mapping[str, object]
    ) -> Iterator[NumberedStep]:
        """`only` and the results have the campaign's numbers."""
        for version in self.bundles:
            bundle_of(settings.cache, release(version))
        offset = self.steps[0] - self.steps[0] % STEPS_PER_PART
        site = Site(replace(settings, cpus=settings.cpus or self.cpus, machines=self.kind), self.machines, work)
        if not self.machines:
            site.version = ""
        selected = [number - offset for number in only]
        for row in self.rows(site, selected, **{name: options[name] for name in self.options}):
            yield replace(row, number=row.number + offset)


@dataclass(frozen=True)
class Campaign:
    """proves: its cell in RESULTS.md.

    left_out: why it is not in the release set.
    is_relinked: its upgrades start from the relinked patch release, instead of the previous minor version.
    has_new_seeds: the release set gives it another seed for each commit.
    """

    proves: str
    parts: Sequence[Part]
    left_out: str = ""
    is_relinked: bool = False
    has_new_seeds: bool = False

    @property
    def steps(self) -> list[int]:
        return [number for part in self.parts for number in part.steps]

    def part_of(self, number: int) -> Part:
        return self.parts[min(number // STEPS_PER_PART, len(self.parts) - 1)]

    def select(self, points: Collection[int]) -> list[tuple[Part, list[int]]]:
        """The parts that have these steps, each with its share of them. Without any, all parts run in full."""
        shares = [(part, [number for number in points if self.part_of(number) is part]) for part in self.parts]
        return [(part, share) for part, share in shares if share or not points]
