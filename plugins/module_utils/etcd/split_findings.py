# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report an etcd split brain from the statuses that the hosts have read. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from ..common.findings import Finding, fatal
from .cluster_status import EtcdStatus
from .split_brain import NEXT_STEP, ClusterView, describe_split


def split_findings(statuses: Mapping[str, EtcdStatus | None]) -> list[Finding]:
    """Detect a split brain from the hosts' reports. Lists read without quorum may be stale and are ignored."""
    found = describe_split(
        (host, ClusterView(status.cluster_id, {member.id: member.name for member in status.members}))
        for host, status in sorted(statuses.items())
        if status and (status.linearizable or len(status.members) == 1)
    )
    return [fatal("", "etcd", found, NEXT_STEP)] if found else []
