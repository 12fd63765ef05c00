# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the cases in ordinary_cases.py and records the user's action, the outcome and the message shown."""

from __future__ import annotations

import time
from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace
from typing import Any

from lab import delivered
from tests.e2e.support import Run, Site
from tests.faults.install.ordinary_cases import CASES, MACHINES, REFUSED, UNCHANGED, Groups, OrdinaryCase
from tests.faults.support.cases import save_output, slug
from tests.faults.support.steps import problem_of, refused

CPUS = 1.0
# HAProxy and the API server share the same machines, so they need different ports.
PORT = ("-e", '{"kube_api_port": 8443}')


@dataclass(frozen=True)
class OrdinaryRow:
    """One case, with the message shown to the user."""

    number: int
    name: str
    outcome: str
    message: str
    seconds: float
    problem: str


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


class OrdinaryCampaign:
    """Runs the cases in order on the same machines. `only` selects cases by number; empty means all."""

    def __init__(self, site: Site, only: Collection[int] = ()) -> None:
        self.site = site
        self.only = only

    def rows(self) -> Iterator[OrdinaryRow]:
        self.site.cluster.recreate()
        for number, case in enumerate(CASES, 1):
            if not self.only or number in self.only:
                yield self.row(number, case)

    def row(self, number: int, case: OrdinaryCase) -> OrdinaryRow:
        def change(groups: dict[str, Any]) -> None:
            case.inventory(groups)
            three_machines(groups)

        case.before(self.site)
        delivered.put(self.site.settings, MACHINES, case.burdens)
        began = time.monotonic()
        run = self.site.play(case.playbook, *PORT, *case.arguments, inventory=self.site.edit(change))
        seconds = time.monotonic() - began
        delivered.take(self.site.settings, MACHINES, case.burdens)
        save_output(f"ordinary-{slug(case.name)[:60]}", run)
        problem = problem_with(case, run) or case.after(self.site)
        message = message_of(run.text, case.says[0]) if case.says else ""
        return OrdinaryRow(number, case.name, case.outcome, message, seconds, problem)
