# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which differences can explain a failure, and which changes came shortly before it. Pure.

A cause gets a command, so it needs direct evidence: an error quotes it, its effect is known, or it is on the failing
host and changed just before the failure. The weights only put the causes, and the other differences, in order.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from ..host.config_catalog import DNS, MACHINE, NETWORK, POD_NETWORK, POLICY
from .deviation import Deviation, RecentChange
from .symptoms import Symptom

DIRECT, INDIRECT, QUOTED, HARMFUL, RECENT, DRIFT = 2, 1, 3, 3, 2, 1
# How long before a failure a change counts as recent, and how far to look back if its start is not known.
BEFORE_ONSET_SECONDS, UNKNOWN_ONSET_SECONDS = 3600.0, 86400.0
# The same for "just before". Files and conditions are read at different times, so a cause can seem a little too new.
JUST_BEFORE_SECONDS, JUST_BEFORE_NOW_SECONDS, READ_SKEW_SECONDS = 900.0, 3600.0, 120.0
CHANGES_SHOWN = 3


@dataclass(frozen=True)
class WeighedDeviation:
    deviation: Deviation
    weight: int
    is_quoted: bool
    has_evidence: bool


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


def _changed_just_before(deviation: Deviation, symptom: Symptom, onset: float | None) -> bool:
    """An API object affects every host, so it does not explain a failure on only some."""
    is_general = not symptom.hosts or symptom.is_everywhere
    is_there = deviation.host in symptom.hosts or (is_general and deviation.is_drift)
    components = symptom.dependencies.direct[: 1 if deviation.is_drop_in else None]
    if deviation.age is None or not is_there or deviation.component not in components:
        return False
    if onset is None:
        return deviation.age < JUST_BEFORE_NOW_SECONDS
    return -READ_SKEW_SECONDS < deviation.age - onset < JUST_BEFORE_SECONDS


def _has_evidence(deviation: Deviation, symptom: Symptom, onset: float | None, *, is_quoted: bool) -> bool:
    """A host that is not failing may differ from its peers on purpose, so there only the inventory is a reference."""
    if not deviation.undo:
        return False
    needs_pod_traffic = symptom.is_pod_traffic or not {DNS, POD_NETWORK}.isdisjoint(symptom.dependencies.direct)
    if deviation.affects_only_pods and not needs_pod_traffic:
        return False
    if _is_local(deviation.host, symptom):
        return is_quoted or deviation.is_harmful or _changed_just_before(deviation, symptom, onset)
    blocks_pods = symptom.is_pod_traffic and deviation.component == NETWORK and deviation.is_harmful
    return deviation.is_drift and (is_quoted or blocks_pods)


def _weigh(deviation: Deviation, symptom: Symptom, errors: str, onset: float | None) -> WeighedDeviation:
    closeness, is_quoted = _closeness(deviation.host, deviation.component, symptom), _is_quoted(deviation, errors)
    signs = QUOTED * is_quoted + HARMFUL * deviation.is_harmful + RECENT * is_recent(deviation.age, onset)
    # Most clusters have policies, so one that is old and not quoted is not worth a line.
    is_relevant = closeness and (signs or deviation.component != POLICY)
    weight = closeness + signs + DRIFT * deviation.is_drift if is_relevant else 0
    return WeighedDeviation(deviation, weight, is_quoted, _has_evidence(deviation, symptom, onset, is_quoted=is_quoted))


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
    candidates = [candidate for candidate in candidates if candidate.has_evidence]
    if not candidates:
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
