# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides during a drill whether it goes on: until its time is up, or until it costs clients too much. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from .recording import BASELINE, END, FAILURE, HealthSample, Recording, phase_figures

# How long another machine may be unwell before it counts as a second failure. All API servers are while etcd elects.
SECOND_FAILURE_SECONDS = 8.0
# Before the failure no client may wait longer than this. A busy machine gets a few tries.
QUIET_GAP, QUIET_TRIES = 1.0, 3
# After the drill everything has to be well for so long.
STABLE_SECONDS = 10.0


@dataclass(frozen=True)
class WatchRequest:
    phase: str
    seconds: float  # how long the phase lasts; for the last one, at most
    host: str  # the machine of the drill
    limit: float  # the longest time that clients may wait


@dataclass(frozen=True)
class WatchStatus:
    """problem: why the phase has ended early, or did not end well."""

    finished: bool = False
    problem: str = ""


def watch_status(recording: Recording, request: WatchRequest) -> WatchStatus:
    checks = {BASELINE: _baseline, FAILURE: _failure, END: _end}
    return checks[request.phase](recording, request)


def _elapsed(recording: Recording, phase: str) -> float:
    return recording.now - recording.marks[phase]


def _baseline(recording: Recording, request: WatchRequest) -> WatchStatus:
    """Finished when nobody has waited for the whole time. If clients wait already, nothing can be measured."""
    elapsed = _elapsed(recording, BASELINE)
    if elapsed < request.seconds:
        return WatchStatus()
    figures = phase_figures(recording.last(BASELINE, request.seconds), BASELINE)
    problem = _unwell(recording.health[-1:]) or ("" if recording.health else "no machine responded")
    if figures.gap > QUIET_GAP:
        problem = f"{figures.text()} before anything was done, and {QUIET_GAP:g} s is the limit"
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
    """Another machine that has been unwell for some time, and still is."""
    since = recording.now - SECOND_FAILURE_SECONDS
    if _elapsed(recording, FAILURE) < SECOND_FAILURE_SECONDS:
        return ""
    recent = [sample for sample in recording.health if sample.at >= since]
    before = [sample for sample in recording.health if sample.at < since][-1:]
    always = set.intersection(*(set(sample.problems) for sample in [*before, *recent])) if recent else set()
    others = sorted(always - {host})
    return f"{others[0]} {recent[-1].problems[others[0]]}, too" if others else ""


def _end(recording: Recording, request: WatchRequest) -> WatchStatus:
    """Finished when no machine and no client had a problem for some time."""
    if FAILURE not in recording.marks:
        # Nothing was stopped, so nothing has to come back. A cluster that is too slow is spared the prober's requests.
        return WatchStatus(True)
    elapsed = _elapsed(recording, END)
    recent = recording.last(END, STABLE_SECONDS)
    problem = _unwell(recent.health) or ("" if recent.health else "no machine responded")
    gap = phase_figures(recent, END).gap
    problem = problem or (f"a client waited {gap:.1f} s" if gap > QUIET_GAP else "")
    if elapsed >= STABLE_SECONDS and not problem:
        return WatchStatus(True)
    late = elapsed >= request.seconds
    return WatchStatus(late, f"{problem}, {elapsed:.0f} s after the drill's end" if late else "")


def _unwell(samples: Sequence[HealthSample]) -> str:
    """The newest problem in these samples."""
    found = [f"{name} {problem}" for sample in samples[::-1] for name, problem in sample.problems.items()]
    return found[0] if found else ""
