# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base of the steps that call support_info. Its results bypass Ansible's variables, output and log."""

from __future__ import annotations

import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any
from urllib.parse import quote

from ansible import constants
from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.controller_api import without_module_output
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction


def staged_path(host: str) -> Path:
    """A host's part waits in Ansible's private directory, which Ansible deletes when it exits."""
    return Path(constants.DEFAULT_LOCAL_TMP) / f"quorum-kubeadm-support-{quote(host, safe='')}"


def module_arguments(request: Mapping[str, Any]) -> dict[str, Any]:
    """request: the result of support_plan. Ages stay right on a host whose clock is wrong."""
    now = time.time()
    ages = {"since_seconds": now - request["since"], "until_seconds": now - (request["until"] or now)}
    return {**ages, "namespaces": request["namespaces"]}


class CollectingStep(PlanAction):
    def call_module(self, arguments: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        """A failure has only `problem`. Ansible's own message could quote the output of a module that was cut off."""
        try:
            with without_module_output():
                result = self._execute_module(
                    module_name="quorum.kubeadm.support_info", module_args=arguments, task_vars=task_vars
                )
        except AnsibleError:
            return {"problem": "the connection to the host failed"}
        return result if "part" in result else {"problem": (result.get("error") or {}).get("what", "the module failed")}
