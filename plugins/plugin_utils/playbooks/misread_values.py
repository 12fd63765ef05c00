# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuse unquoted values that lost their meaning when Ansible parsed them, such as a password 0123 or a tag 1.30.

A conversion is harmless if the variable wants the result: `yes` for a boolean, or 1_000 for a number.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from enum import Enum
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.converted_scalars import ConvertedScalar, KeyPath
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import role_arguments
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.cluster_wide import APPLY_NO_SETTINGS, CONVERTERS

Option = Mapping[str, Any]
OCTAL = re.compile(r"[-+]?0[0-7_]+")
SEXAGESIMAL = re.compile(r"[-+]?[\d_]+(?::\d\d?)+(?:\.[\d_]*)?")
REFERENCE = re.compile(r"\{\{\s*([\w.]+)\s*\}\}")
# Flags, Helm values and other free-form settings declare no types, so the key says what a value is.
TEXT_MAPPING = re.compile(r"(?:labels|annotations|node_?selector|required-claim|kube_source_logins)$", re.IGNORECASE)
TEXT_KEY = re.compile(r"(?:version|tag|password|secret|token|key|user|name|bucket|id)$", re.IGNORECASE)
MODE_KEY = re.compile(r"(?:mode|umask)$", re.IGNORECASE)
# Values under other keys of a free-form setting may be secret, so messages leave them out.
PUBLIC_KEY = re.compile(r"(?:version|tag)$", re.IGNORECASE)
# These have the type str, but hold a number.
NUMERIC = ("etcd_compaction_retention", "restore_min_revision")
# Preflight refuses every number as their mode, however it is written.
FILE_LISTS = ("kube_host_files", "kube_control_plane_host_files")
PROBLEMS_SHOWN = 10


class Meaning(Enum):
    """The type that a variable expects at one place in its value."""

    TEXT = "text"
    # Text, but a boolean is either valid or refused by another check.
    TEXT_OR_BOOLEAN = "text or boolean"
    NUMBER = "number"
    OCTAL_NUMBER = "octal number"
    # A free-form setting, which is passed on with the type that it has.
    ANY = "any"
    UNCHECKED = "unchecked"


def _free_form_meaning(path: KeyPath) -> Meaning:
    if any(TEXT_MAPPING.search(key) for key in path[:-1]):
        return Meaning.TEXT
    # The kernel also reads a leading zero as octal.
    if MODE_KEY.search(path[-1]) or path[0] == "kube_host_sysctls":
        return Meaning.OCTAL_NUMBER
    return Meaning.TEXT_OR_BOOLEAN if TEXT_KEY.search(path[-1]) else Meaning.ANY


def meaning_at(option: Option, path: KeyPath) -> Meaning:
    """option: the specification of the variable path[0]."""
    is_nested = len(path) > 1 and path[-1] in option.get("options", {})
    if path[0] in FILE_LISTS and path[-1] == "mode":
        return Meaning.UNCHECKED
    declared = option["options"][path[-1]] if is_nested else option
    kind = declared.get("elements", declared.get("type"))
    if kind in ("int", "float") or path[0] in NUMERIC:
        return Meaning.NUMBER
    if kind in ("str", "path"):
        return Meaning.TEXT if is_nested and "choices" not in declared else Meaning.TEXT_OR_BOOLEAN
    return Meaning.UNCHECKED if kind == "bool" else _free_form_meaning(path)


def is_misread(scalar: ConvertedScalar, meaning: Meaning) -> bool:
    if meaning is Meaning.UNCHECKED:
        return False
    if isinstance(scalar.value, bool):
        return meaning is Meaning.TEXT
    if meaning in (Meaning.TEXT, Meaning.TEXT_OR_BOOLEAN) or SEXAGESIMAL.fullmatch(scalar.text):
        return True
    is_octal = bool(OCTAL.fullmatch(scalar.text)) and int(scalar.text.replace("_", "")) != scalar.value
    return is_octal and meaning is not Meaning.OCTAL_NUMBER


@dataclass(frozen=True)
class MisreadValue:
    path: KeyPath
    scalar: ConvertedScalar
    meaning: Meaning
    # The value comes from another variable, and is part of a longer text here, such as the password in a URL.
    is_in_text: bool = False

    @property
    def _is_public(self) -> bool:
        if self.is_in_text or role_arguments.secrets(self.path[:1]):
            return self.meaning is Meaning.NUMBER
        is_flag = self.path[0].endswith("_args") and not TEXT_KEY.search(self.path[-1])
        is_declared = all(map(str.isdigit, self.path[1:])) or self.meaning in (Meaning.TEXT, Meaning.NUMBER)
        return is_declared or is_flag or bool(PUBLIC_KEY.search(self.path[-1]))

    @property
    def found(self) -> str:
        scalar = self.scalar
        kind = "a boolean" if isinstance(scalar.value, bool) else "a number" if scalar.text[4:5] != "-" else "a time"
        if not self._is_public:
            return f"{self.path[0]} has a value that is read as {kind} ({scalar.where})"
        value = str(scalar.value).lower() if isinstance(scalar.value, bool) else scalar.value
        name = f"a key of {'.'.join(self.path[:-1])}" if scalar.is_key else ".".join(self.path)
        return f"{name} is {scalar.text}, which is read as {value} ({scalar.where})"

    @property
    def correction(self) -> str:
        text = self.scalar.text
        opening, closing = ("\"'", "'\"") if self.scalar.needs_two_quotes else ('"', '"')
        if not self._is_public:
            return f"put the value at {self.scalar.where} in quotes, like {opening}VALUE{closing}"
        if self.meaning is Meaning.NUMBER:
            number = int(text.replace("_", "")) if OCTAL.fullmatch(text) else "a plain number"
            return f"write {number} instead of {text}"
        if len(self.path) == 1 and self.path[0].endswith("_version"):
            return f"write all three numbers, like {text}.0"
        return f"write {opening}{text}{closing}"


def _leaves(value: Any, path: KeyPath) -> Iterator[tuple[KeyPath, Any, bool]]:
    """Yield each key and scalar with its path, and whether it is a key."""
    if isinstance(value, Mapping):
        for key, entry in value.items():
            yield (*path, str(key)), key, True
            yield from _leaves(entry, (*path, str(key)))
    elif isinstance(value, (list, tuple)):
        for number, entry in enumerate(value):
            yield from _leaves(entry, (*path, str(number)))
    else:
        yield path, value, False


def _parsed(name: str, value: Any) -> Any:
    """Roles parse a list or a mapping in a string as a literal. Playbook options keep its entries as text."""
    option = role_arguments.all_options().get(name, {})
    if isinstance(value, str) and value.startswith(("{", "[")) and not value.startswith(("{{", "{%")):
        with suppress(KeyError, TypeError, ValueError):
            return CONVERTERS[option["type"]](value)
    return value


class MisreadValues:
    """Match the converted scalars with the values that hosts have, so that overridden and foreign ones do not count."""

    def __init__(self, scalars: Iterable[ConvertedScalar]) -> None:
        # A variable may start at any depth of a YAML inventory or a playbook.
        self._by_path: dict[KeyPath, list[ConvertedScalar]] = {}
        for scalar in scalars:
            for start in range(len(scalar.path)):
                self._by_path.setdefault(scalar.path[start:], []).append(scalar)

    def of_host(self, options: Mapping[str, Option], variables: Mapping[str, Any]) -> Iterator[MisreadValue]:
        """variables: with templates not rendered."""
        for name in (name for name in options if name in variables) if self._by_path else ():
            value = _parsed(name, variables[name])
            for path, scalar, is_in_text in self._converted(value, (name,), (name,), variables, frozenset()):
                meaning = Meaning.TEXT_OR_BOOLEAN if is_in_text else meaning_at(options[name], path)
                if scalar.is_key or is_misread(scalar, meaning):
                    yield MisreadValue(path, scalar, meaning, is_in_text)

    def _converted(
        self, value: Any, used_at: KeyPath, written_at: KeyPath, variables: Mapping[str, Any], seen: frozenset[str]
    ) -> Iterator[tuple[KeyPath, ConvertedScalar, bool]]:
        """Yield where each converted scalar is used, and whether it is part of a longer text there."""
        for path, leaf, is_key in _leaves(value, ()):
            if isinstance(leaf, str):
                yield from self._referenced(leaf, (*used_at, *path), variables, seen)
                continue
            for scalar in self._by_path.get((*written_at, *path), ()):
                if scalar.is_key == is_key and str(scalar.value) == str(leaf):
                    yield (*used_at, *path), scalar, False

    def _referenced(
        self, text: str, used_at: KeyPath, variables: Mapping[str, Any], seen: frozenset[str]
    ) -> Iterator[tuple[KeyPath, ConvertedScalar, bool]]:
        """Follow references such as {{ vault_password }}. An expression may convert its value on purpose."""
        for name in set(REFERENCE.findall(text)) - seen:
            value: Any = variables
            for key in name.split("."):
                value = value.get(key) if isinstance(value, Mapping) else None
            found = self._converted(value, used_at, tuple(name.split(".")), variables, seen | {name})
            # A list or a mapping inside a text is JSON or YAML, which keeps its types.
            is_in_text = not REFERENCE.fullmatch(text.strip()) and not isinstance(value, (Mapping, list))
            yield from ((path, scalar, is_in_text or was_in_text) for path, scalar, was_in_text in found)


def check_misread_values(playbook: str, scalars: Iterable[ConvertedScalar], variables: Mapping[str, Any]) -> list[str]:
    """Raise InputError for the values that this playbook could apply, and return warnings for the others."""
    own = specs.by_spelling(specs.accepted_options(playbook))
    options, values = {**own, **role_arguments.all_options()}, MisreadValues(scalars)
    hosts = (untemplated(variables["hostvars"], host) for host in variables["ansible_play_hosts_all"])
    # Unlike hostvars, the task's variables include the `vars` of an import_playbook.
    found = {value.found: value for scope in (variables, *hosts) for value in values.of_host(options, scope)}
    refused = [value for value in found.values() if playbook not in APPLY_NO_SETTINGS or value.path[0] in own]
    if refused:
        shown, hidden = refused[:PROBLEMS_SHOWN], len(refused) - PROBLEMS_SHOWN
        raise InputError(
            "Ansible has changed a value that is not in quotes. Nothing was changed on the hosts",
            where=f"playbook quorum.kubeadm.{playbook}",
            found="; ".join(value.found for value in shown) + (f"; {hidden} more" if hidden > 0 else ""),
            next_step=f"Correct the spelling: {'; '.join(dict.fromkeys(value.correction for value in shown))}",
        )
    return [f"{value.found}, so site will refuse it. Next: {value.correction}" for value in found.values()]
