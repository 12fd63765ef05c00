# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Base class for action plugins that use the Kubernetes API but must run on the controller, such as those for add-ons.

If the task is delegated to a node, because the controller cannot reach the API, each request is relayed through it.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any, ClassVar

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.utils.display import Display

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import read_step
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.relay import NO_ENDPOINT, RelayTransport
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.in_process import CONTROLLER
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.run_lock_guard import FencedAction

# At -vvv, the SSH connection prints the output of every module.
QUIET = 2


@contextmanager
def without_module_output() -> Iterator[None]:
    """Keep relayed responses, which may be Secrets, off the screen and out of the log. Affects only this worker."""
    display = Display()
    before = display.verbosity, display.log_verbosity
    display.verbosity, display.log_verbosity = (min(level, QUIET) for level in before)
    try:
        yield
    finally:
        display.verbosity, display.log_verbosity = before


class ControllerApiAction(FencedAction):
    """Validates the options against SPEC, which includes the client's ARGUMENTS, and calls `work` with a client."""

    SPEC: ClassVar[dict[str, Any]]

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        try:
            self.require_lock()
            options = self._options()
            return result | {"changed": False, **self.work(self._api(options, task_vars), options, task_vars or {})}
        except KubeadmError as exc:
            return result | {"changed": False, "failed": True, **exc.result()}

    def work(self, api: KubeApi, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        """In check mode, the client sends dry runs."""
        raise NotImplementedError

    def require_lock(self) -> None:
        """Stop if this action makes changes and the run has lost its lock. Long actions call it between steps."""
        if refusal := self.refused():
            error = refusal["error"]
            raise RefusedError(
                error["what"], where=error["where"], found=error["found"], next_step=read_step(error, "next")
            )

    def _options(self) -> dict[str, Any]:
        arguments = self.with_timeouts(self._task.action, plain(self._task.args))
        validated = ArgumentSpecValidator(self.SPEC).validate(arguments)
        if validated.error_messages:
            raise InputError("; ".join(validated.error_messages))
        options: dict[str, Any] = validated.validated_parameters
        return options

    def _api(self, options: Mapping[str, Any], task_vars: dict[str, Any] | None) -> KubeApi:
        own_user = self._task.delegate_to in CONTROLLER or not self._connection.become
        if self._connection.transport == "local" and own_user:
            return open_api(options, dry_run=self._task.check_mode)

        def relay(arguments: dict[str, Any]) -> dict[str, Any]:
            name = "quorum.kubeadm.kube_request"
            with without_module_output():
                return self._execute_module(module_name=name, module_args=arguments, task_vars=task_vars)

        # The raw path, because the host expands ~ itself.
        transport = RelayTransport(relay, str(self._task.args["kubeconfig"]))
        endpoints = options["endpoints"] or [NO_ENDPOINT]
        return KubeApi(transport, endpoints, timeout=options["timeout"], dry_run=self._task.check_mode)
