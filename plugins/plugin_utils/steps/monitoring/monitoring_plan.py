# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compute the inputs of the monitors and of the machines that they scrape.

Reads the facts that the hosts of the play have registered.

Options:
    cluster: The `layout` result of `cluster_layout`.

Results:
    members: The loop of tasks/schedule.yml.
    readers: The addresses of all monitors.
    targets: The address and roles of every host, empty if the play has no monitor.
    ca_host: The control plane that signs the monitors' client certificates.
    monitors: For each monitor that responds, its `name` and `inputs`.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import address_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import MONITORS
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.systems import UBUNTU_22_04, base_release
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import members_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import MONITORING_FACTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.hosts import monitored_hosts

SPEC: dict[str, Any] = {
    "cluster": {"type": "dict", "required": True},
}

# The Prometheus of this release does not know the scrape option enable_http2.
WITHOUT_HTTP2_OPTION = UBUNTU_22_04


def monitor_inputs(name: str, addresses: Mapping[str, str], variables: Mapping[str, Any]) -> dict[str, Any]:
    system = result_of(variables, [MONITORING_FACTS])["node"]["os"]
    return {
        "peers": sorted(address for peer, address in addresses.items() if peer != name),
        "http2_option": base_release(system) != WITHOUT_HTTP2_OPTION,
    }


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        layout, hostvars = options["cluster"], task_vars["hostvars"]
        responding = set(task_vars["ansible_play_hosts"])
        addresses = {str(name): address_of(name, hostvars[name]) for name in task_vars["groups"].get(MONITORS) or []}
        monitors = [name for name in addresses if name in responding]
        control_planes = layout["control_planes"]
        inputs = {name: monitor_inputs(name, addresses, hostvars[name]) for name in monitors}
        return {
            "members": members_of({"kube_monitoring_server": monitors}, inputs),
            "readers": sorted(addresses.values()),
            "targets": monitored_hosts(layout, hostvars, layout["monitors"]) if monitors else {},
            "ca_host": [*(name for name in control_planes if name in responding), *control_planes, ""][0],
            "monitors": [{"name": name, "inputs": inputs[name]} for name in monitors],
        }
