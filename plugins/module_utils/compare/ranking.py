# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which differences can explain a failure, and which changes came shortly before it. Pure.

A difference gains weight if the failed check depends on its component, if an error quotes it, if it is harmful by its
nature, if it appeared shortly before the failure, and if it contradicts the inventory. No single one makes it a cause.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from ..host.config_catalog import MACHINE, POLICY
from .deviation import Deviation, RecentChange
from .symptoms import Symptom

DIRECT, INDIRECT, QUOTED, HARMFUL, RECENT, DRIFT = 2, 1, 3, 3, 2, 1
LIKELY = 4
# How long before a failure a change counts as recent, and how far to look back if its start is not known.
BEFORE_ONSET_SECONDS, UNKNOWN_ONSET_SECONDS = 3600.0, 86400.0
CHANGES_SHOWN = 3


@dataclass(frozen=True)
class WeighedDeviation:
    deviation: Deviation
    weight: int
    is_quoted: bool


def _is_local(host: str, symptom: Symptom) -> bool:
    return not host or not symptom.hosts or host in symptom.hosts


def _closeness(host: str, component: str, symptom: Symptom) -> int:
    dependencies, is_local = symptom.dependencies, _is_local(host, symptom)
    if is_local and component in dependencies.direct:
        return DIRECT
    return INDIRECT if component in dependencies.remote or (is_local and component in dependencies.indirect) else 0


def is_recent(age: float | None, onset: float | None) -> bool:
    return age is not None and age < (UNKNOWN_ONSET_SECONDS if onset is None else onset + BEFORE_ONSET_SECONDS)


def _is_quoted(deviation: Deviation, errors: str) -> bool:
    """Logs escape the quotes in a message."""
    text = errors.replace('\\"', '"')
    return any(re.search(rf"(?<!\w){re.escape(term)}(?!\w)", text, re.IGNORECASE) for term in deviation.terms)


def _weigh(deviation: Deviation, symptom: Symptom, errors: str, onset: float | None) -> WeighedDeviation:
    closeness, is_quoted = _closeness(deviation.host, deviation.component, symptom), _is_quoted(deviation, errors)
    signs = QUOTED * is_quoted + HARMFUL * deviation.is_harmful + RECENT * is_recent(deviation.age, onset)
    # Most clusters have policies, so one that is old and not quoted is not worth a line.
    is_relevant = closeness and (signs or deviation.component != POLICY)
    return WeighedDeviation(deviation, closeness + signs + DRIFT * deviation.is_drift if is_relevant else 0, is_quoted)


def rank(deviations: Iterable[Deviation], symptom: Symptom, errors: str, onset: float | None) -> list[WeighedDeviation]:
    """The relevant ones, the most likely first. Of two with the same weight, the newer one wins.

    The kernel's state has no age and comes last, because it often follows from a file.
    """
    candidates = [_weigh(deviation, symptom, errors, onset) for deviation in deviations]
    relevant = [candidate for candidate in candidates if candidate.weight]
    return sorted(
        relevant, key=lambda candidate: (-candidate.weight, candidate.deviation.age is None, candidate.deviation.age)
    )


def likely_causes(candidates: Sequence[WeighedDeviation]) -> list[Deviation]:
    """One edit can change several lines of a file or object, and on several hosts."""
    if not candidates or candidates[0].weight < LIKELY:
        return []
    best = candidates[0]
    return [
        candidate.deviation
        for candidate in candidates
        if candidate.weight == best.weight and candidate.deviation.place == best.deviation.place
    ]


def recent_changes(changes: Iterable[RecentChange], symptom: Symptom, onset: float | None) -> list[RecentChange]:
    """Those that are closest to the start of the failure. A reboot or a package can affect any component."""

    def is_relevant(change: RecentChange) -> bool:
        is_local = _is_local(change.host, symptom)
        return is_local and (change.component == MACHINE or bool(_closeness(change.host, change.component, symptom)))

    recent = [change for change in changes if is_recent(change.age, onset) and is_relevant(change)]
    return sorted(recent, key=lambda change: abs(change.age - (onset or 0)))[:CHANGES_SHOWN]
