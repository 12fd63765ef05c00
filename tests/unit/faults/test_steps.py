# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When a step-based campaign stops, and which runs count as successful or refused."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import pytest

from lab.errors import LabError
from tests.e2e.support import Run
from tests.faults.support import numbered_steps
from tests.faults.support.steps import outcome, problem_of, refused


def run(status: int = 0, text: str = "", changed: int = 0, ok: bool = True) -> Run:
    budget: dict[str, Any] = {"hosts": {"cp1": {"changed": changed, "remote_calls": 1}}}
    return Run(status, text, budget, {"ok": ok, "counts": {"fail": int(not ok)}})


def test_the_first_step_that_fails_is_the_last() -> None:
    def broken() -> str:
        raise LabError("w1 does not answer")

    steps = numbered_steps.run(Mock(), {1: [("one", lambda: ""), ("two", broken), ("three", lambda: "")]}, ())
    assert [(step.name, step.problem) for step in steps] == [("one", ""), ("two", "w1 does not answer")]


def test_a_recoverable_failure_is_recorded_and_the_next_step_runs() -> None:
    groups = {
        1: [("slow", lambda: outcome(["", "too slow"], "gap 2 s", is_recoverable=True))],
        11: [("skipped", lambda: "wrong"), ("fast", lambda: outcome([""], "gap 0 s", is_recoverable=True))],
    }
    steps = numbered_steps.run(Mock(), groups, (1, 12))
    assert [(step.number, step.problem, step.note) for step in steps] == [
        (1, "too slow", "gap 2 s"),
        (12, "", "gap 0 s"),
    ]


def test_a_span_is_written_as_it_is_read() -> None:
    assert numbered_steps.as_span(numbered_steps.span("9,1-3,4,7")) == "1-4,7,9"


@pytest.mark.parametrize(
    ("seen", "unchanged", "words"),
    [
        (run(), False, ""),
        (run(2, "fatal: [cp1]: it is full"), False, "fatal: [cp1]: it is full"),
        (run(ok=False), False, "verify: {'fail': 1}"),
        (run(changed=1), False, ""),
        (run(changed=1), True, "changed: {'cp1': 1}"),
    ],
)
def test_what_is_wrong_with_a_run(seen: Run, unchanged: bool, words: str) -> None:
    assert problem_of(seen, unchanged=unchanged) == words


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (run(2, "w2 is a node:\n  run remove_node"), ""),
        (run(0, "w2 is a node: run remove_node"), "not refused: status 0, changed {}"),
        (run(2, "w2 is a node: run remove_node", changed=1), "not refused: status 2, changed {'cp1': 1}"),
        (run(2, "w2: no"), "not said: node: run remove_node"),
    ],
)
def test_a_refusal_changes_nothing_and_says_why(seen: Run, words: str) -> None:
    assert refused(seen, "w2", "node: run remove_node") == words
