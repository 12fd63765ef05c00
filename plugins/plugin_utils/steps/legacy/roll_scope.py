# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select the hosts that a rolling change checks and restarts.

Kept for callers of the released name. The playbooks use `inspection_scope`.

Runs before `upgrade_plan`, and reads the facts that the hosts have registered.

Options:
    cluster: The layout from `cluster_layout`.
    operation: The kind of rolling change.
    version: The target Kubernetes version.
    containerd: For `containerd`, the version to install. If empty, the one that is pinned for `version`.
    nodes: The nodes from `cluster_info`.
    restart_nodes: For `restart`, the nodes to restart, separated by commas. Defaults to all.
    restart_pods: For `restart`, the static pods to restart, separated by commas.

Results:
    etcd_host: The host that queries etcd.
    nodes: The nodes that are in both the cluster and the inventory.
    settings_only: Whether the Kubernetes version stays the same.
    runs_kubeadm: Whether kubeadm runs on the changed nodes.
    restart: The nodes to restart even though they run the target version.
    restart_pods: The static pods to restart.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.host_choice import best_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import known_version, parse_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.chosen_versions import CONTAINERD, chosen_release
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.containerd import needs_upgrade
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PREFLIGHT_FACTS

SPEC: dict[str, Any] = {
    "cluster": {"type": "dict", "required": True},
    "operation": {"type": "str", "required": True, "choices": ["upgrade", "restart", "containerd"]},
    "version": {"type": "str", "required": True},
    "containerd": {"type": "str", "default": ""},
    "nodes": {"type": "list", "elements": "dict", "default": []},
    "restart_nodes": {"type": "str"},
    "restart_pods": {"type": "str", "default": ""},
}


def _facts(name: str, hostvars: Mapping[str, Any]) -> Mapping[str, Any]:
    return result_of(hostvars[name], [PREFLIGHT_FACTS]).get("node") or {}


def _nodes_to_restart(options: Mapping[str, Any], hostvars: Mapping[str, Any]) -> list[str]:
    nodes = list(options["cluster"]["nodes"])
    if options["operation"] == "restart":
        # An empty selection becomes an empty name, which the plan rejects instead of restarting nothing.
        named = options["restart_nodes"]
        return nodes if named is None else as_names(named) or [""]
    if options["operation"] == "containerd":
        target = parse_version(chosen_release(options["version"], {CONTAINERD: options["containerd"]}).containerd)
        runtimes = {node["name"]: node.get("runtime") or "" for node in options["nodes"]}
        return [
            name
            for name in nodes
            if (facts := _facts(name, hostvars))
            and needs_upgrade(
                known_version(facts["kubernetes"].get("containerd_version")),
                target,
                runtimes.get(name, ""),
                may_roll_back=bool(options["containerd"]),
            )
        ]
    return []


def roll_scope(options: Mapping[str, Any], hostvars: Mapping[str, Any]) -> dict[str, Any]:
    members, registered = options["cluster"]["etcd_hosts"], {node["name"] for node in options["nodes"]}
    return {
        "etcd_host": best_host(members, [name for name in members if _facts(name, hostvars)]) or "localhost",
        "nodes": [name for name in options["cluster"]["nodes"] if name in registered],
        "settings_only": options["operation"] != "upgrade",
        "runs_kubeadm": options["operation"] != "containerd",
        "restart": _nodes_to_restart(options, hostvars),
        "restart_pods": as_names(options["restart_pods"]),
    }


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        return roll_scope(options, task_vars["hostvars"])
