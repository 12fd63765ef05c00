# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse lists and mappings from INI inventories and `-e`, where every value is a string."""

from __future__ import annotations

import ast
import json
from collections.abc import Mapping
from typing import Any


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
    """Accept a mapping, or a string such as '{"a": "b"}' or "a=b,c=d". An empty value gives an empty mapping."""
    if value is None or isinstance(value, Mapping):
        return dict(value or {})
    text = str(value).strip() if isinstance(value, str) else "-"
    found = _literal(text) if text.startswith("{") else None
    if isinstance(found, dict):
        return found
    pairs = [part.partition("=") for part in _parts(text)]
    if not all(name.strip() and equals for name, equals, _value in pairs):
        raise ValueError('neither a mapping nor a string like {"name": "value"}')
    return {name.strip(): entry.strip() for name, _equals, entry in pairs}
