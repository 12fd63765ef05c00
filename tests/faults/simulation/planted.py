# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plants the bugs of tests/model/planted_bugs.py, one at a time. The model must find each. Needs no lab."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from functools import partial
from pathlib import Path

from tests.e2e.support import Site
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep
from tests.faults.support.steps import Passed, Recoverable
from tests.model.planted_bugs import BUG_IN_TASKS, BUGS, COMPARISON, SEARCHES, Bug, run_checks

SETUP = (
    "Each bug is planted in a copy of the collection, and one of the model's general checks must report a broken "
    "invariant. The bugs were known when the checks were written."
)


def plant(work: Path, bug: Bug) -> str:
    found = run_checks(work / bug.name, [bug.edit], bug.checks)
    if found.invariant:
        return Passed(f"`{found.test}`: {found.invariant}")
    return Recoverable(f"{found.test} has crashed: {found.message}" if found.test else "not found", "")


def unchanged(work: Path) -> str:
    found = run_checks(work / "unchanged", (), (*SEARCHES, *COMPARISON))
    return found.test and f"{found.test}: {found.message}"


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    bugs = [(bug.effect, partial(plant, site.work, bug)) for bug in (*BUGS, BUG_IN_TASKS)]
    return numbered_steps.run(
        site, {1: [*bugs, ("Without a bug, all checks pass", partial(unchanged, site.work))]}, only
    )
