# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores a campaign's rows. A campaign may run in parts: in parallel, on different days or on different machines."""

from __future__ import annotations

import re
import time
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from bench.store import RESULTS_DIR, Results, load
from bench.tables import source_line
from lab.cache import lock
from lab.errors import LabError
from tests.faults.reports import attempts, report
from tests.faults.reports.attempts import Attempt
from tests.faults.reports.provenance import Repository

LOCK = RESULTS_DIR / "faults.lock"
HOME_DIRECTORY = re.compile(r"(?<![\w.])/(?:root|home/[\w-]+)(?=/)")


def record(
    name: str, found: Iterable[dict[str, Any]], points: Sequence[int], seed: int, repository: Repository
) -> bool:
    """Store each row as it arrives, and then how the campaign ended. Returns whether all rows passed."""
    attempt = Attempt(tuple(points), repository.commit(), seed)
    results = Results(name, f"python3 -m tests.faults {name}", report.RESULTS)
    results.data["commit"] = attempt.commit
    rows = ({**row, "problem": _portable(row["problem"], repository)} for row in _while_unchanged(found, repository))
    began = time.monotonic()
    _store_attempt(name, attempt)
    try:
        has_passed = _store_each(results, rows, points)
        attempt = replace(attempt, outcome=attempts.PASSED if has_passed else attempts.FAILED)
    except Exception as error:
        text = " ".join(_portable(f"{type(error).__name__}: {error}", repository).split())
        attempt = replace(attempt, outcome=attempts.ABORTED, error=text[:300])
        raise
    finally:
        _store_attempt(name, replace(attempt, seconds=round(time.monotonic() - began)))
    return attempt.outcome == attempts.PASSED


def _portable(text: str, repository: Repository) -> str:
    """The results are committed, so they must not contain paths of the machine that ran them."""
    return HOME_DIRECTORY.sub("~", text.replace(str(repository.path), "."))


def _while_unchanged(found: Iterable[dict[str, Any]], repository: Repository) -> Iterator[dict[str, Any]]:
    product = repository.fingerprint()
    for row in found:
        if repository.fingerprint() != product:
            raise LabError(
                "The product's files changed during the campaign, so its last result is not recorded.",
                "Run it again in a checkout that you do not edit",
            )
        yield row


def _store_each(results: Results, found: Iterable[dict[str, Any]], points: Collection[int]) -> bool:
    rows = []
    for row in found:
        rows.append(row)
        store(results, rows, points)
    if not rows:
        raise LabError("The campaign ran no case.", "Select rows that it has")
    return not any(row["problem"] for row in rows)


def _store_attempt(name: str, attempt: Attempt) -> None:
    with lock(LOCK, "results"):
        attempts.record(report.RESULTS, name, attempt)
        report.write()


def store(results: Results, rows: Sequence[dict[str, Any]], points: Collection[int]) -> None:
    """Write all rows of this run so far. If `points` is given, the stored rows of other points are kept."""
    with lock(LOCK, "results"):
        results.data.update(_others(results, rows, points) if points else {"runs": []})
        results.data["runs"] += rows[:-1]
        results.add(rows[-1])
        report.write()


def _others(results: Results, rows: Sequence[dict[str, Any]], points: Collection[int]) -> dict[str, Any]:
    """The stored rows that this run does not replace, and for each one when and where it was measured."""
    stored = load(results.data["name"], results.path.parent)
    if not stored or stored.get("kubernetes") != results.data["kubernetes"]:
        return {"runs": []}
    own = {*points, *(row["number"] for row in rows)}
    others = [row for row in stored["runs"] if row["number"] not in own]
    numbers = map(str, sorted(row["number"] for row in others))
    origins = {key: stored.get("origins", {}).get(key, source_line(stored)[0]) for key in numbers}
    return {"runs": others, "origins": origins}
