# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a playbook with a log that grows as it goes, and can cut the power at a point of the run."""

from __future__ import annotations

import contextlib
import json
import os
import re
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TextIO

from lab import faults
from lab.errors import LabError
from lab.podman import exec_argv
from lab.shell import run, wait_for
from tests.e2e.support import Run, Site, extra_vars
from tests.faults.support.cut_points import CutPoint
from tests.faults.support.killing import start

POLL_SECONDS = 0.02
WATCHING = "watching"
# Prints each matching path that is new or has changed. The empty lines end it once its reader is gone.
WATCHER = f"""
import glob, itertools, os, sys, time
def look():
    for path in glob.glob(sys.argv[1], include_hidden=True):
        try:
            found = os.lstat(path)
        except OSError:
            continue
        yield path, found.st_ino, found.st_mtime_ns, found.st_size
known = set(look())
print("{WATCHING}", flush=True)
for turn in itertools.count():
    time.sleep(0.1)
    now = set(look())
    if now - known or turn % 50 == 0:
        print(min(now - known, default=[""])[0], flush=True)
    known = now
"""


@dataclass
class Countdown:
    """Decides when a point is due. `cause` is the line or the path that has fired its trigger."""

    point: CutPoint
    cause: str = ""
    _has_started: bool = False
    _due: float | None = None

    def is_due(self, lines: Sequence[str], paths: Sequence[str], now: float) -> bool:
        """lines, paths: the run's output and the written files since the last call."""
        trigger = self.point.trigger
        tasks = [line for line in lines if trigger.task and re.match(trigger.task, line)]
        self._has_started = self._has_started or bool(tasks) or not trigger.task
        causes = paths if trigger.path else tasks
        if self._due is None and self._has_started and causes:
            self.cause, self._due = causes[0].rstrip(" *"), now + self.point.seconds
        return self._due is not None and now >= self._due


class Tail:
    """Reads the complete lines that another process appends to a file."""

    def __init__(self, stream: TextIO) -> None:
        self._stream, self._rest = stream, ""

    def lines(self) -> list[str]:
        *lines, self._rest = (self._rest + self._stream.read()).split("\n")
        return lines


@contextlib.contextmanager
def _started(argv: Sequence[str], path: Path, env: dict[str, str]) -> Iterator[tuple[subprocess.Popen[bytes], Tail]]:
    """The output goes to a file, because a pipe would stay open for as long as any detached child lives."""
    with path.open("wb") as sink, path.open(encoding="utf-8", errors="replace") as source:
        process = start(argv, os.environ | env, sink)
        try:
            yield process, Tail(source)
        finally:
            _kill(process)


def _kill(process: subprocess.Popen[bytes]) -> None:
    """Each Ansible worker has its own session. One that retries a task would reach the machine again after its boot."""
    if process.poll() is not None:
        return
    os.killpg(process.pid, signal.SIGSTOP)
    children = run(["pgrep", "--parent", str(process.pid)], check=False).stdout.split()
    for leader in (*map(int, children), process.pid):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(leader, signal.SIGKILL)
    process.wait()


@contextlib.contextmanager
def watching(argv: Sequence[str], output: Path) -> Iterator[Callable[[], list[str]]]:
    """Start WATCHER with this command line. Yields a function that returns the paths written since its last call."""
    with _started(argv, output, {}) as (process, tail):

        def paths() -> list[str]:
            if process.poll() is not None:
                raise LabError(f"The file watcher has exited: {output.read_text(encoding='utf-8')[-300:]}")
            return tail.lines()

        wait_for("The file watcher", lambda: WATCHING in paths(), 120)
        yield lambda: [line for line in paths() if line.startswith("/")]


def _watching(
    site: Site, point: CutPoint | None, output: Path
) -> contextlib.AbstractContextManager[Callable[[], list[str]]]:
    if not point or not point.trigger.path:
        return contextlib.nullcontext(list)
    return watching(exec_argv(site.settings, point.machines[0], ["python3", "-c", WATCHER, point.trigger.path]), output)


def play(
    site: Site,
    playbook: str,
    options: Sequence[str],
    log: Path,
    point: CutPoint | None = None,
    *,
    arguments: Sequence[str] = (),
) -> tuple[Run, str]:
    """Run a playbook with these extra variables, and append its output to the log, with the seconds since its start.

    At the point, the machines lose power and the run is killed. Also returns what has triggered that, or "" if the run
    has ended without a cut. arguments: further arguments of ansible-playbook, such as --limit.
    """
    log.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as folder, log.open("a", encoding="utf-8", buffering=1) as stream:
        output, report = Path(folder, "output"), Path(folder, "verify.json")
        words = extra_vars(*options, f"verify_output_file={report}")
        argv, env = site.command(playbook, *arguments, *words), site.environment(folder)
        stream.write(f"==== {time.strftime('%H:%M:%S')} {playbook} {' '.join([*options, *arguments])} {point or ''}\n")
        with _watching(site, point, Path(folder, "paths")) as paths, _started(argv, output, env) as (process, tail):
            cause = _follow(process, tail, stream, Countdown(point) if point else None, paths, 60 * site.minutes)
            if point and cause:
                faults.kill(site.settings, point.machines)
                stream.write(f"==== power cut, triggered by {cause}\n")
        verify = json.loads(report.read_text(encoding="utf-8")).get("verify", {}) if report.exists() else {}
        return Run(process.returncode, output.read_text(encoding="utf-8", errors="replace"), {}, verify), cause


def command(argv: Sequence[str], title: str, log: Path, seconds: float) -> Run:
    """Run any command, and append its output to the log as `play` does."""
    log.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as folder, log.open("a", encoding="utf-8", buffering=1) as stream:
        output = Path(folder, "output")
        stream.write(f"==== {time.strftime('%H:%M:%S')} {title}\n")
        with _started(argv, output, {}) as (process, tail):
            _follow(process, tail, stream, None, list, seconds)
        return Run(process.returncode, output.read_text(encoding="utf-8", errors="replace"), {}, {})


def _follow(
    process: subprocess.Popen[bytes],
    tail: Tail,
    log: TextIO,
    countdown: Countdown | None,
    paths: Callable[[], list[str]],
    seconds: float,
) -> str:
    """Copy the output to the log until the run ends or the point is due. Returns the point's cause, or ""."""
    began = time.monotonic()
    while (elapsed := time.monotonic() - began) < seconds:
        has_ended, lines = process.poll() is not None, tail.lines()
        log.writelines(f"{elapsed:6.1f} {line}\n" for line in lines if line)
        if has_ended:
            return ""
        if countdown and countdown.is_due(lines, paths(), elapsed):
            return countdown.cause
        time.sleep(POLL_SECONDS)
    raise LabError(f"The run has not ended after {seconds:g} s. See {log.name}.")
