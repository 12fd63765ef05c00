# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The typed settings that an add-on declares, and the values that the user gives them. Pure."""

from __future__ import annotations

import difflib
import ipaddress
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..common import validators as read
from ..common.input_types import as_list
from ..common.next_steps import SetVariable
from ..errors import InputError
from . import fields
from .address_ranges import address_range
from .substitution import NAME, Scope, check_expression, check_markers

LARGEST = 2**53
QUANTITY = re.compile(r"\d{1,19}(?:\.\d{1,9})?(?:[KMGTPE]i|[mkMGTPE])?", re.ASCII)
DURATION = re.compile(r"(?:\d{1,9}(?:\.\d{1,9})?(?:ms|[hms])){1,4}", re.ASCII)
CRON_NAMES = ("@yearly", "@annually", "@monthly", "@weekly", "@daily", "@midnight", "@hourly")
# The lowest and highest number in each field of a schedule, and the names that stand for numbers.
CRON_FIELDS = (
    (0, 59, ""),
    (0, 23, ""),
    (1, 31, ""),
    (1, 12, "jan feb mar apr may jun jul aug sep oct nov dec"),
    (0, 6, "sun mon tue wed thu fri sat"),
)
CRON_PART = re.compile(r"(?:[*?]|(\w{1,3})(?:-(\w{1,3}))?)(?:/[1-9]\d?)?", re.ASCII)


def _address(value: Any) -> str:
    try:
        return str(ipaddress.ip_address(value.strip() if isinstance(value, str) else ""))
    except ValueError:
        raise read.NotAllowedError("an IP address like 192.0.2.10") from None


def _is_cron_part(text: str, low: int, high: int, names: str) -> bool:
    part = CRON_PART.fullmatch(text.lower())
    ends = filter(None, part.groups()) if part else ()
    return bool(part) and all(low <= int(end) <= high if end.isdigit() else end in names.split() for end in ends)


def _cron(value: Any) -> str:
    words = value.split() if isinstance(value, str) else []
    rest = words[1:] if words and words[0].startswith(("CRON_TZ=", "TZ=")) else words
    named = " ".join(rest) in CRON_NAMES or (len(rest) == 2 and rest[0] == "@every" and DURATION.fullmatch(rest[1]))
    parts = [(part, *limits) for word, limits in zip(rest, CRON_FIELDS) for part in word.split(",")]
    if not named and not (len(rest) == len(CRON_FIELDS) and all(_is_cron_part(*part) for part in parts)):
        raise read.NotAllowedError('a cron schedule with five fields, like "0 3 * * *"')
    return " ".join(words)


def _path(value: Any) -> str:
    try:
        return read.host_path(value)
    except ValueError:
        raise read.NotAllowedError("an absolute path without .. or spaces, like /opt/data") from None


def _quantity(value: Any) -> Any:
    text = str(value) if isinstance(value, (int, float)) else value
    return read.text(QUANTITY, "a quantity like 500m or 4Gi")(text)


FORMATS: dict[str, read.Reader] = {
    "address": _address,
    "address_range": address_range,
    "url": read.url,
    "name": read.text(read.DNS, "a name of lower-case letters, digits, - and ."),
    "path": _path,
    "quantity": _quantity,
    "duration": read.text(DURATION, "a duration like 90s, 15m or 720h"),
    "cron": _cron,
}


@dataclass(frozen=True)
class Setting:
    """format, pattern and choices apply to a string, or to each entry of a list."""

    type: str = "string"
    description: str = ""
    required: bool = False
    default: Any = field(default=None, repr=False)
    secret: bool = False
    format: str = ""
    pattern: str = ""
    choices: tuple[Any, ...] = ()
    min_items: int = 0
    minimum: int = -LARGEST
    maximum: int = LARGEST

    def parse(self, value: Any) -> Any:
        """Raises NotAllowedError. An empty string turns an optional setting off, so it needs no format."""
        if self.type == "boolean":
            return read.truth(value)
        if self.type == "mapping":
            return fields.mapping(value)
        if self.type == "list":
            return self._list(value)
        if self.type == "integer":
            return self._entry(self._integer(value))
        if not isinstance(value, str) and not self.format:
            raise read.NotAllowedError("a string in quotes")
        return value if value == "" and not self.choices else self._entry(value)

    def _integer(self, value: Any) -> Any:
        try:
            return read.whole(self.minimum, self.maximum)(value)
        except ValueError:
            limits = ((self.minimum, "at least"), (self.maximum, "at most"))
            texts = [f", {words} {limit}" for limit, words in limits if abs(limit) != LARGEST]
            raise read.NotAllowedError(f"an integer{''.join(texts)}") from None

    def _list(self, value: Any) -> list[Any]:
        if not isinstance(value, (list, str)):
            raise read.NotAllowedError("a list")
        found = as_list(value)
        if len(found) < self.min_items:
            raise read.NotAllowedError(f"a list with at least {self.min_items} entries")
        try:
            return [self._entry(entry) for entry in found]
        except ValueError as exc:
            raise read.NotAllowedError(f"a list in which each entry is {exc}") from None

    def _entry(self, value: Any) -> Any:
        found = FORMATS[self.format](value) if self.format else value
        if self.pattern and not (isinstance(found, str) and re.fullmatch(self.pattern, found)):
            raise read.NotAllowedError(f"a string that matches {self.pattern}")
        if self.choices and found not in self.choices:
            raise read.NotAllowedError(f"one of {', '.join(map(str, self.choices))}")
        return found


@dataclass(frozen=True)
class SettingsCheck:
    """A rule across several settings."""

    expect: str
    message: str


def _pattern(value: Any) -> str:
    try:
        return str(re.compile(value).pattern)
    except (TypeError, re.error):
        raise read.NotAllowedError("a regular expression") from None


FIELDS: dict[str, read.Reader] = {
    "type": read.choice("string", "integer", "boolean", "list", "mapping"),
    "description": fields.sentence,
    "required": read.truth,
    "default": fields.data,
    "secret": read.truth,
    "format": read.choice(*FORMATS),
    "pattern": _pattern,
    "choices": fields.each(fields.data),
    "min_items": read.whole(0, 1000),
    "minimum": read.whole(-LARGEST, LARGEST),
    "maximum": read.whole(-LARGEST, LARGEST),
}
# The fields that only some types have.
TYPES_OF = {
    "format": ("string", "list"),
    "pattern": ("string", "list"),
    "choices": ("string", "list", "integer"),
    "min_items": ("list",),
    "minimum": ("integer",),
    "maximum": ("integer",),
}


def parse_setting(name: str, raw: Any, where: str) -> Setting:
    at = f"{where}, setting {fields.shown_key(name)}"
    if not NAME.fullmatch(name):
        raise InputError("The setting has an invalid name", where=at, next_step="Use letters, digits and _")
    given = fields.read_fields(raw, FIELDS, (), at, "declaration of a setting")
    setting = Setting(**given)
    misplaced = [key for key, types in TYPES_OF.items() if key in given and setting.type not in types]
    if misplaced:
        what = f"A setting of type {setting.type} cannot have {', '.join(misplaced)}"
        raise InputError(what, where=at, next_step="Remove the field, or correct the type")
    # A default may depend on the cluster, but not on other settings.
    if setting.default is not None and not check_markers(setting.default, (), at):
        try:
            setting.parse(setting.default)
        except ValueError as exc:
            raise InputError(
                "The setting has an invalid default", where=at, next_step=f"Set default to {exc}"
            ) from None
    return setting


def parse_check(raw: Any, settings: Mapping[str, Setting], where: str) -> SettingsCheck:
    readers: dict[str, read.Reader] = {
        "expect": lambda text: check_expression(text, settings, where),
        "message": fields.sentence,
    }
    return SettingsCheck(**fields.read_fields(raw, readers, tuple(readers), where, "check"))


def _unknown(name: str, declared: Mapping[str, Setting]) -> tuple[str, str]:
    similar = difflib.get_close_matches(name, list(declared), 1)
    step = f"Its settings are {', '.join(declared)}" if declared else "Remove settings, because this add-on has none"
    return f"{fields.shown_key(name)} is unknown", f"Rename it to {similar[0]}" if similar else step


def _value(name: str, setting: Setting, given: Any, problems: list[tuple[str, str]]) -> Any:
    if setting.required and given in (None, "", [], {}):
        problems.append((f"{name} is not set", f"Set {name}" + f": {setting.description}" * bool(setting.description)))
        return None
    try:
        return None if given is None else setting.parse(given)
    except ValueError as exc:
        found = f"{fields.type_of(given)} (secret, not shown)" if setting.secret else fields.shown(given)
        problems.append((f"{name} is {found}", f"Set {name} to {exc}"))
        return None


def resolve_settings(
    declared: Mapping[str, Setting],
    checks: Sequence[SettingsCheck],
    given: Mapping[str, Any],
    cluster: Mapping[str, Any],
    addon: str,
) -> dict[str, Any]:
    """The value of every declared setting, None if it is not set. One error lists all problems."""
    problems = [_unknown(name, declared) for name in given if name not in declared]
    values = {}
    for name, setting in declared.items():
        value = Scope({}, cluster).fill(setting.default) if given.get(name) is None else given[name]
        values[name] = _value(name, setting, value, problems)
    if not problems:
        # Later checks may rely on earlier ones, so only the first failure is reported.
        failed = next((check for check in checks if not Scope(values, {}).holds(check.expect)), None)
        problems = [("", failed.message)] if failed else []
    if problems:
        advice = ". ".join(dict.fromkeys(step.rstrip(".") for _found, step in problems))
        raise InputError(
            f"The settings of {addon} are invalid",
            where="kube_addons",
            found="; ".join(found for found, _step in problems),
            next_step=SetVariable("kube_addons").saying(advice),
        )
    return values
