# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse a probe pod's status, and explain why it is not ready."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common.log_lines import shortened
from ..common.next_steps import OR, NextStep, Rerun, Shell
from ..common.report_rows import Row
from .checks import PATIENCE_SECONDS, SHORT_PATIENCE_SECONDS
from .known_errors import LogSource, repair_for
from .placement import kubelet_rejection
from .probe_errors import missing_image_step

CREATING = "ContainerCreating"
# The pod is deleted with its events. The kubelet's log has the reason as well.
NO_NETWORK = NextStep(
    "The pod network may not have given it an address: see ",
    Shell("journalctl -u kubelet"),
    " on this node",
    OR,
    ". If the machines are only slow, wait longer: ",
    Rerun(verify_timeout="1200"),
)


@dataclass(frozen=True)
class ProbePod:
    """A probe pod as the API reports it."""

    name: str
    node: str
    address: str = ""  # empty until it is ready
    waiting: str = ""  # why it is not ready
    second: str = ""  # its second address in a dual-stack cluster
    rejection: str = ""  # why its node has no place for it

    @staticmethod
    def parse(raw: Mapping[str, Any]) -> ProbePod:
        status = raw.get("status") or {}
        container: Mapping[str, Any] = next(iter(status.get("containerStatuses") or []), {})
        state = (container.get("state") or {}).get("waiting") or {}
        reason = state.get("message") or state.get("reason") or status.get("message") or status.get("phase")
        address = str(status.get("podIP", "")) if container.get("ready") else ""
        others = [str(one["ip"]) for one in status.get("podIPs") or [] if address and one["ip"] != address]
        return ProbePod(
            raw["metadata"]["name"],
            raw["spec"]["nodeName"],
            address,
            str(reason or "no status yet"),
            next(iter(others), ""),
            kubelet_rejection(raw),
        )

    @property
    def lacks_image(self) -> bool:
        return "image" in self.waiting.lower() or "pull" in self.waiting.lower()

    def row(self, image: str, events: Sequence[str] = ()) -> Row:
        """Explain why the pod is not ready. events: the messages of its warnings."""
        pulls = self.lacks_image
        step = missing_image_step(image, self.node) if pulls else ""
        found = "the node is not Ready" if self.address else self.waiting
        step = step or repair_for(events, LogSource("kubelet", self.node)) or ""
        step = step or (NO_NETWORK if found == CREATING else f"Check containerd and the kubelet on {self.node}")
        patience = SHORT_PATIENCE_SECONDS if pulls else PATIENCE_SECONDS
        return Row("probe pods", self.node, "fail", found, step, patience, tuple(map(shortened, events[-1:])))
