# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the end of a restore from the nodes' results of reconcile_step. Changes nothing.

Fails if a restore has not started its control planes yet, or if no API server responds.

Options:
    control_planes: The control planes.
    nodes: The one whose settings are stored. If empty, the first one with the newest version.
    provider: The value of `kube_cni`.

Results:
    plan: `source`, that control plane; `network`, the only pod network afterwards if the cluster and the nodes
        disagree; `installs`, whether Cilium must be installed again.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.reconcile.plan import RestoredNode, plan_reconcile
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import RECONCILE_NODE

SPEC: dict[str, Any] = {
    "control_planes": {"type": "list", "elements": "str", "required": True},
    "nodes": {"type": "raw", "default": []},
    "provider": {"type": "str", "required": True},
}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        planes, chosen = options["control_planes"], as_names(options["nodes"])
        if len(chosen) > 1 or not set(chosen) <= set(planes):
            raise InputError(
                "The settings must come from one control plane node",
                where="nodes",
                found=", ".join(chosen),
                next_step=NextStep(f"Name one of {', '.join(planes)}: ", Rerun(nodes=planes[0])),
            )
        results = {
            str(name): result_of(untemplated(task_vars["hostvars"], name), [RECONCILE_NODE])
            for name in task_vars["ansible_play_batch"]
        }
        nodes = {name: RestoredNode(**plain(result["node"])) for name, result in results.items() if "node" in result}
        return {"plan": asdict(plan_reconcile(nodes, chosen or planes, options["provider"]))}
