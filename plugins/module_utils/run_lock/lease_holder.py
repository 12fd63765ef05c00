# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hold the run lock from a process on a host. Timers and playbooks share the lock, so they never overlap."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Mapping
from datetime import datetime, timedelta, timezone
from typing import Any

from ..common import polling
from ..common.keep_alive import KeepAlive
from ..common.next_steps import NextStep, Rerun
from ..common.units import DEFRAG_SERVICE
from ..errors import KubeadmError, RefusedError
from ..kube.client import KubeApi
from . import lease as run_lease
from . import lock as run_lock
from .lock import LockHolder, RunIdentity

# These are the delay between renewal attempts, how long a step waits for an unconfirmed lock, and the poll interval.
RETRY_SECONDS, WAIT_SECONDS, POLL_SECONDS = 2.0, 120.0, 0.2
# A run that restarts the API server may renew its Lease late. It counts as aborted only after this long.
GRACE = timedelta(minutes=10)
EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)


def seconds_since_boot() -> float:
    """Read a clock that keeps running while the host is suspended, since the Lease keeps aging too."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


def abandoned_by(lease: Mapping[str, Any] | None, run: RunIdentity, now: datetime) -> LockHolder | None:
    """Return the aborted run whose Lease expired without being released.

    This host's timer does not count, and neither does a defragmentation, which leaves nothing to complete.
    """
    holder = run_lock.lease_holder(lease, EPOCH)
    if holder is None or holder.playbook == DEFRAG_SERVICE or run_lock.lease_holder(lease, now):
        return None
    own = (holder.run.partition(":")[0], holder.playbook) == (run.id.partition(":")[0], run.playbook)
    return None if own else holder


class LeaseHolder:
    """Takes the Lease and renews it until it is released."""

    def __init__(
        self,
        open_api: Callable[[], KubeApi],
        run: RunIdentity,
        clock: Callable[[], float] = seconds_since_boot,
        sleep: Callable[[float], None] = time.sleep,
    ) -> None:
        # Each request opens a new client, because the credentials may have been renewed.
        self._open_api, self._run, self._clock, self._sleep = open_api, run, clock, sleep
        self._token, self._confirmed, self._lost = 0, 0.0, ""
        self._renewal = KeepAlive(self._renew, float(run_lock.RENEW_SECONDS))

    def acquire(self) -> LockHolder | None:
        """Take the lock, or return the run that holds it. Raises RefusedError if an earlier run was aborted."""
        api = self._open_api()
        lease = api.find(run_lease.PATH)
        abandoned = abandoned_by(lease, self._run, api.now())
        if abandoned and run_lock.lease_holder(lease, api.now() - GRACE):
            return abandoned
        if abandoned:
            raise RefusedError(
                "An earlier run was aborted and has not been completed, so nothing was changed",
                where=run_lease.LEASE_TEXT,
                found=str(abandoned),
                next_step=NextStep(Rerun()),
            )
        requested_at = self._clock()
        decision = run_lease.acquire_or_renew(api, self._run)
        if decision.body is None:
            return decision.holder
        self._token, self._confirmed = decision.token, requested_at
        self._renewal.start()
        return None

    def renew(self) -> None:
        """Renew the lock, or record that it is lost."""
        requested_at = self._clock()
        decision = run_lease.acquire_or_renew(self._open_api(), self._run, self._token)
        if decision.body is None:
            self._lost = f"it is held by {decision.holder}" if decision.holder else "its Lease was taken or deleted"
        else:
            self._confirmed = requested_at

    def _renew(self) -> float | None:
        if self._lost:
            return None
        try:
            self.renew()
        except KubeadmError:
            # This host may run the only API server, and this process may be restarting it.
            return RETRY_SECONDS
        return float(run_lock.RENEW_SECONDS)

    def require(self) -> None:
        """Call this before each change. Raises RefusedError when another run may have the lock."""

        def is_unconfirmed() -> bool:
            return not self._lost and self._clock() - self._confirmed >= run_lock.TRUST_SECONDS

        if polling.wait(is_unconfirmed, WAIT_SECONDS, POLL_SECONDS, polling.Clock(self._clock, self._sleep)):
            self._lost = f"it could not be renewed for {self._clock() - self._confirmed:.0f} s"
        if self._lost:
            raise run_lock.lost_error(run_lease.LEASE_TEXT, self._lost)

    def release(self) -> None:
        """Release the lock now. If the Lease merely expired, other runs would take this one for aborted."""
        self._renewal.stop(WAIT_SECONDS)
        if not self._token:
            return
        clock = polling.Clock(self._clock, self._sleep)
        with contextlib.suppress(KubeadmError):
            polling.retry(
                lambda: run_lease.release(self._open_api(), self._run), KubeadmError, WAIT_SECONDS, RETRY_SECONDS, clock
            )
