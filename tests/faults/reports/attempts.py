# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records how the latest run of each campaign ended, and how long it took. Its rows show neither."""

from __future__ import annotations

import json
from collections.abc import Collection
from dataclasses import asdict, dataclass, replace
from pathlib import Path

from bench.store import save

PASSED, FAILED = "passed", "failed"
# The run crashed or hung. An unfinished one was interrupted, or is still running.
ABORTED, UNFINISHED = "aborted", "unfinished"


@dataclass(frozen=True)
class Attempt:
    """One run of a campaign.

    points: the selected rows; empty means all.
    passed_seconds: the duration of the latest run that passed, because a failed one may stop early.
    """

    points: tuple[int, ...]
    commit: str
    seed: int
    outcome: str = UNFINISHED
    error: str = ""
    seconds: int = 0
    passed_seconds: int = 0

    def covers(self, points: Collection[int]) -> bool:
        return not self.points or (bool(points) and set(points) <= set(self.points))


def path(directory: Path, name: str) -> Path:
    return directory / "attempts" / f"{name}.json"


def load(directory: Path, name: str) -> list[Attempt]:
    """The attempts that no later one has superseded, oldest first."""
    file = path(directory, name)
    entries = json.loads(file.read_text(encoding="utf-8")) if file.exists() else []
    return [Attempt(**{**entry, "points": tuple(entry["points"])}) for entry in entries]


def record(directory: Path, name: str, attempt: Attempt) -> None:
    """Store an attempt in place of those that it covers."""
    earlier = load(directory, name)
    known = next((other.passed_seconds for other in earlier if other.points == attempt.points), 0)
    attempt = replace(attempt, passed_seconds=attempt.seconds if attempt.outcome == PASSED else known)
    kept = [other for other in earlier if not attempt.covers(other.points)]
    save(path(directory, name), [asdict(one) for one in (*kept, attempt)])
