# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Base class for action plugins that serve many names and hand each task to another action class."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError


class DispatchAction(ActionBase):
    """Runs the action class that `select` returns, with the connection, loader and templar that Ansible provided."""

    def __init__(self, task: Any, *args: Any, **kwargs: Any) -> None:
        super().__init__(task, *args, **kwargs)
        self.context = args, kwargs
        self.selected: ActionBase | None = None

    def select(self) -> tuple[type, Any]:
        """Return the action class and the task to give it."""
        raise NotImplementedError

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        try:
            action_class, task = self.select()
        except InputError as exc:
            return {"changed": False, "failed": True, **exc.result()}
        args, kwargs = self.context
        self.selected = action_class(task, *args, **kwargs)
        result: dict[str, Any] = self.selected.run(tmp, task_vars)
        return result

    def cleanup(self, force: bool = False) -> None:
        """Only the action that created a temporary directory on the host removes it."""
        if self.selected is not None:
            self.selected.cleanup(force)
