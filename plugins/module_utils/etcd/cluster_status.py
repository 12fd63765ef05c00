# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of the etcd cluster as one host reported it, parsed from the result of etcd_info."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from ..common.etcd_result import etcd_of
from ..common.urls import https_url
from .quorum import Cluster, Member

CLIENT_PORT, PEER_PORT = 2379, 2380


@dataclass(frozen=True)
class EtcdStatus:
    """One host's view of its etcd cluster."""

    cluster_id: str
    linearizable: bool
    empty: bool | None  # holds no Kubernetes objects; None if unknown
    members: tuple[Member, ...]

    def at(self, address: str) -> Member | None:
        """Find the member with a peer URL at this address. Members are identified by address, not by name."""
        url = peer_url(address)
        return next((member for member in self.members if url in member.peer_urls), None)

    def named(self, name: str) -> Member | None:
        return next((member for member in self.members if member.name == name), None)

    @property
    def unfinished(self) -> tuple[str, ...]:
        """Names or peer URLs of members that have not finished joining: learners and unstarted members."""
        cluster = Cluster(self.members)
        unfinished = {member.id: member for member in (*cluster.unstarted, *cluster.learners)}
        return tuple(sorted(member.name or ", ".join(member.peer_urls) for member in unfinished.values()))


def peer_url(address: str) -> str:
    """The peer URL of the member at this address."""
    return https_url(address, PEER_PORT)


def client_url(address: str) -> str:
    """The client URL of the member at this address."""
    return https_url(address, CLIENT_PORT)


def parse_etcd_status(raw: Any) -> EtcdStatus | None:
    """Parse node_info's `etcd`. None when no etcd responded."""
    raw_etcd = etcd_of(raw)
    if not raw_etcd.get("members"):
        return None
    empty = raw_etcd.get("empty")
    members = [Member.from_dict(member) for member in raw_etcd["members"] if isinstance(member, Mapping)]
    return EtcdStatus(
        cluster_id=str(raw_etcd.get("cluster_id") or ""),
        linearizable=bool(raw_etcd.get("linearizable", True)),
        empty=empty if isinstance(empty, bool) else None,
        # Reported alarms may be stale. The safety check before each step queries etcd directly.
        members=tuple(replace(member, alarms=()) for member in members),
    )


def is_stopped(units: Any) -> bool:
    """Whether node_info's `units` show that etcd is stopped rather than just slow to respond."""
    unit = units.get("etcd") if isinstance(units, Mapping) else None
    return isinstance(unit, Mapping) and unit.get("active") in ("inactive", "failed")
