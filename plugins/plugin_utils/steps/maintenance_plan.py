# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out what it takes to put this host out of service. The results are the fields of `Maintenance`.

Options:
    cluster: The cluster's layout.
    stops: What the operation stops.
    balancers: The load balancers on which the API server is drained. Defaults to all, or with local proxies to those
        whose HAProxy was running when the run began.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.site.layout import ClusterLayout
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.maintenance import PARTS, plan_maintenance
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PREFLIGHT_FACTS

SPEC: dict[str, Any] = {
    "cluster": {"type": "dict", "required": True},
    "stops": {"type": "list", "elements": "str", "choices": list(PARTS), "required": True},
    "balancers": {"type": "list", "elements": "str"},
}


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
        layout = ClusterLayout(**options["cluster"])
        balancers = usable_balancers(layout, task_vars) if options["balancers"] is None else options["balancers"]
        return plan_maintenance(layout, str(task_vars["inventory_hostname"]), options["stops"], balancers).as_dict()
