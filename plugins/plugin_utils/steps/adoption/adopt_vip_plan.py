# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the takeover of a hand-built VIP, or its rollback.

Reads the facts, and the results of `adopt_balancer` that the load balancers and control planes have registered.

Options:
    port: The API's port on the VIP.
    bind_port: The port of the API servers.
    accept_losses: The playbook's option `adopt_vip_accept_losses`.

Results:
    plan: `target`, the state in which the load balancers end, and the cluster's `ca_pem`.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.balancer_config import OriginalBalancer
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.balancer_plan import (
    Balancer,
    VipRequest,
    plan_vip,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import ADOPTED_BALANCER
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import host_results, read_snapshot
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep

SPEC: dict[str, Any] = {
    "port": {"type": "int", "required": True},
    "bind_port": {"type": "int", "required": True},
    "accept_losses": {"type": "bool", "default": False},
}


def parse_balancer(raw: Mapping[str, Any], variables: Mapping[str, Any]) -> Balancer:
    return Balancer(
        **{**raw, "original": OriginalBalancer(**raw["original"]) if raw["original"] else None},
        vrid=int(variables.get("kube_lb_vrid") or 0),
        interface=str(plain(variables.get("kube_vip_interface")) or ""),
        health_port=int(variables.get("kube_lb_health_port") or Balancer.health_port),
    )


class Step(OperationStep):
    SPEC = SPEC

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        cluster = read_snapshot(task_vars)
        results = host_results(task_vars, [machine.name for machine in cluster.responding], ADOPTED_BALANCER)
        balancers = {
            name: parse_balancer(result["balancer"], task_vars["hostvars"][name])
            for name, result in results.items()
            if "balancer" in result
        }
        rollback = any(self.option(name, task_vars) for name in ("adopt_vip_rollback", "adopt_rollback"))
        accepts_losses = options["accept_losses"]
        return plan_vip(VipRequest(cluster, balancers, options["port"], options["bind_port"], rollback, accepts_losses))
