# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a node for adopt, and keep only its survey, which contains no secrets."""

from __future__ import annotations

from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.hosts import survey_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.base import CollectionAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain

MODULE = "quorum.kubeadm.adopt_info"


class ActionModule(CollectionAction):
    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        executed = self._execute_module(module_name=MODULE, task_vars=task_vars)
        if {"containerd", "kubelet"} & set(self._task.args):
            return result | executed
        if "files" not in executed:
            return result | executed | {"failed": True}

        def render(documents: list[dict[str, Any]]) -> dict[str, str]:
            arguments = {"config": documents}
            rendered = self._execute_module(module_name=MODULE, module_args=arguments, task_vars=task_vars)
            if "manifests" not in rendered:
                raise CommandError("kubeadm's dry run failed", found=str(rendered.get("msg")))
            return dict(plain(rendered["manifests"]))

        return result | {"changed": False, "survey": survey_host(plain(executed["files"]), render).as_dict()}
