# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject faults for which verify has no rule, and score its first failing row and that row's next step."""

from __future__ import annotations

import time
from collections.abc import Collection, Iterator
from functools import partial

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import read_step
from lab.errors import LabError
from tests.e2e.support import Site
from tests.faults.diagnosis import diagnosis
from tests.faults.diagnosis.diagnosis_faults import Fault
from tests.faults.diagnosis.diagnosis_incidents import INCIDENTS
from tests.faults.diagnosis.diagnosis_unseen import UNSEEN
from tests.faults.operations import operations
from tests.faults.support.numbered_steps import NumberedStep
from tests.faults.support.steps import Failed, Passed

MACHINES = ("lb1", "lb2", "cp1", "cp2", "cp3", "w1", "w2")
FAULTS = (*INCIDENTS, *UNSEEN)
RECOVERY_SECONDS = 70
SETUP = "Two load balancers, three control planes and two workers. `verify` had no rule for these faults."


def repair(site: Site, row: diagnosis.Row) -> str:
    """Follow the recommended commands, and nothing else. Returns the problem, or ""."""
    actions = read_step(row).actions
    if not actions or any(map(diagnosis.needs_person, actions)):
        return "the next step needs a person"
    for action in actions:
        try:
            problem = diagnosis.perform(site, action, row["subject"])
        except LabError as error:
            problem = str(error)
        if problem:
            return problem
    return diagnosis.recovered(site, seconds=RECOVERY_SECONDS)


def score(site: Site, fault: Fault) -> str:
    diagnosis.run_scripts(site, fault.inject)
    try:
        time.sleep(fault.seconds)
        report = diagnosis.report_of(site, [fault])
        first = diagnosis.causes_of(report, "fail")[:1]
        unrepaired = repair(site, first[0]) if first else "verify passed"
    finally:
        diagnosis.run_scripts(site, fault.undo)
    is_named = bool(diagnosis.rows_about(fault, first))
    note = f"cause {'named' if is_named else 'not named'}, {'not repaired' if unrepaired else 'repaired'}"
    return Passed(note) if is_named and not unrepaired else Failed(unrepaired or first[0]["found"], note)


def rows(site: Site, only: Collection[int], *, reuse: bool) -> Iterator[NumberedStep]:
    site.minutes = operations.MINUTES
    steps = [(diagnosis.title((fault,)), partial(score, site, fault)) for fault in FAULTS]
    return diagnosis.run_steps(site, steps, only, reuse=reuse)
