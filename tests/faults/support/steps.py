# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A step is a function that returns its problem, or "" if it has passed. It can also report what it measured."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import Self

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from lab.errors import LabError
from tests.e2e.support import Run

StepAction = Callable[[], str]


class Passed(str):
    """The empty problem of a step that passed, with what the step measured."""

    note: str

    def __new__(cls, note: str) -> Self:
        passed = super().__new__(cls)
        passed.note = note
        return passed


class Failed(str):
    """The problem of a step that failed, with what the step measured."""

    note: str

    def __new__(cls, problem: str, note: str) -> Self:
        failed = super().__new__(cls, problem)
        failed.note = note
        return failed


class Recoverable(Failed):
    """The problem of a step that failed but left the cluster usable, so that the next steps still run."""


def require(condition: object, problem: str) -> None:
    """End the step with this problem, unless the condition holds."""
    if not condition:
        raise LabError(problem)


def eventually(find_problem: StepAction, seconds: float = 180) -> None:
    """Wait until there is no problem, or end the step with the last one. A failed lab command counts as one."""
    problem = ""
    for _attempt in polling.attempts(seconds, 2.0):
        try:
            problem = find_problem()
        except LabError as exc:
            problem = str(exc)
        if not problem:
            return
    raise LabError(f"after {seconds:g} s, {problem}")


def outcome(problems: Iterable[str], note: str = "", *, is_recoverable: bool = False) -> str:
    """The result of a step with several checks. Empty problems are ignored."""
    problem = "; ".join(filter(None, problems))
    if not problem:
        return Passed(note)
    return Recoverable(problem, note) if is_recoverable else Failed(problem, note)


def problem_of(run: Run, *, unchanged: bool = False) -> str:
    """Check a run that ends with verify. Returns the problem, or ""."""
    if run.status:
        return run.problem()
    if not run.verify.get("ok"):
        return f"verify: {run.verify.get('counts')}"
    tasks = f" in {run.changed_tasks()}" if run.changed_tasks() else ""
    return f"changed: {run.changed()}{tasks}" if unchanged and run.changed() else ""


def refused(run: Run, *words: str) -> str:
    """Check that a run failed with these words and changed nothing. Returns the problem, or ""."""
    told = re.sub(r"\s+", " ", run.text)
    missing = [word for word in words if word not in told]
    if not run.status or run.changed():
        return f"not refused: status {run.status}, changed {run.changed()}"
    return f"not said: {'; '.join(missing)}" if missing else ""
