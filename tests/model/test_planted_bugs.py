"""The model can fail. `python3 -m tests.faults model` plants all of the bugs."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.model.planted_bugs import BUG_IN_TASKS, BUGS, FOUND_AT_ONCE, ROOT, SHORT_RUN, Bug, run_checks


@pytest.mark.parametrize("bug", [*BUGS, BUG_IN_TASKS], ids=lambda bug: bug.name)
def test_the_place_of_a_bug_exists(bug: Bug) -> None:
    assert bug.edit.applied(ROOT) != (ROOT / bug.edit.path).read_text()


@pytest.mark.slow
@pytest.mark.parametrize("bug", FOUND_AT_ONCE, ids=lambda bug: bug.name)
def test_the_short_run_finds_a_bug(bug: Bug, tmp_path: Path) -> None:
    verdict = run_checks(tmp_path / "copy", [bug.edit], SHORT_RUN)
    assert verdict.invariant, verdict
