# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A drill report as a single HTML file, without scripts or external resources."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_minute
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.recording import END, FAILURE
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.report import (
    EXPECTED,
    figures,
    measured_phases,
    summary,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.last_drill import AS_EXPECTED
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pages.render import render
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.collection_version import version_line

TICK_STEPS = (1, 2, 5, 10, 20, 30, 60, 120, 300)
MAX_TICKS = 8

Drill = Mapping[str, Any]


@dataclass(frozen=True)
class Box:
    """A rectangle in a chart that is 10 units high. `kind` is its CSS class."""

    kind: str
    x: float
    y: float
    width: float
    height: float


@dataclass(frozen=True)
class WaitBar:
    """The longest client wait in one phase, with its chart."""

    phase: str
    measured: float
    expected: float
    boxes: Sequence[Box]


def report_page(drill: Drill) -> str:
    """Render the value of the report's `drill` key. Any text in it may come from a user."""
    plan, measurement = drill["plan"], drill["measurement"]
    seconds = max(float(measurement["seconds"]), 1.0)
    step = next((step for step in TICK_STEPS if seconds / step <= MAX_TICKS), TICK_STEPS[-1])
    return render(
        "drill_report.html.j2",
        title=summary(drill),
        passed=drill["verdict"] == AS_EXPECTED,
        facts=[
            drill["cluster"],
            drill["version"],
            format_minute(drill["at"]),
            f"by {drill['by']}",
            *plan["roles"],
            version_line(),
        ],
        explanation=[*drill["reasons"], drill["next_step"]],
        plan=plan,
        waits=_waits(drill),
        seconds=seconds,
        timelines=_timelines(measurement, seconds),
        ticks=range(0, int(seconds) + 1, step),
        figures=figures(drill),
        events=[(f"{at:g} s", host, event) for at, host, event in measurement["events"]],
        history=_history(drill),
        runs=len(drill["earlier"]) + 1,
        first_day=format_minute([*drill["earlier"], drill][0]["at"]),
        last_day=format_minute(drill["at"]),
        checks=[(row["status"], row["check"], row["subject"], row["found"]) for row in plan["checks"]],
    )


def _color(measured: float, expected: float) -> str:
    return "bad" if measured > expected else "good"


def _waits(drill: Drill) -> list[WaitBar]:
    """Draw each measured wait as a bar, and the expected maximum as a line across it."""
    phases, limits = drill["measurement"]["phases"], drill["plan"]["expected"]
    rows = [
        (name, float(phases[phase]["gap"]), float(limits[EXPECTED[phase]]))
        for phase, name in measured_phases(drill).items()
    ]
    scale = 100 / (1.05 * max((value for row in rows for value in row[1:]), default=1.0))
    waits = []
    for name, gap, expected in rows:
        measured = Box(_color(gap, expected), 0, 3, gap * scale, 4)
        waits.append(WaitBar(name, gap, expected, [measured, Box("mark", expected * scale - 0.2, 0, 0.4, 10)]))
    return waits


def _timelines(measurement: Mapping[str, Any], seconds: float) -> dict[str, list[Box]]:
    """Draw the outages of each request type over time."""
    marks = measurement["marks"]
    background = [Box("good", 0, 4, seconds, 2)]
    if FAILURE in marks:
        background.insert(0, Box("shade", marks[FAILURE], 0, max(marks.get(END, seconds) - marks[FAILURE], 0), 10))
    return {
        name: [*background, *(Box("bad", start, 0, length, 10) for start, length in gaps)]
        for name, gaps in measurement["gaps"].items()
    }


def _history(drill: Drill) -> list[Box]:
    """Draw one column for each run of this drill, with the current run last."""
    current = (drill["measurement"]["phases"].get(FAILURE) or {}).get("gap") or 0
    runs = [(float(run["gap"]), float(run["expected"])) for run in drill["earlier"]]
    runs.append((float(current), float(drill["plan"]["expected"]["failure"])))
    scale = 10 / (1.1 * max(map(max, runs)) or 1.0)
    boxes = []
    for number, (gap, expected) in enumerate(runs):
        boxes.append(Box(_color(gap, expected), number + 0.15, 10 - gap * scale, 0.7, 10))
        boxes.append(Box("mark", number, 10 - expected * scale, 1, 0.15))
    return boxes
