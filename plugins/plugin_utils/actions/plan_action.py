# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Base class for steps that compute a result from their options."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any, ClassVar

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.step_action import StepAction

# The groups whose plays come before the checks, and what they have done.
EARLY_CHANGES = {"kube_rotate_shut_out": "the leaked admin.conf is shut out"}


def with_early_changes(result: dict[str, Any], groups: Mapping[str, Any]) -> dict[str, Any]:
    """Correct a refusal that says that nothing was changed."""
    done = " and ".join(text for group, text in EARLY_CHANGES.items() if groups.get(group))
    if not (done and result.get("failed")):
        return result

    def corrected(text: str) -> str:
        return re.sub(r"([Nn]othing) was changed", rf"\1 was changed, except that {done}", text)

    error = {"error": {**result["error"], "what": corrected(result["error"]["what"])}} if "error" in result else {}
    return {**result, **error, "msg": corrected(result.get("msg", ""))}


class PlanAction(StepAction):
    """Validates the task's options against SPEC and returns what `plan` computes. A KubeadmError fails the task."""

    SPEC: ClassVar[dict[str, Any]]

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validated, options = self.validate_argument_spec(self.SPEC)
        try:
            result |= {"changed": False, **self.plan(plain(options), task_vars or {})}
        except KubeadmError as exc:
            result |= {"changed": False, "failed": True, **exc.result()}
        return with_early_changes(result, (task_vars or {}).get("groups", {}))

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        raise NotImplementedError
