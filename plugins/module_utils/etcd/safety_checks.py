# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check whether a step is safe in the current cluster state, optionally waiting until it is."""

from __future__ import annotations

import itertools
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from ..common import polling
from ..common.next_steps import OR, THEN_RERUN, NextStep, Playbook, Rerun
from ..errors import RefusedError
from .client import to_int
from .control_plane_check import ControlPlane, check_take_down
from .health import Sample
from .membership_plan import quorum_summary
from .membership_run import LAG_SPACING
from .quorum import Cluster, Member
from .quorum_checks import (
    SafetyCheck,
    check_add_learner,
    check_defragmentation,
    check_promotion,
    check_removal,
    check_restart,
)

ACTIONS = ("add_learner", "restart", "remove", "promote", "defragment", "take_down")


@dataclass(frozen=True)
class CheckRequest:
    """The step to check. Only `take_down` uses `control_planes`, `backends_up` and `balancer`."""

    action: str  # one of ACTIONS
    name: str  # member or control plane name
    peer_url: str = ""  # peer URL of the member to add
    allow_downtime: bool = False
    resumes: bool = False  # this member is resuming an interrupted join
    restarting: tuple[str, ...] = ()  # names of members that are currently restarting
    control_planes: tuple[ControlPlane, ...] = ()
    backends_up: int = 0
    balancer: str = ""
    moves_leader: bool = False  # leadership is transferred before the member restarts


def check_step(samples: Sequence[Sample], request: CheckRequest) -> SafetyCheck:
    """Check the step against the latest sample. A promotion also uses the previous sample."""
    cluster = samples[-1].cluster
    if request.action == "add_learner":
        return check_add_learner(cluster, request.name, [request.peer_url], resumes=request.resumes)
    if request.action == "take_down":
        return _take_down(cluster, request)
    member = cluster.named(request.name)
    if request.action == "restart":
        cluster = cluster.without_leader() if request.moves_leader else cluster
        return _restart(cluster, cluster.named(request.name), request)
    if request.action == "promote":
        lags = [sample.lag(member.id) for sample in samples[-2:] if member.id in sample.probes]
        return check_promotion(cluster, member.id, [found for found in lags if found is not None])
    if request.action == "defragment":
        return check_defragmentation(cluster, member.id, _sizes(samples[-1]), allow_downtime=request.allow_downtime)
    return check_removal(cluster, member.id)


def _restart(cluster: Cluster, member: Member, request: CheckRequest) -> SafetyCheck:
    restarting = [cluster.named(name).id for name in request.restarting]
    return check_restart(cluster, member.id, allow_downtime=request.allow_downtime, restarting=restarting)


def _take_down(cluster: Cluster, request: CheckRequest) -> SafetyCheck:
    """With external etcd no member has the control plane's name, so etcd keeps running."""
    if request.moves_leader:
        cluster = cluster.without_leader()
    stacked = any(member.name == request.name for member in cluster.members)
    etcd = _restart(cluster, cluster.named(request.name), request) if stacked else SafetyCheck()
    own = check_take_down(
        request.name,
        request.control_planes,
        request.backends_up,
        balancer=request.balancer,
        allow_downtime=request.allow_downtime,
    )
    return SafetyCheck(own.reasons + etcd.reasons, own.warnings + etcd.warnings)


def _sizes(sample: Sample) -> dict[str, tuple[int, int]]:
    statuses = {member: probe.status for member, probe in sample.probes.items() if probe.status}
    return {member: (to_int(one.get("dbSize")), to_int(one.get("dbSizeInUse"))) for member, one in statuses.items()}


def wait_until_allowed(
    observe: Callable[[], Sample],
    request: CheckRequest,
    wait_seconds: float,
    clock: Callable[[], float] = time.monotonic,
    sleep: Callable[[float], None] = time.sleep,
) -> tuple[Sample, SafetyCheck]:
    """Return the first sample in which the step is allowed. On timeout, raise RefusedError with all reasons."""
    deadline = clock() + wait_seconds
    needed = 2 if request.action == "promote" else 1
    samples: list[Sample] = []
    for _attempt in polling.attempts_with_pauses(itertools.repeat(LAG_SPACING), sleep):
        samples = [*samples[-1:], observe()]
        check, sample = check_step(samples, request), samples[-1]
        if check.allowed and sample.linearizable:
            return sample, check
        if len(samples) >= needed and clock() >= deadline:
            break
    reasons = check.reasons or ("the member list cannot be confirmed without quorum",)
    raise RefusedError(
        f"It is not safe to {request.action.replace('_', ' ')} {request.name} now",
        where="etcd",
        found=f"{'; '.join(reasons)} ({quorum_summary(sample.cluster)})",
        next_step=_next_step(samples, request),
    )


def _next_step(samples: Sequence[Sample], request: CheckRequest) -> NextStep:
    if samples[-1].linearizable and check_step(samples, replace(request, allow_downtime=True)).allowed:
        return NextStep("The cluster is too small to stay available. To accept that, add ", Rerun(allow_downtime=True))
    step = NextStep("Fix the problems listed above, ", THEN_RERUN)
    if request.action == "add_learner" and any(
        m.name == request.name and not m.healthy for m in samples[-1].cluster.members
    ):
        replace_it = Playbook("replace_node", nodes=request.name)
        if request.resumes:
            return NextStep(step, OR, f". If {request.name} has lost its data, replace it instead: ", replace_it)
        return NextStep(f"{request.name} is still a member but has lost its data. Replace it: ", replace_it)
    return step
