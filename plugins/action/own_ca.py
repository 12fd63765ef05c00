# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the user's CAs from the variables, so that their keys are in no task's arguments, and send what a host lacks."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.own_ca_files import different_ca
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.own_ca_variables import NAMES, VARIABLES
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.modules.own_ca import SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.run_lock_guard import FencedAction

MODULE = "quorum.kubeadm.own_ca"


def cas_to_send(
    values: Mapping[str, Any], purposes: list[str], installed: Mapping[str, str], *, restores: bool
) -> list[dict[str, str]]:
    """The CAs that the host lacks. One that it has is only compared, so its key is not sent again."""
    from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates import own_ca  # noqa: PLC0415 - ansible-test imports plugins without cryptography

    cas = []
    for purpose in (one for one in purposes if VARIABLES[one].is_set(values)):
        if purpose in installed:
            if not (restores or own_ca.is_supplied(purpose, values, installed[purpose])):
                raise different_ca(purpose)
        elif supplied := own_ca.read_ca(purpose, values):
            ca = supplied.installed()
            cas.append({"purpose": purpose, "cert": ca.pair.cert, "key": ca.pair.key, "chain": ca.chain})
    return cas


class ActionModule(FencedAction):
    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validated, options = self.validate_argument_spec(SPEC)
        variables, arguments = task_vars or {}, {"purposes": plain(options["purposes"])}
        values = {name: plain(self._templar.template(variables[name])) for name in NAMES if name in variables}
        try:
            found = self._execute_module(module_name=MODULE, module_args=dict(arguments), task_vars=task_vars)
            if found.get("failed"):
                return result | found
            cas = cas_to_send(values, arguments["purposes"], found["installed"], restores=options["restores"])
            if cas:
                keys = {ca["purpose"]: ca.pop("key") for ca in cas}
                arguments = {**arguments, "cas": cas, "keys": keys}
                found = self._execute_module(module_name=MODULE, module_args=arguments, task_vars=task_vars)
        except KubeadmError as exc:
            return {**result, "failed": True, **exc.result()}
        return result | found
