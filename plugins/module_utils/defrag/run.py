# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of the defragmentation timer: plan, take the run lock, plan again, and defragment."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Protocol

from ..errors import RefusedError, UnreachableError
from ..etcd.health import Sample
from ..etcd.maintenance import MaintenancePlan, MaintenanceRequest, plan_maintenance, plan_result, run_plan
from ..etcd.membership_run import MembershipRunner
from .api_servers import ApiServers

# A member is worth a pause if its database has 100 MiB, and 30 % of it is unused. Downtime is never allowed.
REQUEST = MaintenanceRequest("defragment", min_size=100 << 20, min_share=0.3)
NOTHING = "No member has enough unused space"


class RunLease(Protocol):
    def acquire(self) -> object:
        """Take the lock and return None, or return its holder."""

    def require(self) -> None: ...

    def release(self) -> None: ...


def _plan(sample: Sample) -> MaintenancePlan:
    return plan_maintenance(sample, REQUEST, lambda _revision: False)


def defragment_if_worthwhile(
    runner: MembershipRunner, observe: Callable[[], Sample], lock: RunLease, servers: ApiServers
) -> list[str]:
    """Return the lines for the journal. A refusal before the first step is no error. `observe` compares the data."""
    try:
        try:
            if not _plan(runner.sample()).steps:
                return [NOTHING]
            if holder := lock.acquire():
                return [f"Skipped, because another run holds the lock: {holder}"]
            if problem := servers.problem():
                return [f"Skipped, because {problem}"]
            # Another control plane may have just finished.
            plan = _plan(observe())
        # A member does not respond while the timer of another control plane defragments it.
        except (RefusedError, UnreachableError) as exc:
            return [f"Skipped: {exc.what}: {exc.found}"]
        after = plan.before
        for number, step in enumerate(plan.steps):
            if number:
                servers.wait_until_stable()
            lock.require()
            after = run_plan(replace(plan, steps=(step,)), runner, observe)
        result = plan_result(plan, after)
        return [*result["steps"], *result["summary"]] or [NOTHING]
    finally:
        lock.release()
