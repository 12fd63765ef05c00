# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply membership changes: sample the cluster, call any responding member, and wait with a timeout.

All I/O is injected: the client, the local service and the clock.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any, Protocol, TypeVar

from ..common import polling
from ..common.next_steps import THEN_RERUN, NextStep
from ..errors import ApiError, RefusedError, UnreachableError
from .client import EtcdApi
from .health import Sample
from .member_probe import Connect
from .membership_plan import MembershipPlan, MembershipRequest, plan_membership, quorum_summary, refused_plan
from .membership_steps import MembershipStep
from .operations import is_transient
from .quorum import Cluster, Member, tolerance
from .quorum_checks import check_agreement

POLL_SECONDS = 0.25
# Seconds between the two samples of a learner's lag before it is promoted.
LAG_SPACING = 0.5
NO_MAJORITY = "the member list cannot be confirmed without quorum: start the failed members first"
Result = TypeVar("Result")


class MemberService(Protocol):
    """The etcd service on this host."""

    def has_data(self) -> bool:
        """Whether the host has etcd member data."""

    def first_start_pending(self) -> bool:
        """Whether an earlier first start is incomplete."""

    def write_initial_cluster(self, initial_cluster: str) -> None:
        """Write the initial cluster file for the first start."""

    def start(self) -> None:
        """Start the service if it is not running."""

    def failure(self) -> str:
        """Describe a failure that needs intervention, with the last log lines. Empty if the service may still start."""

    def remove_initial_file(self) -> None:
        """Remove the file that only the first start needs."""

    def archive_data(self, member: str) -> None:
        """Stop the service and rename the data of a learner that was removed."""


@dataclass(frozen=True)
class MembershipTimeouts:
    """Timeouts in seconds."""

    wait: float = 120  # for a new member to become a voter
    sample: float = 5  # between two samples
    orphan: float = 120  # TTL of the join lease


@dataclass
class MembershipRunner:
    """Runs membership plans using the injected I/O."""

    observe: Callable[[], Sample]
    connect: Connect
    accepts_connections: Callable[[str], bool]
    timeouts: MembershipTimeouts
    service: MemberService | None = None
    host: str = ""  # name of this host, to recognise its own join locks
    clock: Callable[[], float] = time.monotonic
    sleep: Callable[[float], None] = time.sleep
    last_sample: Sample = field(default_factory=lambda: Sample((), {}))

    def attempts_until(self, deadline: float, interval: float = POLL_SECONDS) -> Iterator[int]:
        """Pace a loop with this runner's clock."""
        return polling.attempts_until(deadline, interval, polling.Clock(self.clock, self.sleep))

    def sample(self, deadline: float = 0) -> Sample:
        """The current state. Retries until the deadline when no member responds."""
        clock = polling.Clock(self.clock, self.sleep)
        self.last_sample = polling.retry(self.observe, UnreachableError, deadline - self.clock(), POLL_SECONDS, clock)
        return self.last_sample

    def stable_sample(self) -> Sample:
        """Take samples until two in a row agree. Needed before a member is removed."""
        deadline = self.clock() + self.timeouts.wait
        first, since = self.sample(), self.clock()
        self.sleep(self.timeouts.sample)
        for _attempt in self.attempts_until(deadline, self.timeouts.sample):
            second = self.sample(deadline)
            check = check_agreement(first.cluster, second.cluster, self.clock() - since, self.timeouts.sample)
            if check.allowed:
                return second
            first, since = second, self.clock()
        raise refused_error(refused_plan(second.cluster, *check.reasons))

    def plan(self, request: MembershipRequest) -> MembershipPlan:
        """Plan the change. A refusal is raised only if it persists for one sampling interval."""
        deadline = self.clock() + self.timeouts.sample
        for _attempt in self.attempts_until(deadline):
            plan = plan_from_sample(self.sample(deadline), request)
            if plan.allowed:
                return plan
        raise refused_error(plan)

    def call_any_member(self, call: Callable[[EtcdApi], Result]) -> Result:
        """Call the leader. If it does not respond, call the other voters."""
        error = UnreachableError(
            "No voting etcd member is responding", where="etcd", next_step="Check the members' logs"
        )
        voters = [m for m in self.last_sample.members if not m.learner and self.last_sample.probes[m.id].endpoint]
        for member in sorted(voters, key=lambda m: (not m.leader, not m.healthy)):
            try:
                return call(self.connect(self.last_sample.probes[member.id].endpoint))
            except UnreachableError as exc:
                error = exc
        raise error

    def apply_step(
        self,
        step: MembershipStep,
        call: Callable[[EtcdApi], Any],
        done: Callable[[Cluster], bool],
        deadline: float,
        through: Callable[[Callable[[EtcdApi], Any]], Any] | None = None,
    ) -> None:
        """Check, call and sample again until the step is done."""
        for _attempt in self.attempts_until(deadline):
            sample = self.sample(deadline)
            if sample.linearizable and done(sample.cluster):
                return
            check = step.check(sample.cluster)
            problem: Exception = refused_error(refused_plan(sample.cluster, *(check.reasons or (NO_MAJORITY,))))
            if check.allowed and sample.linearizable:
                try:
                    (through or self.call_any_member)(call)
                except (ApiError, UnreachableError) as exc:
                    if not is_transient(exc):
                        raise
                    problem = exc
                else:
                    problem = UnreachableError(f"The step has not taken effect yet: {step.description}", where="etcd")
        raise problem


def plan_from_sample(sample: Sample, request: MembershipRequest) -> MembershipPlan:
    """Plan from a sample. Without quorum the member list may be stale, so the plan is refused."""
    return (
        plan_membership(sample.cluster, request) if sample.linearizable else refused_plan(sample.cluster, NO_MAJORITY)
    )


def refused_error(plan: MembershipPlan) -> RefusedError:
    return RefusedError(
        "It is not safe to make this etcd membership change now",
        where="etcd",
        found=f"{'; '.join(plan.reasons)} ({quorum_summary(plan.current)})",
        next_step=NextStep("Fix the problems listed above, ", THEN_RERUN),
    )


def initial_cluster(cluster: Cluster, name: str, peer_urls: tuple[str, ...]) -> str:
    """Build the ETCD_INITIAL_CLUSTER value from the existing members and the new one."""
    named = [(m.name or (name if set(m.peer_urls) == set(peer_urls) else ""), m.peer_urls) for m in cluster.members]
    return ",".join(f"{member}={url}" for member, urls in named if member for url in urls)


@dataclass(frozen=True)
class MembershipResult:
    """The changes that were made, or that would be made in check mode."""

    before: Cluster
    after: Cluster
    steps: tuple[str, ...] = ()
    warnings: tuple[str, ...] = ()

    def result(self) -> dict[str, Any]:
        """The result of etcd_member."""
        voters = len(self.after.voters)
        even = f"{voters} voters tolerate {tolerance(voters)} failures, the same as {voters - 1}"
        warnings = [*self.warnings, *([even] if self.steps and voters % 2 == 0 else [])]
        return {
            "changed": bool(self.steps),
            "steps": list(self.steps),
            "arithmetic": quorum_summary(self.after),
            "safety_warnings": warnings,
            "members": [_member_result(member) for member in _sorted(self.after)],
            "diff": {"before": _lines(self.before), "after": _lines(self.after)},
        }


def plan_result(plan: MembershipPlan, after: Cluster | None = None, *warnings: str) -> MembershipResult:
    """Build the result. Without `after`, the plan was not run and the result is a prediction."""
    steps = tuple(step.description for step in plan.steps)
    return MembershipResult(plan.current, after or plan.after, steps, (*plan.warnings, *warnings))


def _sorted(cluster: Cluster) -> list[Member]:
    return sorted(cluster.members, key=lambda m: (m.name, m.peer_urls))


def _member_result(member: Member) -> dict[str, Any]:
    # The ID of a predicted member is not known yet.
    identity = None if member.id.startswith("new ") else member.id
    urls = list(member.peer_urls)
    return {
        "id": identity,
        "name": member.name,
        "peer_urls": urls,
        "learner": member.learner,
        "started": member.started,
    }


def _lines(cluster: Cluster) -> str:
    return "".join(
        f"{m.name or '(not started)'} {','.join(m.peer_urls)} {'learner' if m.learner else 'voter'}\n"
        for m in _sorted(cluster)
    )
