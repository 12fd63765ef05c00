# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Completes the commands in messages with what only the controller knows, so that they can be pasted."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import wraps
from typing import Any

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    ANY_INVENTORY,
    OWN_NAME,
    NextStep,
    inventory_arguments,
)

Run = Callable[..., dict[str, Any]]


@dataclass(frozen=True)
class RunContext:
    """The inventory arguments of this run, and the host on which the task runs."""

    inventory: str = ANY_INVENTORY
    host: str = OWN_NAME
    screen: Display = field(default_factory=Display)

    @classmethod
    def of(cls, task_vars: Mapping[str, Any], screen: Display) -> RunContext:
        inventory = inventory_arguments(map(str, task_vars.get("ansible_inventory_sources") or ()))
        hosts = [*(task_vars.get("ansible_delegated_vars") or ()), task_vars.get("inventory_hostname") or OWN_NAME]
        return cls(inventory or ANY_INVENTORY, str(hosts[0]), screen)

    def complete(self, value: Any) -> Any:
        """Complete every text in a result. A NextStep becomes a plain string, because Ansible cannot store it."""
        if isinstance(value, str):
            if isinstance(value, NextStep) or ANY_INVENTORY in value or OWN_NAME in value:
                return str(value).replace(ANY_INVENTORY, self.inventory).replace(OWN_NAME, self.host)
        # Ansible's own containers are left alone, because reading them would render their templates.
        elif type(value) is dict:  # pylint: disable=unidiomatic-typecheck # - see above
            return {key: self.complete(entry) for key, entry in value.items()}
        elif type(value) in (list, tuple):
            return type(value)(map(self.complete, value))
        return value

    def display(self, text: str, **options: Any) -> None:
        self.screen.display(self.complete(text), **options)

    def warning(self, text: str) -> None:
        self.screen.warning(self.complete(text))

    def error(self, text: str) -> None:
        self.screen.error(self.complete(text))


def _completing(run: Run) -> Run:
    @wraps(run)
    def completing_run(self: PasteableAction, tmp: Any = None, task_vars: Any = None) -> dict[str, Any]:
        self.messages = RunContext.of(task_vars or {}, self._display)
        result = run(self, tmp, task_vars)
        # `diff` shows files as they are.
        return {key: entry if key == "diff" else self.messages.complete(entry) for key, entry in result.items()}

    return completing_run


class PasteableAction(ActionBase):
    """The base of all action plugins and steps. It completes their results, and what they print through `messages`."""

    messages = RunContext()
    _display = messages.screen

    def __init_subclass__(cls, **options: Any) -> None:
        """Ansible has no hook that follows `run`, and each subclass adds to the result after its base has returned."""
        super().__init_subclass__(**options)
        if "run" in vars(cls):
            setattr(cls, "run", _completing(cls.run))  # noqa: B010 - mypy refuses an assignment to a method
