# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The goals that benchmark results are compared against."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class Goal:
    """The upper limit for a figure."""

    what: str
    most: float
    unit: str = ""
    note: str = ""

    def show(self, value: float) -> str:
        return f"{value:g} {self.unit}".strip()

    def text(self) -> str:
        """The goal as text."""
        note = f" ({self.note})" if self.note else ""
        return f"≤ {self.show(self.most)}{note}"


CALLS_FIRST = {
    "worker": Goal("first run, remote calls of a worker, most", 25),
    "control_plane": Goal("first run, remote calls of a control plane, most", 45),
}
CALLS_SECOND = {
    "worker": Goal("second run, remote calls of a worker, most", 10),
    "control_plane": Goal("second run, remote calls of a control plane, most", 15),
}
