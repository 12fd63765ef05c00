# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Results of preflight checks: what is wrong, on which host, and how to fix it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass
from typing import Any

from .next_steps import read_step, step_entries

FATAL = "fatal"
WARNING = "warning"


@dataclass(frozen=True, order=True)
class Finding:
    """One problem found by a check."""

    # The inventory hostname, or "" for a cluster-wide finding.
    host: str
    check: str
    # `fatal` stops the run before anything changes.
    level: str
    found: str
    # A NextStep, or plain advice.
    next_step: str

    def as_dict(self) -> dict[str, Any]:
        return {**asdict(self), **step_entries(self.next_step)}

    @classmethod
    def from_dict(cls, entries: Mapping[str, Any]) -> Finding:
        return cls(entries["host"], entries["check"], entries["level"], entries["found"], read_step(entries))


def fatal(host: str, check: str, found: str, next_step: str) -> Finding:
    """A finding that stops the run before anything changes."""
    return Finding(host, check, FATAL, found, next_step)


def warning(host: str, check: str, found: str, next_step: str) -> Finding:
    """A finding that does not stop the run."""
    return Finding(host, check, WARNING, found, next_step)
