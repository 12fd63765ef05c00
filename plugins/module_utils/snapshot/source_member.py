# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select the member to take a snapshot from. It must be up to date and have quorum. Pure."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from ..common.next_steps import OR, NextStep, Playbook
from ..errors import KubeadmError, RefusedError
from ..etcd.client import EtcdApi, member_id, to_int

CORRUPT = "CORRUPT"


@dataclass(frozen=True)
class SourceMember:
    """The member that a snapshot is taken from."""

    url: str
    cluster: str
    revision: int  # cluster revision at selection time; the snapshot must not be older
    size: int


def find_source(endpoints: Sequence[str], connect: Callable[[str], EtcdApi]) -> SourceMember:
    """Select the first endpoint that has quorum. Refuses a cluster whose members have different data."""
    errors: list[str] = []
    for url in endpoints:
        api = connect(url)
        try:
            header = api.call("kv/range", {"key": "aGVhbHRo", "limit": "1", "keys_only": True})["header"]
            size, alarms = to_int(api.status().get("dbSize")), api.alarms()
        except KubeadmError as exc:
            errors.append(f"{url}: {exc.found or exc.what}")
            continue
        if any(alarm == CORRUPT for _member, alarm in alarms):
            raise RefusedError(
                "No snapshot was taken, because the members have different data",
                where=url,
                found="the CORRUPT alarm is active",
                next_step=NextStep(
                    "Use the etcd_info module to find the member that differs, and replace it",
                    OR,
                    ". If all have the same data, the alarm is stale: ",
                    Playbook("free_etcd_space"),
                    " clears it",
                ),
            )
        return SourceMember(url, member_id(header.get("cluster_id")), to_int(header.get("revision")), size)
    raise RefusedError(
        "No member can reach a majority, so its data may be out of date",
        where=", ".join(endpoints),
        found="; ".join(errors),
        next_step="Start the missing members. The etcd_info module lists them",
    )


def require_current(source: SourceMember, revision: int, connect: Callable[[str], EtcdApi]) -> None:
    """The snapshot must not be older than the data at the time of the request.

    etcdutl reports the latest revision that has stored data. That is lower than etcd's current revision if a key's
    deletion was compacted away, or if the store is empty (revision 1).
    """
    if revision < source.revision and not connect(source.url).compacted(source.revision):
        raise RefusedError(
            "The snapshot is older than the cluster's data",
            where=source.url,
            found=f"revision {revision}; the cluster was already at {source.revision}",
            next_step="Take it from another member, and check this one with the etcd_info module",
        )
