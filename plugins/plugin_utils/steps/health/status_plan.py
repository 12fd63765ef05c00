# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide how `status` reaches the API, from what the hosts have just reported.

A control plane that has responded calls the API servers that it has seen respond. The run therefore needs no
credentials or route on the controller, and waits for no dead machine a second time.

Options:
    control_planes: Names of the control planes.
    endpoints: URLs of the API, at the VIP and at each control plane.
    kubeconfig: The controller's kubeconfig, for a run in which no control plane has responded.
    version: The `kube_version` that the user has set, if any.
    default_version: The version to expect if no host reports one.

Results:
    api: The `host` that calls the API, with its `kubeconfig` and `endpoints`.
    version: The version that the nodes should run.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import READY_STATUS
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.node_result import kubernetes_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.unchecked import mapping
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import STATUS_FACTS

SPEC: dict[str, Any] = {
    "control_planes": {"type": "list", "elements": "str", "required": True},
    "endpoints": {"type": "list", "elements": "str", "required": True},
    "kubeconfig": {"type": "path", "required": True},
    "version": {"type": "str", "default": ""},
    "default_version": {"type": "str", "required": True},
}


def choose_route(facts: Mapping[str, Mapping[str, Any]], endpoints: Sequence[str], kubeconfig: str) -> dict[str, Any]:
    """facts: `kubernetes` of node_info, by control plane."""
    ready = {
        name: [url for url in endpoints if mapping(mapping(host.get("api")).get(url)).get("status") in READY_STATUS]
        for name, host in facts.items()
        if host.get("admin_conf")
    }
    if not ready:
        return {"host": "localhost", "kubeconfig": kubeconfig, "endpoints": list(endpoints)}
    name = max(ready, key=lambda name: len(ready[name]))
    # If none is ready, one attempt is enough to report why.
    responding = [url for url in endpoints if mapping(mapping(facts[name].get("api")).get(url)).get("status")]
    return {
        "host": name,
        "kubeconfig": "/etc/kubernetes/admin.conf",
        "endpoints": ready[name] or [*responding, *endpoints][:1],
    }


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        names = dict.fromkeys((*options["control_planes"], *task_vars["ansible_play_hosts_all"]))
        nodes = {
            name: result_of(untemplated(task_vars["hostvars"], name), [STATUS_FACTS]).get("node") for name in names
        }
        facts = {name: kubernetes_of(node) for name, node in nodes.items()}
        versions = (host.get("kubelet_version") for host in facts.values())
        control_planes = {name: facts[name] for name in options["control_planes"]}
        return {
            "api": choose_route(control_planes, options["endpoints"], options["kubeconfig"]),
            "version": options["version"] or next(filter(None, versions), options["default_version"]),
        }
