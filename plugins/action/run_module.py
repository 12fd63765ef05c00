# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin of every module that meta/runtime.yml routes here. The module table selects its behavior."""

from __future__ import annotations

import time
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.dispatch import DispatchAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.module_table import action_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import TIME_RESULTS


class ActionModule(DispatchAction):
    def select(self) -> tuple[type, Any]:
        return action_of(self._task.action.rpartition(".")[2]), self._task

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Under `__time_results`, the result says when the module finished, by the controller's clock."""
        result = super().run(tmp, task_vars)
        return {**result, "finished_at": time.time()} if (task_vars or {}).get(TIME_RESULTS) else result
