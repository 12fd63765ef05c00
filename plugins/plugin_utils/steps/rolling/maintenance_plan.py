# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out what it takes to put this host out of service.

Options:
    stops: What the operation stops.
    balancers: The load balancers on which the API server is drained. Defaults to all, or with local proxies to those
        whose HAProxy was running when the run began.
    allow_downtime: Whether the safety checks accept an outage of a small cluster. The result repeats it.
    gated: Whether a drain waits for the add-ons' gates.
    keeps_silence: Whether the playbook expires the silence itself.
    hooks: The operation's task file for each stage, or "".

Results:
    steps: The task files that take the host out of service and return it.
    checks: The task files that make up its safety check.
    planned_at: The time on the controller, in seconds since the epoch.
    The others are the fields of `Maintenance`.
"""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import ClusterLayout
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation import maintenance_steps
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.maintenance import PARTS, plan_maintenance
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import (
    ADDON_GATES,
    LAYOUT,
    PREFLIGHT_FACTS,
    ROLL_OPTIONS,
)

SPEC: dict[str, Any] = {
    "stops": {"type": "list", "elements": "str", "choices": list(PARTS), "required": True},
    "balancers": {"type": "list", "elements": "str"},
    "allow_downtime": {"type": "bool", "default": False},
    "gated": {"type": "bool", "default": True},
    "keeps_silence": {"type": "bool", "default": False},
    "hooks": {"type": "dict", "default": {}},
}
USER_STAGES = ("before_tasks", "drained_tasks", "after_tasks")


def _is_down(facts: Mapping[str, Any]) -> bool:
    """A host that the run has not read counts as running."""
    units = (facts.get("node") or {}).get("units") or {}
    return bool(facts) and (units.get("haproxy") or {}).get("active") != "active"


def usable_balancers(layout: ClusterLayout, task_vars: Mapping[str, Any]) -> list[str]:
    """Nodes with local proxies do not need the VIP, so a load balancer that is down does not stop the run."""
    if not layout.local_proxy_url:
        return layout.load_balancers
    return [
        name
        for name in layout.load_balancers
        if not _is_down(result_of(untemplated(task_vars["hostvars"], name), [PREFLIGHT_FACTS]))
    ]


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        host = str(task_vars["inventory_hostname"])
        # As an option, the layout of all hosts would be templated and validated again for each of them.
        layout = ClusterLayout(**task_vars[LAYOUT]["layout"])
        user_options = result_of(task_vars, [ROLL_OPTIONS])
        balancers = usable_balancers(layout, task_vars) if options["balancers"] is None else options["balancers"]
        maintenance = plan_maintenance(layout, host, [*options["stops"], *user_options.get("stops", [])], balancers)
        task_files = {**options["hooks"], **{stage: user_options.get(stage) for stage in USER_STAGES}}
        run = maintenance_steps.Circumstances(
            is_leaving=host in layout.leaving,
            has_external_etcd=layout.external_etcd,
            has_local_proxies=bool(layout.local_proxy_url),
            has_monitors=bool(layout.monitors),
            has_addon_gates=options["gated"] and bool(result_of(task_vars, [ADDON_GATES]).get("gated")),
            keeps_silence=options["keeps_silence"],
            hooks=[stage for stage, files in task_files.items() if files],
        )
        return {
            **vars(maintenance),
            "steps": [
                *maintenance_steps.select_leave_steps(maintenance, run),
                *maintenance_steps.select_return_steps(maintenance, run),
            ],
            "checks": maintenance_steps.select_checks(maintenance, run),
            "allow_downtime": options["allow_downtime"],
            "planned_at": time.time(),
        }
