# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect etcd members that should be one cluster, but serve different ones. Pure.

Comparing cluster IDs is not enough. etcd derives the ID from the initial members' peer URLs, so a first control plane
node that bootstraps again gets the original cluster's ID. Only its member list reveals the split.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from ..common.next_steps import NextStep, Playbook
from .client import JsonResponse, member_id

NEXT_STEP = NextStep(
    "Change nothing else. Find the cluster that has your data, stop etcd and the API server on every "
    "host of the other one, then replace each of these hosts: ",
    Playbook("replace_node", nodes="HOST"),
    ". The commands are in docs/troubleshooting.md#split-brain",
)


@dataclass(frozen=True)
class ClusterView:
    """A cluster as one of its members describes it."""

    cluster_id: str
    members: Mapping[str, str]  # names by ID

    def is_separate_from(self, other: ClusterView) -> bool:
        """Two views of one cluster may differ by a member that just joined or left, but not by half the members."""
        shared = len(self.members.keys() & other.members.keys())
        return self.cluster_id != other.cluster_id or 2 * shared <= max(len(self.members), len(other.members))

    def __str__(self) -> str:
        names = sorted(name or identity for identity, name in self.members.items())
        return f"cluster {self.cluster_id} (members: {', '.join(names)})"


def parse_view(response: JsonResponse) -> ClusterView:
    """Parse a member list response."""
    members = {member_id(raw.get("ID")): str(raw.get("name", "")) for raw in response.get("members") or []}
    return ClusterView(member_id((response.get("header") or {}).get("cluster_id")), members)


def describe_split(views: Iterable[tuple[str, ClusterView]]) -> str:
    """Describe which hosts serve which cluster, or return "" if all agree. `views` holds (host or URL, view)."""
    clusters: list[tuple[ClusterView, list[str]]] = []
    for host, view in views:
        hosts = next((hosts for known, hosts in clusters if not known.is_separate_from(view)), None)
        if hosts is None:
            clusters.append((view, [host]))
        else:
            hosts.append(host)
    if len(clusters) < 2:
        return ""
    return "split brain: " + "; ".join(f"{view} answers on {', '.join(hosts)}" for view, hosts in clusters)
