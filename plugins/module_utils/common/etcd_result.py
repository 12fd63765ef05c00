# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The keys of etcd_info's `etcd`, for the module and its readers. The module's RETURN describes the values.

A reader gets an empty result if no member has responded, so no key is required.
"""

from __future__ import annotations

from typing import Any, TypedDict, cast

from .unchecked import mapping


class MemberResult(TypedDict, total=False):
    id: str
    name: str
    peer_urls: list[str]
    client_urls: list[str]
    learner: bool
    healthy: bool
    leader: bool
    version: str | None
    alarms: list[str]
    started: bool
    db_size: int | None
    db_size_in_use: int | None
    db_quota: int | None
    raft_index: int | None
    raft_applied_index: int | None
    raft_lag: int | None
    hash: int | None
    error: str


class EtcdResult(TypedDict, total=False):
    cluster_id: str
    members: list[MemberResult]
    leader: str | None
    followers: list[str]
    voters: int
    healthy_voters: int
    quorum: int
    tolerance: int
    linearizable: bool
    hash_revision: int | None
    empty: bool | None
    silent_endpoints: list[str]
    findings: list[dict[str, Any]]


def etcd_of(result: Any) -> EtcdResult:
    """The `etcd` of a result of etcd_info, or of node_info's `node.etcd`. Empty if there is none."""
    return cast("EtcdResult", mapping(mapping(result).get("etcd")))
