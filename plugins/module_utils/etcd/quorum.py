# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The members of an etcd cluster, and quorum arithmetic. The safety checks are in quorum_checks.py. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from ..common.etcd_result import MemberResult
from ..errors import InputError

# Maximum lag, in log entries, for a member to count as caught up. etcd itself allows promotion at 90% of the leader's
# log, which can still be far behind.
LAG_LIMIT = 5000


def quorum(voters: int) -> int:
    """How many voters have to agree."""
    return voters // 2 + 1


def tolerance(voters: int) -> int:
    """How many voters may fail before the cluster stops accepting writes."""
    return max(voters - quorum(voters), 0)


@dataclass(frozen=True)
class Member:
    """One etcd member."""

    id: str  # hexadecimal, as etcdctl prints it
    name: str = ""
    peer_urls: tuple[str, ...] = ()
    client_urls: tuple[str, ...] = ()
    learner: bool = False
    healthy: bool = False  # False if unknown
    leader: bool = False
    version: str = ""
    alarms: tuple[str, ...] = ()

    @property
    def started(self) -> bool:
        """etcd learns a member's name only when that member starts for the first time."""
        return bool(self.name)

    def as_dict(self) -> MemberResult:
        return {
            "id": self.id,
            "name": self.name,
            "peer_urls": list(self.peer_urls),
            "client_urls": list(self.client_urls),
            "learner": self.learner,
            "healthy": self.healthy,
            "leader": self.leader,
            "version": self.version or None,
            "alarms": list(self.alarms),
            "started": self.started,
        }

    @classmethod
    def from_dict(cls, raw: Mapping[str, Any]) -> Member:
        """Parse what a module returned. Missing values are empty."""
        values: dict[str, Any] = {name: str(raw.get(name) or "") for name in ("id", "name", "version")}
        values |= {name: tuple(map(str, raw.get(name) or ())) for name in ("peer_urls", "client_urls", "alarms")}
        return cls(**values | {name: bool(raw.get(name)) for name in ("learner", "healthy", "leader")})

    def __str__(self) -> str:
        return f'"{self.name}"' if self.name else f"{self.id} ({', '.join(self.peer_urls) or 'no peer URL'})"


@dataclass(frozen=True)
class Cluster:
    """All members as seen in one sample."""

    members: tuple[Member, ...]
    alarms: tuple[str, ...] = ()  # cluster-wide alarms that belong to no member

    @property
    def voters(self) -> tuple[Member, ...]:
        """Voting members. An unstarted member counts as a voter unless it is a learner."""
        return tuple(m for m in self.members if not m.learner)

    @property
    def learners(self) -> tuple[Member, ...]:
        """Members that replicate the log but do not vote."""
        return tuple(m for m in self.members if m.learner)

    @property
    def unstarted(self) -> tuple[Member, ...]:
        """Members that were added but never started."""
        return tuple(m for m in self.members if not m.started)

    @property
    def has_quorum(self) -> bool:
        return self.healthy() >= quorum(len(self.voters))

    def healthy(self, without: str = "") -> int:
        """The number of healthy voters, without counting the member with this ID."""
        return sum(1 for m in self.voters if m.healthy and m.id != without)

    def without_leader(self) -> Cluster:
        """The same members with no leader, for checking a step that follows a leadership transfer."""
        return replace(self, members=tuple(replace(member, leader=False) for member in self.members))

    def find(self, member_id: str) -> Member | None:
        """The member with this ID. Names are not unique: two members may have the same one."""
        return next((m for m in self.members if m.id == member_id), None)

    def named(self, name: str) -> Member:
        """Look up a member by a user-supplied name, which must match exactly one."""
        found = [m for m in self.members if m.name == name]
        if len(found) != 1:
            raise InputError(
                f'Expected exactly one etcd member named "{name}"',
                where="etcd",
                found=f"members {', '.join(str(m) for m in self.members)}",
                next_step="Specify the name of one of these members",
            )
        return found[0]
