# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove a member: wait for two matching samples, transfer leadership, remove it, and wait until it is gone."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from ..errors import InputError
from . import operations as changes
from .client import EtcdApi
from .health import Sample
from .join_locks import LOCKS, RECORDS, peer_key, read_entries
from .membership_plan import LeaveRequest
from .membership_run import MembershipResult, MembershipRunner, plan_from_sample, plan_result, refused_error
from .membership_steps import MoveLeader, RemoveMember
from .orphans import JOIN
from .quorum import Cluster, Member


def remove_member(
    runner: MembershipRunner,
    *,
    name: str = "",
    member_id: str = "",
    peer_urls: Sequence[str] = (),
    confirmed: bool = False,
    check_mode: bool = False,
) -> MembershipResult:
    """Make sure that there is no such member."""
    sample = runner.sample()
    if sample.linearizable and find_member(sample.cluster, name, member_id, peer_urls) is None:
        return MembershipResult(sample.cluster, sample.cluster)
    sample = runner.stable_sample()
    member = find_member(sample.cluster, name, member_id, peer_urls)
    request = LeaveRequest(member.id, confirmed, is_joining(runner, sample, member)) if member else LeaveRequest("")
    plan = plan_from_sample(sample, request)
    if not plan.allowed:
        raise refused_error(plan)
    if check_mode or member is None:
        return plan_result(plan)
    deadline = runner.clock() + runner.timeouts.wait
    for step in plan.steps:
        if isinstance(step, MoveLeader):
            move_leader(runner, step, deadline)
        elif isinstance(step, RemoveMember):
            remove_and_wait(runner, step, deadline)
    return plan_result(plan, runner.last_sample.cluster)


def find_member(cluster: Cluster, name: str, member_id: str, peer_urls: Sequence[str]) -> Member | None:
    """Find the single member that matches the given ID, exact name and peer URLs. Empty criteria are ignored."""
    found, same_id = [], []
    for member in cluster.members:
        has_id = bool(member_id) and int(member.id, 16) == int(member_id, 16)
        if has_id:
            same_id.append(member)
        id_matches = has_id or not member_id
        # A member has no name until it has started, so only its ID identifies it.
        name_matches = not name or member.name == name or (has_id and not member.started)
        urls_match = not peer_urls or set(member.peer_urls) == set(peer_urls)
        if id_matches and name_matches and urls_match:
            found.append(member)
    if len(found) > 1 or (same_id and not found):
        raise InputError(
            "The options do not identify exactly one etcd member",
            where="etcd",
            found=", ".join(f"{m} with the ID {m.id} ({', '.join(m.peer_urls)})" for m in found or same_id),
            next_step="Specify only member_id",
        )
    return found[0] if found else None


def is_joining(runner: MembershipRunner, sample: Sample, member: Member) -> bool:
    """Whether this member's join is in progress. A started voter has finished joining."""
    if (member.started and not member.learner) or not sample.linearizable:
        return False
    lock = runner.call_any_member(lambda api: read_entries(api, LOCKS)).get(peer_key(member.peer_urls))
    return lock is not None and lock.kind == JOIN


def move_leader(runner: MembershipRunner, step: MoveLeader, deadline: float) -> None:
    """Transfer leadership. The request must be sent to the current leader."""
    member, new_leader = step.member.id, step.to.id

    def call_leader(call: Callable[[EtcdApi], None]) -> None:
        call(runner.connect(runner.last_sample.probes[member].endpoint))

    def done(cluster: Cluster) -> bool:
        return any(m.leader and m.id != member for m in cluster.members)

    runner.apply_step(step, lambda api: changes.move_leader(api, new_leader), done, deadline, call_leader)


def remove_and_wait(runner: MembershipRunner, step: RemoveMember, deadline: float) -> None:
    """Remove the member, along with the lock and record of any interrupted join."""
    member = step.member
    runner.apply_step(
        step, lambda api: changes.remove(api, member.id), lambda cluster: cluster.find(member.id) is None, deadline
    )
    if member.learner or not member.started:
        key = peer_key(member.peer_urls)
        runner.call_any_member(lambda api: changes.delete_keys(api, [LOCKS + key, RECORDS + key]))
