# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds RESULTS.md, which has one row for each campaign."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

from bench.tables import Run, table
from tests.faults.catalog import CAMPAIGNS
from tests.faults.reports.attempts import ABORTED, FAILED, PASSED, Attempt
from tests.faults.reports.history import History, commit_of
from tests.faults.support.campaign import Campaign
from tests.faults.support.numbered_steps import as_span, span

INTRO = """\
# Fault campaign results

Each [campaign](README.md) is a long test in the lab. It proves its claim only if its row says "Passed": every step
has passed, and [no code that it exercises](README.md#when-a-job-is-due) has changed since. The rows are compared with
the product at `{compared_with}`. `results/details.md` has each step, with its date, hardware and versions. See also
the [measurements](../../docs/measurements.md) and the [test coverage](../../docs/test-status.md).
"""
COLUMNS = ("Campaign", "Claim", "Commit", "Minutes", "Result")


def has_failed_job(campaign: Campaign, attempts: Sequence[Attempt]) -> bool:
    """A crash leaves no row, and another job can overwrite the row of a step that both have."""
    for points in (span(selected) for part in campaign.parts for selected in part.jobs):
        has_failed = False
        for attempt in attempts:
            if attempt.covers(points):
                has_failed = attempt.outcome == ABORTED or (
                    attempt.outcome == FAILED and list(attempt.points) == points
                )
            elif attempt.outcome == PASSED and set(attempt.points) <= set(points):
                # The job was resumed on its lab, so the rows show its state.
                has_failed = False
        if has_failed:
            return True
    return False


def result(campaign: Campaign, rows: Sequence[Run], current: Collection[int], attempts: Sequence[Attempt]) -> str:
    """A failure stays on the page until its step has passed."""
    if failed := {row["number"] for row in rows if row["problem"]}:
        return f"**Failed** in {'step' if len(failed) == 1 else 'steps'} {as_span(failed)}"
    if has_failed_job(campaign, attempts):
        return "**Failed** in the last run of a job"
    if not rows:
        return "Not run yet"
    passed = set(campaign.steps) & set(current)
    if not passed:
        return "Not run on this code"
    total = len(campaign.steps)
    return "Passed" if len(passed) == total else f"{len(passed)} of {total} steps passed on this code"


def commits(data: Run) -> str | None:
    """The commit of the latest run, and whether some steps are from others."""
    if "commit" not in data:
        return None
    has_others = any(commit_of(data, row["number"]) != data["commit"] for row in data["runs"])
    return f"`{data['commit']}`" + (" and earlier" if has_others else "")


def render(found: Mapping[str, Run], history: History, attempts: Mapping[str, Sequence[Attempt]]) -> str:
    """The page for these recorded results."""
    lines = []
    for name, campaign in CAMPAIGNS.items():
        data = found.get(name, {"runs": []})
        current = span(history.current[name]) if name in history.current else []
        verdict = result(campaign, data["runs"], current, attempts.get(name, ()))
        if campaign.left_out:
            verdict += f". Not in the release set: {campaign.left_out}"
        commit = commits(data)
        minutes = max(1, round(sum(row["seconds"] for row in data["runs"]) / 60)) if commit else None
        lines.append([f"`{name}`", campaign.proves, commit, minutes, verdict])
    return "\n".join([INTRO.format(compared_with=history.compared_with), *table(COLUMNS, lines)])
