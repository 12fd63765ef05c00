# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs campaigns in a copy of one commit, so that the checkout can change meanwhile."""

from __future__ import annotations

import contextlib
import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path

from lab.shell import run
from tests.faults.reports import attempts
from tests.faults.reports.provenance import Repository

RESULTS = Path("tests", "faults", "results")
# Every process of a campaign inherits this variable. Some start a session of their own, so a group cannot find them.
MARK = "FAULTS_FROZEN_COPY"
STOP_SECONDS = 180


class FrozenCopy:
    def __init__(self, repository: Repository) -> None:
        self.origin = repository
        self.commit = repository.last_commit()
        self.logs = repository.path / ".build" / "release"
        self.path = self.logs / "checkout"

    def create(self) -> None:
        """Replace the copy. The playbook logs of earlier runs stay."""
        shutil.rmtree(self.path, ignore_errors=True)
        self.origin.git("clone", "--quiet", "--shared", "--no-checkout", ".", str(self.path))
        Repository(self.path).git("checkout", "--quiet", "--detach", self.commit)
        run(["make", "venv"], cwd=self.path)
        (self.path / ".build").mkdir(exist_ok=True)
        (self.logs / "playbooks").mkdir(exist_ok=True)
        (self.path / ".build" / "logs").symlink_to(self.logs / "playbooks")

    def take_results(self) -> None:
        """The checkout may have results that are not committed yet."""
        shutil.copytree(self.origin.path / RESULTS, self.path / RESULTS, dirs_exist_ok=True)

    def return_results(self, campaign: str) -> None:
        """The attempt goes last, so that the campaign is still due if this is interrupted."""
        for name in (RESULTS / f"{campaign}.json", attempts.path(RESULTS, campaign)):
            if (self.path / name).exists():
                target = self.origin.path / name
                target.parent.mkdir(exist_ok=True)
                shutil.copyfile(self.path / name, target.with_suffix(".tmp")).replace(target)

    def run(self, arguments: Sequence[str], log: Path, seconds: float | None = None) -> int | None:
        """Run Python in the copy. Returns its exit status, or None if it was stopped at the time limit."""
        environment = {**os.environ, MARK: str(self.path), "PYTHONUNBUFFERED": "1"}
        environment["PATH"] = f"{self.path / '.venv' / 'bin'}:{environment['PATH']}"
        # These would lead back to the checkout.
        for name in ("PYTHONPATH", "ANSIBLE_CONFIG", "ANSIBLE_COLLECTIONS_PATH"):
            environment.pop(name, None)
        # The campaign stops and cleans up even if this process is killed.
        argv = ["setpriv", "--pdeathsig", "TERM", sys.executable, *arguments]
        with log.open("wb") as stream:
            process = subprocess.Popen(
                argv,
                cwd=self.path,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=stream,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )
        try:
            return process.wait(seconds)
        except subprocess.TimeoutExpired:
            return None
        finally:
            process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(STOP_SECONDS)
            process.kill()
            process.wait()

    def stop_leftovers(self) -> None:
        """Kill the campaigns, playbooks and probers that the copy started. Podman's daemons may serve other labs."""
        while pids := [int(entry.name) for entry in Path("/proc").glob("[0-9]*") if self._is_leftover(entry)]:
            for pid in pids:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            time.sleep(0.1)

    def _is_leftover(self, process: Path) -> bool:
        try:
            if not (process / "exe").readlink().name.startswith("python"):
                return False
            return f"{MARK}={self.path}".encode() in (process / "environ").read_bytes().split(b"\0")
        except OSError:  # It has exited, or belongs to another user.
            return False
