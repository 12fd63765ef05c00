# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts the prober process, reads its recordings, and stops it."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ..common import polling
from ..common.next_steps import CONTROLLER, NextStep, Shell
from ..errors import CommandError, InputError
from . import probe_files
from .observer import HEALTH
from .probe_main import ATTENDED, CONFIG, DONE, POLL_SECONDS, STOP
from .probe_report import report
from .recording import BASELINE, PHASES, Recording, measurement, parse_health, phase_figures
from .workload import START_SECONDS as WORKLOAD_SECONDS

PREFIX = "quorum-kubeadm-drill-"
MARKS, LOG, PROGRAM = "marks.json", "log", "probe.pyz"
# The prober's setup and cleanup keep retrying while the API is unavailable.
START_SECONDS, STOP_SECONDS = 90.0, 150.0


def start_prober(program: bytes, config: Mapping[str, Any]) -> Path:
    """Start the prober, wait for its first requests, and return the run's directory."""
    directory = Path(tempfile.mkdtemp(prefix=PREFIX))
    (directory / PROGRAM).write_bytes(program)
    (directory / ATTENDED).touch()
    probe_files.save(directory / CONFIG, config)
    probe_files.save(directory / MARKS, {})
    with (directory / LOG).open("wb") as log:
        process = subprocess.Popen(
            [sys.executable, "-I", str(directory / PROGRAM), str(directory)],
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            cwd="/",
            start_new_session=True,
        )
    allowed = START_SECONDS + (WORKLOAD_SECONDS if config["workload"] or config["ingress"] else 0.0)
    for _attempt in polling.attempts(allowed, POLL_SECONDS):
        if (directory / probe_files.META).exists():
            mark(directory, BASELINE)
            return directory
        if process.poll() is not None:
            break
    log_tail = (directory / LOG).read_text(errors="replace").strip()[-1000:]
    (directory / STOP).touch()
    shutil.rmtree(directory, ignore_errors=True)
    raise CommandError(
        "The prober did not start; nothing was stopped",
        found=log_tail or f"no request within {allowed:.0f} s",
        next_step=NextStep("Check the API: ", Shell("kubectl get --raw /readyz?verbose", CONTROLLER)),
    )


def own_directory(path: str) -> Path:
    """Refuse a directory that start_prober did not create, because it will be deleted."""
    directory = Path(path)
    if not directory.name.startswith(PREFIX) or not (directory / CONFIG).is_file():
        raise InputError(
            "This is not a prober directory", where="directory", found=path, next_step="Start the drill again"
        )
    return directory


def mark(directory: Path, phase: str, text: str = "") -> None:
    """Record the start of a phase. `text` says why the previous phase ended early."""
    marks = probe_files.load(directory / MARKS)
    marks.setdefault(phase, time.monotonic())
    if text:
        marks.setdefault("problem", text)
    probe_files.save(directory / MARKS, marks)


def read_recording(directory: Path) -> Recording:
    os.utime(directory / ATTENDED)
    meta = probe_files.load(directory / probe_files.META)
    marks = probe_files.load(directory / MARKS)
    health = directory / HEALTH
    samples = [parse_health(line) for line in probe_files.load_lines(health)] if health.exists() else []
    return Recording(
        began=meta["started"],
        now=meta.get("ended") or time.monotonic(),
        marks={phase: marks[phase] for phase in PHASES if phase in marks},
        probes=probe_files.load_lines(directory / probe_files.PROBES),
        health=samples,
        rate=probe_files.load(directory / CONFIG)["rate"],
    )


def waiting_clients(directory: Path, limit: float) -> str:
    """Describe the longest client wait since the prober started if it exceeds `limit` seconds, else return ""."""
    if (directory / DONE).exists():
        return "clients are no longer being measured because the prober has timed out"
    figures = phase_figures(read_recording(directory), BASELINE)
    return f"{figures.text()}, and {limit:g} s is the limit" if figures.gap > limit else ""


def stop_prober(directory: Path, problem: str = "") -> dict[str, Any]:
    """Stop the prober, delete its directory, and return the measurement.

    `problem` is added to the result. It describes a problem that was found after the last phase.
    """
    (directory / STOP).touch()
    polling.wait(lambda: not (directory / DONE).exists(), STOP_SECONDS, POLL_SECONDS)
    problems = [str(probe_files.load(directory / MARKS).get("problem") or ""), problem]
    found = measurement(read_recording(directory), report(directory))
    shutil.rmtree(directory, ignore_errors=True)
    return {**found, "problem": "; ".join(filter(None, problems))}
