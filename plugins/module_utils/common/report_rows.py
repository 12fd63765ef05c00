# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report rows: what was checked, and with what result."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from .light_repair import LightRepair
from .next_steps import step_entries

COLUMNS = ("check", "subject", "status", "found", "next_step")
NAMES_SHOWN = 8


@dataclass(frozen=True)
class Row:
    """One row of the table. A failing check is retried for `patience` seconds before it counts as failed."""

    check: str
    subject: str
    status: str
    found: str
    next_step: str = ""
    patience: float = 0.0
    # Log lines or events that show the problem.
    evidence: tuple[str, ...] = ()
    # Whether this is a failure only if a check that depends on it fails. See verify/causes.py.
    suspect: bool = False
    # The repair that repair_node applies. The subject is then a host.
    repair: LightRepair | None = None

    def result(self) -> dict[str, Any]:
        details = {"evidence": list(self.evidence), "suspect": self.suspect}
        return {
            **{key: getattr(self, key) for key in COLUMNS},
            **step_entries(self.next_step),
            **{key: value for key, value in details.items() if value},
        }


def counted(number: int, noun: str) -> str:
    """Format a count with its noun, such as "1 worker" or "2 workers"."""
    return f"{number} {noun}{'' if number == 1 else 's'}"


def names(items: Iterable[str]) -> str:
    """Join names for a message. Long lists are truncated."""
    listed = list(items)
    rest = len(listed) - NAMES_SHOWN
    return ", ".join(listed[:NAMES_SHOWN]) + (f" and {rest} more" if rest > 0 else "")
