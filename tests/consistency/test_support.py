"""The version table claims only what has passed on each version."""

from __future__ import annotations

import pytest

from bench.recorded import Section
from docs.reference import figures, support
from tests.consistency.repo import ROOT, load
from tests.faults.catalog import CAMPAIGNS

ROWS = [
    {"step": "1", "Kubernetes": "1.37.1", "result": "passed"},
    {"step": "2", "Kubernetes": "1.37.1", "result": "**members differ**"},
]
RESULTS = {"life": Section("life", "", "", ROWS, "Kubernetes 1.37.1 (upgrades: from 1.36.2).")}


def test_what_has_failed_or_not_run_is_not_claimed() -> None:
    claims = [
        {"text": "upgraded from {before}", "from": "life", "step": 1},
        {"text": "restored", "from": "life", "step": 2},
        {"text": "not run yet", "from": "life", "step": 10},
        {"text": "no results yet", "from": "other", "step": 1},
    ]
    said = {row[-1] for row in support.rows(support.proven(claims, RESULTS))}
    assert said == {"1.37.1: upgraded from 1.36.2", "1.36.2: installed", "No recorded run"}


def test_a_figure_from_a_failed_row_is_labeled() -> None:
    section = Section("life", "", "", [{**row, "s": "12.4"} for row in ROWS], "")
    assert figures.value({"take": ["s"], "row": "1"}, section) == "12 s"
    assert figures.value({"take": ["s"], "row": "2"}, section) == "**Failed**: 12 s"


def test_a_missed_target_is_printed_next_to_the_figure_and_is_no_failure() -> None:
    rows = [
        {"case": "rerun", "s": "11.3", "goal": "≤ 8 s (a remark)", "met": "**no**"},
        {"case": "slow", "s": "2.875", "result": "**the API's longest gap is 2.875 s**"},
        {"case": "lossy", "s": "2.9", "result": "**the API's longest gap is 2.875 s; 3 writes were lost**"},
    ]
    section = Section("life", "", "", rows, "")
    rerun, slow, lossy = ({"take": ["s"], "row": row["case"]} for row in rows)
    assert (figures.value(rerun, section), figures.target(rerun, section)) == ("11 s", "8 s")
    assert (figures.value(slow, section), figures.target({**slow, "target": "1 s"}, section)) == ("2.9 s", "1 s")
    assert figures.value(lossy, section).startswith("**Failed**")
    with pytest.raises(LookupError, match="add its target"):
        figures.target(slow, section)


def test_a_gap_is_published_with_its_invalid_runs() -> None:
    rows = [
        {"figure": "leader", "measured": "1.734 s", "valid runs": "3", "invalid runs": "1"},
        {"figure": "grow", "measured": "not measured", "valid runs": "0", "invalid runs": "3"},
    ]
    section = Section("faults", "", "", rows, "")
    shown = [
        (figures.value({"row": name}, section), figures.runs({"row": name}, section)) for name in ("leader", "grow")
    ]
    assert shown == [("1.7 s", "3, 1"), ("No valid run", "0, 3")]


def test_every_claim_names_a_step_that_exists() -> None:
    claims = load(ROOT / "docs" / "reference" / "support.yml")
    assert not [claim for claim in claims if claim["step"] not in CAMPAIGNS[claim["from"]].steps]
