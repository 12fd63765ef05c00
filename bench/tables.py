# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Building blocks shared by all sections of results/details.md."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

from bench.goals import Goal

Run = Mapping[str, Any]
NOT_MEASURED = "not measured"


def table(head: Sequence[str], rows: Sequence[Sequence[object]]) -> list[str]:
    """Format a Markdown table."""
    lines = ["| " + " | ".join(head) + " |", "|" + "---|" * len(head)]
    return [*lines, *("| " + " | ".join("-" if cell is None else str(cell) for cell in row) + " |" for row in rows), ""]


def figure_row(goal: Goal, value: float | None) -> list[object]:
    """The table row for a figure: name, measured value, goal, met or not."""
    if value is None:
        return [goal.what, NOT_MEASURED, goal.text(), "-"]
    return [goal.what, goal.show(value), goal.text(), "yes" if value <= goal.most else "**no**"]


def source_line(data: Run) -> list[str]:
    """Date, command, hardware and versions of a measurement."""
    machine = data["machine"]
    text = (
        f"{data['date']}, `{data['command']}`, {machine['cores']} cores ({machine['processor']}), "
        f"{machine['memory_gib']} GiB, {machine['system']}, Linux {machine['kernel']}."
    )
    if "kubernetes" in data:
        text += " Kubernetes {} (upgrades: from {}).".format(*data["kubernetes"])
    if "commit" in data:
        text += f" Commit {data['commit']}."
    # The numbers of the rows that came from other runs, grouped by day and machine.
    others: dict[str, list[str]] = {}
    for number, origin in data.get("origins", {}).items():
        others.setdefault(re.sub(r" \d\d:\d\d UTC", "", origin), []).append(number)
    parts = [f"Number {', '.join(numbers)}: {origin}" for origin, numbers in others.items()]
    return [line for part in (text, *parts) for line in (part, "")]


def upgrade_of(data: Run) -> str:
    """The versions of the measured upgrades. The default is what older results, which do not record them, used."""
    return str(data.get("upgrade", "1.35.4 to 1.36.3 with etcd 3.6.14 to 3.6.16"))


def failures(data: Run) -> list[str]:
    """List the failed runs."""
    bad = [run for run in data["runs"] if run["failed"]]
    if not bad:
        return [f"Failed runs: none of {len(data['runs'])}.", ""]
    lines = [f"Failed runs: {len(bad)} of {len(data['runs'])}.", ""]
    for run in bad:
        what = run.get("kind") or run.get("scenario") or f"adverts every {run.get('interval')} s, try"
        why = run.get("error") or next(iter(run.get("tail") or ["no output"]))
        lines.append(f"- {what} {run.get('pair', run.get('number', 0)) + 1}: {str(why).strip()[:300]}")
    return [*lines, ""]
