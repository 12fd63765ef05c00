# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What RESULTS.md needs from Git. It is stored, so that the page stays valid until the results are next written."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field
from functools import cache
from pathlib import Path

from bench.store import save
from bench.tables import Run
from tests.faults.catalog import CAMPAIGNS
from tests.faults.release.exercised import exercised_among
from tests.faults.reports.provenance import PRODUCT, Repository
from tests.faults.support.numbered_steps import as_span

FILE = "history.json"
COMMIT = re.compile(r" Commit (\S+)\.$")


@dataclass(frozen=True)
class History:
    """current: for each campaign, the steps whose code has not changed since they ran, written as for --points."""

    compared_with: str = ""
    current: Mapping[str, str] = field(default_factory=dict)


def commit_of(data: Run, number: int) -> str:
    """The commit on which a step ran, or "" if that was not recorded."""
    origin = data.get("origins", {}).get(str(number))
    if origin is None:
        return str(data.get("commit", ""))
    found = COMMIT.search(origin)
    return found[1] if found else ""


def load(directory: Path) -> History:
    return History(**json.loads((directory / FILE).read_text(encoding="utf-8")))


def update(directory: Path, results: Mapping[str, Run], repository: Repository) -> History:
    """Compare the recorded steps with HEAD, and store the outcome."""
    changed_files = cache(repository.changed_files)

    def is_current(name: str, number: int) -> bool:
        changed = changed_files(commit_of(results[name], number))
        return changed is not None and not exercised_among(CAMPAIGNS[name].part_of(number), changed)

    current = {}
    for name, data in results.items():
        if steps := {row["number"] for row in data["runs"] if is_current(name, row["number"])}:
            current[name] = as_span(steps)
    history = History(repository.last_commit(PRODUCT), current)
    save(directory / FILE, asdict(history))
    return history
