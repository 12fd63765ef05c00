# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the node controller from evicting pods while the API endpoint is down.

Kubelets send their heartbeats through the endpoint, but the controller manager uses its local API server. When the
endpoint fails, it therefore takes every worker for dead. The guard extends their Leases until it is back.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from ..common.units import EVICTION_GUARD
from ..errors import ApiError
from .client import KubeApi, node_path
from .node_heartbeat import LEASES, renewal_time
from .workloads import CONTROL_PLANE

# A kubelet renews its Lease every 10 s, so one that reaches the API does so at least once in this time.
WINDOW_SECONDS = 12.0
# The node controller takes any later renewTime for a heartbeat. After the smallest step, the Lease still shows when its
# kubelet was last seen, and the next real heartbeat is later, whatever this host's clock says.
EXTENSION = timedelta(microseconds=1)
# A larger step was made by a kubelet, and not by the guard of another control plane.
HEARTBEAT = timedelta(seconds=1)
# The Lease was renewed, extended or deleted in the meantime.
OVERTAKEN = (404, 409)


@dataclass(frozen=True)
class NodeLease:
    renewed: datetime
    resource_version: str


def is_missing(facts: Mapping[str, Any]) -> bool:
    """Whether a control plane's result of node_info shows that the guard is not running there."""
    unit = (facts.get("units") or {}).get(EVICTION_GUARD)
    return unit is not None and unit.get("active") != "active"


def read_leases(api: KubeApi) -> dict[str, NodeLease]:
    """The valid Leases, by node name."""
    leases = {}
    for lease in api.list(LEASES):
        if renewed := renewal_time(lease):
            leases[lease["metadata"]["name"]] = NodeLease(renewed, lease["metadata"]["resourceVersion"])
    return leases


def cut_off_nodes(
    before: Mapping[str, NodeLease], after: Mapping[str, NodeLease], control_planes: set[str]
) -> list[str]:
    """The nodes without a heartbeat between two readings, or none if any worker has sent one.

    A worker's heartbeat proves that only this host has lost the endpoint, so the silent nodes are really down. That of
    a control plane proves nothing, because its kubelet may use the local API server.
    """
    known = before.keys() & after.keys()
    alive = {name for name in known if after[name].renewed - before[name].renewed >= HEARTBEAT}
    return [] if alive - control_planes else sorted(known - alive)


def extend_lease(api: KubeApi, node: str, lease: NodeLease) -> None:
    patch = {
        "metadata": {"resourceVersion": lease.resource_version},
        "spec": {"renewTime": f"{lease.renewed + EXTENSION:%Y-%m-%dT%H:%M:%S.%fZ}"},
    }
    try:
        api.patch(f"{LEASES}/{node}", patch)
    except ApiError as exc:
        if exc.status not in OVERTAKEN:
            raise


class EndpointOutage:
    """One outage of the endpoint, as one control plane sees it."""

    def __init__(self) -> None:
        # The nodes whose Leases were extended last.
        self.protected: list[str] = []
        self._leases: dict[str, NodeLease] = {}
        self._next_reading = float("-inf")

    def protect(self, api: KubeApi, now: float) -> None:
        """Extend the Leases of the nodes that are cut off, at most once per window. now: a monotonic time."""
        if now < self._next_reading:
            return
        leases = read_leases(api)
        control_planes = {node["metadata"]["name"] for node in api.list(node_path(), {"labelSelector": CONTROL_PLANE})}
        self.protected = cut_off_nodes(self._leases, leases, control_planes)
        for node in self.protected:
            extend_lease(api, node, leases[node])
        self._leases, self._next_reading = leases, now + WINDOW_SECONDS
