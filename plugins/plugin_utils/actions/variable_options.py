# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options that name variables instead of using templates.

Ansible compiles a task's templates again for each host. With many hosts, that would be half of a no-op run.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any

from ansible.errors import AnsibleActionFail, AnsibleError
from ansible.template import is_trusted_as_template

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_dict, as_list

# A template that only refers to another variable, or to a key in it.
REFERENCE = re.compile(r"\{\{ (\w+(?:\.\w+)*) \}\}")


class Variables:
    """The variables of a task. template: renders a value."""

    def __init__(self, task_vars: Mapping[str, Any], template: Callable[[Any], Any]) -> None:
        self._task_vars = task_vars
        self._template = template

    def options(self, names: Mapping[str, Any]) -> dict[str, Any]:
        """Replace the names of variables with their values.

        names: for each option the name of a variable; or a list of names, whose values are combined into one list; or a
        mapping of suboptions to names, which is left out unless all of them have a value.
        """
        options: dict[str, Any] = {}
        for option, source in names.items():
            if isinstance(source, Mapping):
                suboptions = self.options(source)
                if all(value not in ("", None) for value in suboptions.values()):
                    options[option] = suboptions
            elif isinstance(source, str):
                options[option] = self._value(source)
            else:
                options[option] = [item for name in source for item in self._items(name)]
        return options

    def _items(self, name: str) -> list[Any]:
        variable = name.removesuffix("?")
        if variable != name and variable not in self._task_vars:
            return []
        value = self._value(variable)
        if isinstance(value, str):
            return as_list(value)
        return list(value) if isinstance(value, (list, tuple, Mapping)) else [value]

    def _value(self, name: str) -> Any:
        variable, _dot, key = name.partition(".")
        if variable not in self._task_vars:
            if key:
                return ""
            raise AnsibleActionFail(f"`variables` has {name}, which is not set. Next: Set this variable or remove it")
        if not key:
            return self._render(variable)
        # The plan reports a variable that is not a mapping, or that cannot be evaluated.
        with suppress(AnsibleError, KeyError, TypeError, ValueError):
            return str(as_dict(self._render(variable))[key] or "")
        return ""

    def _render(self, variable: str) -> Any:
        return self._template(self._follow_reference(self._task_vars[variable]))

    def _follow_reference(self, value: Any) -> Any:
        """Resolve a template like `{{ result.urls }}`. Ansible renders any other value, and reports errors."""
        reference = isinstance(value, str) and is_trusted_as_template(value) and REFERENCE.fullmatch(value)
        if not reference:
            return value
        target: Any = self._task_vars
        for key in reference[1].split("."):
            if not isinstance(target, Mapping) or key not in target:
                return value
            target = target[key]
        return target
