# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the hosts that take a backup.

Chooses one etcd member, preferably a follower. With an external etcd, every control plane also backs up its PKI.

Options:
    cluster: The `layout` result of `cluster_layout`.
    hosts: The hosts that respond.
    followers: The etcd members that are not the leader.

Results:
    members: The loop of tasks/schedule.yml.
    hosts: The hosts that take the backup.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.host_choice import best_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, NextStep, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import members_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction

SPEC: dict[str, Any] = {
    "cluster": {"type": "dict", "required": True},
    "hosts": {"type": "list", "elements": "str", "required": True},
    "followers": {"type": "list", "elements": "str", "default": []},
}


def backup_hosts(layout: Mapping[str, Any], hosts: Sequence[str], followers: Sequence[str]) -> list[str]:
    """One member, preferably a follower. With an external etcd, every control plane also backs up its own PKI."""
    members = [name for name in hosts if name in layout["etcd_hosts"]]
    if not members:
        raise RefusedError(
            "No etcd member can take the backup",
            where="etcd",
            found=f"none of {', '.join(layout['etcd_hosts'])} responds within this run",
            next_step=NextStep(
                "Make one of them reachable",
                OR,
                ", or add it to --limit, then ",
                Rerun().saying("run the playbook again"),
            ),
        )
    chosen = best_host(members, followers)
    return [chosen, *(name for name in hosts if layout["external_etcd"] and name in layout["control_planes"])]


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], _task_vars: Mapping[str, Any]) -> dict[str, Any]:
        hosts = backup_hosts(options["cluster"], options["hosts"], options["followers"])
        return {"hosts": hosts, "members": members_of({"kube_backup_take": hosts})}
