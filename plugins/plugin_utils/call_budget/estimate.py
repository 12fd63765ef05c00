# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Infer from a task's result whether it ran a module."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

# These actions never use the connection. Neither do this collection's *_plan and *_report actions.
CONTROLLER_ACTIONS = {
    "add_host",
    "api_host",
    "api_route",
    "assert",
    "bundle_make",
    "cluster_layout",
    "cluster_version",
    "debug",
    "drain_options",
    "fail",
    "group_by",
    "include_role",
    "include_tasks",
    "include_vars",
    "meta",
    "migration_check",
    "pause",
    "playbook_options",
    "roll_options",
    "roll_scope",
    "set_fact",
    "set_stats",
    "site_outcome",
    "site_schedule",
    "stage_check",
    "step",
    "upgrade_record",
    "validate_argument_spec",
}


def runs_module(action: str, result: Mapping[str, Any]) -> bool:
    """Whether a task, a loop item or an attempt with this result ran a module."""
    name = action.rpartition(".")[2]
    if name in CONTROLLER_ACTIONS or (action.startswith("quorum.kubeadm.") and name.endswith(("_plan", "_report"))):
        return False
    if name == "host_packages":
        return result.get("missing") != []
    # A task with a valid receipt does not call its module.
    return not result.get("proven")
