# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The typical-user cases: each one can fail, and the table shows the message that the user sees."""

from __future__ import annotations

import pytest

from lab.delivered import BURDENS
from tests.e2e.support import Run
from tests.faults.install import ordinary
from tests.faults.install.ordinary_cases import CASES, REFUSED, UNCHANGED, VERIFIED, OrdinaryCase

TEXT = 'fatal: [cp1]: FAILED! => {"msg": "Preflight found 1 reason(s)\\ncp1: it says \\"no\\". Next: Do it\\nend"}'


def run(status: int, text: str = "", changed: int = 0, ok: bool = True) -> Run:
    return Run(status, text, {"hosts": {"cp1": {"changed": changed}}}, {"ok": ok})


@pytest.mark.parametrize(
    ("outcome", "says", "ended", "problem"),
    [
        (REFUSED, 'it says "no"', run(2, TEXT), ""),
        (REFUSED, "another", run(2, TEXT), "not said: another"),
        (REFUSED, 'it says "no"', run(2, TEXT, changed=1), "not refused"),
        (REFUSED, 'it says "no"', run(0, TEXT), "not refused"),
        (VERIFIED, "", run(0, changed=3), ""),
        (VERIFIED, "", run(2, "fatal: [cp1]"), "fatal: [cp1]"),
        (VERIFIED, "", run(0, ok=False), "verify"),
        (VERIFIED, "a warning", run(0), "not said: a warning"),
        (UNCHANGED, "", run(0, changed=1), "changed"),
    ],
)
def test_a_case_has_a_problem_unless_it_ends_as_it_has_to(outcome: str, says: str, ended: Run, problem: str) -> None:
    found = ordinary.problem_with(OrdinaryCase("a case", outcome, (says,) if says else ()), ended)
    assert problem in found if problem else not found


def test_the_note_is_the_line_that_the_user_reads() -> None:
    message = ordinary.message_of(TEXT, "it says")
    assert message == 'cp1: it says "no". Next: Do it'


def test_every_case_can_be_run() -> None:
    assert len({case.name for case in CASES}) == len(CASES)
    for case in CASES:
        assert case.outcome in (REFUSED, VERIFIED, UNCHANGED)
        assert case.says or case.outcome != REFUSED, "a refusal has to say something"
        assert set(case.burdens) <= set(BURDENS)
