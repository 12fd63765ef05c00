# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the control plane that calls the Kubernetes API when the controller cannot reach it.

Chooses a control plane for runs in which the controller reaches the machines only over SSH.

Options:
    facts: Results of `node_info` for `control_planes`, in the same order.
    control_planes: The control planes.

Results:
    host: A control plane that responds, preferably a cluster member, or `localhost` if none responds.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.host_choice import best_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.node_result import kubernetes_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction

SPEC: dict[str, Any] = {
    "facts": {"type": "list", "elements": "dict", "default": []},
    "control_planes": {"type": "list", "elements": "str", "required": True},
}

CONTROLLER = "localhost"


def choose_api_host(results: Mapping[str, Mapping[str, Any]]) -> str:
    """If no control plane responds, keep the controller, whose error message lists every API address."""
    nodes = {name: result["node"] for name, result in results.items() if result.get("node")}
    members = [name for name, node in nodes.items() if kubernetes_of(node).get("admin_conf")]
    return best_host(nodes, members) or CONTROLLER


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        # The operator may have had a reason to leave a control plane out of the run, so those come last.
        in_play = set(task_vars.get("ansible_play_hosts_all") or [])
        results = sorted(zip(options["control_planes"], options["facts"]), key=lambda pair: pair[0] not in in_play)
        return {"host": choose_api_host(dict(results))}
