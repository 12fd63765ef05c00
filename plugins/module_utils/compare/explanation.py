# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add the likely cause, the differences and the recent changes to the failed rows of `verify`. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from ..common import next_steps
from ..common.next_steps import OR, Manual, NextStep, Playbook, join_steps, read_step, step_entries
from ..common.report_rows import names
from ..verify.causes import ADDONS, TRAFFIC, Result, hosts_of, layer_of
from ..verify.known_errors import names_its_cause
from . import ranking
from .comparison import Comparison
from .deviation import Deviation
from .peers import peers_of
from .symptoms import Dependencies, Symptom, dependencies_of, hosts_at_fault, is_comparable, probed_hosts

DIFFERENCES_SHOWN = 3
UNKNOWN = "The cause is unknown"
# These findings have a repair that does not depend on a guess.
_CONCLUSIVE = re.compile(
    r"is inactive|is missing$|does not exist$|scaled to 0|not in the cluster|Pressure|ServiceNotFound|no permission"
)
_CONCLUSIVE_CHECKS = ("certificates", "files", "local proxy", "backends", "add-ons", "aggregated apis")
_RESTART = re.compile(r"\brestart\b|systemctl start|delete the pod", re.IGNORECASE)
_ADDON_NAMESPACE = re.compile(r"kubectl -n (\S+)")


def addon_namespace(row: Result) -> str:
    match = _ADDON_NAMESPACE.search(row["next_step"]) if row["check"] == "add-ons" else None
    return match[1] if match else ""


def ago(seconds: float) -> str:
    unit, size = next(
        ((unit, size) for unit, size in (("d", 86400), ("h", 3600), ("min", 60)) if seconds >= 2 * size), ("s", 1)
    )
    return f"{max(0, int(seconds // size))} {unit} ago"


def _label(row: Result) -> str:
    return f"{row['check']} ({row['subject']})"


def _with_step(row: Result, step: str) -> dict[str, Any]:
    return {key: value for key, value in row.items() if key != next_steps.KEY} | step_entries(step)


def _merged(deviations: Sequence[Deviation]) -> list[str]:
    hosts: dict[tuple[str, str], list[Deviation]] = {}
    for deviation in deviations:
        hosts.setdefault((deviation.place, deviation.found), []).append(deviation)
    return [str(replace(same[0], host=names(dict.fromkeys(entry.host for entry in same)))) for same in hosts.values()]


class Explanation(NamedTuple):
    row: dict[str, Any]
    # The same for the rows that share a cause.
    cause: object = None
    # Whether it also applies to the hosts that were not compared.
    is_general: bool = False


@dataclass(frozen=True)
class Explainer:
    rows: Sequence[Result]
    comparison: Comparison
    # All hosts of the inventory.
    known: Collection[str]

    def symptom(self, row: Result) -> Symptom:
        dependencies, hosts = dependencies_of(row) or Dependencies(()), hosts_at_fault(row, self.rows, self.known)
        alike = [other for other in self.rows if other["check"] == row["check"] and other["status"] == row["status"]]
        failing = {
            host
            for other in alike
            if dependencies_of(other) == dependencies
            for host in hosts_at_fault(other, alike, self.known)
        }
        own = [host for host in self.comparison.hosts if host.name in hosts]
        peers = peers_of(own[0], self.comparison.hosts, dependencies.direct[0]) if own and dependencies.direct else []
        tested = (probed_hosts(self.rows) if row["check"] in TRAFFIC else set()) or {peer.name for peer in peers}
        is_everywhere = len(failing) > 1 and tested <= failing
        return Symptom(dependencies, tuple(hosts), is_everywhere, row["check"] in TRAFFIC)

    def _errors(self, row: Result, symptom: Symptom) -> str:
        related = [row, *(other for other in self.rows if other.get("blocked_by") == _label(row))]
        lines = [line for entry in related for line in (entry["check"], entry["found"], *entry.get("evidence", ()))]
        lines += [line for log in self.comparison.logs(symptom, symptom.dependencies.direct) for line in log["errors"]]
        return "\n".join(lines)

    def explain(self, row: Result) -> Explanation:
        symptom = self.symptom(row)
        logs = self.comparison.logs(symptom, [*symptom.dependencies.direct[:1], addon_namespace(row)])
        evidence = logs[0]["errors"] if logs else self.comparison.last_words(symptom, row["check"])
        if evidence and not row.get("evidence") and "is inactive" not in row["found"]:
            row = {**row, "evidence": evidence}
        onset = self.comparison.onset(symptom)
        candidates = ranking.rank(self.comparison.suspects(symptom), symptom, self._errors(row, symptom), onset)
        is_conclusive = _is_conclusive(row) or self._follows_another(row)
        causes = ranking.likely_causes(
            [entry for entry in candidates if not is_conclusive or _overrules(entry, row, symptom)]
        )
        causes = self.comparison.with_copies(causes)
        others = [candidate.deviation for candidate in candidates if candidate.deviation not in causes]
        changes = ranking.recent_changes(self.comparison.changes, symptom, onset)
        details = {
            "differences": _merged(others)[:DIFFERENCES_SHOWN],
            "changes": [f"{ago(change.age)}: {change.text}" for change in changes],
        }
        row = {**row, **{key: lines for key, lines in details.items() if lines}}
        repeats = bool(logs and logs[0]["repeats"])
        if causes:
            return Explanation(
                _explained(row, causes, repeats=repeats), tuple(causes), symptom.is_everywhere or not causes[0].host
            )
        if is_conclusive:
            return Explanation(dict(row))
        shared = (row["check"], symptom.dependencies, () if symptom.is_everywhere else symptom.hosts)
        unexplained = _with_step(row, _unknown_step(row, symptom, repeats=repeats))
        return Explanation(
            unexplained, shared if symptom.hosts or row["check"] in TRAFFIC else None, symptom.is_everywhere
        )

    def _follows_another(self, row: Result) -> bool:
        """A lost quorum keeps its own next step, although an earlier row has its cause."""
        first = next((other for other in self.rows if other["status"] == "fail"), row)
        return layer_of(row).is_never_blocked and _label(first) != _label(row)


def _is_conclusive(row: Result) -> bool:
    is_known = names_its_cause([row["found"], *row.get("evidence", ())])
    return is_known or row["check"] in _CONCLUSIVE_CHECKS or bool(_CONCLUSIVE.search(row["found"]))


def _overrules(candidate: ranking.WeighedDeviation, row: Result, symptom: Symptom) -> bool:
    """A row that has its own repair keeps it, unless the difference is plainly about the same thing."""
    deviation = candidate.deviation
    is_own = deviation.component in symptom.dependencies.direct[:1] and deviation.is_harmful
    is_threshold = "Pressure" in row["found"] and "eviction" in deviation.found
    return candidate.is_quoted or is_own or is_threshold


def _undo(causes: Sequence[Deviation]) -> NextStep:
    """One run takes all hosts, because a run for only one of them would fail its closing verify."""
    steps = [NextStep(step) for step in dict.fromkeys(cause.undo for cause in causes)]
    actions = [action for step in steps for action in step.actions]
    runs = [action for action in actions if isinstance(action, Playbook) and "nodes" in action.options]
    nodes = [run.options["nodes"] for run in runs]
    merged = [Playbook(run.name, **{**run.options, "nodes": nodes}) for run in runs]
    if len(steps) == len(actions) == len(runs) > 1 and all(run == merged[0] for run in merged):
        return NextStep(steps[0].partition(str(runs[0]))[0], merged[0])
    return join_steps(" Then: ", steps)


def _explained(row: Result, causes: Sequence[Deviation], *, repeats: bool) -> dict[str, Any]:
    """A crash loop that a difference causes does not end, so its warning becomes a failure."""
    step = _undo(causes)
    cause = "; ".join(_merged(causes)[:DIFFERENCES_SHOWN])
    status = "fail" if repeats else row["status"]
    return _with_step({**row, "status": status, "found": f"{row['found'].rstrip('.')}. Likely cause: {cause}"}, step)


def _unknown_step(row: Result, symptom: Symptom, *, repeats: bool) -> NextStep:
    own = read_step(row)
    step = NextStep(f"{UNKNOWN}. ", own)
    # A restart can help if it follows a correction.
    is_correction = bool(own.actions) and isinstance(own.actions[0], Manual)
    if (repeats or symptom.is_everywhere) and _RESTART.search(row["next_step"]) and not is_correction:
        reason = "it has already restarted with the same error" if repeats else "it fails on every node"
        step = NextStep(
            f"{UNKNOWN}, and a restart will not help, because {reason}. ",
            Manual("Start from the error and the recent changes"),
            OR,
            ". To list all differences from the inventory, run ",
            Playbook("diff"),
        )
    return step


def explain_rows(
    rows: Sequence[Result], comparison: Comparison, known: Collection[str], *, with_warnings: bool
) -> list[dict[str, Any]]:
    """rows: the result of causes_first. Of the failures that share a cause, the first one blocks the others."""
    explainer, compared = Explainer(rows, comparison, known), {host.name for host in comparison.hosts}
    results = [dict(row) for row in rows]
    # The first row of each cause, and of each kind of failure that has one cause on all hosts.
    firsts: dict[object, str] = {}
    general: dict[object, str] = {}
    for number, row in enumerate(rows):
        if not is_comparable(row, with_warnings=with_warnings):
            continue
        hosts, kind = [host for host in hosts_of(row) if host in known], (row["check"], dependencies_of(row))
        if hosts and compared.isdisjoint(hosts):
            results[number] |= {"blocked_by": general[kind]} if kind in general and row["status"] == "fail" else {}
            continue
        results[number], cause, is_general = explainer.explain(row)
        if cause and results[number]["status"] == "fail":
            results[number] |= {"blocked_by": firsts[cause]} if cause in firsts else {}
            firsts.setdefault(cause, _label(row))
            general |= {kind: firsts[cause]} if is_general else {}
    return sorted(_with_root_causes(results), key=_position)


def _with_root_causes(rows: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
    roots = {_label(row) for row in rows if row["status"] == "fail" and "blocked_by" not in row}
    blockers = {_label(row): row["blocked_by"] for row in rows if "blocked_by" in row and _label(row) not in roots}
    return [
        row | {"blocked_by": blockers[row["blocked_by"]]} if row.get("blocked_by") in blockers else row for row in rows
    ]


def _position(row: Result) -> tuple[bool, ...]:
    """Known causes come first. Add-ons depend on everything else, so they follow even an unexplained failure."""
    if row["status"] != "fail":
        return (False,)
    return True, "blocked_by" in row, row["check"] in ADDONS, row["next_step"].startswith(UNKNOWN)
