# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the upgrade of an external etcd. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from ..common.findings import Finding, fatal
from ..common.machine_roles import ETCD
from ..common.next_steps import AddHost, NextStep
from ..common.version import parse_version
from ..operation import maintenance as parts
from ..operation.checks import AGAIN, Snapshot, unreadable_etcd
from ..operation.duration import Pace
from ..operation.order import RollOptions
from ..operation.plan import OperationPlan
from ..operation.rolling import OwnPlan, plan_roll
from ..operation.schedule import Roll, Work
from ..releases import version_skew as skew
from ..releases.chosen_versions import chosen_release

# For the estimate: the restart of one member, until it is healthy again.
MEMBER_SECONDS = 30


def plan_etcd_upgrade(snapshot: Snapshot, options: RollOptions, kube_version: str, chosen: str = "") -> OperationPlan:
    """The running versions show what is done, so a member that is up to date is never taken out of service."""
    target = chosen_release(kube_version, {"etcd": chosen}).etcd
    outdated = {member.name for member in snapshot.etcd.members if member.version != target}
    work = Work(
        noun="upgrade",
        stops=(parts.ETCD,),
        pace=Pace(other=MEMBER_SECONDS),
        candidates=snapshot.names(ETCD),
        # It drains no node, so a cordon belongs to another playbook.
        resumes_any_run=False,
    )
    return plan_roll(
        snapshot,
        options,
        [machine for machine in snapshot.having(ETCD) if machine.name in outdated],
        title=f"Upgrade etcd to {target}",
        step="install etcd, restart",
        findings=_check_members(snapshot, target),
        work=work,
        own_plan=_own_plan,
    )


def _own_plan(roll: Roll) -> OwnPlan:
    groups = {"kube_upgrade_etcd": roll.changing, "kube_upgrade_etcd_snapshot": roll.changing[:1]}
    return OwnPlan(groups=groups)


def _check_members(snapshot: Snapshot, target: str) -> Iterator[Finding]:
    """Unlike a restart, an upgrade needs every member: one that is down may run any version."""
    if not snapshot.etcd.members:
        yield unreadable_etcd(snapshot)
    for member in snapshot.etcd.members:
        name = member.name or member.id
        if not member.healthy:
            yield fatal(name, "health", f"{name} is not healthy", NextStep("Repair it, ", AGAIN))
        elif refusal := version_refusal(member.version, target):
            yield fatal(name, "etcd-version", *refusal)
        elif member.version != target and name not in snapshot.names(ETCD):
            found = "it is an etcd member, but the inventory does not list it"
            yield fatal(name, "member", found, NextStep("First ", AddHost(name, "etcd"), ", ", AGAIN))


def version_refusal(running: str, target: str) -> tuple[str, str] | None:
    """Why a member cannot be upgraded directly, and what to do instead."""
    verdict = skew.etcd_upgrade(parse_version(running), parse_version(target))
    if verdict.allowed:
        return None
    step = f"Upgrade step by step: {' -> '.join(verdict.path)}" if verdict.path else "Keep the current version"
    return verdict.reason, step
