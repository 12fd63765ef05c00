# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which code a campaign ran on, and which files have changed since."""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from lab.errors import LabError
from lab.settings import CHECKOUT
from lab.shell import output

# Git pathspecs. Results and documentation are in neither, so committing them outdates nothing.
PRODUCT = ("ansible.cfg", "site.yml", "meta", "playbooks", "plugins", "roles", ":!*.md")
CODE = (*PRODUCT, "bench", "docs/examples", "inventories", "lab", "requirements", "tests", ":!tests/faults/results")
DIRTY = "-dirty"


@dataclass(frozen=True)
class Repository:
    path: Path = CHECKOUT

    def git(self, *words: str) -> str:
        return output(["git", "-C", self.path, *words])

    def last_commit(self, paths: Sequence[str] = ()) -> str:
        """The latest commit that changed these paths, or HEAD."""
        return self.git("log", "-1", "--format=%H", "--", *paths)[:8]

    def uncommitted(self) -> list[str]:
        """The files with code that differ from HEAD."""
        lines = self.git("status", "--porcelain", "--untracked-files=all", "--", *CODE).splitlines()
        return [line.split(maxsplit=1)[1] for line in lines]

    def commit(self) -> str:
        """HEAD, marked if any code differs from it."""
        return self.last_commit() + (DIRTY if self.uncommitted() else "")

    def changed_files(self, commit: str) -> list[str] | None:
        """The files with code that differ between a commit and HEAD. None if the commit is dirty or unknown."""
        if not commit or commit.endswith(DIRTY):
            return None
        try:
            return self.git("diff", "--name-only", "--no-renames", commit, "HEAD", "--", *CODE).splitlines()
        except LabError:
            return None

    def fingerprint(self) -> str:
        """A hash of the product's files as they are on disk."""
        digest = hashlib.sha256()
        names = self.git("ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", *PRODUCT).split("\0")
        for name in sorted(names):
            if (self.path / name).is_file():
                digest.update(name.encode() + b"\0" + (self.path / name).read_bytes())
        return digest.hexdigest()
