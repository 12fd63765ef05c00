# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out what `site` has changed so far, and what follows from that.

Reads the plan, and the results that the hosts have registered while they were configured.

Options:
    cluster: The `layout` result of `cluster_layout`.

Results:
    changed_hosts: Hosts of the play that have changed since the plan read their facts.
    etcd_restarts: External etcd machines that run with an outdated configuration, the leader last.
    joined: Nodes that have joined in this run and have not failed.
    node_settings: The `nodes` option of `kube_node`.
    outdated_units: For each host of the play, the services that still run with old settings.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.site.node_actions import KEEP
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.run_groups import is_changed
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.node_settings import node_settings

SPEC: dict[str, Any] = {
    "cluster": {"type": "dict", "required": True},
}


def stale_units(variables: Mapping[str, Any], *names: str) -> list[str]:
    return [unit for name in names for unit in result_of(variables, [name]).get("stale_units") or []]


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        plan, hostvars = plain(task_vars[registers.SITE_PLAN]["plan"]), task_vars["hostvars"]
        hosts = {str(name): hostvars[name] for name in task_vars["ansible_play_hosts_all"]}
        healthy = set(task_vars["ansible_play_hosts"])
        labelled = healthy.union(plan["idle"])
        return {
            "changed_hosts": [
                name
                for name, variables in hosts.items()
                if is_changed(name, plan, (result_of(variables, [register]) for register in registers.HOST_CHANGES))
            ],
            "etcd_restarts": [
                name for name in plan["etcd_order"] if stale_units(hostvars[name], registers.ETCD_CONFIG)
            ],
            "joined": [name for name in plan["joined"] if name in healthy],
            "node_settings": node_settings(
                [name for name in options["cluster"]["nodes"] if name in labelled],
                hostvars,
                task_vars["groups"],
                plan["joined"],
            ),
            "outdated_units": {
                name: stale_units(variables, registers.CONTAINERD_CONFIG, registers.KUBELET_CONFIG)
                if plan["hosts"].get(name) == KEEP
                else []
                for name, variables in hosts.items()
            },
        }
