# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the hosts of a support bundle from the cluster's status, and divide the size limit among them.

Options:
    request: The result of `support_plan`.

Results:
    shares: The size limit of each host that is collected, in bytes.
    left_out: The hosts that respond, but for which there is no room.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import STATUS_FACTS, STATUS_REPORT
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.support.shares import host_shares

SPEC: dict[str, Any] = {"request": {"type": "dict", "required": True}}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        status, hostvars = plain(result_of(task_vars, [STATUS_REPORT])["status"]), task_vars["hostvars"]
        # A host whose facts could not be read may still have its logs.
        unread = [host["name"] for host in status["hosts"] if not host["reachable"]]
        dead = {name for name in unread if result_of(untemplated(hostvars, name), [STATUS_FACTS]).get("unreachable")}
        shares = host_shares(status, dead, options["request"]["max_bytes"])
        responding = [host["name"] for host in status["hosts"] if host["name"] not in dead]
        return {"shares": shares, "left_out": [name for name in responding if name not in shares]}
