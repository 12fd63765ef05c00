# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Join a member: take the lock, add a learner, start it, wait for it to catch up, and promote it.

After an interruption, the next call resumes with the remaining steps. A learner that does not catch up in time is
removed, which does not affect the voters.
"""

from __future__ import annotations

from dataclasses import replace

from ..common.next_steps import RUN_THIS_AGAIN, THEN_RERUN, NextStep, Rerun, Shell, Wait
from ..errors import ApiError, KubeadmError, RefusedError, UnreachableError
from . import operations as changes
from .health import Sample
from .join_locks import JoinEntry, JoinLock
from .membership_plan import JoinRequest, MembershipPlan, member_by_urls
from .membership_run import LAG_SPACING, MembershipResult, MembershipRunner, initial_cluster, plan_result
from .membership_steps import AddLearner, PromoteLearner, RemoveMember, StartMember
from .orphans import CLEANUP, JOIN
from .quorum import LAG_LIMIT, Cluster, Member

# Timeout for removing a learner whose join has failed.
REMOVE_SECONDS = 15.0


def join(runner: MembershipRunner, request: JoinRequest, *, check_mode: bool) -> MembershipResult:
    """Run the remaining steps to make the host a member."""
    service = runner.service
    if service is not None:
        request = replace(
            request, starts=True, has_data=service.has_data(), first_start_pending=service.first_start_pending()
        )
    plan = runner.plan(request)
    if check_mode or not plan.steps:
        return plan_result(plan)
    lock = JoinLock(
        runner.call_any_member, request.peer_urls, JoinEntry(JOIN, request.name, runner.host), runner.timeouts.orphan
    )
    run = _JoinRun(runner, request, lock)
    try:
        run.acquire()
        # The plan was made before the lock was held: a cleanup may have removed the member since.
        plan = runner.plan(request)
        if any(isinstance(step, RemoveMember) for step in plan.steps):
            runner.stable_sample()
            plan = runner.plan(request)
        run.execute(plan)
    finally:
        if run.waits:
            lock.stop_renewing()
        else:
            lock.release(run.done)
    if service is not None:
        service.remove_initial_file()
    return plan_result(plan, runner.sample(run.deadline).cluster)


class _JoinRun:
    """A join in progress."""

    def __init__(self, runner: MembershipRunner, request: JoinRequest, lock: JoinLock) -> None:
        self.runner, self.request, self.lock = runner, request, lock
        self.deadline = runner.clock() + runner.timeouts.wait
        # `waits` means that the join continues in a later task, which starts etcd.
        self.done = self.waits = False

    def acquire(self) -> None:
        """Acquire the lock. One held by this host is taken over: the host lock proves that its call has exited."""
        lock, runner = self.lock, self.runner
        for _attempt in runner.attempts_until(self.deadline):
            holder = lock.holder()
            foreign = holder is not None and (
                holder.kind == CLEANUP or (holder.kind == JOIN and holder.host != runner.host)
            )
            if lock.is_own(holder) or (not foreign and lock.acquire(over=holder)):
                lock.keep_renewing()
                return
        raise RefusedError(
            f'Another join or a cleanup is working on the member "{self.request.name}"',
            where=lock.key,
            found=f"locked by {holder.kind} on {holder.host}"
            if holder
            else "a lock that is repeatedly taken and released",
            next_step=NextStep(
                Wait().saying("Wait for the operation on the other host to finish"), ", then ", RUN_THIS_AGAIN
            ),
        )

    def execute(self, plan: MembershipPlan) -> None:
        self.deadline = self.runner.clock() + self.runner.timeouts.wait
        for step in plan.steps:
            self.fence()
            if isinstance(step, RemoveMember):
                self.remove(step, self.deadline)
            elif isinstance(step, AddLearner):
                self.add(step)
            elif isinstance(step, StartMember):
                self.start()
            elif isinstance(step, PromoteLearner):
                self.promote(step)
        own = member_by_urls(self.runner.last_sample.cluster, self.request.peer_urls)
        self.done = own is not None and own.started
        # The caller now starts etcd before the lease expires. Otherwise a cleanup finds the member by its record.
        self.waits = not self.done

    def fence(self) -> None:
        """Abort if the lock was lost, because other hosts may now consider this join abandoned."""
        if self.lock.lost:
            raise KubeadmError(
                f'The join of "{self.request.name}" has lost its lock',
                where="etcd",
                found=f"this process or etcd was stalled for more than {self.runner.timeouts.orphan:g} s",
                next_step=NextStep(Rerun(), " to continue"),
            )

    def remove(self, step: RemoveMember, deadline: float) -> None:
        member = step.member.id
        self.runner.apply_step(
            step, lambda api: changes.remove(api, member), lambda cluster: cluster.find(member) is None, deadline
        )

    def add(self, step: AddLearner) -> None:
        self.runner.apply_step(
            step,
            lambda api: changes.add_learner(api, step.peer_urls),
            lambda cluster: member_by_urls(cluster, step.peer_urls) is not None,
            self.deadline,
        )
        own = member_by_urls(self.runner.last_sample.cluster, step.peer_urls)
        self.lock.write_record(own.id if own else "")

    def start(self) -> None:
        service, sample = self.runner.service, self.runner.last_sample
        own = member_by_urls(sample.cluster, self.request.peer_urls)
        if service is None or own is None:
            return
        if own.learner or not service.first_start_pending():
            service.write_initial_cluster(initial_cluster(sample.cluster, self.request.name, self.request.peer_urls))
        service.start()
        for _attempt in self.runner.attempts_until(self.deadline):
            sample, own = self.sample_member()
            failure = service.failure()
            # Its lag is checked before the promotion.
            if own.started and sample.probes[own.id].serves_reads:
                return
            if failure:
                break
        self.give_up(own, failure or f"etcd is not responding on that host: {sample.probes[own.id].error}")

    def sample_member(self) -> tuple[Sample, Member]:
        """Take a new sample and find the joining member in it."""
        self.fence()
        sample = self.runner.sample(self.deadline)
        own = member_by_urls(sample.cluster, self.request.peer_urls)
        if own is None:
            raise KubeadmError(
                f'The member "{self.request.name}" was removed while joining',
                where=", ".join(self.request.peer_urls),
                found="it is no longer a member",
                next_step=NextStep("Find out who removed it, ", THEN_RERUN),
            )
        return sample, own

    def promote(self, step: PromoteLearner) -> None:
        """Promote the learner when two samples show that it has caught up, and the step is safe."""
        runner = self.runner
        lags: list[int] = []
        refusal = ""
        while True:
            sample, own = self.sample_member()
            if not own.learner and own.healthy:
                return
            now = sample.lag(own.id)
            lags = [*lags, now][-2:] if own.learner and own.healthy and now is not None and now <= LAG_LIMIT else []
            check = step.check(sample.cluster, lags)
            if len(lags) == 2 and check.allowed and sample.linearizable:
                refusal = self.try_to_promote(own)
                if not refusal:
                    continue
            if runner.clock() >= self.deadline:
                behind = "is unknown" if now is None else f"is {now} log entries, over the limit of {LAG_LIMIT}"
                self.give_up(own, "; ".join(filter(None, [f"its lag {behind}", *check.reasons, refusal])))
            runner.sleep(min(LAG_SPACING, runner.timeouts.sample))

    def try_to_promote(self, own: Member) -> str:
        """Return the reason if etcd rejects the promotion for now, or an empty string on success."""
        try:
            self.runner.call_any_member(lambda api: changes.promote(api, own.id))
        except (ApiError, UnreachableError) as exc:
            if not changes.is_transient(exc) and not changes.is_still_behind(exc):
                raise
            return exc.found
        return ""

    def give_up(self, own: Member, reason: str) -> None:
        """Fail the join. A learner is removed; a voter remains a member."""
        consequence = "it is a voter, so it stays a member"
        if own.learner:
            self.remove(RemoveMember(own), self.runner.clock() + REMOVE_SECONDS)
            if self.runner.service is not None:
                self.runner.service.archive_data(own.id)
            consequence, self.done = "the learner was removed and the voters were not affected", True
        raise KubeadmError(
            f'The member "{self.request.name}" did not join',
            where=", ".join(own.peer_urls),
            found=f"{reason} (after {self.runner.timeouts.wait:g} s); {consequence} "
            f"({_voters_text(self.runner.last_sample.cluster)})",
            next_step=NextStep(
                "Check its disk, its network and its log (", Shell("journalctl -u etcd"), "), ", THEN_RERUN
            ),
        )


def _voters_text(cluster: Cluster) -> str:
    return f"{cluster.healthy()} of {len(cluster.voters)} voters healthy"
