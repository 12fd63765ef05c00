"""The table of versions says of a version only what has ended well with it."""

from __future__ import annotations

import pytest

from docs.generate import REQUIREMENTS
from docs.reference import support
from docs.reference.results import Section

ROWS = [{"step": "upgrade", "result": "well"}, {"step": "restore", "result": "**members differ**"}]
RESULTS = {"life": Section("page", "title", "", "", "", ROWS, "Kubernetes 1.37.1 (upgrades: from 1.36.2).")}


def test_the_table_is_fresh() -> None:
    text = REQUIREMENTS.read_text()
    assert support.PART.search(text)
    assert text == support.update(text), "docs/requirements.md is stale: run `make docs`"


def test_what_has_failed_is_not_claimed() -> None:
    claims = [
        {"text": "upgraded from {before}", "from": "life", "row": "upgrade"},
        {"text": "restored", "from": "life", "row": "restore"},
        {"text": "everything", "from": "life"},
    ]
    said = {row[-1] for row in support.rows(support.proven(claims, RESULTS))}
    assert said == {"1.37.1: upgraded from 1.36.2", "1.36.2: installed", "never"}


def test_a_claim_without_a_result_is_an_error() -> None:
    with pytest.raises(LookupError, match="renew"):
        list(support.proven([{"text": "renewed", "from": "life", "row": "renew"}], RESULTS))
