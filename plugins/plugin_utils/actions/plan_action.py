# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Base class for steps that compute a result from their options."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, ClassVar

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.step_action import StepAction


class PlanAction(StepAction):
    """Validates the task's options against SPEC and returns what `plan` computes. A KubeadmError fails the task."""

    SPEC: ClassVar[dict[str, Any]]

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validated, options = self.validate_argument_spec(self.SPEC)
        try:
            return result | {"changed": False, **self.plan(plain(options), task_vars or {})}
        except KubeadmError as exc:
            return result | {"changed": False, "failed": True, **exc.result()}

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        raise NotImplementedError
