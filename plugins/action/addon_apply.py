# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the add-ons on the controller and apply them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.installation import Installation
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import read_records
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.waiting import Waiter
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.relay import NO_ENDPOINT, RelayTransport
from ansible_collections.quorum.kubeadm.plugins.modules.addon_apply import SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.controller_api import ControllerApiAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import published

TRIAL_SECONDS = 5


class ActionModule(ControllerApiAction):
    SPEC = SPEC

    def work(self, api: KubeApi, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        variables = published.addon_variables(task_vars, self._templar.template)
        addons = published.render_addons(
            variables, nodes=options["nodes"], installed=lambda: {} if options["new_cluster"] else read_records(api)
        )
        show, warn = (_ignore, _ignore) if options["quiet"] else (self.messages.display, self.messages.warning)
        waiter = Waiter(options["wait_seconds"], show, self.require_lock)
        installation = Installation(addons, waiter, warn, diff=bool(self._task.diff))
        return installation.preview() if options["new_cluster"] else installation.run(api, options["nodes"])

    def _api(self, options: Mapping[str, Any], task_vars: dict[str, Any] | None) -> KubeApi:
        if not options["new_cluster"]:
            return self._direct(options) or super()._api(options, task_vars)
        if not self._task.check_mode:
            raise InputError("new_cluster requires check mode", next_step="Remove the option")
        # There is no kubeconfig to load yet.
        no_cluster = RelayTransport(lambda _request: {"failed": True, "msg": "The cluster does not exist yet"}, "")
        return KubeApi(no_cluster, [NO_ENDPOINT], dry_run=True)

    def _direct(self, options: Mapping[str, Any]) -> KubeApi | None:
        """A client with controller_kubeconfig, if that works. Another cluster's fails the endpoints' certificates."""
        if not options["controller_kubeconfig"]:
            return None
        own = {**options, "kubeconfig": options["controller_kubeconfig"]}
        try:
            open_api({**own, "timeout": TRIAL_SECONDS}, dry_run=True).get("/api/v1/namespaces/kube-system")
        except KubeadmError:
            return None
        return open_api(own, dry_run=self._task.check_mode)


def _ignore(_text: str) -> None:
    """Stands in for the display in a quiet run."""
