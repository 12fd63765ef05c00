# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and edit the command-line flags in a static pod manifest as text, so that everything else stays as it is. Pure.

A flag is a list item of the form `- --name=value`, with or without quotes. Names are given without the dashes.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence

_ANY_FLAG = re.compile(r"""^ *- ['"]?(--[^'"\n]*?)['"]? *$""", re.MULTILINE)


def _lines(names: Iterable[str]) -> re.Pattern[str]:
    """The groups are the indentation, the text up to the value, and the rest of the line."""
    choices = "|".join(map(re.escape, names))
    return re.compile(rf"""^( *)(- ['"]?--(?:{choices})=)(.*\n?)""", re.MULTILINE)


def flag(manifest: str, name: str) -> str:
    """The value of a flag, or "" if it is not set. The last occurrence wins."""
    values = re.findall(rf"^\s*- ['\"]?--{re.escape(name)}=([^'\"\n]*)['\"]?\s*$", manifest, re.MULTILINE)
    return str(values[-1]).strip() if values else ""


def written_flags(manifest: str) -> list[str]:
    """All flags, as the process receives them."""
    return _ANY_FLAG.findall(manifest)


def with_changed_values(manifest: str, names: Iterable[str], change: Callable[[str], str]) -> str:
    """Pass these flags through `change`, which gets the rest of each line after the equals sign."""
    return _lines(names).sub(lambda line: line[1] + line[2] + change(line[3]), manifest)


def with_flag(manifest: str, name: str, value: str) -> str:
    """Replace the value of a flag. A flag that is not set, or is empty, stays so."""
    current = flag(manifest, name)
    if not current:
        return manifest
    return with_changed_values(manifest, [name], lambda rest: rest.replace(current, value, 1))


def without_flags(manifest: str, names: Iterable[str]) -> str:
    return _lines(names).sub("", manifest)


def with_lines_after(manifest: str, name: str, lines: Sequence[str]) -> str:
    """Insert list items or comments after the first occurrence of a flag, with its indentation."""
    return _lines([name]).sub(lambda line: line[0] + "".join(f"{line[1]}{new}\n" for new in lines), manifest, count=1)
