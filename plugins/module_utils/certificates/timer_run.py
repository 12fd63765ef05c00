# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of the renewal timer: plan, take the cluster lock, plan again, run the safety checks, and renew.

The host does not change without the lock, with one exception: static pods stopped by an interrupted renewal are started
first. One of them may be the only API server, which is needed to take the lock.

The kubelets' requests are approved afterwards, even if nothing was due or the renewal has failed.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Any, Protocol

from ..common import polling
from ..common.next_steps import NextStep
from ..errors import ApiError, KubeadmError, RefusedError, UnreachableError
from ..run_lock.lock import LockHolder
from .host_renewal_plan import (
    MARKER_ACTION,
    VALIDITY,
    HostRenewalPlan,
    RenewalFacts,
    RenewalRequest,
    certificate_validity,
)
from .timer_kubelets import ApprovalReport
from .timer_plan import MANUAL_COMMAND, TimerConfig, TimerPlan, plan_timer_run
from .timer_report import FAILED, LATER, NOTHING, RENEWED, ROTATING, TimerReport

# Seconds between checks for whether another run has finished.
POLL_SECONDS = 20.0
Documents = list[dict[str, Any]]


class ClusterLock(Protocol):
    def acquire(self) -> LockHolder | None:
        """Take the lock and return None, or return its current holder."""

    def release(self) -> None: ...


class TimerIo(Protocol):
    """The I/O that a timer run needs."""

    def now(self) -> datetime:
        """The time on the host."""

    def facts(self) -> RenewalFacts: ...

    def start_stopped_pods(self) -> None:
        """Start the static pods that an interrupted renewal stopped."""

    def claimant(self) -> LockHolder | None:
        """The run that locked this host while the API was down, if any. It may still hold the lock now."""

    def lock(self) -> ClusterLock:
        """The cluster lock, not yet acquired."""

    def documents(self) -> Documents:
        """kubeadm's configuration documents for this host."""

    def check_restart(self, restarts: Sequence[str]) -> None:
        """Raises RefusedError when it is not safe to restart these components now."""

    def renew(self, plan: HostRenewalPlan, documents: Documents) -> None: ...

    def wait_until_stable(self) -> None: ...

    def approve_kubelets(self) -> ApprovalReport:
        """Approve the kubelets' requests for serving certificates."""


def run(
    io: TimerIo,
    config: TimerConfig,
    clock: Callable[[], float] = time.monotonic,
    sleep: Callable[[float], None] = time.sleep,
) -> TimerReport:
    """Run the timer once. Errors are returned in the report."""
    try:
        report = _run(io, config, clock, sleep)
    except KubeadmError as exc:
        hint = "" if str(MANUAL_COMMAND) in str(exc) else f". To renew manually: {MANUAL_COMMAND}"
        report = TimerReport(FAILED, reason=f"{exc}{hint}")
    # A CA rotation reissues the kubelets' certificates itself, and a leaked CA could impersonate any kubelet.
    return report if report.result == ROTATING else replace(report, kubelets=io.approve_kubelets())


def _run(io: TimerIo, config: TimerConfig, clock: Callable[[], float], sleep: Callable[[float], None]) -> TimerReport:
    facts = io.facts()
    if facts.stopped_pods and facts.marker == MARKER_ACTION:
        io.start_stopped_pods()
    if facts.is_rotating:
        return TimerReport(ROTATING)
    plan = _plan(io, config, VALIDITY)
    if not plan.steps:
        return TimerReport(NOTHING, manual_steps=plan.manual_steps)
    lock = io.lock()
    try:
        until = clock() + config.wait_minutes * 60
        holder = _wait_for_lock(lambda: io.claimant() or lock.acquire(), plan, until, clock, sleep)
        return TimerReport(LATER, plan.steps, str(holder)) if holder else _renew(io, config)
    finally:
        lock.release()


def _plan(io: TimerIo, config: TimerConfig, validity: timedelta) -> TimerPlan:
    request = RenewalRequest(io.now(), timedelta(days=config.within_days), validity)
    plan = plan_timer_run(io.facts(), request, config)
    if plan.refusals:
        raise RefusedError(
            "The timer cannot renew the certificates of this host; nothing was changed",
            where=config.host,
            found="; ".join(plan.refusals),
            next_step=NextStep("Renew them manually: ", MANUAL_COMMAND),
        )
    return plan


def _wait_for_lock(
    acquire: Callable[[], LockHolder | None],
    plan: TimerPlan,
    until: float,
    clock: Callable[[], float],
    sleep: Callable[[float], None],
) -> LockHolder | None:
    """Return None once the lock is acquired, or its holder on timeout."""
    for _attempt in polling.attempts_until(until, POLL_SECONDS, polling.Clock(clock, sleep)):
        try:
            holder = acquire()
        except (UnreachableError, ApiError) as exc:
            raise RefusedError(
                "Without the API, the timer cannot tell whether another run is in progress; nothing was changed",
                where=exc.where,
                found=f"{exc.found or exc.what}; to do on this host: {', '.join(plan.steps)}",
                next_step=NextStep("Renew manually, which works without the API: ", MANUAL_COMMAND),
            ) from exc
        if holder is None:
            break
    return holder


def _renew(io: TimerIo, config: TimerConfig) -> TimerReport:
    """Renew while holding the lock. Plans again, because the previous holder may have renewed the certificates."""
    if io.facts().is_rotating:
        return TimerReport(ROTATING)
    documents = io.documents()
    plan = _plan(io, config, certificate_validity(documents))
    if not plan.steps:
        return TimerReport(NOTHING, manual_steps=plan.manual_steps)
    io.check_restart(plan.plan.restarts)
    io.renew(plan.plan, documents)
    io.wait_until_stable()
    return TimerReport(RENEWED, plan.steps, manual_steps=plan.manual_steps)
