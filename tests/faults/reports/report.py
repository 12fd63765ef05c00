# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records every step of every campaign in results/details.md, and writes the summary in RESULTS.md."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from pathlib import Path

from bench.document import compose
from bench.recorded import FAULTS
from bench.store import load
from bench.tables import Run, source_line, table
from lab.releases import RELINKED
from tests.faults.catalog import CAMPAIGNS
from tests.faults.reports import attempts, history, summary
from tests.faults.reports.provenance import Repository
from tests.faults.support.campaign import Campaign
from tests.faults.support.numbered_steps import as_span
from tests.lanes import KUBE_VERSION_BEFORE

SUMMARY = Path(__file__).resolve().parent.parent / "RESULTS.md"
TARGET = FAULTS
# The raw results are committed, so that any clone can add a part or resume the release set.
RESULTS = TARGET.parent
HEAD = (
    "# Recorded campaign data",
    "",
    "`make faults` writes this file. It is the source of the measurements and the version table, and "
    "[RESULTS.md](../RESULTS.md) summarizes it. Do not edit it. The times of the steps are not a benchmark.",
)
COLUMNS = ("step", "what", "Kubernetes", "s", "measured", "result")


def cell(text: str) -> str:
    """Text on one line, which is not read as markup."""
    return " ".join(text.split()).replace("|", "/").replace("<", "&lt;")


def cells(row: Run) -> list[object]:
    verdict = f"**{cell(row['problem'])[:400]}**" if row["problem"] else "passed"
    seconds = f"{row['seconds']:.0f}"
    return [row["number"], cell(row["name"]), row["kubernetes"] or None, seconds, cell(row["note"]), verdict]


def section(name: str, campaign: Campaign, data: Run) -> list[str]:
    """A campaign's section of results/details.md, with a table for each part."""
    origins = source_line(data)
    if campaign.is_relinked:
        origins = [line.replace(f"from {KUBE_VERSION_BEFORE})", f"from {RELINKED})") for line in origins]
    lines = [f"## {name}", "", *origins]
    rows = {row["number"]: row for row in data["runs"]}
    for part in campaign.parts:
        recorded = [cells(rows[number]) for number in sorted(rows) if campaign.part_of(number) is part]
        lines += [part.setup, "", *table(COLUMNS, recorded)] if recorded else []
    missing = set(campaign.steps) - set(rows)
    return [*lines, f"Not run yet: steps {as_span(missing)}."] if missing else lines


def render(found: Mapping[str, Run]) -> str:
    sections = {name: partial(section, name, campaign) for name, campaign in CAMPAIGNS.items()}
    return compose(HEAD, sections, found, "", "Not run yet")


def stored() -> dict[str, Run]:
    return {name: data for name in CAMPAIGNS if (data := load(name, RESULTS))}


def render_summary(found: Mapping[str, Run], known: history.History) -> str:
    return summary.render(found, known, {name: attempts.load(RESULTS, name) for name in CAMPAIGNS})


def write() -> None:
    """Update the recorded data and its summary."""
    found = stored()
    TARGET.write_text(render(found), encoding="utf-8")
    SUMMARY.write_text(render_summary(found, history.update(RESULTS, found, Repository())), encoding="utf-8")
