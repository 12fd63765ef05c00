# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove an add-on. This runs on the controller, which evaluates the add-on's conditions."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import VARIABLE
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.removal_run import AddonRemovalRequest, remove_addon
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.waiting import Waiter
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.manifest import title
from ansible_collections.quorum.kubeadm.plugins.modules.addon_remove import SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.controller_api import ControllerApiAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog, published


class ActionModule(ControllerApiAction):
    SPEC = SPEC

    def work(self, api: KubeApi, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        entries = published.addon_variables(task_vars, self._templar.template).get(VARIABLE)
        listed = [release.name for release, _request in catalog.chosen(entries)]
        request = AddonRemovalRequest(
            options["name"], listed, catalog.known_names(), options["confirm"], options["cluster"]
        )
        plan = remove_addon(api, request, Waiter(options["wait_seconds"], self.messages.display, self.require_lock))
        return {"changed": plan.has_work, "deleted": list(map(title, plan.deleted)), "kept": list(map(str, plan.kept))}
