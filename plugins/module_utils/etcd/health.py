# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sample an etcd cluster: its members, their health, and any problems.

A voter is healthy if it serves a linearizable read, has no active alarm, is not lagging and, when hashes are compared,
has the same data as the majority. A member that does not respond, or that serves another cluster, is unhealthy.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from ..common.etcd_result import EtcdResult, MemberResult
from ..common.findings import Finding
from .client import JsonResponse, member_id, to_int
from .diagnosis import WHOLE_CLUSTER, all_findings, finding_result, stray_alarm_findings
from .hashes import DataHashes, read_hashes
from .member_probe import (
    Connect,
    MemberProbe,
    is_registry_empty,
    list_members,
    probe_all,
    read_alarms,
    readable_members,
)
from .quorum import LAG_LIMIT, Cluster, Member, quorum, tolerance
from .split_probe import require_one_cluster, without_strays


@dataclass(frozen=True)
class Sample:
    """The state of all members at one moment."""

    members: tuple[Member, ...]
    probes: dict[str, MemberProbe]
    cluster_id: str = ""
    linearizable: bool = True
    unreachable: tuple[str, ...] = ()
    findings: tuple[Finding, ...] = field(default=())
    newest_index: int = 0  # highest raft index reported by any member
    hashes: DataHashes = field(default_factory=DataHashes)
    empty: bool | None = None  # holds no Kubernetes objects; None if unknown
    healthy_without_alarms: frozenset[str] = frozenset()  # IDs
    stray_alarms: tuple[tuple[str, str], ...] = ()  # alarms of no current member, which also block writes

    @property
    def cluster(self) -> Cluster:
        """The view of this sample that the safety checks use."""
        return Cluster(self.members, tuple(alarm for owner, alarm in self.stray_alarms if owner == WHOLE_CLUSTER))

    def without_alarm(self, alarm: str) -> Cluster:
        """The cluster with this alarm ignored, for the steps that must run in order to clear it."""
        kept = {member.id: tuple(name for name in member.alarms if name != alarm) for member in self.members}
        return Cluster(
            tuple(
                replace(m, alarms=kept[m.id], healthy=m.id in self.healthy_without_alarms and not kept[m.id])
                for m in self.members
            ),
            tuple(name for name in self.cluster.alarms if name != alarm),
        )

    def lag(self, identity: str) -> int | None:
        """How many raft log entries a member is behind, or None if unknown."""
        return self.probes[identity].lag(self.newest_index)

    def result(self) -> EtcdResult:
        """The state as etcd_info returns it."""
        cluster = self.cluster
        voters = len(cluster.voters)
        return {
            "cluster_id": self.cluster_id,
            "members": [self._member_result(member) for member in self.members],
            "leader": next((member.id for member in self.members if member.leader), None),
            "followers": [one.name for one in cluster.voters if one.healthy and not one.leader],
            "voters": voters,
            "healthy_voters": cluster.healthy(),
            "quorum": quorum(voters),
            "tolerance": tolerance(voters),
            "linearizable": self.linearizable,
            "hash_revision": self.hashes.revision or None,
            "empty": self.empty,
            "silent_endpoints": list(self.unreachable),
            "findings": [finding_result(finding) for finding in self.findings],
        }

    def _member_result(self, member: Member) -> MemberResult:
        probe = self.probes[member.id]
        differs = "has different data than other members" if member.id in self.hashes.differing else ""
        return {
            **member.as_dict(),
            "db_size": probe.number("dbSize"),
            "db_size_in_use": probe.number("dbSizeInUse"),
            "db_quota": probe.number("dbSizeQuota") or None,
            "raft_index": probe.number("raftIndex"),
            "raft_applied_index": probe.number("raftAppliedIndex"),
            "raft_lag": probe.lag(self.newest_index),
            "hash": self.hashes.by_member.get(member.id),
            "error": probe.error or differs,
        }


def observe(endpoints: Sequence[str], connect: Connect, *, hashes: bool = False) -> Sample:
    """Sample the cluster: get the member list from the first responding endpoint, then probe members in parallel.

    `hashes` also compares the members' data. That makes every member read all its keys, so use it only when needed.
    """
    listed = list_members(endpoints, connect)
    require_one_cluster(endpoints, listed, connect)
    probes, split = without_strays(listed, probe_all(listed.response, connect), connect)
    apis = readable_members(probes, connect)
    unreachable = dict.fromkeys((*listed.unreachable, *(url for probe in probes.values() for url in probe.unreachable)))
    sample = build_sample(
        listed.response,
        probes,
        read_alarms(apis.values()),
        linearizable=listed.linearizable,
        unreachable=tuple(unreachable),
        hashes=read_hashes(apis) if hashes else None,
        registry_empty=is_registry_empty(apis.values()),
    )
    return replace(sample, findings=(*split, *sample.findings))


def build_sample(
    response: JsonResponse,
    probes: dict[str, MemberProbe],
    raised: Sequence[tuple[str, str]] | None,
    *,
    linearizable: bool = True,
    unreachable: Sequence[str] = (),
    hashes: DataHashes | None = None,
    registry_empty: bool | None = None,
) -> Sample:
    """Combine the responses. `raised` lists (member ID, alarm), or is None if no member could list alarms. Pure."""
    hashes = hashes or DataHashes()
    newest = max((probe.number("raftIndex") or 0 for probe in probes.values()), default=0)
    leader = _leader(probes)
    members, known, healthy = [], {}, set()
    for raw in response.get("members") or []:
        identity = member_id(raw.get("ID"))
        probe = known[identity] = probes.get(identity, MemberProbe(error="was not probed"))
        own = tuple(sorted({alarm for owner, alarm in raised or () if owner == identity and alarm != "NONE"}))
        lag = probe.lag(newest)
        if probe.serves_reads and raised is not None and lag is not None and lag <= LAG_LIMIT:
            healthy |= {identity} - hashes.differing
        members.append(
            Member(
                id=identity,
                name=str(raw.get("name", "")),
                peer_urls=tuple(raw.get("peerURLs") or ()),
                client_urls=tuple(raw.get("clientURLs") or ()),
                learner=bool(raw.get("isLearner")),
                healthy=identity in healthy and not own,
                leader=identity == leader,
                version=str((probe.status or {}).get("version", "")),
                alarms=own,
            )
        )
    members.sort(key=lambda member: (member.name, member.id))
    strays = tuple(sorted({(owner, name) for owner, name in raised or () if owner not in known and name != "NONE"}))
    return Sample(
        tuple(members),
        known,
        member_id((response.get("header") or {}).get("cluster_id")),
        linearizable,
        tuple(unreachable),
        all_findings(Cluster(tuple(members)), known, newest, hashes) + stray_alarm_findings(strays),
        newest,
        hashes,
        registry_empty,
        frozenset(healthy),
        strays,
    )


def _leader(probes: dict[str, MemberProbe]) -> str:
    """The leader of the latest term. A partitioned member may still report an earlier leader."""
    leaders = [
        (to_int(p.status.get("raftTerm")), member_id(p.status.get("leader"))) for p in probes.values() if p.status
    ]
    return max((item for item in leaders if item[1] != "0"), default=(0, ""))[1]
