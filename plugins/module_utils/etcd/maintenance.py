# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan etcd maintenance and run it step by step.

Each step is checked against the state predicted after the previous steps, so nothing starts if a later step would be
refused. Each check is repeated immediately before its step.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ..common.next_steps import CONTROLLER, RUN_THIS_AGAIN, NextStep, Shell
from ..errors import ApiError, InputError, RefusedError, UnreachableError
from .client import revision
from .database_usage import (
    DatabaseUsage,
    database_usage,
    freed_bytes,
    freed_lines,
    full_members,
    nearly_full_members,
    to_mib,
)
from .diagnosis import FREE_SPACE, alarm_owner
from .health import Sample
from .maintenance_steps import (
    NOSPACE,
    Compact,
    Defragment,
    Disarm,
    MaintenanceStep,
    TransferLeadership,
    alarms,
    finish_compaction,
)
from .membership_plan import quorum_summary
from .membership_run import POLL_SECONDS, MembershipRunner
from .operations import is_transient
from .quorum import Member

IsCompacted = Callable[[int], bool]
# etcd updates the size in use only on the second write after a compaction, or later if a read still holds old pages.
MAX_RECOUNTS = 5
NEXT_STEP = NextStep("Fix the problems listed above (the etcd_info module suggests how), then ", RUN_THIS_AGAIN)
# Both etcd and the API server allow deletions while NOSPACE is active.
DELETE_OBJECTS = NextStep(
    "Delete objects, which only a restore can undo, for example with ",
    Shell("kubectl delete events -A --all", CONTROLLER),
    ", then run ",
    FREE_SPACE,
)


@dataclass(frozen=True)
class MaintenanceRequest:
    """The requested maintenance action and its options."""

    action: str
    name: str = ""
    away_from: str = ""
    revision: int = 0  # revision to compact to; 0 keeps the last `keep` revisions
    keep: int = 0
    min_size: int = 0  # bytes; smaller databases are not defragmented
    min_share: float = 0.0  # databases with a smaller free fraction are not defragmented
    allow_downtime: bool = False
    alarm: str = ""  # alarm to disarm; empty for all


@dataclass(frozen=True)
class MaintenancePlan:
    """The steps, the current state, and the state predicted after them."""

    steps: tuple[MaintenanceStep, ...]
    warnings: tuple[str, ...]
    before: Sample
    after: Sample


def sample_for_plan(
    runner: MembershipRunner, request: MaintenanceRequest, observe: Callable[[], Sample], is_compacted: IsCompacted
) -> Sample:
    """Take the sample to plan from. `observe` must also compare the members' data.

    etcd updates the size in use only on writes, and NOSPACE blocks writes. Force an update before concluding that a
    full member has no space to free.
    """
    runner.last_sample = first = observe()
    for _attempt in range(MAX_RECOUNTS):
        if not _seems_stuck(runner.last_sample, request, is_compacted):
            break
        # Compacting again to the same revision removes nothing, but updates the size in use.
        finish_compaction(
            runner,
            max(_target_revision(runner.last_sample, request), 1),
            [row[0].id for row in full_members(runner.last_sample)],
        )
        runner.sample()
        # Later samples have no hashes.
    runner.last_sample = replace(runner.last_sample, hashes=first.hashes)
    return runner.last_sample


def _seems_stuck(sample: Sample, request: MaintenanceRequest, is_compacted: IsCompacted) -> bool:
    """Whether the plan would be refused because of the size in use, which may be stale."""
    members = request.action == "auto" and bool(_disarm_nospace_steps(sample))
    return (
        members
        and bool(_full_after_defragmentation(full_members(sample)))
        and not _compact(sample, request, is_compacted)
    )


def plan_maintenance(sample: Sample, request: MaintenanceRequest, is_compacted: IsCompacted) -> MaintenancePlan:
    """Plan the steps, or raise RefusedError with every reason why one of them is unsafe."""
    steps = _PLANS[request.action](sample, request, is_compacted)
    state = sample
    # Dictionaries keep the order and drop duplicates.
    warnings: dict[str, None] = {}
    reasons: dict[str, None] = {}
    for step in steps:
        # The space a compaction frees is known only afterwards, so the disarm check is deferred.
        if not (isinstance(step, Disarm) and any(isinstance(one, Compact) for one in steps)):
            check = step.check(state)
            reasons.update(dict.fromkeys(f"{step.description}: {reason}" for reason in check.reasons))
            warnings.update(dict.fromkeys(check.warnings))
        state = step.after(state)
    if reasons:
        raise refused_error(sample, tuple(reasons))
    return MaintenancePlan(tuple(steps), tuple(warnings), sample, state)


def refused_error(sample: Sample, reasons: Sequence[str], next_step: str = NEXT_STEP) -> RefusedError:
    return RefusedError(
        "It is not safe to run this maintenance on etcd now",
        where="etcd",
        found=f"{'; '.join(reasons)} ({quorum_summary(sample.cluster)})",
        next_step=next_step,
    )


def _compact(sample: Sample, request: MaintenanceRequest, is_compacted: IsCompacted) -> list[MaintenanceStep]:
    to = _target_revision(sample, request)
    return [] if to <= 1 or is_compacted(to) else [Compact(to)]


def _target_revision(sample: Sample, request: MaintenanceRequest) -> int:
    newest = max((revision(probe.status) for probe in sample.probes.values() if probe.status), default=0)
    to = request.revision or newest - request.keep
    if to > newest:
        raise InputError(
            f"Revision {to} does not exist yet",
            where="revision",
            found=f"the newest revision is {newest}",
            next_step="Specify an older revision, or use `keep` instead",
        )
    return to


def _defragment(sample: Sample, request: MaintenanceRequest, _compacted: IsCompacted) -> list[MaintenanceStep]:
    members = [sample.cluster.named(request.name)] if request.name else list(sample.members)
    return _defragment_steps(
        sample, [m for m in members if _is_worth_defragmenting(sample, m, request)], request, fixes_nospace=False
    )


def _is_worth_defragmenting(sample: Sample, member: Member, request: MaintenanceRequest) -> bool:
    usage = database_usage(sample, member.id)
    return (
        usage is not None
        and usage.size >= request.min_size
        and usage.size - usage.used >= max(request.min_share * usage.size, 1)
    )


def _defragment_steps(
    sample: Sample, members: Sequence[Member], request: MaintenanceRequest, *, fixes_nospace: bool
) -> list[MaintenanceStep]:
    """Defragment one member at a time. The leader goes last, after transferring leadership."""
    steps: list[MaintenanceStep] = []
    for member in sorted(members, key=lambda one: (one.leader, one.name, one.id)):
        if member.leader and len(sample.cluster.voters) > 1:
            steps.append(TransferLeadership(member, best_new_leader(sample, member)))
        steps.append(Defragment(member, fixes_nospace, request.allow_downtime))
    return steps


def best_new_leader(sample: Sample, leader: Member) -> Member:
    """The healthy voter with the least lag."""
    cluster = sample.without_alarm(NOSPACE)
    candidates = [m for m in cluster.voters if m.healthy and m.id != leader.id]
    if not candidates:
        raise refused_error(sample, [f"no other healthy voter can take over leadership from {leader}"])
    return min(candidates, key=lambda m: (sample.lag(m.id) or 0, m.name, m.id))


def _move_leader(sample: Sample, request: MaintenanceRequest, _compacted: IsCompacted) -> list[MaintenanceStep]:
    leader = next((member for member in sample.members if member.leader), None)
    if leader is None:
        raise refused_error(sample, ["there is currently no leader"])
    if request.away_from and sample.cluster.named(request.away_from).id != leader.id:
        return []
    to = sample.cluster.named(request.name) if request.name else best_new_leader(sample, leader)
    return [] if to.id == leader.id else [TransferLeadership(leader, to)]


def _disarm(sample: Sample, request: MaintenanceRequest, _compacted: IsCompacted) -> list[MaintenanceStep]:
    selected = [pair for pair in alarms(sample) if request.alarm in ("", pair[1])]
    return [Disarm(identity, alarm, sample.cluster.find(identity)) for identity, alarm in selected]


def _auto(sample: Sample, request: MaintenanceRequest, is_compacted: IsCompacted) -> list[MaintenanceStep]:
    """Clear the NOSPACE alarm: compact, defragment the members near their quota, then disarm."""
    raised = _disarm_nospace_steps(sample)
    if not raised:
        return []
    full = full_members(sample)
    # Database sizes differ between members, and one left nearly full would soon raise the alarm again. If none is full,
    # though, that precaution is not worth refusing the run over downtime.
    large = nearly_full_members(sample) if full or request.allow_downtime else []
    steps = _compact(sample, request, is_compacted) if large else []
    still_full = _full_after_defragmentation(full)
    if still_full and not steps:
        reason = "nothing is left to compact: delete keys, or raise the quota and restart"
        raise refused_error(sample, [*still_full, reason], DELETE_OBJECTS)
    return [*steps, *_defragment_steps(sample, large, request, fixes_nospace=True), *raised]


def _disarm_nospace_steps(sample: Sample) -> list[Disarm]:
    return [Disarm(owner, alarm, sample.cluster.find(owner)) for owner, alarm in alarms(sample) if alarm == NOSPACE]


def _full_after_defragmentation(full: Sequence[tuple[Member, DatabaseUsage]]) -> list[str]:
    return [
        f"{m} uses {to_mib(usage.used)} of {to_mib(usage.quota)} MiB"
        for m, usage in full
        if usage.full_even_defragmented
    ]


_PLANS: dict[str, Callable[[Sample, MaintenanceRequest, IsCompacted], list[MaintenanceStep]]] = {
    "compact": _compact,
    "defragment": _defragment,
    "disarm": _disarm,
    "move_leader": _move_leader,
    "auto": _auto,
}
ACTIONS = tuple(_PLANS)


def run_plan(plan: MaintenancePlan, runner: MembershipRunner, observe: Callable[[], Sample]) -> Sample:
    """Run the steps in order. `observe` must also compare the members' data."""
    for step in plan.steps:
        _run_step(step, runner, observe)
    return runner.sample(runner.clock() + runner.timeouts.wait)


def _run_step(step: MaintenanceStep, runner: MembershipRunner, observe: Callable[[], Sample]) -> None:
    deadline, called = runner.clock() + runner.timeouts.wait, False
    while True:
        sample = observe() if step.needs_hashes else runner.sample(deadline)
        runner.last_sample = sample
        if (called or not step.runs_once) and sample.linearizable and step.done(sample):
            return
        check = step.check(sample)
        problem: Exception = refused_error(sample, [f"{step.description}: {reason}" for reason in check.reasons])
        if check.allowed and not (called and step.runs_once):
            try:
                step.call(runner)
            except (ApiError, UnreachableError) as exc:
                if step.runs_once or not is_transient(exc):
                    raise
                problem = exc
            else:
                called = True
                continue
        if runner.clock() >= deadline or not (check.allowed or step.can_wait):
            raise problem
        runner.sleep(POLL_SECONDS)


def plan_result(plan: MaintenancePlan, after: Sample | None = None) -> dict[str, Any]:
    """Build the etcd_maintenance result. Without `after`, the plan was not run and the result is a prediction."""
    end = after or plan.after
    freed = sum(freed_bytes(plan.before, end, m.id) for m in end.members) if plan.steps else 0
    return {
        "changed": bool(plan.steps),
        "steps": [step.description for step in plan.steps],
        "arithmetic": quorum_summary(end.cluster),
        "safety_warnings": list(plan.warnings),
        "freed": freed,
        "summary": freed_lines(plan.before, end) if plan.steps else [],
        "diff": {"before": _lines(plan.before), "after": _lines(end if plan.steps else plan.before)},
    }


def _lines(sample: Sample) -> str:
    lines = []
    for member in sample.members:
        usage = database_usage(sample, member.id)
        sizes = f"{usage.size >> 10} KiB on disk, {usage.used >> 10} KiB in use" if usage else "no response"
        lines.append(", ".join([f"{member}: {sizes}", *(["leader"] if member.leader else []), *member.alarms]))
    lines += [f"{alarm_owner(identity)}: {alarm}" for identity, alarm in sample.stray_alarms]
    return "".join(f"{line}\n" for line in lines)
