# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Infer from a task's result whether it ran a module."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.step_action import step_names

# A task may call a step by its released plugin name.
STEPS = frozenset(step_names())
# These actions run on the controller.
CONTROLLER_ACTIONS = {
    "add_host",
    "assert",
    "debug",
    "fail",
    "group_by",
    "include_role",
    "include_tasks",
    "include_vars",
    "meta",
    "pause",
    "set_fact",
    "set_stats",
    "step",
    "validate_argument_spec",
}


def runs_module(action: str, result: Mapping[str, Any]) -> bool:
    """Whether a task, a loop item or an attempt with this result ran a module."""
    name = action.rpartition(".")[2]
    if name in CONTROLLER_ACTIONS or action.removeprefix("quorum.kubeadm.") in STEPS:
        return False
    if name == "host_packages":
        return result.get("missing") != []
    # A task with a valid receipt does not call its module.
    return not result.get("proven")
