# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Discover a host's Python without Ansible's warning, for users who run without the recommended ansible.cfg."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible import constants

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.pasteable import PasteableAction

DELEGATED = "ansible_delegated_vars"


def _silenced(variables: Mapping[str, Any]) -> dict[str, Any]:
    is_default = constants.config.get_config_value("INTERPRETER_PYTHON", variables=variables) == "auto"
    return {**variables, "ansible_python_interpreter": "auto_silent"} if is_default else dict(variables)


def with_silent_discovery(task_vars: Mapping[str, Any]) -> dict[str, Any]:
    """Ansible warns that another run may find another Python. The modules work with any, and need no packages."""
    delegated = {host: _silenced(variables) for host, variables in (task_vars.get(DELEGATED) or {}).items()}
    return {**task_vars, DELEGATED: delegated} if delegated else _silenced(task_vars)


class SilentDiscoveryAction(PasteableAction):
    """Ansible keeps the discovered interpreter as a fact, so its own modules do not warn afterwards either."""

    def _execute_module(self, *args: Any, **kwargs: Any) -> dict[str, Any]:
        if kwargs.get("task_vars"):
            kwargs["task_vars"] = with_silent_discovery(kwargs["task_vars"])
        result: dict[str, Any] = super()._execute_module(*args, **kwargs)
        return result
