# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the node controller from evicting pods while the API endpoint is down.

Workers send their heartbeats through the endpoint, but the controller manager uses its local API server. When the
endpoint fails, it therefore takes every worker for dead. The guard extends their Leases, for a limited time.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from datetime import timedelta
from typing import Any

from ..common.text_tables import host_list
from ..common.units import EVICTION_GUARD
from ..errors import KubeadmError
from .client import KubeApi, node_path
from .endpoint_query import open_query, send_query
from .lease_extension import HEARTBEAT, Connect, NodeLease, extend_leases, read_leases
from .node_heartbeat import SILENT_SECONDS
from .workloads import CONTROL_PLANE_LABEL

SWITCH = "kube_control_plane_eviction_guard"
# A kubelet renews its Lease every 10 s, so one that reaches the API does so at least once in this time.
WINDOW_SECONDS = 12.0
REACHED_BY_PEER = "Another control plane reaches it, so no Lease is extended."


def is_missing(facts: Mapping[str, Any]) -> bool:
    """Whether a control plane's result of node_info shows that the guard is not running there."""
    unit = (facts.get("units") or {}).get(EVICTION_GUARD)
    return unit is not None and unit.get("active") != "active"


def is_running(facts: Mapping[str, Any]) -> bool:
    """Not the opposite of is_missing: both are false if the units were not read."""
    return EVICTION_GUARD in (facts.get("units") or {}) and not is_missing(facts)


def read_worker_leases(api: KubeApi) -> dict[str, NodeLease]:
    """A control plane's kubelet uses its local API server. Its silence is real, and its heartbeat proves nothing."""
    control_planes = {
        node["metadata"]["name"] for node in api.list(node_path(), {"labelSelector": CONTROL_PLANE_LABEL})
    }
    return {node: lease for node, lease in read_leases(api).items() if node not in control_planes}


def cut_off_workers(before: Mapping[str, NodeLease], after: Mapping[str, NodeLease]) -> list[NodeLease]:
    """The workers without a heartbeat between two readings, or none if at least half of the workers have sent one.

    A few heartbeats do not prove that the endpoint works, because an established connection can outlive it. Workers
    that were already down do not count for the majority.
    """
    known = sorted(before.keys() & after.keys())
    silent = [after[node] for node in known if after[node].renewed - before[node].renewed < HEARTBEAT]
    connected = len(known) - len(silent)
    recent = [lease for lease in silent if (lease.extended_since - lease.heartbeat).total_seconds() <= SILENT_SECONDS]
    return silent if not connected or len(recent) > connected else []


class EndpointOutage:
    """One outage of the endpoint, as one control plane sees it. The time limit is counted in the Leases, not here."""

    def __init__(self, connect: Connect, limit: timedelta) -> None:
        self._connect = connect
        self._limit = limit
        # The guard's last actions, as lines for the journal.
        self.actions: list[str] = []
        # The numbers of workers whose Leases it has extended, and whose time limit has expired.
        self.extended, self.expired = 0, 0
        self._leases: dict[str, NodeLease] = {}
        self._query = ""
        self._next_reading = float("-inf")

    def is_due(self, now: float) -> bool:
        """Whether a window has passed since the last reading. now: a monotonic time."""
        return now >= self._next_reading

    def protect(self, now: float) -> None:
        """Extend the Leases of the workers that are cut off."""
        with self._connect() as api:
            before, leases = self._leases, read_worker_leases(api)
            is_answered = self._is_answered(api)
            self._leases, self._next_reading = leases, now + WINDOW_SECONDS
            try:
                if is_answered:
                    self.actions, self.extended, self.expired = [REACHED_BY_PEER], 0, 0
                else:
                    self._extend(api, cut_off_workers(before, leases))
            finally:
                self._ask_peers(api)

    def _is_answered(self, api: KubeApi) -> bool:
        """Whether a peer has answered since the last reading. An answer counts only once."""
        if self._query and open_query(api) != self._query:
            self._query = ""
            return True
        return False

    def _ask_peers(self, api: KubeApi) -> None:
        # If the query is refused, for example by a webhook that depends on the endpoint, the workers stay protected.
        with suppress(KubeadmError):
            if self._leases and not self._query:
                self._query = send_query(api)

    def _extend(self, api: KubeApi, cut_off: list[NodeLease]) -> None:
        oldest = api.now() - self._limit
        protected = [lease for lease in cut_off if lease.extended_since > oldest]
        expired = [lease for lease in cut_off if lease.extended_since <= oldest]
        outcomes = {"Preventing evictions on": protected, "The time limit has expired for": expired}
        self.actions = [
            f"{outcome} {host_list(lease.node for lease in leases)}." for outcome, leases in outcomes.items() if leases
        ]
        self.extended, self.expired = len(protected), len(expired)
        extend_leases(self._connect, protected)
