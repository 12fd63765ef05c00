# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fail with a next step that a playbook or a role describes, or only print it.

Options:
    what: What is wrong.
    next: The parts of the NextStep. Each is a text, OR, `{playbook: NAME, options: {...}}` or `{rerun: {...}}`.
    fail: Whether the task fails.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, NextStep, Playbook, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction

SPEC: dict[str, Any] = {
    "what": {"type": "str", "required": True},
    "next": {"type": "list", "elements": "raw", "required": True},
    "fail": {"type": "bool", "default": True},
}


def read_part(part: str | Mapping[str, Any]) -> Any:
    if isinstance(part, str):
        return OR if part == "OR" else part
    return Rerun(**part["rerun"]) if "rerun" in part else Playbook(part["playbook"], **part.get("options", {}))


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], _task_vars: Mapping[str, Any]) -> dict[str, Any]:
        error = KubeadmError(options["what"], next_step=NextStep(*map(read_part, options["next"])))
        if options["fail"]:
            raise error
        self.messages.display(str(error))
        return {}
