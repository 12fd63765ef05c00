# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules of the run lock, which ensures that only one run at a time changes a cluster."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from ..common.next_steps import THEN_RERUN, Manual, NextStep, Playbook
from ..common.times import format_micro_time, format_time, try_parse_time
from ..errors import ApiError, RefusedError

NAMESPACE, NAME = "kube-system", "quorum-kubeadm"
PLAYBOOK_ANNOTATION = "quorum.kubeadm/playbook"
# The holder renews three times per lease duration. It stops trusting the lock a little before others may take it,
# because API server clocks have one-second resolution and differ from each other.
LEASE_SECONDS, MARGIN_SECONDS = 30, 5
RENEW_SECONDS = 10
TRUST_SECONDS = LEASE_SECONDS - MARGIN_SECONDS
# A lock file on a host is valid for this long, and is never renewed.
LOCK_FILE_SECONDS = 1800
ACQUIRED, RENEWED, TAKEN_OVER, REFUSED, LOST = "acquired", "renewed", "taken over", "refused", "lost"
# The lock has three levels: a file lock on the controller, that plus lock files on hosts, or the Lease.
CONTROLLER, LOCK_FILES, LEASE = "controller", "claims", "lease"
# These playbooks create, replace or delete admin.conf, so they must run while the API rejects that of every control
# plane. They lock the hosts with files instead.
REPAIRS_CREDENTIALS = (
    "recover_quorum",
    "renew_certificates",
    "reset",
    "restore_cluster",
    "restore_etcd",
    "rotate_ca",
    "site",
)
# These playbooks often run while etcd is down, when a request for the Lease would hang until its timeout.
EXPECTS_OUTAGE = ("recover_quorum", "restore_etcd")
Object = dict[str, Any]


@dataclass(frozen=True)
class RunIdentity:
    """One run of a playbook."""

    id: str  # user and controller, for example alice@laptop:4242:9f3c2a1b
    playbook: str = ""


@dataclass(frozen=True)
class LockHolder:
    """The holder of the lock, as shown to the user."""

    run: str
    playbook: str = ""
    since: str = ""
    until: str = ""  # when the lock expires unless it is renewed; empty when it lasts as long as the run

    def __str__(self) -> str:
        user, _colon, process = self.run.rpartition(":")[0].partition(":")
        parts = [f"{user or self.run} (process {process or 'unknown'})", f"playbook {self.playbook or 'unknown'}"]
        parts.append(f"since {self.since}")
        return ", ".join([*parts, *([f"until {self.until} unless it is renewed"] if self.until else [])])


@dataclass(frozen=True)
class LeaseDecision:
    """The action that this run takes on the Lease."""

    outcome: str
    token: int = 0  # counts holder changes, so it only increases
    body: Object | None = None  # the Lease to write, or None if another run holds the lock
    holder: LockHolder | None = None


def _end_of_lease(spec: Mapping[str, Any]) -> datetime | None:
    renewed = try_parse_time(spec.get("renewTime"))
    return renewed and renewed + timedelta(seconds=int(spec.get("leaseDurationSeconds") or 0))


def lease_holder(lease: Mapping[str, Any] | None, now: datetime) -> LockHolder | None:
    """Return the Lease's holder at this API server time, or None if it is free or expired."""
    spec = (lease or {}).get("spec") or {}
    until = _end_of_lease(spec)
    if not spec.get("holderIdentity") or until is None or until <= now:
        return None
    since = try_parse_time(spec.get("acquireTime"))
    annotations = (lease or {}).get("metadata", {}).get("annotations") or {}
    return LockHolder(
        spec["holderIdentity"],
        annotations.get(PLAYBOOK_ANNOTATION, ""),
        format_time(since) if since else "unknown",
        format_time(until),
    )


def decide_lease(lease: Mapping[str, Any] | None, run: RunIdentity, now: datetime, token: int = 0) -> LeaseDecision:
    """Take or renew the Lease, or give up.

    `token` belongs to the Lease that this run holds, and is 0 before it has one. If that Lease has been deleted or
    released, another run may have changed the cluster since, so the lock counts as lost and is not taken again.
    """
    spec = (lease or {}).get("spec") or {}
    current = int(spec.get("leaseTransitions") or 0)
    if spec.get("holderIdentity") == run.id:
        return LeaseDecision(RENEWED, current, _lease_object(lease, run, now, current))
    holder = lease_holder(lease, now)
    if token:
        return LeaseDecision(LOST, token, holder=holder)
    if holder:
        return LeaseDecision(REFUSED, current, holder=holder)
    outcome = TAKEN_OVER if spec.get("holderIdentity") else ACQUIRED
    return LeaseDecision(outcome, current + 1, _lease_object(lease, run, now, current + 1))


def _lease_object(lease: Mapping[str, Any] | None, run: RunIdentity, now: datetime, token: int) -> Object:
    metadata: Object = {"name": NAME, "namespace": NAMESPACE, "annotations": {PLAYBOOK_ANNOTATION: run.playbook}}
    spec: Object = {
        "holderIdentity": run.id,
        "leaseDurationSeconds": LEASE_SECONDS,
        "renewTime": format_micro_time(now),
        "leaseTransitions": token,
    }
    if lease:
        metadata["resourceVersion"] = lease["metadata"]["resourceVersion"]
    if not lease or (lease.get("spec") or {}).get("holderIdentity") != run.id:
        spec["acquireTime"] = format_micro_time(now)
    return {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata, "spec": spec}


def released_lease(lease: Mapping[str, Any] | None, run: RunIdentity) -> Object | None:
    """Build the patch that clears the holder but keeps the token. Returns None if this run is not the holder."""
    if not lease or (lease.get("spec") or {}).get("holderIdentity") != run.id:
        return None
    metadata = {"resourceVersion": lease["metadata"]["resourceVersion"]}
    return {"metadata": metadata, "spec": {"holderIdentity": None}}


def lock_file_holder(lock_file: Mapping[str, Any] | None, mine: Mapping[str, Any], now: float) -> LockHolder | None:
    """Return the other run that locked the host with this file, or None if this run may use the host.

    mine: `running` lists the runs of the same user and controller that have not ended. Comparing clusters would not
    do, because a cluster without a VIP is identified by a control plane's address, which may have changed since.
    """
    if not lock_file or now >= float(lock_file.get("until") or 0):
        return None
    if lock_file.get("run") == mine["run"]:
        return None
    if lock_file.get("place") == mine["place"] and lock_file.get("run") not in mine.get("running", ()):
        return None
    times = (float(lock_file.get(key) or 0) for key in ("since", "until"))
    return LockHolder(str(lock_file.get("run")), str(lock_file.get("playbook") or ""), *map(format_time, times))


def is_stale(held: Mapping[str, Any], now: float) -> bool:
    """Whether the lock was confirmed too long ago. `now` must come from the same clock as `confirmed`."""
    return bool(now - held["confirmed"] >= TRUST_SECONDS)


def refused_error(holder: LockHolder, where: str, next_step: str) -> RefusedError:
    return RefusedError(
        "Another run is changing this cluster, so nothing was changed",
        where=where,
        found=str(holder),
        next_step=next_step,
    )


def rejected_error(error: ApiError) -> RefusedError:
    if error.status == 401:
        step = NextStep("If admin.conf has expired on the control planes, renew it: ", Playbook("renew_certificates"))
    else:
        step = NextStep(
            Manual("Make sure that a control plane is reachable, and that its admin.conf has cluster-admin"),
            ", ",
            THEN_RERUN,
        )
    return RefusedError(
        "The API rejects this run's credentials, so it cannot take the cluster lock. Nothing was changed",
        where=error.where,
        found=f"status {error.status}: {error.found}",
        next_step=step,
    )


def lost_error(cluster: str, found: str) -> RefusedError:
    return RefusedError(
        "This run has lost the cluster lock and stops here",
        where=cluster,
        found=found,
        next_step=NextStep("Make sure that no other run is active, ", THEN_RERUN, " to continue"),
    )
