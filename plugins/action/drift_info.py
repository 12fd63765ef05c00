# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a node's manifests and kubelet files, and keep only their differences, which contain no secrets."""

from __future__ import annotations

from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.nodes import summarize
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.base import CollectionAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain


class ActionModule(CollectionAction):
    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        executed = self._execute_module(module_name="quorum.kubeadm.drift_info", task_vars=task_vars)
        if "files" not in executed:
            return result | executed | {"failed": True}
        host = str((task_vars or {})["inventory_hostname"])
        return result | {"changed": False, "drift": summarize(host, plain(executed["files"]))}
