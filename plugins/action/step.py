# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run one of the controller-only steps in plugin_utils/steps."""

from __future__ import annotations

import copy
from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.dispatch import DispatchAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import without_repetition
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.preload import preload
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.step_action import step_class

preload()


def parse_call(action: str, arguments: Mapping[str, Any]) -> tuple[str, dict[str, Any]]:
    """Return the step's name and options. A task that uses a released plugin name passes the options directly."""
    released_name = action.rpartition(".")[2]
    if released_name != "step":
        return released_name, dict(arguments)
    name, options = arguments.get("name"), arguments.get("args")
    options = {} if options is None else options
    if isinstance(name, str) and isinstance(options, Mapping) and set(arguments) <= {"name", "args"}:
        return name, dict(options)
    raise InputError(
        "A step takes a string `name` and a dictionary `args`",
        where="quorum.kubeadm.step",
        found=", ".join(f"`{key}`" for key in arguments) or "no options",
        next_step="Set `name`, and put the step's options in a dictionary under `args`",
    )


class ActionModule(DispatchAction):
    """The step gets a copy of the task with its own name and options, so a retry still finds `name` and `args`."""

    def select(self) -> tuple[type, Any]:
        name, options = parse_call(self._task.action, self._task.args)
        task = copy.copy(self._task)
        task.action, task.args = f"quorum.kubeadm.{name}", options
        return step_class(name), task

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """A task that uses a released plugin name keeps its released result."""
        result = super().run(tmp, task_vars)
        return without_repetition(result) if self._task.action.rpartition(".")[2] == "step" else result
