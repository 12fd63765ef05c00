# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace {$setting: EXPRESSION} and {$cluster: EXPRESSION} in an add-on's data. Results are never expanded again."""

from __future__ import annotations

import copy
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..errors import InputError
from . import expressions

SETTING, CLUSTER = "$setting", "$cluster"
FACTS = ("nodes", "schedulable", "dns_domain", "ipv6", "kube_version", "system_namespaces", "addons")
# A plain name is looked up directly, so it needs no jmespath.
NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*", re.ASCII)
MARKER = re.compile(r"\$(?:setting|cluster)", re.IGNORECASE)
# In these JMESPath nodes, only the first operand reads the document. The others read its result.
CHAINS = ("subexpression", "index_expression", "projection", "value_projection", "filter_projection", "pipe")


def _names(node: Mapping[str, Any]) -> Iterator[str]:
    if node["type"] == "field":
        yield node["value"]
    elif node["type"] not in ("expref", "slice"):
        for child in node["children"][: 1 if node["type"] in CHAINS else None]:
            yield from _names(child)


def names_in(text: str) -> list[str]:
    """The names that a valid expression reads."""
    if NAME.fullmatch(text):
        return [text]
    import jmespath  # noqa: PLC0415 - optional, and validating the expression has found it

    # A bare null is a name in JMESPath, but it evaluates to what its author means.
    return [name for name in _names(jmespath.compile(text).parsed) if name != "null"]


def check_expression(text: Any, known: Collection[str], where: str) -> str:
    """Refuse an invalid expression, and one that reads an unknown name, which would silently evaluate to null."""
    if not (isinstance(text, str) and NAME.fullmatch(text)):
        try:
            expressions.expression(text)
        except ValueError as exc:
            found = text if isinstance(text, str) else ""
            raise InputError("An expression is invalid", where=where, found=found, next_step=f"Use {exc}") from None
    unknown = sorted(set(names_in(text)) - set(known))
    if unknown:
        step = f"Use {', '.join(known)}" if known else "Declare it under settings"
        step += ". Literals are written like 'text', `true` and `3`"
        found = f"{', '.join(unknown)} in {text}"
        raise InputError("An expression reads an unknown name", where=where, found=found, next_step=step)
    return str(text)


def _marker(value: Any, where: str) -> str:
    keys = [key for key in value if MARKER.match(key)] if isinstance(value, Mapping) else []
    if keys and (len(value) > 1 or keys[0] not in (SETTING, CLUSTER)):
        step = f"Write it as {{{SETTING}: EXPRESSION}} or {{{CLUSTER}: EXPRESSION}}, with no other key"
        raise InputError("A substitution is malformed", where=where, found=keys[0], next_step=step)
    return str(keys[0]) if keys else ""


def check_markers(value: Any, settings: Collection[str], where: str) -> int:
    """Validate every substitution in the data. Returns their number."""
    if marker := _marker(value, where):
        check_expression(value[marker], settings if marker == SETTING else FACTS, where)
        return 1
    entries = value.values() if isinstance(value, Mapping) else value if isinstance(value, (list, tuple)) else ()
    return sum(check_markers(entry, settings, where) for entry in entries)


def _search(text: str, document: Mapping[str, Any]) -> Any:
    return copy.deepcopy(document[text] if NAME.fullmatch(text) else expressions.search(text, document))


@dataclass(frozen=True)
class Scope:
    """The values that the expressions of one add-on can read."""

    settings: Mapping[str, Any] = field(repr=False)
    cluster: Mapping[str, Any]

    def holds(self, when: str) -> bool:
        return not when or expressions.is_true(_search(when, self.settings))

    def fill(self, value: Any) -> Any:
        """Copy data that has passed check_markers. A null result drops its key or list entry; a literal null stays."""
        if marker := _marker(value, ""):
            return _search(value[marker], self.settings if marker == SETTING else self.cluster)
        if isinstance(value, Mapping):
            filled = {key: self.fill(entry) for key, entry in value.items()}
            return {key: entry for key, entry in filled.items() if entry is not None or value[key] is None}
        if isinstance(value, (list, tuple)):
            return [new for old, new in zip(value, map(self.fill, value)) if new is not None or old is None]
        return value

    def select(self, entries: Iterable[Mapping[str, Any]]) -> list[Any]:
        """Fill in the entries whose optional `when` holds. A substitution may yield a list of entries."""
        kept = []
        for entry in entries:
            if self.holds(entry.get("when") or ""):
                kept.append({key: value for key, value in entry.items() if key != "when"})
        selected = []
        for filled in self.fill(kept):
            selected += filled if isinstance(filled, list) else [filled]
        return selected
