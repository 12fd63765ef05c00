# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API endpoint, and the record that the hosts keep while a cluster moves from one endpoint to another. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass, field
from typing import Any

from ..errors import InputError

RECORD = "/var/lib/quorum-kubeadm/endpoint.json"
# The nodes are moving to the target; they all use it; the previous endpoint is being removed.
SWITCHING, SWITCHED, RETIRING = "switching", "switched", "retiring"


@dataclass(frozen=True)
class Endpoint:
    # kube_vip and kube_api_port. The pod network connects to these.
    vip: str
    port: int
    # kubeadm's controlPlaneEndpoint as HOST:PORT. The kubeconfigs have this one.
    server: str
    # The VRRP router ID, or 0 if keepalived does not serve this endpoint.
    vrid: int = field(default=0, compare=False)
    # The interface that carries the VIP, by load balancer.
    interfaces: Mapping[str, str] = field(default_factory=dict, compare=False)


@dataclass(frozen=True)
class EndpointChange:
    target: Endpoint
    previous: Endpoint
    stage: str = SWITCHING
    # Increases with each write, because an interrupted run may have updated only some hosts.
    serial: int = 1

    def as_dict(self) -> dict[str, Any]:
        return asdict(self)

    def also_served(self, vip: str, port: int) -> Endpoint | None:
        """The endpoint that the load balancers must serve in addition to the inventory's."""
        endpoints = (self.target,) if self.stage == RETIRING else (self.previous, self.target)
        return next((one for one in endpoints if one.vrid and (one.vip, one.port) != (vip, port)), None)


def parse_change(raw: Mapping[str, Any]) -> EndpointChange:
    try:
        return EndpointChange(Endpoint(**raw["target"]), Endpoint(**raw["previous"]), raw["stage"], int(raw["serial"]))
    except (KeyError, TypeError, ValueError):
        raise InputError(
            "The record of an endpoint change cannot be read",
            where=RECORD,
            found=repr(raw)[:200],
            next_step="Copy the file from another machine of the cluster",
        ) from None


def latest_change(records: Iterable[Mapping[str, Any] | None]) -> EndpointChange | None:
    return max((parse_change(raw) for raw in records if raw), key=lambda change: change.serial, default=None)


def second_endpoint(change: EndpointChange | None, vip: str, port: int) -> dict[str, Any]:
    """The value of kube_lb_second_endpoint."""
    endpoint = change.also_served(vip, port) if change else None
    return asdict(endpoint) if endpoint else {}
