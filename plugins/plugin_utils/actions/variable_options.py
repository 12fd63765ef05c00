# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options that name variables instead of using templates.

Ansible compiles a task's templates again for each host. With 1,000 hosts, that is a third of a no-op run.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_dict, as_list


def options_from(names: Mapping[str, Any], value_of: Callable[[str], Any]) -> dict[str, Any]:
    """Replace the names of variables with their values.

    names: for each option the name of a variable; or a list of names, whose values are combined into one list; or a
    mapping of suboptions to names, which is left out unless all of them have a value.
    """
    options: dict[str, Any] = {}
    for option, source in names.items():
        if isinstance(source, Mapping):
            suboptions = options_from(source, value_of)
            if all(value not in ("", None) for value in suboptions.values()):
                options[option] = suboptions
        elif isinstance(source, str):
            options[option] = _value(source, value_of)
        else:
            options[option] = [item for name in source for item in _items(_value(name, value_of))]
    return options


def _value(name: str, value_of: Callable[[str], Any]) -> Any:
    variable, _dot, key = name.partition(".")
    if not key:
        return value_of(variable)
    # The plan reports a variable that is not a mapping, or that cannot be evaluated.
    with suppress(AnsibleError, KeyError, TypeError, ValueError):
        return str(as_dict(value_of(variable))[key] or "")
    return ""


def _items(value: Any) -> list[Any]:
    if isinstance(value, str):
        return as_list(value)
    return list(value) if isinstance(value, (list, tuple, Mapping)) else [value]
