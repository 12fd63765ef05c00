# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the cases in ordinary_cases.py and records the user's action, the outcome and the message shown."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace
from functools import partial

from lab import delivered
from tests.e2e.support import Run, Site
from tests.faults.install.ordinary_cases import CASES, MACHINES, REFUSED, UNCHANGED, Groups, OrdinaryCase
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep
from tests.faults.support.steps import outcome, problem_of, refused

CPUS = 1.0
# HAProxy and the API server share the same machines, so they need different ports.
PORT = ("-e", '{"kube_api_port": 8443}')
SETUP = (
    "3 machines that each have every role, set up as a provider delivers them. The cases are in "
    "`tests/faults/install/ordinary_cases.py`. A refused run has changed nothing, and its note is the line that the "
    "user reads."
)


def three_machines(groups: Groups) -> None:
    """Three machines that each have every role."""
    for group in ("kube_node", "kube_lb"):
        groups[group] = {"children": {"kube_control_plane": None}}


def message_of(text: str, words: str) -> str:
    """The line that contains these words, whether Ansible prints it directly or inside a JSON string."""
    lines = text.replace("\\n", "\n").replace('\\"', '"').splitlines()
    return next((line.strip() for line in lines if words in line), "")


def problem_with(case: OrdinaryCase, run: Run) -> str:
    """Why the run did not have the expected outcome, or "" if it did."""
    if case.outcome == REFUSED:
        return refused(replace(run, text=run.text.replace('\\"', '"')), *case.says)
    problem = problem_of(run, unchanged=case.outcome == UNCHANGED)
    missing = [words for words in case.says if not message_of(run.text, words)]
    return problem or (f"not said: {'; '.join(missing)}" if missing else "")


def try_case(site: Site, case: OrdinaryCase) -> str:
    if case is CASES[0]:
        site.cluster.recreate()
    case.before(site)
    delivered.put(site.settings, MACHINES, case.burdens)
    run = site.play(case.playbook, *PORT, inventory=site.edit(case.inventory, three_machines))
    delivered.take(site.settings, MACHINES, case.burdens)
    message = message_of(run.text, case.says[0]) if case.says else ""
    return outcome([problem_with(case, run), case.after(site)], message, is_recoverable=True)


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    steps = [(f"{case.name}: {case.outcome}", partial(try_case, site, case)) for case in CASES]
    return numbered_steps.run(site, {1: steps}, only)
