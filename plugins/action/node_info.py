# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run node_info on the host, and read the controller's clock before and after.

The host reads its own clock in between, so clocks can be compared as NTP does, although the hosts are not read at the
same moment.
"""

from __future__ import annotations

import time
from typing import Any

from ansible.errors import AnsibleActionFail

from ansible_collections.quorum.kubeadm.plugins.module_utils.site.role_inputs import derived_facts
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.base import CollectionAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.variable_options import options_from
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import component_settings, desired_settings


class ActionModule(CollectionAction):
    """Extends the result with `clock: {sent, received}`, derived facts, and a control plane's `desired` settings."""

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        options = self.options(task_vars or {})
        desired = {}
        if options.get("desired"):
            desired = desired_settings.read(options["desired"], task_vars or {}, self._templar.template)
            options["desired"] = options["desired"] if desired else ""
            options |= desired.pop(component_settings.HOST_QUERY, {})
        sent = time.time()
        result.update(
            self._execute_module(module_name="quorum.kubeadm.node_info", module_args=options, task_vars=task_vars)
        )
        if "node" in result:
            result["node"] |= derived_facts(result["node"]) | ({"desired": desired} if desired else {})
        result["clock"] = {"sent": sent, "received": time.time()}
        return result

    def options(self, task_vars: dict[str, Any]) -> dict[str, Any]:
        """The module's options, with the values of the variables that `variables` names."""
        options = dict(self._task.args)

        def value_of(name: str) -> Any:
            if name not in task_vars:
                raise AnsibleActionFail(
                    f"node_info: `variables` has {name}, which is not set. Next: Set this variable or remove it"
                )
            return self._templar.template(task_vars[name])

        return options | options_from(options.pop("variables", None) or {}, value_of)
