# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run node_info on the host, and read the controller's clock before and after.

The host reads its own clock in between, so clocks can be compared as NTP does, although the hosts are not read at the
same moment.
"""

from __future__ import annotations

import time
from datetime import datetime, timezone
from typing import Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ansible_collections.quorum.kubeadm.plugins.module_utils.node_facts.options import (
    HEALTH_OPTIONS,
    PLAN_OPTIONS,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.role_inputs import derived_facts
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.base import CollectionAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.variable_options import Variables
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import component_settings, desired_settings

# The options of node_info that each of its variants lacks. The smallest variant comes first.
VARIANTS = {"node_health_info": (*PLAN_OPTIONS, "upgrade"), "node_plan_info": (*HEALTH_OPTIONS, "upgrade")}


def smallest_module(options: dict[str, Any]) -> tuple[str, dict[str, Any]]:
    """The module to send, and its options. Any value but an empty one counts, so that a module validates it."""
    for module, lacking in VARIANTS.items():
        if all(options.get(name) in (None, False, "") for name in lacking):
            return module, {name: value for name, value in options.items() if name not in lacking}
    return "node_info", options


def parsed_certificates(options: dict[str, Any], files: list[dict[str, Any]]) -> list[dict[str, Any]]:
    from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates.parse import parse_files  # noqa: PLC0415 - few calls need cryptography

    validated = ArgumentSpecValidator(HEALTH_OPTIONS["certificates"]["options"]).validate(plain(options))
    return list(parse_files(validated.validated_parameters, files, datetime.now(timezone.utc))["certificates"])


class ActionModule(CollectionAction):
    """Extends the result with `clock`, derived facts and a control plane's `desired` settings. Parses certificates."""

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        options = self.options(task_vars or {})
        desired = {}
        if options.get("desired"):
            desired = desired_settings.read(options["desired"], task_vars or {}, self._templar.template)
            options["desired"] = options["desired"] if desired else ""
            options |= desired.pop(component_settings.HOST_QUERY, {})
        sent = time.time()
        module, options = smallest_module(options)
        result.update(
            self._execute_module(module_name=f"quorum.kubeadm.{module}", module_args=options, task_vars=task_vars)
        )
        result["clock"] = {"sent": sent, "received": time.time()}
        if "node" in result:
            result["node"] |= derived_facts(result["node"]) | ({"desired": desired} if desired else {})
        if result.get("certificates"):
            result["certificates"] = parsed_certificates(options["certificates"], result["certificates"])
        return result

    def options(self, task_vars: dict[str, Any]) -> dict[str, Any]:
        """The module's options, with the values of the variables that `variables` names."""
        options = dict(self._task.args)
        names = options.pop("variables", None) or {}
        return options | Variables(task_vars, self._templar.template).options(names)
