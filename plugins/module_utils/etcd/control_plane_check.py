# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Allow taking down a control plane node only while another one is fully working. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from .quorum_checks import SafetyCheck

# How many API servers the load balancers must have in service before one is taken down.
MIN_BACKENDS = 2


@dataclass(frozen=True)
class ControlPlane:
    """Which components are responding on a control plane node. Unknown counts as not responding."""

    name: str
    api: bool = False
    controller_manager: bool = False
    scheduler: bool = False
    etcd: bool = False

    @property
    def unreachable(self) -> tuple[str, ...]:
        parts = (
            ("API server", self.api),
            ("controller manager", self.controller_manager),
            ("scheduler", self.scheduler),
            ("etcd", self.etcd),
        )
        return tuple(part for part, responds in parts if not responds)


def check_take_down(
    name: str,
    control_planes: Sequence[ControlPlane],
    backends_up: int,
    *,
    balancer: str = "",
    allow_downtime: bool = False,
) -> SafetyCheck:
    """With `allow_downtime`, accept an API outage if this is the only control plane node.

    balancer: the load balancer with the fewest API servers in service, which `backends_up` counts.
    """
    others = [plane for plane in control_planes if plane.name != name]
    if len(others) == len(control_planes):
        names = ", ".join(plane.name for plane in control_planes) or "none"
        return SafetyCheck((f'"{name}" is not one of the control planes that were checked: {names}',))
    if not others and allow_downtime:
        return SafetyCheck(warnings=(f'the API is unavailable while "{name}" is down: it is the only control plane',))
    reasons = []
    if all(plane.unreachable for plane in others):
        found = "; ".join(f'"{plane.name}": no response from {", ".join(plane.unreachable)}' for plane in others)
        reasons.append(f"no other control plane is fully working ({found or 'there is no other one'})")
    if backends_up < MIN_BACKENDS:
        subject = f'HAProxy on "{balancer}"' if balancer else "a load balancer"
        reasons.append(f"{subject} has {backends_up} API servers in service, {MIN_BACKENDS} are needed")
    return SafetyCheck(tuple(reasons))
