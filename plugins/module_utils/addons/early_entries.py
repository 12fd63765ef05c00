# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists of names in an add-on file that are needed before the cluster is known, but may depend on settings. Pure."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from ..common import validators as read
from ..errors import InputError
from .entries import Entries, Parsed, check_entries, resolve
from .settings import Setting, resolve_settings
from .substitution import Scope, check_markers, names_in


def named_entry(name: read.Reader) -> read.Reader:
    """A reader for one entry. A plain name is short for {name: NAME}."""

    def read_entry(value: Any) -> dict[str, Any]:
        entry = dict(value) if isinstance(value, Mapping) else {"name": value}
        return {**entry, "name": name(entry.get("name"))}

    return read_entry


def _deciding(raw: Entries, declared: Mapping[str, Setting]) -> dict[str, Setting]:
    return {name: declared[name] for entry in raw if "when" in entry for name in names_in(entry["when"])}


def check_early(
    raw: Entries, parse: Callable[[Any, str], object], declared: Mapping[str, Setting], where: str, noun: str
) -> None:
    """Validate the entries, and refuse a `when` that depends on the cluster. noun: what an entry is."""
    check_entries(raw, parse, declared, where)
    for name, setting in _deciding(raw, declared).items():
        if check_markers(setting.default, (), where):
            raise InputError(
                f"A {noun} cannot depend on $cluster",
                where=where,
                found=f"the default of {name} uses it",
                next_step=f"Give {name} a fixed default",
            )


def resolve_early(
    raw: Entries,
    parse: Callable[[Any, str], Parsed],
    declared: Mapping[str, Setting],
    given: Mapping[str, Any],
    addon: str,
) -> tuple[Parsed, ...]:
    """The entries that apply. Only the settings that select them are validated."""
    deciding = _deciding(raw, declared)
    values = resolve_settings(deciding, (), {name: given.get(name) for name in deciding}, {}, addon)
    return resolve(raw, parse, Scope(values, {}), addon)
