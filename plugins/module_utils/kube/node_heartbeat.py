# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell whether a kubelet is running, from the node's Ready condition and the age of its Lease."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from datetime import datetime
from typing import Any

from ..common import polling
from ..common.times import try_parse_time

LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
# A kubelet renews its Lease every 10 s, and can take up to 45 s to abandon a hung connection. The node controller
# considers a node lost after this long without a renewal.
SILENT_SECONDS = 50.0


def renewal_time(lease: Mapping[str, Any] | None) -> datetime | None:
    """When the kubelet renewed its Lease, on its own clock; None without a valid Lease."""
    text = str(((lease or {}).get("spec") or {}).get("renewTime") or "")
    # A time without an offset is taken as UTC.
    return try_parse_time(text) or try_parse_time(f"{text}Z")


def lease_age(lease: Mapping[str, Any] | None, now: datetime) -> float | None:
    """Seconds since the kubelet renewed its Lease; None without a valid Lease."""
    renewed = renewal_time(lease)
    return None if renewed is None else max(round((now - renewed).total_seconds(), 1), 0.0)


def lease_ages(leases: Iterable[Mapping[str, Any]], now: datetime) -> dict[str, float | None]:
    """The age of each node's Lease, by node name."""
    return {str(lease["metadata"]["name"]): lease_age(lease, now) for lease in leases}


def read_ages(
    read: Callable[[str], Iterable[Mapping[str, Any]]], now: Callable[[], datetime]
) -> dict[str, float | None]:
    """Read all Lease ages. `read` lists the objects at a path, and `now` returns the API server's time."""
    leases = list(read(LEASES))
    return lease_ages(leases, now())


def is_served(ready: bool, age: float | None) -> bool:
    """Whether the node's kubelet is running. Without a valid Lease, Ready is enough."""
    return ready and (age is None or age <= SILENT_SECONDS)


def silent_nodes(names: Iterable[str], ages: Mapping[str, float | None]) -> list[str]:
    """The nodes whose kubelet does not renew its Lease."""
    return sorted(name for name in names if not _is_fresh(ages.get(name)))


def settled_ages(
    read: Callable[[], dict[str, float | None]],
    names: Iterable[str],
    sleep: Callable[[float], None],
    most: float = SILENT_SECONDS,
) -> dict[str, float | None]:
    """Poll the Leases for up to `most` seconds, until it is clear for each node whether its kubelet is running.

    A kubelet is running if it renews its Lease during the wait, and stopped if the Lease gets older than
    SILENT_SECONDS.
    """
    ages = read()
    unknown = {name for name in names if _is_fresh(ages.get(name))}
    for attempt in polling.attempts_with_pauses([1.0] * (round(most) + 2), sleep):
        if attempt:
            before, ages = ages, read()
            unknown = {
                name for name in unknown if _is_fresh(ages.get(name)) and not _is_renewed(before[name], ages[name])
            }
        if not unknown:
            break
    return ages


def _is_fresh(age: float | None) -> bool:
    return age is not None and age <= SILENT_SECONDS


def _is_renewed(before: float | None, now: float | None) -> bool:
    return before is not None and now is not None and now < before
