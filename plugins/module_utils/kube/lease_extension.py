# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Extend node Leases on behalf of their kubelets, and record in each Lease since when that has been done."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from ..common.times import format_micro_time, format_time, try_parse_time
from ..errors import ApiError
from .client import KubeApi
from .node_heartbeat import LEASES, renewal_time

# The node controller takes any later renewTime for a heartbeat. After the smallest step, the Lease still shows when its
# kubelet was last seen, and the next real heartbeat is later, whatever this host's clock says.
EXTENSION = timedelta(microseconds=1)
# A larger step was made by a kubelet, and not by a guard.
HEARTBEAT = timedelta(seconds=1)
# The Lease was renewed, extended or deleted in the meantime.
OVERTAKEN = (404, 409)
# At 30 ms per patch, 1,000 Leases take 2 s.
CONNECTIONS = 16
# A kubelet preserves these annotations. They apply only until its next heartbeat.
LAST_HEARTBEAT, EXTENDED_SINCE = "quorum.kubeadm/last-heartbeat", "quorum.kubeadm/extended-since"

Connect = Callable[[], AbstractContextManager[KubeApi]]


@dataclass(frozen=True)
class NodeLease:
    node: str
    resource_version: str
    renewed: datetime
    # The kubelet's last renewal, on its own clock.
    heartbeat: datetime
    # When a guard first extended that renewal, on an API server's clock. If none has, the time of this reading.
    extended_since: datetime


def read_leases(api: KubeApi) -> dict[str, NodeLease]:
    """The valid Leases, by node name."""
    listed, now = api.list(LEASES), api.now()
    return {lease.node: lease for item in listed if (lease := _parse(item, now))}


def _parse(lease: Mapping[str, Any], now: datetime) -> NodeLease | None:
    renewed, metadata = renewal_time(lease), lease["metadata"]
    if renewed is None:
        return None
    annotations = metadata.get("annotations") or {}
    heartbeat, since = try_parse_time(annotations.get(LAST_HEARTBEAT)), try_parse_time(annotations.get(EXTENDED_SINCE))
    if heartbeat is None or since is None or abs(renewed - heartbeat) >= HEARTBEAT:
        heartbeat, since = renewed, now
    return NodeLease(metadata["name"], metadata["resourceVersion"], renewed, heartbeat, since)


def extend_leases(connect: Connect, leases: Iterable[NodeLease]) -> None:
    """Extend the Leases in parallel, oldest first. An error is raised only after the others have been tried."""
    ordered = sorted(leases, key=lambda lease: lease.heartbeat)
    count = min(CONNECTIONS, len(ordered))
    with ThreadPoolExecutor(max_workers=CONNECTIONS) as pool:
        shares = [pool.submit(_extend_share, connect, ordered[first::count]) for first in range(count)]
    for share in shares:
        share.result()


def _extend_share(connect: Connect, leases: Iterable[NodeLease]) -> None:
    """Each thread has its own client, because a client is not thread-safe."""
    errors = []
    with connect() as api:
        for lease in leases:
            try:
                api.patch(f"{LEASES}/{lease.node}", _extension(lease))
            except ApiError as exc:
                if exc.status not in OVERTAKEN:
                    errors.append(exc)
    if errors:
        raise errors[0]


def _extension(lease: NodeLease) -> dict[str, Any]:
    record = {LAST_HEARTBEAT: format_micro_time(lease.heartbeat), EXTENDED_SINCE: format_time(lease.extended_since)}
    return {
        "metadata": {"resourceVersion": lease.resource_version, "annotations": record},
        "spec": {"renewTime": format_micro_time(lease.renewed + EXTENSION)},
    }
