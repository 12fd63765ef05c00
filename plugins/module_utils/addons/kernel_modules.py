# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kernel modules that an add-on needs on every node, which may depend on its settings. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ..common import validators as read
from ..errors import InputError
from . import fields
from .entries import Entries, check_entries, resolve
from .settings import Setting, resolve_settings
from .substitution import Scope, check_markers, names_in

NAME = read.text(re.compile(r"[a-z0-9][a-z0-9_-]{0,63}", re.ASCII), "a list of kernel module names")


def module_entry(value: Any) -> dict[str, Any]:
    """A plain name is short for {name: NAME}."""
    entry = dict(value) if isinstance(value, Mapping) else {"name": value}
    return {**entry, "name": NAME(entry.get("name"))}


def _parse(raw: Any, where: str) -> str:
    return str(fields.read_fields(raw, {"name": NAME}, ("name",), where, "kernel module")["name"])


def _deciding(modules: Entries, declared: Mapping[str, Setting]) -> dict[str, Setting]:
    return {name: declared[name] for module in modules if "when" in module for name in names_in(module["when"])}


def check_modules(modules: Entries, declared: Mapping[str, Setting], where: str) -> None:
    """Hosts are inspected before the cluster is known, so their modules cannot depend on it."""
    check_entries(modules, _parse, declared, where)
    for name, setting in _deciding(modules, declared).items():
        if check_markers(setting.default, (), where):
            raise InputError(
                "A kernel module cannot depend on $cluster",
                where=where,
                found=f"the default of {name} uses it",
                next_step=f"Give {name} a fixed default",
            )


def needed_modules(
    modules: Entries, declared: Mapping[str, Setting], given: Mapping[str, Any], addon: str
) -> tuple[str, ...]:
    """The modules that apply. Only the settings that select them are validated."""
    deciding = _deciding(modules, declared)
    values = resolve_settings(deciding, (), {name: given.get(name) for name in deciding}, {}, addon)
    return resolve(modules, _parse, Scope(values, {}), addon)
