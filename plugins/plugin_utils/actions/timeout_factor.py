# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Applies kube_timeout_factor to the modules of this collection, so that no task has to pass it on."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleActionFail

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import timeouts
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.host_timeouts import ENVIRONMENT
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import OldNamesAction


class TimeoutsAction(OldNamesAction):
    """Reads the host's factor and passes it to the module through the environment."""

    timeout_factor = 1

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        value = (task_vars or {}).get(timeouts.VARIABLE, 1)
        try:
            self.timeout_factor = timeouts.parse_factor(
                self._templar.template(value) if isinstance(value, str) else value
            )
        except InputError as exc:
            raise AnsibleActionFail(str(exc)) from None
        if self.timeout_factor > 1:
            own = {ENVIRONMENT: str(self.timeout_factor)}
            given = self._task.environment or []
            layers = given if isinstance(given, list) else [given]
            self._task.environment = layers if own in layers else [*layers, own]
        return super().run(tmp, task_vars)

    def with_timeouts(self, module: str, arguments: Mapping[str, Any]) -> dict[str, Any]:
        """Return scaled arguments. The task's are left untouched, because a retry would scale them again."""
        return timeouts.scaled_arguments(module.rpartition(".")[2], arguments, self.timeout_factor)
