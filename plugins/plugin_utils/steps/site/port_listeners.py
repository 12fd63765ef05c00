# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell each host which of the probes to it have got no answer.

Options:
    senders: The hosts that have sent probes.
    repeat_seconds: How long they repeat them.

Results:
    by_target: The probes that each host must capture.
    unsent: The probes for which their source has no route.
    unread: The hosts that could not send.
    deadline: The time at which the first sender stops.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PORTS_SENT
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.port_results import results_of

SPEC: dict[str, Any] = {
    "senders": {"type": "list", "elements": "str", "required": True},
    "repeat_seconds": {"type": "float", "required": True},
}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        results = results_of(task_vars, options["senders"], PORTS_SENT)
        unproven = [probe for result in results.values() for probe in result.get("unproven", ())]
        by_target: dict[str, list[Any]] = {}
        for probe in unproven:
            if probe["sender"]:
                by_target.setdefault(probe["target"], []).append(probe)
        starts = [result["finished_at"] for result in results.values() if result.get("unproven")]
        return {
            "by_target": by_target,
            "unsent": [probe for probe in unproven if not probe["sender"]],
            "unread": [host for host, result in results.items() if "msg" in result],
            "deadline": min(starts, default=0) + options["repeat_seconds"],
        }
