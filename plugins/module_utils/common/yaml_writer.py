# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write YAML in kubeadm's layout, on hosts without PyYAML. Pure."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from typing import Any

# Plain scalars. _PLAIN: words, paths, URLs, base64, flags. _NUMERIC: addresses, networks, durations, sizes, versions.
_INNER = r"""A-Za-z0-9/_.@+=,*%()<>'"$;~!&|?\[\]{}\\^-"""
_REST = rf"(?:[{_INNER}]|[: ](?=[:{_INNER}]))*"
_PLAIN = re.compile(rf"(?:-{{0,2}}[A-Za-z]|[/_]){_REST}")
_NUMERIC = re.compile(
    rf"[0-9]{{1,3}}(?:\.[0-9]{{1,3}}){{3}}(?::[0-9]{{1,5}}|[/,]{_REST})?"
    rf"|(?:[0-9][0-9a-fA-F:]*)?::[0-9a-fA-F:]*(?:(?<!:)|/[0-9]{{1,3}}(?:,{_REST})?)"
    # An all-digit address could be a base-60 number, so writers quote it.
    rf"|(?=[0-9:]*[a-fA-F])[0-9a-fA-F]{{1,4}}(?::[0-9a-fA-F]{{1,4}}){{7}}(?:/[0-9]{{1,3}}(?:,{_REST})?)?"
    r"|(?:[0-9]+(?:h|m|s|ms))+"
    r"|[0-9]+(?:\.[0-9]+)?(?:[KMGTPE]i|[kMGTPE%])"
    r"|[0-9]+(?:\.[0-9]+){2}(?:[-+][0-9A-Za-z.+-]+)?"
)
_UNPRINTABLE = re.compile(r"[\x00-\x1f\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]")
_RESERVED = re.compile(r"null|true|false|yes|no|on|off", re.IGNORECASE)


def dumps(document: Mapping[str, Any]) -> str:
    """A mapping in the layout that kubeadm writes."""
    return "".join(f"{line}\n" for line in _lines(document))


def _lines(value: Mapping[str, Any] | list[Any]) -> Iterator[str]:
    if isinstance(value, list):
        for item in value:
            first, *rest = _lines(item) if _is_block(item) else [_written(item)]
            yield f"- {first}"
            yield from (f"  {line}" for line in rest)
        return
    for key, item in sorted(value.items()):
        if _is_block(item):
            yield f"{_written(key)}:"
            yield from (line if isinstance(item, list) else f"  {line}" for line in _lines(item))
        else:
            yield f"{_written(key)}: {_written(item)}"


def _is_block(value: Any) -> bool:
    return isinstance(value, (Mapping, list)) and bool(value)


def _written(value: Any) -> str:
    # Go's parser reads y and n as booleans.
    is_text = isinstance(value, str) and len(value) > 1 and not _RESERVED.fullmatch(value)
    is_plain = is_text and (_PLAIN.fullmatch(value) or _NUMERIC.fullmatch(value))
    if is_plain:
        return str(value)
    # YAML has no surrogate pairs, so only the characters that it cannot have in a file are escaped.
    return _UNPRINTABLE.sub(lambda match: f"\\u{ord(match[0]):04x}", json.dumps(value, ensure_ascii=False))
