# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs modules for the Kubernetes API in the controller's process.

By default these modules are delegated to localhost. Packing a module, starting it, and importing Ansible's library from
a zip file take longer than the module's work. So the module's function is called directly in Ansible's worker process.
"""

from __future__ import annotations

from types import ModuleType
from typing import Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.run_lock_guard import FencedAction

CONTROLLER = ("localhost", "127.0.0.1", "::1")


class ApiAction(FencedAction):
    """Calls the module's `call(params, check_mode)` with parameters that its SPEC and RULES accept."""

    MODULE: ModuleType

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        if self.runs_on_controller():
            return result | (self.refused() or self.call())
        name = self.MODULE.__name__.rpartition(".")[2]
        # What the host may lack a Python package for is done here.
        for_host = getattr(self.MODULE, "for_host", dict)
        try:
            arguments = for_host(plain(self._task.args))
        except KubeadmError as exc:
            return result | {"failed": True, **exc.result()}
        executed = self._execute_module(
            module_name=f"quorum.kubeadm.{name}", module_args=arguments, task_vars=task_vars
        )
        return result | executed

    def runs_on_controller(self) -> bool:
        """Whether the call runs on the controller, as the user who runs Ansible and owns the kubeconfig there.

        `ansible_become` for all hosts is meant for the nodes, but Ansible may run on a node, too.
        """
        own_user = self._task.delegate_to in CONTROLLER or not self._connection.become
        return bool(self._connection.transport == "local" and own_user)

    def call(self) -> dict[str, Any]:
        """Call the module's function. An error becomes a failed result."""
        validator = ArgumentSpecValidator(self.MODULE.SPEC, **getattr(self.MODULE, "RULES", {}))
        validated = validator.validate(self.with_timeouts(self.MODULE.__name__, plain(self._task.args)))
        if validated.error_messages:
            return {"failed": True, "msg": "; ".join(validated.error_messages)}
        try:
            done: dict[str, Any] = self.MODULE.call(validated.validated_parameters, check_mode=self._task.check_mode)
        except KubeadmError as exc:
            return {"failed": True, **exc.result()}
        return done
