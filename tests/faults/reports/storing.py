# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores a campaign's rows. A campaign may run in parts: in parallel, on different days or on different machines."""

from __future__ import annotations

import json
from collections.abc import Collection, Sequence
from typing import Any

from bench.store import Results, load
from bench.tables import source_line
from lab.cache import lock
from tests.faults.reports import report


def store(results: Results, rows: Sequence[dict[str, Any]], points: Collection[int]) -> None:
    """Write all rows of this run so far. If `points` is given, the stored rows of other points are kept."""
    with lock(report.RESULTS / "lock", "results"):
        results.data.update(_others(results, rows, points) if points else {"runs": []})
        results.data["runs"] += rows[:-1]
        results.add(rows[-1])
        report.write()


def _others(results: Results, rows: Sequence[dict[str, Any]], points: Collection[int]) -> dict[str, Any]:
    """The stored rows that this run does not replace, and for each one when and where it was measured."""
    name = results.data["name"]
    stored = load(name, results.path.parent)
    if not stored or stored.get("kubernetes") != results.data["kubernetes"]:
        # The other rows may exist only in results/details.md, in which case that section is kept.
        return {"runs": [], "partial": name not in report.LONG and report.is_written(name)}
    own = {*points, *(row["number"] for row in rows if row.get("number"))}
    written = json.loads(json.dumps(rows))
    others = [row for row in stored["runs"] if row.get("number") not in own and row not in written]
    numbers = sorted({row["number"] for row in others if row.get("number")})
    origins = {key: stored.get("origins", {}).get(key, source_line(stored)[0]) for key in map(str, numbers)}
    return {"runs": others, "partial": stored.get("partial", False), "origins": origins}
