# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats the results of `verify` as a table or as JSON."""

from __future__ import annotations

import json
import textwrap
from collections.abc import Mapping, Sequence
from itertools import zip_longest
from typing import Any

from ...module_utils.common.next_steps import read_step
from ...module_utils.common.report_rows import names
from ...module_utils.common.text_tables import aligned, wrap

Row = Mapping[str, Any]

STATUSES = ("ok", "warn", "fail")
MARKS = {"ok": "ok", "warn": "WARN", "fail": "FAIL"}
SUBJECT_WIDTH = 32
FOUND_WIDTH = 84


def counts(rows: Sequence[Row]) -> dict[str, int]:
    return {status: sum(row["status"] == status for row in rows) for status in STATUSES}


def table(rows: Sequence[Row], notes: Sequence[str], last: str = "") -> str:
    """Return an aligned table, with failures last so that they stay on screen. `last` replaces the verdict line."""
    ordered = sorted(rows, key=lambda row: STATUSES.index(row["status"]))
    cells = [("STATUS", "CHECK", "SUBJECT", "FOUND")]
    blocked: dict[tuple[str, str], list[str]] = {}
    for row in ordered:
        if "blocked_by" in row:
            blocked.setdefault((row["check"], row["blocked_by"]), []).append(row["subject"])
        else:
            cells += _lines(row, MARKS[row["status"]])
    # Symptoms are merged and have no details, so that they do not push their cause off the screen.
    for (check, cause), subjects in blocked.items():
        cells += _lines(
            {"check": check, "subject": names(subjects), "found": f"by {cause}", "next_step": ""}, "BLOCKED"
        )
    return "\n".join([*aligned(cells), *(f"note: {note}" for note in notes), last or verdict(rows)])


def verdict(rows: Sequence[Row]) -> str:
    number = counts(rows)
    warnings = f"{number['warn']} {'warning' if number['warn'] == 1 else 'warnings'}"
    return (
        f"verify: {'failed' if number['fail'] else 'passed'} ({number['ok']} ok, {warnings}, {number['fail']} failed)"
    )


def failing(rows: Sequence[Row]) -> str:
    """Names of the checks that failed. Their details are in the table."""
    return ", ".join(dict.fromkeys(row["check"] for row in rows if row["status"] == "fail"))


def document(rows: Sequence[Row], notes: Sequence[str], seconds: Mapping[str, float]) -> dict[str, Any]:
    number = counts(rows)
    body = {"ok": number["fail"] == 0, "counts": number, "rows": list(rows)}
    return {"verify": {**body, "notes": list(notes), "seconds": dict(seconds)}}


def one_line(value: Mapping[str, Any]) -> str:
    """Return one line of JSON. It starts with {"verify": so that scripts can find it in Ansible's output."""
    return json.dumps(value, separators=(",", ":"))


def _lines(row: Row, mark: str) -> list[tuple[str, str, str, str]]:
    found = textwrap.wrap(row["found"], FOUND_WIDTH, break_on_hyphens=False) or [""]
    for line in row.get("evidence") or ():
        found += textwrap.wrap(line, FOUND_WIDTH, initial_indent="| ", subsequent_indent="|   ")
    for key, label in (("differences", "differs: "), ("changes", "changed ")):
        for line in row.get(key) or ():
            found += wrap(line, FOUND_WIDTH, initial_indent=label, subsequent_indent="   ")
    if row["next_step"]:
        found += wrap(read_step(row), FOUND_WIDTH, initial_indent="-> ", subsequent_indent="   ")
    subject = textwrap.wrap(row["subject"], SUBJECT_WIDTH) or [""]
    paired = list(zip_longest(subject, found, fillvalue=""))
    heads = [(mark, row["check"])] + [("", "")] * (len(paired) - 1)
    return [(*head, *pair) for head, pair in zip(heads, paired)]
