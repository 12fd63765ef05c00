# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate all of a `site` run's etcd membership changes before it prepares the first machine. Pure.

Each step is checked again when it runs, but by then machines have been prepared, load balancers reconfigured, and
earlier steps applied.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace

from ..common.findings import Finding, fatal
from ..common.next_steps import OR, THEN_RERUN, NextStep, Playbook
from ..etcd.cluster_status import EtcdStatus, peer_url
from ..etcd.membership_plan import plan_steps, quorum_summary, removal_steps
from ..etcd.quorum import Cluster, Member
from ..etcd.quorum_checks import check_add_learner

CHECK = "quorum"
NEXT_STEP = NextStep(
    NextStep("Fix this problem", OR, ", or remove members with ", Playbook("remove_node", nodes="NAME")),
    ", ",
    THEN_RERUN,
)


def check_etcd_changes(
    status: EtcdStatus,
    leaving: Mapping[str, bool],
    joining: Mapping[str, str],
    replaced: str = "",
    started: Collection[str] = (),
    *,
    wiped: Collection[str] = (),
) -> Iterator[Finding]:
    """Simulate the changes of the voters. The run first completes its own learners, and removes unstarted members.

    leaving: addresses in removal order, each mapped to whether the user accepted losing all fault tolerance.
    joining: addresses by name.
    replaced: a member that is removed before all other steps.
    started: stopped members that the run starts first.
    wiped: joining control planes that have no data, and so cannot continue as the member that they were.
    """
    voters = (one for one in status.members if one.started and not one.learner and one.name != replaced)
    state = Cluster(tuple(replace(one, healthy=one.healthy or one.name in (*started, *joining)) for one in voters))
    for address, confirmed in leaving.items():
        member = _at(state, address)
        if member is None:
            continue
        plan = plan_steps(state, removal_steps(state, member, confirmed))
        if not plan.allowed:
            yield _refusal(member.name, "leave", plan.reasons, state)
            return
        state = plan.after
    learners = Cluster(tuple(one for one in status.members if one.started and one.learner))
    for name in (name for name in wiped if _at(state, joining[name]) or _at(learners, joining[name])):
        step = NextStep("Replace it: ", Playbook("replace_node", nodes=name))
        yield fatal(name, CHECK, "it cannot join etcd: it has lost its data, but etcd still has its member", step)
    if not all(_at(state, address) for address in joining.values()):
        yield from _other_learners(learners, [*joining.values(), *leaving], replaced)
    yield from _check_joins(state, joining)


def _other_learners(learners: Cluster, changing: Collection[str], replaced: str) -> Iterator[Finding]:
    """changing: the addresses of the members that this run completes or removes."""
    own = {peer_url(address) for address in changing}
    for name in (one.name for one in learners.members if one.name != replaced and own.isdisjoint(one.peer_urls)):
        finish = NextStep("Finish its join: ", Playbook("add_nodes", nodes=name), ", ", THEN_RERUN)
        step = NextStep(finish, OR, ". If it is lost, replace it first: ", Playbook("replace_node", nodes=name))
        yield fatal(name, CHECK, "it is still a learner, and etcd accepts only one at a time", step)


def _check_joins(state: Cluster, joining: Mapping[str, str]) -> Iterator[Finding]:
    for name, address in joining.items():
        if _at(state, address):
            continue
        check = check_add_learner(state, name, [peer_url(address)])
        if not check.allowed:
            yield _refusal(name, "join", check.reasons, state)
            return
        state = Cluster((*state.members, Member(f"new-{name}", name, (peer_url(address),), healthy=True)))


def _at(cluster: Cluster, address: str) -> Member | None:
    return next((member for member in cluster.members if peer_url(address) in member.peer_urls), None)


def _refusal(host: str, change: str, reasons: Sequence[str], state: Cluster) -> Finding:
    return fatal(host, CHECK, f"it cannot {change} etcd: {'; '.join(reasons)} ({quorum_summary(state)})", NEXT_STEP)
