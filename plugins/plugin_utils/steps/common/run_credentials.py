# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fetch a control plane's kubeconfig for the duration of this run. Changes nothing on the host.

Copies a control plane's kubeconfig into Ansible's private temporary directory, also in check mode. The copy is deleted
when the run exits or is killed. Does nothing if the run already has a copy that works, so a loop over the control
planes stops at the first good one. A host that is down or has no kubeconfig does not fail the task.

Options:
    src: Path on the host.
    endpoints: URLs of the API servers, to test an earlier copy. Empty if the controller cannot reach them.

Results:
    fetched: Whether the file was copied from this host.
"""

from __future__ import annotations

import base64
import os
from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.base import CollectionAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.controller_api import without_module_output
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import run_kubeconfig

SPEC: dict[str, Any] = {
    "src": {"type": "str", "default": "/etc/kubernetes/admin.conf"},
    "endpoints": {"type": "list", "elements": "str", "default": []},
}


class Step(PlanAction, CollectionAction):
    """Connects to the host only if the run has no working credentials yet. The result never includes them."""

    SIDE_EFFECTS = True
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        result: dict[str, Any] = {"fetched": False}
        if not run_kubeconfig.problem(run_kubeconfig.path(), options["endpoints"]):
            return result
        try:
            with without_module_output():
                read = self._execute_module(
                    module_name="ansible.legacy.slurp", module_args={"src": options["src"]}, task_vars=task_vars
                )
        except AnsibleError as exc:
            read = {"failed": True, "msg": str(exc)}
        if not read.get("failed"):
            # The parent of this worker process is ansible-playbook.
            run_kubeconfig.save(base64.b64decode(read["content"]), os.getppid())
            return result | {"fetched": True}
        reason = " ".join(str(read.get("msg", "")).split())
        # A fresh machine has no such file.
        if "file not found" not in reason.lower():
            self.messages.warning(f"No credentials could be fetched from {self._task.delegate_to}: {reason}")
        return result
