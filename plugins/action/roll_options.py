# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate a host's pool and task file options."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.modules.roll_options import SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.roll_options import (
    PENDING_FILE,
    names_in,
    task_files,
)


class ActionModule(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], _task_vars: Mapping[str, Any]) -> dict[str, Any]:
        return {
            "pools": names_in(options["pools"]),
            "only": names_in(options["only"]),
            "batches": options["batches"],
            "batch": options["batch"],
            "before_tasks": task_files("roll_before_tasks", options["before_tasks"], self._load),
            "after_tasks": task_files("roll_after_tasks", options["after_tasks"], self._load),
            "pending_file": PENDING_FILE,
        }

    def _load(self, path: str) -> object:
        """Use Ansible's loader, which can read vaulted files."""
        try:
            return self._loader.load_from_file(path)
        except AnsibleError as exc:
            raise ValueError(str(exc)) from exc
