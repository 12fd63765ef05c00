# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Summarizes a probe run: the longest gap of each kind of probe, and whether a write was lost."""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from ..errors import InputError
from . import probe_files
from .ledger import ObservedRead, check, read_ledger
from .patient import PATIENT


@dataclass(frozen=True)
class Gap:
    """A period without a successful probe."""

    seconds: float
    begin: float


@dataclass(frozen=True)
class Summary:
    """One kind of probe on one kind of connection.

    `longest_gap` is the longest time between two successes, including the start and the end of the run. `longest_pause`
    is the longest time in which the prober sent no request. If it is much longer than a tick, the prober was too slow.
    """

    count: int
    ok: int
    failed: int
    unknown: int
    conflict: int
    failed_share: float
    longest_gap: float
    longest_gap_after: float
    longest_pause: float
    latency_p50: float
    latency_p99: float


def longest_gap(successes: Iterable[float], begin: float, end: float) -> Gap:
    """The longest time without a success between `begin` and `end`."""
    longest, last = Gap(0.0, begin), begin
    for moment in [*sorted(moment for moment in successes if begin <= moment <= end), end]:
        if moment - last > longest.seconds:
            longest = Gap(moment - last, last)
        last = moment
    return longest


def quantile(values: Sequence[float], share: float) -> float:
    """The value that `share` of all values do not exceed; 0 without values."""
    if not values:
        return 0.0
    return sorted(values)[max(0, math.ceil(share * len(values)) - 1)]


def summarize(probes: Sequence[dict[str, Any]], begin: float, end: float) -> Summary:
    """Summarize the probes of one kind."""
    outcomes = [probe["outcome"] for probe in probes]
    good = [probe for probe in probes if probe["outcome"] == "ok"]
    gap = longest_gap((probe["end"] for probe in good), begin, end)
    pause = longest_gap((probe["start"] for probe in probes), begin, end)
    latencies = [probe["end"] - probe["start"] for probe in good]
    bad = outcomes.count("failed") + outcomes.count("unknown")
    return Summary(
        count=len(probes),
        ok=len(good),
        failed=outcomes.count("failed"),
        unknown=outcomes.count("unknown"),
        conflict=outcomes.count("conflict"),
        failed_share=round(bad / len(probes), 6) if probes else 0.0,
        longest_gap=round(gap.seconds, 3),
        longest_gap_after=round(gap.begin - begin, 3),
        longest_pause=round(pause.seconds, 3),
        latency_p50=round(quantile(latencies, 0.5), 4),
        latency_p99=round(quantile(latencies, 0.99), 4),
    )


def report(directory: Path) -> dict[str, Any]:
    """Create the report of a run from its files, and write it to the same directory."""
    try:
        meta = probe_files.load(directory / probe_files.META)
        probes = probe_files.load_lines(directory / probe_files.PROBES)
        acks = read_ledger(directory / probe_files.LEDGER)
    except FileNotFoundError as exc:
        raise InputError("There is no probe run", where=str(directory), found=f"{exc.filename} is missing") from exc
    final_path = directory / probe_files.FINAL
    final = probe_files.load(final_path) if final_path.exists() else {}
    begin = meta["started"]
    # After a killed run, the last probe is the end.
    end = meta.get("ended") or max((probe["end"] for probe in probes), default=begin)
    groups: dict[str, list[dict[str, Any]]] = {}
    for probe in probes:
        groups.setdefault(f"{probe['kind']}/{probe['connection']}", []).append(probe)
    summaries = {name: summarize(members, begin, end) for name, members in sorted(groups.items())}
    kinds = {name: one for name, one in summaries.items() if f"/{PATIENT}-" not in name}
    reads = [
        ObservedRead(one["connection"], one["last"], one["version"], one["start"]) for one in probes if "last" in one
    ]
    problems = check(acks, reads, final)
    content = {
        "server": meta["server"],
        "started_wall": meta["wall"],
        "duration": round(end - begin, 3),
        "longest_gap": max((one.longest_gap for one in kinds.values()), default=0.0),
        "failed_share": max((one.failed_share for one in kinds.values()), default=0.0),
        "probes": {name: asdict(one) for name, one in kinds.items()},
        # They have their own limit, so they do not count for the figures above.
        "patient_probes": {name: asdict(one) for name, one in summaries.items() if name not in kinds},
        "ledger": {
            "acknowledged": len(acks),
            "unknown": sum(one.unknown for name, one in kinds.items() if name.startswith("write/")),
            "problems": problems,
        },
    }
    probe_files.save(directory / probe_files.SUMMARY, content)
    return content


def text(content: dict[str, Any]) -> str:
    """Format a report as text."""
    lines = [f"{content['server']}: {content['duration']} s, longest gap {content['longest_gap']} s"]
    lines.append("probe            count   failed  unknown conflict  longest gap  (after)   p50 ms   p99 ms")
    for name, one in {**content["probes"], **content.get("patient_probes", {})}.items():
        lines.append(
            f"{name:15} {one['count']:6} {one['failed']:8} {one['unknown']:8} {one['conflict']:8}"
            f" {one['longest_gap']:10.3f} s {one['longest_gap_after']:8.1f}"
            f" {one['latency_p50'] * 1000:8.1f} {one['latency_p99'] * 1000:8.1f}"
        )
    ledger = content["ledger"]
    lines.append(f"writes: {ledger['acknowledged']} acknowledged, {ledger['unknown']} unknown")
    lines += ledger["problems"] or ["no acknowledged write was lost"]
    return "\n".join(lines)
