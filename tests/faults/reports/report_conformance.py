# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The section of results/details.md about the Kubernetes conformance suite."""

from __future__ import annotations

from collections.abc import Sequence

from bench.tables import source_line, table
from tests.faults.install.conformance import CLUSTERS
from tests.faults.install.conformance_specs import ALONE, ENDINGS, FAILED, NOT_RUN, OMITTED, PASSED
from tests.faults.reports.report_rows import Run, numbered, verdict


def conformance(data: Run) -> list[str]:
    """How many tests passed on each cluster, and each test that did not pass outright."""
    runs = numbered(data)
    ran = {run["number"] for run in runs}
    missing = [cluster.name for number, cluster in enumerate(CLUSTERS, 1) if number not in ran]
    rows = [
        [
            run["number"],
            run["cluster"],
            f"{run['seconds'] / 60:.0f}",
            run["passed"],
            *(sum(one["ending"] == ending for one in run["others"]) for ending in (ALONE, OMITTED, FAILED)),
            verdict(run["problem"], "passed"),
        ]
        for run in runs
    ]
    return [
        "## Kubernetes' own conformance suite",
        "",
        *source_line(data),
        "1 or 2 load balancers, 3 control planes, 2 workers, 3 machines for an external etcd. The suite is built from "
        "the source of the Kubernetes that runs. All of its tests for conformance are run, several at a time. Those "
        "that fail run again one by one, because two processors carry the tests and all machines: `passed alone`.",
        "",
        *table(["", "cluster", "min", PASSED, ALONE, OMITTED, FAILED, "result"], rows),
        *([f"Not run yet: {'; '.join(missing)}.", ""] if missing else []),
        *_others(runs),
    ]


def _others(runs: Sequence[Run]) -> list[str]:
    """The tests that did not pass outright. Identical outcomes on several clusters share one row."""
    alike: dict[tuple[int, str, str], list[str]] = {}
    for run in runs:
        # Tests that did not run are not worth listing by name.
        seen = (
            (ENDINGS.index(one["ending"]), "all others" if one["message"] == NOT_RUN else one["name"], one["message"])
            for one in run["others"]
        )
        for key in dict.fromkeys(seen):
            alike.setdefault(key, []).append(str(run["number"]))
    rows = [
        [_text(name), ", ".join(numbers), ENDINGS[ending], _text(message)]
        for (ending, name, message), numbers in sorted(alike.items(), reverse=True)
    ]
    return table(["test", "cluster", "ended", "because"], rows) if rows else []


def _text(text: str) -> str:
    """Escape text so that it is not read as markup in a table cell."""
    return text.replace("|", "\\|").replace("<", "&lt;")
