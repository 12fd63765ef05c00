# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and writes the subset of YAML that Kubernetes tools and manual edits produce, for hosts without PyYAML.

Supports block mappings and sequences, one-line flow collections, plain and quoted scalars, and comments. The result is
always the same as PyYAML's; all other syntax is refused.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

_KEY = re.compile(r"([A-Za-z_][A-Za-z0-9_./-]*) *:(?: +(.*))?")
_INT = re.compile(r"-?(?:0|[1-9][0-9]{0,17})")
_FLOAT = re.compile(r"-?(?:0|[1-9][0-9]{0,8})\.[0-9]{1,9}")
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
# Other text that starts with a digit, such as a port range, unless a parser might take it for a number or a date.
_NUMBER_OR_DATE = r"[0-9_.:]+(?:[eE][-+]?[0-9_]+)?|0[xXoObB][0-9a-fA-F_]+|[0-9]{4}-[0-9]{1,2}-[0-9].*"
_DIGIT_TEXT = re.compile(rf"(?!(?:{_NUMBER_OR_DATE})$)[0-9][A-Za-z0-9/_.,=%+-]*")
_SINGLE = re.compile(r"'((?:[^'\x00-\x1f\x7f-\xa0\ufeff]|'')*)'")
_DOUBLE = re.compile(r'"(?:[^"\\\x00-\x1f\x7f-\xa0\ufeff]|\\["\\/bfnrt])*"')
_QUOTED = r"""(?:"(?:[^"\\]|\\.)*"|'(?:[^']|'')*')"""
# A line without its comment. Quotes only count at the start of a value, and a "#" between them is text.
_COMMENTED = re.compile(rf"""((?:(?<![^ \[{{,]){_QUOTED}|(?<=[^ \[{{,])['"]|(?<! )#|[^'"#])*) #.*""")
_FLOW_WORD = re.compile(rf""" *([\[\]{{}},]|:(?= )|{_QUOTED}|(?![ :])(?:[^\[\]{{}},:?'"]|:(?=[^ \[\]{{}},]))+)""")
_ODD = re.compile("[\\x00-\\x1f\\x7f-\\x9f\\u2028\\u2029\\ufeff]")
_UNPRINTABLE = re.compile(rf"{_ODD.pattern}|[\ufffe\uffff]")
_RESERVED = re.compile(r"null|true|false|yes|no|on|off", re.IGNORECASE)
_WORDS: dict[str, Any] = {"null": None, "~": None, "true": True, "True": True, "false": False, "False": False}


class UnsupportedYamlError(ValueError):
    """The text uses YAML syntax that this file does not support."""


@dataclass
class _Line:
    number: int
    indent: int
    text: str

    @property
    def is_item(self) -> bool:
        return self.text == "-" or self.text.startswith("- ")


def loads(text: str) -> Any:
    """Parse one document. An empty one is None."""
    lines: list[_Line] = []
    started = False
    for number, raw in enumerate(text.removeprefix("\ufeff").replace("\r\n", "\n").split("\n"), 1):
        if _ODD.search(raw):
            raise UnsupportedYamlError(f"line {number}: a tab, a control character or an unusual line break")
        body = raw.strip(" ")
        if not body or body.startswith("#"):
            continue
        if raw.rstrip(" ") == "---" and not started:
            started = True
            continue
        started = True
        if commented := _COMMENTED.fullmatch(body):
            body = commented[1].rstrip(" ")
        lines.append(_Line(number, len(raw) - len(raw.lstrip(" ")), body))
    if not lines:
        return None
    reader = _Reader(lines)
    value = reader.block(lines[0].indent)
    if reader.line is not None:
        raise UnsupportedYamlError(f"line {reader.line.number}: its indentation does not match the lines before it")
    return value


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


class _Reader:
    def __init__(self, lines: list[_Line]) -> None:
        self._lines = lines
        self._at = 0

    @property
    def line(self) -> _Line | None:
        return self._lines[self._at] if self._at < len(self._lines) else None

    def _here(self, indent: int, item: bool) -> _Line | None:
        line = self.line
        return line if line is not None and line.indent == indent and line.is_item == item else None

    def block(self, indent: int) -> Any:
        return self._sequence(indent) if self._here(indent, item=True) else self._mapping(indent)

    def _mapping(self, indent: int) -> dict[str, Any]:
        out: dict[str, Any] = {}
        while (line := self._here(indent, item=False)) is not None:
            match = _KEY.fullmatch(line.text)
            if match is None or _RESERVED.fullmatch(match[1]) or match[1] in out:
                raise UnsupportedYamlError(f"line {line.number}: not a valid key, or a duplicate")
            self._at += 1
            out[match[1]] = _value(match[2], line.number) if match[2] else self._below(indent, items_at=indent)
        return out

    def _below(self, indent: int, items_at: int) -> Any:
        """The value on the lines after a key or a dash."""
        line = self.line
        if line is not None and line.indent > indent:
            return self.block(line.indent)
        if line is not None and line.indent == items_at and line.is_item:
            return self._sequence(items_at)
        return None

    def _sequence(self, indent: int) -> list[Any]:
        out: list[Any] = []
        while (line := self._here(indent, item=True)) is not None:
            rest = line.text[1:].lstrip(" ")
            if not rest:
                self._at += 1
                out.append(self._below(indent, items_at=-1))
            elif rest.startswith("- ") or rest == "-" or _KEY.fullmatch(rest):
                # The text after the dash is the first line of a block that is one level deeper.
                deeper = indent + len(line.text) - len(rest)
                self._lines[self._at] = _Line(line.number, deeper, rest)
                out.append(self.block(deeper))
            else:
                self._at += 1
                out.append(_value(rest, line.number))
        return out


class _FlowReader:
    """Reads a flow collection that ends on the line where it starts."""

    def __init__(self, text: str, number: int) -> None:
        self._rest = text
        self._number = number
        self._unsupported = UnsupportedYamlError(f"line {number}: a flow collection that only PyYAML can read")

    def whole(self) -> Any:
        value = self._node(self._word())
        self._expect(not self._rest)
        return value

    def _expect(self, condition: bool) -> None:
        if not condition:
            raise self._unsupported

    def _word(self) -> str:
        match = _FLOW_WORD.match(self._rest)
        if match is None:
            raise self._unsupported
        self._rest = self._rest[match.end() :]
        return match[1].rstrip(" ")

    def _entries(self, closing: str) -> Iterator[str]:
        """Yield the first word of each entry. The caller reads the rest of it."""
        word = self._word()
        while word != closing:
            yield word
            word = self._word()
            if word != closing:
                self._expect(word == ",")
                word = self._word()

    def _node(self, word: str) -> Any:
        if word == "[":
            return [self._node(first) for first in self._entries("]")]
        if word != "{":
            return _scalar(word, self._number)
        out: dict[str, Any] = {}
        for first in self._entries("}"):
            key = _scalar(first, self._number)
            self._expect(isinstance(key, str) and key not in out and self._word() == ":")
            out[key] = self._node(self._word())
        return out


def _value(text: str, number: int) -> Any:
    return _FlowReader(text, number).whole() if text[0] in "[{" else _scalar(text, number)


def _scalar(text: str, number: int) -> Any:
    if text in _WORDS:
        return _WORDS[text]
    if _INT.fullmatch(text) or _FLOAT.fullmatch(text):
        return float(text) if "." in text else int(text)
    if (
        _NUMERIC.fullmatch(text)
        or _DIGIT_TEXT.fullmatch(text)
        or (_PLAIN.fullmatch(text) and not _RESERVED.fullmatch(text))
    ):
        return text
    single = _SINGLE.fullmatch(text)
    if single:
        return single[1].replace("''", "'")
    if _DOUBLE.fullmatch(text):
        return json.loads(text)
    raise UnsupportedYamlError(f"line {number}: a value that only PyYAML can read")
