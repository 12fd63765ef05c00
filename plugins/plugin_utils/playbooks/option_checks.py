# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the values of playbook options. Values given as `-e name=value` are always strings."""

from __future__ import annotations

import math
import os
import re
from collections.abc import Callable, Mapping
from typing import Any

from ansible.module_utils.common.validation import check_type_bool, check_type_float, check_type_int

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.validators import DNS
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import COMPONENTS


def _converts(convert: Callable[[Any], object], value: object) -> bool:
    try:
        convert(value)
    except (TypeError, ValueError, OverflowError):
        return False
    return True


def _is_scalar(value: object) -> bool:
    return not isinstance(value, (list, Mapping))


def _is_bool(value: object) -> bool:
    return _is_scalar(value) and _converts(check_type_bool, value)


def _is_number(value: Any) -> bool:
    return not isinstance(value, bool) and _converts(check_type_float, value) and math.isfinite(float(value))


def _is_batch(value: object) -> bool:
    """Accept what the play keyword `serial` accepts, which includes a list."""
    sizes = value if isinstance(value, list) else [value]
    return all(re.fullmatch(r"\d+%?", str(size).strip(), re.ASCII) for size in sizes)


def _is_batch_by_pool(value: object) -> bool:
    """Unlike `serial`, this rejects 0, which would take a whole pool out of service."""
    if not isinstance(value, Mapping):
        return False
    sizes = [size for entry in value.values() for size in ((entry or [""]) if isinstance(entry, list) else [entry])]
    return all(re.fullmatch(r"[1-9]\d*|([1-9]\d?|100)%", str(size).strip(), re.ASCII) for size in sizes)


def _is_writable(value: object, *, is_directory: bool) -> bool:
    """A missing output directory is created later, but a missing parent of an output file is not."""
    if not value:
        return True
    path = os.path.abspath(os.path.expanduser(str(value)))
    directory = path if is_directory else os.path.dirname(path)
    while is_directory and not os.path.lexists(directory):
        directory = os.path.dirname(directory)
    return os.path.isdir(directory) and os.access(directory, os.W_OK) and (is_directory or not os.path.isdir(path))


# Each check has a predicate and a phrase that completes "Set it to ...".
Check = tuple[Callable[[Any], bool], str]
TYPES: dict[str, Check] = {
    "bool": (_is_bool, "true or false"),
    "float": (_is_number, "a number without a unit"),
    "int": (lambda value: _is_number(value) and _converts(check_type_int, value), "a whole number without a unit"),
    "list": (lambda value: not isinstance(value, Mapping), "a list, or values separated by commas"),
    "path": (_is_scalar, "a path"),
    "raw": (lambda _value: True, "any value"),
    "str": (_is_scalar, "a string, not a list or a mapping"),
}
FORMATS: dict[str, Check] = {
    "batch": (_is_batch, "a number of nodes or a percentage"),
    "batch_by_pool": (_is_batch_by_pool, "a mapping of groups to batch sizes, such as {ingress: 1, general: 25%}"),
    "dns_name": (lambda value: bool(DNS.fullmatch(str(value).removesuffix("."))), "a DNS name"),
    "output_directory": (lambda value: _is_writable(value, is_directory=True), "a writable directory"),
    "output_file": (lambda value: _is_writable(value, is_directory=False), "a file in an existing, writable directory"),
    "static_pods": (
        lambda value: set(as_names(str(value))) <= set(COMPONENTS),
        f"any of {', '.join(COMPONENTS)}, separated by commas",
    ),
}


def expected(option: Mapping[str, Any], value: object) -> str:
    """Describe a valid value for the option, or return "" if this value is valid."""
    checks = [TYPES[option["type"]]]
    if "format" in option:
        checks.append(FORMATS[option["format"]])
    if "choices" in option:
        *others, last = option["choices"]
        checks.insert(0, (option["choices"].__contains__, f"{', '.join(others)} or {last}"))
    if "minimum" in option:
        checks.append((lambda number: float(number) >= option["minimum"], f"{option['minimum']} or more"))
    return next((phrase for accepts, phrase in checks if not accepts(value)), "")
