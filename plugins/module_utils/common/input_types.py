# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse values as users write them: in INI inventories and after `-e`, where all are strings, or as for kubectl."""

from __future__ import annotations

import ast
import json
import re
from collections.abc import Iterable, Mapping
from typing import Any

EFFECTS = ("NoSchedule", "PreferNoSchedule", "NoExecute")
TAINT = re.compile(r"(?P<key>[^=:]+)(?:=(?P<value>[^:]*))?:(?P<effect>\w+)")


def _literal(text: str) -> Any:
    """Parse a JSON or Python literal. Returns None if the text is neither."""
    for read in (json.loads, ast.literal_eval):
        try:
            return read(text)
        except (ValueError, SyntaxError, TypeError, MemoryError, RecursionError):
            continue
    return None


def _parts(text: str) -> list[str]:
    return [part.strip() for part in text.split(",") if part.strip()]


def as_list(value: Any) -> list[Any]:
    """Accept a list, a comma-separated string, or a string such as "[a, b]". An empty value gives an empty list."""
    if value is None or isinstance(value, (list, tuple)):
        return list(value or [])
    if isinstance(value, Mapping):
        raise TypeError("a mapping instead of a list")
    text = str(value).strip()
    if text.startswith("[") and text.endswith("]"):
        found = _literal(text)
        return found if isinstance(found, list) else _parts(text[1:-1])
    return _parts(text)


def as_names(value: Any) -> list[str]:
    """Like `as_list`, for an option that lists names: each name once, in order, and none of them empty.

    The result may be empty even though the value is not, as for "," or "[]". That never means "all".
    """
    entries = as_list(value)
    if isinstance(value, str) and not all(isinstance(entry, str) for entry in entries):
        # A name such as 1.10 must not be read as a number.
        entries = _parts(value.strip()[1:-1].replace('"', "").replace("'", ""))
    return list(dict.fromkeys(name for entry in entries if (name := str(entry).strip())))


def as_dict(value: Any) -> dict[Any, Any]:
    """Accept a mapping, a list such as ["a=b"], or a string such as '{"a": "b"}' or "a=b,c=d", which may be empty."""
    if value is None or isinstance(value, Mapping):
        return dict(value or {})
    if isinstance(value, (list, tuple)) and all(isinstance(entry, str) for entry in value):
        return _pairs(value)
    text = str(value).strip() if isinstance(value, str) else "-"
    found = _literal(text) if text.startswith("{") else None
    return found if isinstance(found, dict) else _pairs(as_list(text))


def _pairs(entries: Iterable[Any]) -> dict[str, str]:
    pairs = [str(entry).partition("=") for entry in entries]
    if not all(name.strip() and equals for name, equals, _value in pairs):
        raise ValueError('neither a mapping nor a string like {"name": "value"}')
    return {name.strip(): entry.strip() for name, _equals, entry in pairs}


def as_bool(value: Any) -> bool:
    """Accept a boolean, or a string as produced by `-e name=true`."""
    if not isinstance(value, (str, int)) or str(value).lower() not in BOOLEANS:
        raise ValueError("neither true nor false")
    return BOOLEANS[str(value).lower()]


def as_version(value: Any) -> Any:
    """Drop the v that kubectl prints. Any other value is left to its validation."""
    return value[1:] if isinstance(value, str) and re.match(r"v\d", value) else value


def as_choice(value: Any, choices: Iterable[Any]) -> Any:
    """The choice that differs from the value only in case, hyphens and underscores, or else the value."""

    def letters(text: Any) -> str:
        return re.sub(r"[-_]", "", str(text)).lower()

    matching = (choice for choice in choices if isinstance(choice, str) and letters(choice) == letters(value))
    return next(matching, value) if isinstance(value, str) else value


def _taint(entry: Any) -> Any:
    parts = TAINT.fullmatch(entry.strip()) if isinstance(entry, str) else None
    taint = {name: text for name, text in parts.groupdict().items() if text} if parts else entry
    if isinstance(taint, Mapping) and "effect" in taint:
        return {**taint, "effect": as_choice(taint["effect"], EFFECTS)}
    return taint


def as_taints(value: Any) -> list[Any]:
    """Accept mappings, and kubectl's key=value:Effect and key:Effect. Any other entry is left to its validation."""
    return [_taint(entry) for entry in ([value] if isinstance(value, Mapping) else as_list(value))]


# The spellings on which Ansible's `bool` filter and its argument validation agree.
BOOLEANS = dict.fromkeys(("true", "yes", "on", "1"), True) | dict.fromkeys(("false", "no", "off", "0"), False)
