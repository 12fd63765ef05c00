# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select the tests that a change affects, and a rotating share of the others."""

from __future__ import annotations

import hashlib
import os
import re
import subprocess
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from tests.dependencies import ROOT, distances
from tests.lanes import Candidate, Part

# A clone of the main branch does not show which commits are new, so it counts those of the last few hours.
RECENT_HOURS = 4


class UnknownBaseError(Exception):
    """CI_BASE does not name a commit."""


@dataclass(frozen=True)
class Change:
    """The files that differ from the commit `base`. Without a Git history, both are empty."""

    base: str
    files: frozenset[Path]


def git(root: Path, *arguments: str) -> str:
    """Return the command's output, which is empty if it fails."""
    done = subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True, check=False)
    return done.stdout.strip() if done.returncode == 0 else ""


def base_commit(root: Path) -> str:
    """Return CI_BASE, or else where this work left origin/main, or else the commit before the recent ones."""
    if named := os.environ.get("CI_BASE"):
        if commit := git(root, "rev-parse", "--verify", f"{named}^{{commit}}"):
            return commit
        raise UnknownBaseError(f"CI_BASE={named} is not a commit of this clone. Fetch it, or unset CI_BASE.")
    head = git(root, "rev-parse", "HEAD")
    fork = git(root, "merge-base", "HEAD", "origin/main")
    if not head or fork not in ("", head):
        return fork
    since = int(git(root, "log", "-1", "--format=%ct")) - RECENT_HOURS * 3600
    oldest = git(root, "rev-list", "--max-parents=0", "HEAD").split()[0]
    return git(root, "rev-list", "-1", "--first-parent", f"--before=@{since}", "HEAD") or oldest


def current_change(root: Path = ROOT) -> Change:
    """Return the committed, uncommitted and untracked changes."""
    base = base_commit(root)
    if not base:
        return Change("", frozenset())
    names = git(root, "diff", "--name-only", "--no-renames", "-z", base).split("\0")
    names += git(root, "ls-files", "--others", "--exclude-standard", "-z").split("\0")
    return Change(base, frozenset(root / name for name in names if name))


def is_about(candidate: Candidate, path: Path) -> bool:
    """Return whether a test is named after the file or one of its directories."""
    name = str(path.relative_to(ROOT))
    return any(re.search(rf"(?<![a-z]){re.escape(topic)}(?![a-z])", name) for topic in candidate.topics)


def affected(candidates: Sequence[Candidate], files: Collection[Path]) -> list[Part]:
    """Return the parts that load a changed file: first each file's closest test, then each one's second, and so on.

    A test is closer if it has the file's name, and if the chain of references is shorter.
    """
    loaded = [distances(candidate.files, with_modules=candidate.runs_modules) for candidate in candidates]
    # The places of each candidate in the files' rankings. A file that few tests load wins a tie.
    places: dict[int, list[tuple[int, int, Path]]] = {}
    for path in files:
        users = [number for number, found in enumerate(loaded) if path in found]
        ranking = sorted((not is_about(candidates[number], path), loaded[number][path], number) for number in users)
        for place, (_is_unrelated, _distance, number) in enumerate(ranking):
            places.setdefault(number, []).append((place, len(users), path))
    best = sorted((min(found), number) for number, found in places.items())
    return [
        replace(candidates[number].part, reason=f"affected by {path.relative_to(ROOT)}")
        for (_place, _users, path), number in best
    ]


def rotation(parts: Sequence[Part], seed: str) -> list[Part]:
    """Shuffle the parts. The order differs between changes, but not between two runs of the same change."""
    shuffled = sorted(parts, key=lambda part: hashlib.sha256(f"{seed} {part.id}".encode()).digest())
    return [replace(part, reason="in rotation") for part in shuffled]


def by_priority(candidates: Sequence[Candidate], change: Change) -> tuple[list[Part], list[Part]]:
    """Return the affected parts and the others, each in the order in which they should run."""
    first = affected(candidates, change.files)
    chosen = {part.id for part in first}
    return first, rotation([candidate.part for candidate in candidates if candidate.part.id not in chosen], change.base)
