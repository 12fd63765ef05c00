# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the upgrade of an external etcd.

Orders the outdated members, with the leader last. Fails if a member is unhealthy or cannot be upgraded directly.

Options:
    etcd: `etcd_info#module:etcd`.
    version: The target Kubernetes version.

Results:
    members: The hosts in upgrade order, each with its `name` and `group`.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import fatal
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.pools import Pools
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.checks import AGAIN
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import component
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.roll_options import read_pools
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.etcd_status import etcd_upgrade_refusal

SPEC: dict[str, Any] = {
    "etcd": {"type": "dict", "required": True},
    "version": {"type": "str", "required": True},
}


def plan_etcd_upgrade(etcd: Mapping[str, Any], version: str, pools: Pools | None = None) -> OperationPlan:
    """The leader goes last, so that the upgrade causes only one election."""
    if refusal := etcd_upgrade_refusal(etcd, version):
        return OperationPlan(
            [fatal("", "etcd", refusal.removesuffix(f", {AGAIN}"), NextStep("Fix this problem, ", AGAIN))]
        )
    outdated = [member for member in etcd["members"] if member["version"] != component(version, "etcd")]
    names = [member["name"] for member in sorted(outdated, key=lambda member: bool(member["leader"]))]
    pools = pools or Pools()
    names = pools.select(names)[0]
    groups = {
        "kube_upgrade_etcd": names,
        "kube_upgrade_etcd_snapshot": names[:1],
        "kube_roll_resume": sorted(pools.pending - set(names)),
    }
    title = f"Upgrade etcd to {component(version, 'etcd')}, one member at a time"
    lines = [f"{title}: {', '.join(names) or 'nothing to do'}.", *pools.describe((), names)]
    return OperationPlan(lines=lines, groups=groups, check_mode_groups=list(groups))


class Step(OperationStep):
    SPEC = SPEC

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        pools = read_pools(task_vars.get("ansible_play_hosts") or (), task_vars)
        return plan_etcd_upgrade(options["etcd"], options["version"], pools)
