# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kills a playbook run at a given point in its output. Anything it started on a host keeps running there."""

from __future__ import annotations

import os
import re
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import IO

from lab.settings import CHECKOUT
from tests.e2e.support import Site, save_run
from tests.faults.support.steps import require


@dataclass(frozen=True)
class Point:
    """Where the run is killed: this many seconds after the nth matching line, or after its start when nth is 0."""

    name: str
    line: str
    seconds: float = 0.0
    nth: int = 1


@dataclass(frozen=True)
class KilledRun:
    """A killed run. `reached` is False if it finished before the kill point."""

    reached: bool
    text: str
    status: int = 0


def start(argv: Sequence[str], env: Mapping[str, str], output: int | IO[bytes]) -> subprocess.Popen[bytes]:
    """Start a command in a process group of its own."""
    return subprocess.Popen(
        argv, cwd=CHECKOUT, env=env, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT,
        start_new_session=True,
    )  # fmt: skip


def kill_at(site: Site, playbook: str, point: Point, *arguments: str, **environment: str) -> KilledRun:
    """Start the playbook and kill its process group at the point."""
    argv = site.command(playbook, *arguments)
    with tempfile.TemporaryDirectory() as sockets:
        process = start(argv, site.environment(sockets) | environment, subprocess.PIPE)
        timer = threading.Timer(point.seconds, os.killpg, (process.pid, signal.SIGKILL))
        left, lines = point.nth, []
        if not left:
            timer.start()
        assert process.stdout is not None
        for line in map(bytes.decode, process.stdout):
            lines.append(line)
            if left and re.match(point.line, line):
                left -= 1
                if not left:
                    timer.start()
        process.wait()
        timer.cancel()
    save_run(argv, "".join(lines))
    return KilledRun(process.returncode == -signal.SIGKILL, "".join(lines), process.returncode)


def interrupt(site: Site, playbook: str, point: Point, *arguments: str, **environment: str) -> None:
    """Like `kill_at`, but the step fails if the run ends first."""
    run = kill_at(site, playbook, point, *arguments, **environment)
    require(run.reached, f"the run ended before it was killed ({point.name}): {run.text[-900:]}")


def kill_when(site: Site, playbook: str, reached: Callable[[], bool]) -> KilledRun:
    """Start the playbook and kill its process group once `reached` is true. This can stop it inside a task."""
    argv = site.command(playbook)
    with tempfile.TemporaryDirectory() as sockets, tempfile.TemporaryFile() as log:
        process = start(argv, site.environment(sockets), log)
        try:
            while process.poll() is None and not reached():
                time.sleep(1)
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
        log.seek(0)
        text = log.read().decode()
    save_run(argv, text)
    return KilledRun(process.returncode == -signal.SIGKILL, text)
