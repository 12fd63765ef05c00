# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Table rows for several sections of results/details.md."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from bench.tables import table

Run = Mapping[str, Any]


def verdict(problem: str, good: str) -> str:
    """The table cell of a result, on one line."""
    return f"**{' '.join(problem.split())[:400]}**" if problem else good


def numbered(data: Run) -> list[Run]:
    """The rows sorted by number, regardless of the order they were measured in."""
    return sorted(data["runs"], key=lambda run: int(run.get("number", 0)))


def steps(data: Run) -> list[str]:
    """The table for a step-based campaign."""
    rows = [[run["name"], f"{run['seconds']:.0f}", verdict(run["problem"], "passed")] for run in data["runs"]]
    return table(["step", "s", "result"], rows)
