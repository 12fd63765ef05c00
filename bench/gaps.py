# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The method behind every availability figure: probe through the VIP, and repeat the run if the host stalls."""

from __future__ import annotations

import random
import time
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from typing import Any

from bench import health
from bench.cluster import BenchCluster
from bench.goals import Goal
from bench.probing import ASKED, RATE, WARM_UP, probing, report
from bench.store import Results
from bench.tables import Run, failures, figure_row, source_line, table
from lab import nodes
from lab.errors import LabError
from lab.probe_control import STALL_SECONDS, patient_streams
from lab.shell import say

# An invalid run is repeated, up to this many attempts in total.
ATTEMPTS = 3
Action = Callable[[], object]


@dataclass(frozen=True)
class Scenario:
    """A fault or an operation. `prepare` runs before the prober starts, and returns what to measure.

    builds: `prepare` creates its own cluster.
    patient_goal: the goal for reads of a client like a kubelet. Without one, no such client runs.
    """

    name: str
    goal: Goal
    prepare: Callable[[BenchCluster], Action]
    builds: bool = False
    patient_goal: Goal | None = None


def measure(cluster: BenchCluster, scenario: Scenario, label: str, rate: float = RATE) -> dict[str, Any]:
    if not scenario.builds:
        health.wait_healthy(cluster)
    action = scenario.prepare(cluster)
    nodes.set_cpu_weight()
    out = cluster.work / "probes" / label
    words = ["--patient", str(len(cluster.groups["control_plane"]))] if scenario.patient_goal else []
    with probing(cluster, out, rate, ASKED, words):
        # Health checks and VRRP advertisements are periodic, so start at a random moment between them.
        warm_up = WARM_UP + random.random()  # noqa: S311 - no secret
        time.sleep(warm_up)
        action()
    return summarized(report(out), warm_up)


def summarized(found: Run, warm_up: float) -> dict[str, Any]:
    """Summarize the prober's report. The action began `warm_up` seconds after the prober."""
    name, worst = max(found["probes"].items(), key=lambda item: float(item[1]["longest_gap"]))
    patient_gaps = {
        f"patient_{kind}_gap": max(stream["longest_gap"] for stream in streams)
        for kind in ASKED
        if (streams := patient_streams(found, kind))
    }
    return {
        **patient_gaps,
        "gap": worst["longest_gap"],
        "gap_of": name,
        "gap_begins": round(worst["longest_gap_after"] - warm_up, 1),
        "seconds": round(found["duration"] - warm_up),
        "host_stall": found["host_stall"],
        "valid": found["valid"],
        "acknowledged": found["ledger"]["acknowledged"],
        "lost": len(found["ledger"]["problems"]),
        "problems": found["ledger"]["problems"],
    }


def selected(scenarios: Sequence[Scenario], only: Collection[str]) -> list[Scenario]:
    return [scenario for scenario in scenarios if not only or scenario.name in only]


def campaign(
    cluster: BenchCluster, results: Results, scenarios: Sequence[Scenario], times: int, only: Collection[str] = ()
) -> None:
    """Run every scenario `times` times, interleaved so that changes in the host's speed affect them equally."""
    chosen = selected(scenarios, only)
    results.data["partial"] = len(chosen) < len(scenarios)
    for number in range(times):
        for scenario in chosen:
            for attempt in range(ATTEMPTS):
                run = _attempt(cluster, scenario, f"{scenario.name}-{number + 1}-{attempt + 1}")
                results.add({"scenario": scenario.name, "number": number, **run})
                if run["failed"] or run["valid"]:
                    break


def _attempt(cluster: BenchCluster, scenario: Scenario, label: str) -> dict[str, Any]:
    say(f"{label} ...")
    try:
        run = measure(cluster, scenario, label)
    except (LabError, ValueError, KeyError) as exc:
        say(f"{label}: {exc}")
        return {"failed": True, "error": str(exc)}
    finally:
        health.heal(cluster)
    say(f"{label}: longest gap {run['gap']:.2f} s" + ("" if run["valid"] else ", but the host stalled"))
    return {**run, "failed": False}


def _summary_rows(scenario: Scenario, runs: Sequence[Run]) -> list[list[object]]:
    rows = [_summary_row(scenario.goal, "gap", runs)]
    # Earlier results have no patient client.
    patient_runs = [run for run in runs if "patient_read_gap" in run]
    if scenario.patient_goal and patient_runs:
        rows.append(_summary_row(scenario.patient_goal, "patient_read_gap", patient_runs))
    return rows


def _summary_row(goal: Goal, key: str, runs: Sequence[Run]) -> list[object]:
    gaps = [run[key] for run in runs if run["valid"]]
    # A write is lost whether or not the host stalled.
    lost = f"{sum(run['lost'] for run in runs)} of {sum(run['acknowledged'] for run in runs)}"
    return [*figure_row(goal, max(gaps, default=None)), len(gaps), len(runs) - len(gaps), lost]


def section(title: str, scenarios: Sequence[Scenario], data: Run) -> list[str]:
    """The section of results/details.md. The longest gap of all valid runs is compared with the goal."""
    runs = [run for run in data["runs"] if not run["failed"]]
    summary = [
        row for one in scenarios for row in _summary_rows(one, [run for run in runs if run["scenario"] == one.name])
    ]
    columns = ("scenario", "seconds", "gap", "gap_of", "gap_begins", "host_stall")
    each = [[*(run[column] for column in columns), "yes" if run["valid"] else "no"] for run in runs]
    patient_columns = ("scenario", "patient_read_gap", "patient_write_gap")
    patient = [[run[column] for column in patient_columns] for run in runs if "patient_read_gap" in run]
    return [
        f"## {title}",
        "",
        *source_line(data),
        f"A run is invalid if the host or a serving process stalled for {STALL_SECONDS:g} s during its longest gap.",
        "",
        *table(
            ["figure", "measured", "goal", "met", "valid runs", "invalid runs", "acknowledged writes lost"], summary
        ),
        *table(["run", "s", "longest gap s", "of", "began after s", "host stalled s", "valid"], each),
        *(table(["run", "patient reader's gap s", "patient writer's gap s"], patient) if patient else []),
        *failures(data),
    ]
