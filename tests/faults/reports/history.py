# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What RESULTS.md needs from Git. It is stored, so that the page stays valid until the results are next written."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field
from pathlib import Path

from bench.recorded import Section
from bench.store import save
from tests.faults.reports.provenance import PRODUCT, Repository

FILE = "history.json"
# A result counts until more lines of the product have changed, so that a small fix does not void a day of campaigns.
REWRITTEN_LINES = 500


@dataclass(frozen=True)
class History:
    """How the recorded runs relate to the product at one commit.

    changed_lines: by commit of a run. None if its code is unknown.
    published_in: for runs that recorded no commit, the commit that added their result.
    """

    compared_with: str = ""
    changed_lines: Mapping[str, int | None] = field(default_factory=dict)
    published_in: Mapping[str, str] = field(default_factory=dict)


def is_current(changed_lines: int | None) -> bool:
    """Whether a result still counts after so many changes."""
    return changed_lines is not None and changed_lines <= REWRITTEN_LINES


def load(directory: Path) -> History:
    path = directory / FILE
    return History(**json.loads(path.read_text(encoding="utf-8"))) if path.exists() else History()


def update(directory: Path, sections: Mapping[str, Section], repository: Repository) -> History:
    """Compare the recorded runs with HEAD, and store the outcome."""
    known = load(directory).published_in
    commits = sorted({commit for section in sections.values() for commit in section.commits if commit})
    older = [section.run for section in sections.values() if not any(section.commits)]
    history = History(
        repository.last_commit(PRODUCT),
        {commit: repository.changed_lines(commit) for commit in commits},
        {run: known.get(run) or repository.first_commit_with(run) for run in older},
    )
    save(directory / FILE, asdict(history))
    return history
