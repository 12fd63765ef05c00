# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The paths, selectors and patches that FakeApi understands."""

from __future__ import annotations

import copy
import re
from collections.abc import Mapping
from typing import Any

Object = dict[str, Any]
COLLECTION = re.compile(r"(/api/[^/]+|/apis/[^/]+/[^/]+)(?:/namespaces/([^/]+))?/([^/]+)")
TERM = re.compile(r"([\w./-]+)(?:(!?=)([\w./:-]*))?")


def is_collection(path: str) -> bool:
    return bool(COLLECTION.fullmatch(path))


def namespace_of(object_path: str) -> str:
    match = COLLECTION.fullmatch(object_path.rpartition("/")[0])
    return (match[2] or "") if match else ""


def is_listed(object_path: str, collection: str) -> bool:
    """A collection without a namespace lists the objects of all namespaces."""
    parent = object_path.rpartition("/")[0]
    match = COLLECTION.fullmatch(parent)
    return match is not None and collection in (parent, f"{match[1]}/{match[3]}")


def is_selected(obj: Object, query: Mapping[str, str]) -> bool:
    labels = obj.get("metadata", {}).get("labels") or {}
    label_terms, field_terms = _terms(query.get("labelSelector", "")), _terms(query.get("fieldSelector", ""))
    if not all(_holds(labels.get(key), operator, value) for key, operator, value in label_terms):
        return False
    return all(_holds(_field(obj, key), operator, value) for key, operator, value in field_terms)


def _terms(selector: str) -> list[tuple[str, ...]]:
    matches = [TERM.fullmatch(term) for term in selector.split(",") if term]
    assert all(matches), f"FakeApi does not understand the selector {selector}"
    return [match.groups("") for match in matches if match]


def _holds(actual: object, operator: str, value: str) -> bool:
    return {"": actual is not None, "=": actual == value, "!=": actual != value}[operator]


def _field(obj: Any, path: str) -> object:
    for key in path.split("."):
        obj = (obj or {}).get(key)
    return obj or ""


def merged(current: Any, patch: Any, *, by_name: bool = False) -> Any:
    """Apply a JSON merge patch to a copy. by_name: merge lists of named entries, as a strategic merge patch does."""
    if isinstance(patch, dict):
        result = copy.deepcopy(current) if isinstance(current, dict) else {}
        for key, value in patch.items():
            if value is None:
                result.pop(key, None)
            else:
                result[key] = merged(result.get(key), value, by_name=by_name)
        return result
    if by_name and _is_named_list(current) and _is_named_list(patch):
        entries = merged(_by_name(current), _by_name(patch), by_name=True)
        return list(entries.values())
    return copy.deepcopy(patch)


def _is_named_list(value: Any) -> bool:
    return isinstance(value, list) and all(isinstance(entry, dict) and "name" in entry for entry in value)


def _by_name(entries: list[Object]) -> Object:
    return {entry["name"]: entry for entry in entries}
