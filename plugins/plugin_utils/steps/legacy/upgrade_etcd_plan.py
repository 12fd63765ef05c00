# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the upgrade of an external etcd.

Kept for callers of the released name. The playbook uses `external_etcd_plan`.

Orders the outdated members, with the leader last. Fails if a member is unhealthy or cannot be upgraded directly.

Options:
    etcd: `etcd_info#module:etcd`.
    version: The target Kubernetes version.

Results:
    members: The hosts in upgrade order, each with its `name` and `group`.
"""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime, timezone
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import ETCD
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.pools import Pools
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import Cluster, Member
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.order import RollOptions
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.snapshot import ClusterSnapshot, Machine
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade import external_etcd
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.roll_options import read_pools

SPEC: dict[str, Any] = {
    "etcd": {"type": "dict", "required": True},
    "version": {"type": "str", "required": True},
}


def plan_etcd_upgrade(etcd: Mapping[str, Any], version: str, pools: Pools | None = None) -> OperationPlan:
    """The caller has read only etcd, and leaves the decision about downtime to the etcd role."""
    members = tuple(Member.from_dict(member) for member in etcd["members"])
    machines = tuple(Machine(member.name, (ETCD,)) for member in members)
    snapshot = ClusterSnapshot(machines, datetime.now(timezone.utc), etcd=Cluster(members))
    pools = pools or Pools()
    plan = external_etcd.plan_etcd_upgrade(snapshot, RollOptions(allow_downtime=True, pools=pools), version)
    groups = {name: list(plan.groups[name]) for name in ("kube_upgrade_etcd", "kube_upgrade_etcd_snapshot")}
    groups["kube_roll_resume"] = sorted(pools.pending.difference(groups["kube_upgrade_etcd"]))
    refusals = [finding for finding in plan.findings if finding.level == FATAL]
    return OperationPlan(refusals, plan.lines, groups, check_mode_groups=list(groups))


class Step(OperationStep):
    SPEC = SPEC

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        pools = read_pools(task_vars.get("ansible_play_hosts") or (), task_vars)
        return plan_etcd_upgrade(options["etcd"], options["version"], pools)
