# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether upgrade_cni switches flannel's backend, and describe what that interrupts. Pure."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass

from ..common.report_rows import counted
from .flannel import DEVICES, VXLAN, WIREGUARD

INTERRUPTIONS = {
    WIREGUARD: "from the moment the first node removes its VXLAN device until the last one has, usually for seconds",
    VXLAN: "from the moment flannel stops until it runs again on all nodes, usually for less than a minute",
}


@dataclass(frozen=True)
class BackendSwitch:
    target: str
    nodes: int
    # Whether an earlier run has begun a switch, in either direction.
    resumes: bool = False

    @property
    def previous(self) -> str:
        return next(backend for backend in DEVICES if backend != self.target)

    def lines(self) -> list[str]:
        # A repeated restart also takes down the WireGuard devices of the interrupted run.
        duration = INTERRUPTIONS[VXLAN if self.resumes else self.target]
        verb = "finishes its switch" if self.resumes else f"switches from {self.previous}"
        return [
            f"Pod network: flannel {verb} to {self.target} on {counted(self.nodes, 'node')}, all at the same time.",
            f"Interruption: pods on different nodes cannot reach each other {duration}. "
            "This includes DNS, Services and webhooks, and open connections may be reset. "
            "The API stays up. Pods keep running with their addresses, and get the new MTU.",
            f"To roll back, set kube_cni_flannel_backend: {self.previous}, and run this playbook again.",
        ]


def plan_switch(
    target: str, stored: Collection[str], interfaces: Collection[str], *, nodes: int, has_record: bool
) -> BackendSwitch | None:
    """stored: the backend in flannel's ConfigMap, as each control plane has read it. interfaces: those of all nodes.

    The ConfigMap can differ from the nodes without a record, after the restore of a backup from before a switch.
    """
    if target not in DEVICES:
        return None
    previous = BackendSwitch(target, nodes).previous
    if previous in stored or has_record or any(device in interfaces for device in DEVICES[previous]):
        return BackendSwitch(target, nodes, resumes=has_record or previous not in stored)
    return None
