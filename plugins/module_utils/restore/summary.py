# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The summary at the end of restore_etcd and recover_quorum. Pure.

Each command gets a separate line, so that it can be pasted into a shell.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ..common.next_steps import CONTROLLER, NextStep, Shell

NEXT = "Next, run these commands in order:"
LATER = "If a replacement machine is not running yet, leave its command for later."
OLD_TOKENS = NextStep(
    "This cluster's keys have been rotated. If the snapshot is from before a rotation of the service "
    "account key, its token Secrets are no longer valid and have to be reissued: delete and recreate "
    "them. To list them: ",
    Shell("kubectl get secrets -A --field-selector type=kubernetes.io/service-account-token", CONTROLLER),
)


def _listed(names: Iterable[str]) -> str:
    return ", ".join(names) or "none"


def restore_summary(
    plan: Mapping[str, Any], cluster_id: str, cluster: Mapping[str, Any], inventory_nodes: Sequence[str]
) -> list[str]:
    """plan: the result of restore_plan. cluster: the result of cluster_info, with Leases."""
    restored = {node["name"] for node in cluster["nodes"]}
    return [
        f"etcd {cluster_id}: {_listed(plan['members'])}, with the same data.",
        f"Nodes whose kubelet has not renewed its Lease: {_listed(cluster['silent_nodes'])}",
        f"Nodes that are not in the inventory: {_listed(sorted(restored.difference(inventory_nodes)))}",
        f"Nodes that are not in the snapshot: {_listed(sorted(set(inventory_nodes) - restored))}",
        "The old data is kept as /var/lib/etcd/member-removed-TIME. Delete it when everything works.",
        *([LATER] if plan.get("lost") else []),
        NEXT,
        *plan["next"],
    ]


def recovery_summary(plan: Mapping[str, Any], cluster: Mapping[str, Any]) -> list[str]:
    """plan: the result of recover_plan. cluster: the result of cluster_info."""
    return [
        f"etcd has a single member on {plan['survivor']}. It tolerates no failure until other members have joined.",
        f"Lost members: {_listed(plan['others'])}",
        f"Nodes that are not ready: {_listed(node['name'] for node in cluster['nodes'] if not node['ready'])}",
        LATER,
        NEXT,
        *plan["next"],
    ]
