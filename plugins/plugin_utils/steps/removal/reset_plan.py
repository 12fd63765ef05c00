# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the hosts to reset, and validate their names and the confirmation. Changes nothing.

Refuses names that are not in the inventory, a confirmation that is not the cluster's name, and a selection that would
leave the cluster without a load balancer. Runs on the controller and connects to nothing. Use it with `run_once`.

Options:
    names: Host names separated by commas, or `all`.
    confirm: The cluster's name, repeated by the user to confirm the reset.
    cluster: The cluster's name.
    hosts: All hosts of the cluster.
    balancers: The load balancers in `hosts`.
    monitors: Names of the monitors, which are reset together with the whole cluster.
    cni_files: Additional files in `/etc/cni/net.d` to delete, separated by commas.

Results:
    schedule: `members` as the loop of tasks/schedule.yml.
    hosts: The hosts to reset.
    members: `hosts`, and the monitors if the whole cluster is reset.
    cni_files: `cni_files` as a list.
    whole: Whether these are all hosts of the cluster.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import members_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.request import parse_request
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction

SPEC: dict[str, Any] = {
    "names": {"type": "str", "required": True},
    "confirm": {"type": "str", "required": True},
    "cluster": {"type": "str", "required": True},
    "hosts": {"type": "list", "elements": "str", "required": True},
    "balancers": {"type": "list", "elements": "str", "default": []},
    "monitors": {"type": "list", "elements": "str", "default": []},
    "cni_files": {"type": "str", "default": ""},
}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], _task_vars: Mapping[str, Any]) -> dict[str, Any]:
        request = parse_request(
            options["names"], options["confirm"], options["cluster"], options["hosts"], options["balancers"]
        )
        members = request.with_monitors(options["monitors"])
        return {
            "hosts": list(request.hosts),
            "whole": request.whole_cluster,
            "members": members,
            "schedule": members_of({"kube_reset": members}),
            "cni_files": as_names(options["cni_files"]),
        }
