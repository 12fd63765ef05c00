# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check whether the controller can reach the API servers' machines. Changes nothing.

Connects to the ports of the API servers. A refused connection counts as reached, because the machine has answered. The
check therefore works before the cluster exists. Behind a jump host, the machines are reachable only over SSH, so a
control plane must call the API.

Options:
    endpoints: URLs of the API servers.
    kubeconfig: The administrator's kubeconfig on the controller, to check whether the run has working credentials.
    only_if_listening: URLs of API servers. If none listens, the run needs no credentials, because it creates the
        cluster.
    timeout: Seconds to wait for the first answer.

Results:
    reached: Whether one of the machines has answered.
    needs_credentials: Whether `kubeconfig` is missing, unreadable, rejected or for another cluster.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import run_kubeconfig
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.reachability import LISTENING, reaches_any

SPEC: dict[str, Any] = {
    "endpoints": {"type": "list", "elements": "str", "required": True},
    "kubeconfig": {"type": "path"},
    "only_if_listening": {"type": "list", "elements": "str", "default": []},
    "timeout": {"type": "float", "default": 2.0},
}


class Step(PlanAction):
    SIDE_EFFECTS = True
    SPEC = SPEC

    def plan(self, options: dict[str, Any], _task_vars: Mapping[str, Any]) -> dict[str, Any]:
        reached = reaches_any(options["endpoints"], options["timeout"])
        path = run_kubeconfig.in_use(options["kubeconfig"]) if options["kubeconfig"] else ""
        problem = path and run_kubeconfig.problem(path, options["endpoints"] if reached else [])
        servers = options["only_if_listening"]
        if problem and reached and servers and not reaches_any(servers, options["timeout"], LISTENING):
            problem = ""
        if problem and os.path.exists(path) and path != run_kubeconfig.path():
            self.messages.warning(
                f"{path} cannot be used: {problem}. This run uses a control plane node's credentials."
            )
        return {"reached": reached, "needs_credentials": bool(problem)}
