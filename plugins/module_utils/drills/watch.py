# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether a drill continues. It stops when its time is up or when clients wait too long."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from .recording import BASELINE, END, FAILURE, HealthSample, Recording, phase_figures

# How long another host may be unhealthy before it counts as a second failure. Every API server is unready during an
# etcd election.
SECOND_FAILURE_SECONDS = 8.0
# Before the failure no client may wait longer than this. A busy cluster gets several attempts.
QUIET_GAP, QUIET_TRIES = 1.0, 3
# After the drill everything must stay healthy for this long.
STABLE_SECONDS = 10.0


@dataclass(frozen=True)
class WatchRequest:
    phase: str
    seconds: float  # the phase's duration, or the timeout of the last phase
    host: str  # the target host
    limit: float  # the longest time that clients may wait


@dataclass(frozen=True)
class WatchStatus:
    """`problem` says why the phase was aborted or failed."""

    finished: bool = False
    problem: str = ""


def watch_status(recording: Recording, request: WatchRequest) -> WatchStatus:
    checks = {BASELINE: _baseline, FAILURE: _failure, END: _end}
    return checks[request.phase](recording, request)


def _elapsed(recording: Recording, phase: str) -> float:
    return recording.now - recording.marks[phase]


def _quiet_gap(recording: Recording) -> float:
    """The longest gap of a healthy cluster. A gap is never shorter than the interval between two requests."""
    return max(QUIET_GAP, 2 / recording.rate)


def _baseline(recording: Recording, request: WatchRequest) -> WatchStatus:
    """Finish after a full period without client waits. If clients already wait, the drill cannot be measured."""
    elapsed = _elapsed(recording, BASELINE)
    if elapsed < request.seconds:
        return WatchStatus()
    figures = phase_figures(recording.last(BASELINE, request.seconds), BASELINE)
    problem = _latest_problem(recording.health[-1:]) or ("" if recording.health else "no machine responded")
    if figures.gap > (limit := _quiet_gap(recording)):
        problem = f"{figures.text()} before the drill started, and {limit:g} s is the limit"
    late = elapsed >= QUIET_TRIES * request.seconds
    return WatchStatus(late or not problem, problem if late else "")


def _failure(recording: Recording, request: WatchRequest) -> WatchStatus:
    figures = phase_figures(recording, FAILURE)
    if figures.gap > request.limit:
        return WatchStatus(True, f"{figures.text()}, and {request.limit:g} s is the limit")
    second = _second_failure(recording, request.host)
    if second:
        return WatchStatus(True, second)
    return WatchStatus(_elapsed(recording, FAILURE) >= request.seconds)


def _second_failure(recording: Recording, host: str) -> str:
    """Describe another host that has been continuously unhealthy for several seconds."""
    since = recording.now - SECOND_FAILURE_SECONDS
    if _elapsed(recording, FAILURE) < SECOND_FAILURE_SECONDS:
        return ""
    recent = [sample for sample in recording.health if sample.at >= since]
    before = [sample for sample in recording.health if sample.at < since][-1:]
    always = set.intersection(*(set(sample.problems) for sample in [*before, *recent])) if recent else set()
    others = sorted(always - {host})
    return f"a second host failed: {others[0]} {recent[-1].problems[others[0]]}" if others else ""


def _end(recording: Recording, request: WatchRequest) -> WatchStatus:
    """Finish once all hosts and clients have been healthy for STABLE_SECONDS."""
    if FAILURE not in recording.marks:
        # Nothing was stopped, so nothing needs to recover. Finishing now takes the prober's load off a slow cluster.
        return WatchStatus(True)
    elapsed = _elapsed(recording, END)
    recent = recording.last(END, STABLE_SECONDS)
    problem = _latest_problem(recent.health) or ("" if recent.health else "no machine responded")
    gap = phase_figures(recent, END).gap
    problem = problem or (f"a client waited {gap:.1f} s" if gap > _quiet_gap(recording) else "")
    if elapsed >= STABLE_SECONDS and not problem:
        return WatchStatus(True)
    late = elapsed >= request.seconds
    return WatchStatus(late, f"{problem}, {elapsed:.0f} s after the drill ended" if late else "")


def _latest_problem(samples: Sequence[HealthSample]) -> str:
    """The newest problem in these samples."""
    found = [f"{name} {problem}" for sample in samples[::-1] for name, problem in sample.problems.items()]
    return found[0] if found else ""
