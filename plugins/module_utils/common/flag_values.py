# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the inventory's command-line flags in the forms that the components parse. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ..errors import InputError

NAME = re.compile(r"[a-z][a-z0-9_-]*", re.ASCII)
CONTROL_CHARACTER = re.compile(r"[\x00-\x1f]")
# These flags do not split their value at commas. They are repeated instead.
REPEATED = ("oidc-required-claim", "service-account-issuer", "service-account-key-file", "tls-sni-cert-key")


class SettingError(InputError):
    """A control plane variable is invalid. `where` is its name."""


def invalid(variable: str, found: str, next_step: str) -> SettingError:
    return SettingError("Invalid control plane setting", where=variable, found=found, next_step=next_step)


def _check_name(variable: str, name: Any) -> None:
    text = str(name)
    if text.startswith("-"):
        bare = text.lstrip("-").partition("=")[0][:60]
        raise invalid(variable, f"the flag --{bare} has leading dashes", f"Write it as {bare}: VALUE")
    if not isinstance(name, str) or not NAME.fullmatch(text):
        raise invalid(
            variable,
            f"{text.partition('=')[0][:60]!r} is not a flag name",
            "Write each flag as name: value. With -e or in an INI inventory, use JSON if a value contains a comma: "
            '{"feature-gates": "A=true,B=true"}',
        )


def _scalar(variable: str, name: str, value: Any) -> str:
    """Errors do not quote the value, which may be secret."""
    if value is None:
        raise invalid(variable, f"the flag {name} has no value", 'Set it to true, false or a value. "" is an empty one')
    if not isinstance(value, (str, int, float)):
        raise invalid(variable, f"the flag {name} has a nested value or a date", "Write its value as quoted text")
    if CONTROL_CHARACTER.search(str(value)):
        raise invalid(variable, f"the flag {name} contains a line break or a tab", "Write it on one line, or use >-")
    return str(value).lower() if isinstance(value, bool) else str(value)


def _values(variable: str, name: str, value: Any) -> list[str]:
    """One value for each occurrence of the flag."""
    if isinstance(value, Mapping):
        parts = [f"{_scalar(variable, name, key)}={_scalar(variable, name, entry)}" for key, entry in value.items()]
    elif isinstance(value, (list, tuple)):
        parts = [_scalar(variable, name, entry) for entry in value]
    else:
        return [_scalar(variable, name, value)]
    if not parts:
        raise invalid(variable, f"the flag {name} has no entries", 'Remove it, or write "" for an empty value')
    if name in REPEATED:
        return parts
    if any("," in part for part in parts):
        raise invalid(variable, f"an entry of the flag {name} contains a comma", "Write each entry separately")
    return [",".join(parts)]


def render_flags(variable: str, flags: Mapping[Any, Any]) -> list[dict[str, str]]:
    """kubeadm's name/value list, sorted so that the output is deterministic. Raises SettingError.

    A list becomes a,b and a mapping a=1,b=2.
    """
    for name in flags:
        _check_name(variable, name)
    return [{"name": name, "value": text} for name in sorted(flags) for text in _values(variable, name, flags[name])]


def by_name(pairs: list[tuple[str, str]]) -> dict[str, str]:
    """Flags for comparison. The last occurrence wins, but all values of a repeatable flag count."""
    flags: dict[str, str] = {}
    for name, value in pairs:
        flags[name] = f"{flags[name]} {value}" if name in REPEATED and name in flags else value
    return flags
