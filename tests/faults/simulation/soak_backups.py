# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The soak's copies of backups, and which of the prober's writes a restore of them may discard."""

from __future__ import annotations

import re
import shutil
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.ledger import (
    AcknowledgedWrite,
    numbers,
    read_ledger,
)
from lab.podman import inside
from lab.shell import run
from tests.e2e.support import Site
from tests.faults.support.cases import BACKUPS
from tests.model.actions import Play
from tests.model.drivers.backup import LATEST, MANUAL

SET = re.compile(r"\S+-r(\d+)-(\w+)(?=\.db$)", re.MULTILINE)
ON_HOSTS = "/var/tmp"
# The cluster writes fewer revisions than this until a restore stops it, and a restore skips more.
REVISIONS_UNTIL_STOPPED = 100_000


@dataclass(frozen=True)
class Discarded:
    """A restore was asked to discard the revisions between these two."""

    snapshot: int
    newest: int


def lost_writes(
    acks: Sequence[AcknowledgedWrite], final: Mapping[str, str], discarded: Sequence[Discarded]
) -> tuple[int, int]:
    """How many acknowledged writes are missing: those that a restore has discarded, and the others."""
    stored = {stream: numbers(written) for stream, written in final.items()}
    missing = [ack.version for ack in acks if ack.seq not in stored.get(ack.stream, ())]
    requested = sum(any(span.snapshot < version <= span.newest for span in discarded) for version in missing)
    return requested, len(missing) - requested


class Backups:
    """Keeps the newest set and the newest manual one on the controller, where they outlive every machine."""

    def __init__(self, site: Site, directory: Path, ledger: Path) -> None:
        self.site, self.directory, self.ledger = site, directory, ledger
        self.discarded: list[Discarded] = []

    def _set_of(self, name: str) -> tuple[int, str]:
        """The revision and the time of a kept set."""
        path = self.directory / f"{name}.txt"
        revision, taken = path.read_text(encoding="utf-8").split() if path.exists() else ("0", "")
        return int(revision), taken

    def collect(self, running: Sequence[str], *, is_manual: bool) -> None:
        sets = [
            (found[2], found[1], host, found[0])
            for host in running
            if host.startswith("cp")
            for found in SET.finditer(inside(self.site.settings, host, f"ls {BACKUPS}/*.db", check=False))
        ]
        if sets and max(sets)[0] > self._set_of(LATEST)[1]:
            taken, revision, host, stem = max(sets)
            for suffix in ("db", "pki.tar.gz"):
                self.site.save(self.directory / f"{LATEST}.{suffix}", host, f"cat {stem}.{suffix}")
            (self.directory / f"{LATEST}.txt").write_text(f"{revision} {taken}", encoding="utf-8")
        for suffix in ("db", "pki.tar.gz", "txt") if is_manual else ():
            shutil.copy(self.directory / f"{LATEST}.{suffix}", self.directory / f"{MANUAL}.{suffix}")

    def options_of(self, play: Play, running: Sequence[str]) -> dict[str, str]:
        """Put the backup that a restore names where it needs it, and return the paths."""
        name = play.options.get("snapshot")
        if not name:
            return {}
        acks = read_ledger(self.ledger) if self.ledger.exists() else []
        newest = max((ack.version for ack in acks), default=0) + REVISIONS_UNTIL_STOPPED
        self.discarded.append(Discarded(self._set_of(name)[0], newest))
        snapshot = self.directory / f"{name}.db"
        if play.playbook == "restore_cluster":
            return {"snapshot": str(snapshot), "pki_archive": str(self.directory / f"{name}.pki.tar.gz")}
        for host in (host for host in running if host.startswith("cp")):
            run(["podman", "cp", str(snapshot), f"{self.site.settings.container(host)}:{ON_HOSTS}"])
        return {"snapshot": f"{ON_HOSTS}/{snapshot.name}"}
