# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A long random search of the model in tests/model. Needs no lab."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from functools import partial

from tests.e2e.support import Site
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep
from tests.faults.support.steps import outcome
from tests.model.topologies import TOPOLOGIES

# In each topology.
SEQUENCES = 150
SETUP = (
    "The collection's plans and checks run against a simulated cluster. After each operation, interruption or fault, "
    "the printed next steps must lead to a healthy cluster. Only distinct sequences and states count."
)


def explore(topology: str, seed: int) -> str:
    from tests.model.invariants import ViolationError  # noqa: PLC0415 - the report must not need Hypothesis
    from tests.model.state_machine import Coverage, search  # noqa: PLC0415 - see above

    coverage, problem = Coverage(), ""
    try:
        search(seed, SEQUENCES, coverage, TOPOLOGIES[topology])
    except ViolationError as violation:
        problem = f"{violation.invariant}: {coverage.last_failure}"
    note = f"seed {seed}: {len(coverage.sequences)} sequences, {len(coverage.states)} states"
    return outcome([problem], note, is_recoverable=True)


def rows(site: Site, only: Collection[int], *, seed: int) -> Iterator[NumberedStep]:
    steps = [(f"random sequences with the topology `{name}`", partial(explore, name, seed)) for name in TOPOLOGIES]
    return numbered_steps.run(site, {1: steps}, only)
