# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Diagnose problems in an etcd cluster and suggest next steps. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from ..common.findings import Finding, fatal, warning
from ..common.next_steps import OR, Manual, NextStep, Playbook, Wait, step_entries
from .hashes import DataHashes
from .member_probe import MemberProbe
from .quorum import LAG_LIMIT, Cluster, Member, quorum

CHECK = "etcd"
# Fraction of the database quota. At the quota, etcd raises NOSPACE and stops accepting writes.
QUOTA_WARNING = 0.8
QUOTA_PREFIX = "uses "
SITE = Playbook("site")
FREE_SPACE = Playbook("free_etcd_space")
# etcd raises CORRUPT under this member ID when no majority agrees on the data, so it cannot tell which member is
# corrupt.
WHOLE_CLUSTER = "0"
ALARM_STEPS = {
    "NOSPACE": NextStep("Run ", FREE_SPACE, ": it compacts, defragments and clears the alarm"),
    "CORRUPT": "Change nothing else. Use the etcd_info module to find the member whose hash differs, and replace it",
}
ORPHAN_STEP = NextStep("Run ", SITE, ": it completes the join or removes the member")


def finding_result(finding: Finding) -> dict[str, object]:
    """A finding as the etcd modules return it. Its `host` is the member, or "" for the whole cluster."""
    return {"level": finding.level, "member": finding.host, "found": finding.found, **step_entries(finding.next_step)}


def all_findings(
    cluster: Cluster, probes: Mapping[str, MemberProbe], newest: int, hashes: DataHashes
) -> tuple[Finding, ...]:
    """Collect all findings. `newest` is the highest raft index reported by any member."""
    found = [finding for member in cluster.members for finding in _member_findings(member, probes[member.id], newest)]
    # A member with an alarm is unhealthy, but it still votes.
    serving = sum(probes[member.id].serves_reads for member in cluster.voters)
    if not cluster.has_quorum and serving < quorum(len(cluster.voters)):
        healthy, voters = cluster.healthy(), len(cluster.voters)
        text = f"quorum is lost: {healthy} of {voters} voters are healthy, {quorum(voters)} are needed"
        step = NextStep(
            "Start the missing members", OR, ". If they are permanently lost, run ", Playbook("recover_quorum")
        )
        found.insert(0, fatal("", CHECK, text, step))
    versions = sorted({member.version for member in cluster.members if member.version})
    if len(versions) > 1:
        text = f"the members run different versions: {', '.join(versions)}"
        found.append(warning("", CHECK, text, "Complete the upgrade"))
    return (*found, *data_differences(cluster, hashes))


def data_differences(cluster: Cluster, hashes: DataHashes) -> list[Finding]:
    """Members whose data differs from the others'."""
    if not hashes.differing:
        return []
    names = {member.id: str(member) for member in cluster.members}
    groups = [", ".join(sorted(names.get(identity, identity) for identity in group)) for group in hashes.groups]
    at = f"at revision {hashes.revision}"
    if not hashes.majority:
        text = f"the members have different data {at}, and no majority agrees: {' / '.join(groups)}"
        step = "Change nothing. Compare each side with a verified snapshot, then restore the right one"
        return [fatal("", CHECK, text, step)]
    step = "Change nothing else. Replace this member: remove it, then rejoin it with an empty data directory"
    text = f"has different data than {groups[0]} {at}"
    return [fatal(names.get(one, one), CHECK, text, step) for one in sorted(hashes.differing)]


def alarm_owner(identity: str) -> str:
    """Describe the source of an alarm that belongs to no current member."""
    return "the whole cluster" if identity == WHOLE_CLUSTER else f"the removed member {identity}"


def stray_alarm_findings(alarms: Iterable[tuple[str, str]]) -> tuple[Finding, ...]:
    """Report cluster-wide alarms and those of removed members, which also block writes."""
    return tuple(
        fatal("", CHECK, f"the {alarm} alarm of {alarm_owner(identity)} is still active", _stray_step(identity))
        for identity, alarm in alarms
    )


def _stray_step(identity: str) -> str:
    if identity != WHOLE_CLUSTER:
        return NextStep("Run ", FREE_SPACE, ": it clears the alarm")
    restore = Playbook("restore_etcd", snapshot="PATH")
    return NextStep(
        "Change nothing else. ",
        Manual("Compare the members' data with the etcd_info module"),
        ". If it is identical, run ",
        FREE_SPACE,
        OR,
        ". If a majority agrees, replace the other members: see docs/troubleshooting.md#alarm-corrupt",
        OR,
        ". Only if no majority agrees, restore a snapshot: ",
        restore,
    )


def _describe_orphan(member: Member) -> str:
    kind = "learner" if member.learner else "voter"
    return f"a {kind} that was added but never started; peer URL {', '.join(member.peer_urls)}"


def _member_findings(member: Member, probe: MemberProbe, newest: int) -> list[Finding]:
    name = str(member)
    lag = probe.lag(newest) or 0
    size, quota = probe.number("dbSize") or 0, probe.number("dbSizeQuota") or 0
    checks = (
        (not member.started, "fatal", _describe_orphan(member), ORPHAN_STEP),
        (member.started and bool(probe.error), "fatal", probe.error, "Check etcd on that host"),
        *(
            (True, "fatal", f"has an active {alarm} alarm", ALARM_STEPS.get(alarm, "Check etcd's log"))
            for alarm in member.alarms
        ),
        (
            lag > LAG_LIMIT,
            "fatal",
            f"is {lag} log entries behind",
            NextStep(Wait(), OR, ", then check its disk and its network"),
        ),
        (
            member.learner and member.started,
            "warning",
            "is a learner and does not vote",
            NextStep(Wait().saying("Wait for it to be promoted"), OR, ". If its join is no longer running, run ", SITE),
        ),
        (
            quota > 0 and size > quota * QUOTA_WARNING,
            "warning",
            f"{QUOTA_PREFIX}{size >> 20} MiB of {quota >> 20} MiB",
            NextStep("Run ", FREE_SPACE, OR, ", or raise the quota"),
        ),
    )
    return [Finding(name, CHECK, level, text, step) for wrong, level, text, step in checks if wrong]
