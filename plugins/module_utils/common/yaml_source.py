# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse JSON, or YAML in any style, on hosts without PyYAML. Pure.

`load_yaml` returns the values that Kubernetes reads. With `parse`, every scalar stays a string and knows its place in
the source, so that an edit can leave the rest of the file alone.
"""

from __future__ import annotations

import json
import re
from contextlib import suppress
from typing import Any, NoReturn

_SPACE = re.compile(r"(?:[ \t\r\n\ufeff]+|#.*)*")
_HEADER = re.compile(r"(?:[\s\ufeff]+|[#%].*)*(?:---(?!\S))?")
_DOCUMENT_END = re.compile(r"^(?:---|\.\.\.)(?!\S)", re.MULTILINE)
_DASH, _QUESTION = (re.compile(rf"[{mark}](?![^ \t\r\n])") for mark in "-?")
# An anchor or a tag.
_PROPERTY = re.compile(r"&([\w-]+)|!\S*")
_ALIAS = re.compile(r"\*([\w-]+)")
_QUOTED = re.compile(r""""(?:[^"\\]|\\[\s\S])*"|'(?:[^']|'')*'""")
_PLAIN, _FLOW_PLAIN = (
    re.compile(rf"{letter}+(?:[ \t]+(?!#){letter}+)*")
    for letter in (rf"(?:[^ \t\r\n:{marks}]|:(?=[^ \t\r\n{marks}]))" for marks in ("", r",\[\]{}"))
)
_KEY = re.compile(rf"""(?:[&!]\S* +)*(?:{_QUOTED.pattern}|(?![\[{{"'&!|>]){_PLAIN.pattern})[ \t]*:(?![^ \t\r\n])""")
_BREAKS = re.compile(r"[ \t\r]*\n[ \t\r\n]*")
_BLOCK_HEADER = re.compile(r"([|>])([-+1-9]{0,2})(?:[ \t\r]+(?:#.*)?)?$", re.MULTILINE)
_ESCAPE = re.compile(rf"\\(x..|u....|U........|\r?\n[ \t\r\n]*|.)|{_BREAKS.pattern}")
_ESCAPED = dict(zip('0abt\tnvfre "/\\N_LP', '\0\a\b\t\t\n\v\f\r\x1b "/\\\x85\xa0\u2028\u2029'))
_CONTROL = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f]")
_INTEGER = re.compile(r"[-+]?(?:0x[0-9a-f]+|0b[01]+|0o[0-7]+|(0[0-7]*)|[1-9][0-9]{0,19})", re.IGNORECASE)
_FLOAT = re.compile(r"[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]{1,2})?")
_WORDS = {
    spelling: value
    for value, words in ((True, "true yes on"), (False, "false no off"), (None, "null ~"))
    for spelling in f"{words} {words.title()} {words.upper()}".split()
}


class SourceScalar(str):
    # Its span in the source, with any quotes.
    start = end = 0
    # In a block sequence, the position of its dash.
    dash: int | None = None
    # Whether it may stand for a number, a boolean or null.
    is_plain = False


def load_yaml(text: str) -> Any:
    """The first document. Raises ValueError."""
    with suppress(ValueError, RecursionError):
        return json.loads(text)
    return _typed(parse(text))


def _typed(node: Any) -> Any:
    if isinstance(node, dict):
        return {str(key): _typed(value) for key, value in node.items()}
    if isinstance(node, list):
        return [_typed(item) for item in node]
    if node is None:
        return None
    return _resolve(str(node)) if node.is_plain else str(node)


def _resolve(text: str) -> Any:
    digits = text[:1] + text[1:].replace("_", "")
    if integer := _INTEGER.fullmatch(digits):
        return int(digits, 8 if integer[1] else 0)
    return float(digits) if _FLOAT.fullmatch(digits) else _WORDS.get(text, text)


def parse(text: str) -> Any:
    """The first document, as dicts, lists and strings. An omitted value is None. Raises ValueError."""
    header = _HEADER.match(text)
    start = header.end() if header else 0
    end = _DOCUMENT_END.search(text, start)
    try:
        return _Parser(text[: end.start() if end else None], start).document()
    except (RecursionError, KeyError, TypeError, OverflowError):
        raise ValueError("an unknown alias or escape, a key that is not a string, or too much nesting") from None


def _fold(breaks: re.Match[str]) -> str:
    return "\n" * (breaks[0].count("\n") - 1) or " "


def _unescape(match: re.Match[str]) -> str:
    code = match[1]
    if code is None:
        return _fold(match)
    if "\n" in code:
        return "\n" * (code.count("\n") - 1)
    return chr(int(code[1:], 16)) if code[1:] else _ESCAPED[code]


def _unquote(source: str) -> str:
    if source[0] == "'":
        return _BREAKS.sub(_fold, source[1:-1]).replace("''", "'")
    # JSON writes some characters as surrogate pairs.
    return _ESCAPE.sub(_unescape, source[1:-1]).encode("utf-16", "surrogatepass").decode("utf-16")


def _merged(entries: dict[str, Any]) -> dict[str, Any]:
    bases = entries.pop("<<", [])
    for base in bases if isinstance(bases, list) else [bases]:
        entries = {**base, **entries}
    return entries


class _Parser:
    """`indent` is the column of the block collection that a node belongs to."""

    def __init__(self, text: str, position: int) -> None:
        self._text, self._at = text, position
        self._anchors: dict[str, Any] = {}

    def document(self) -> Any:
        if control := _CONTROL.search(self._text):
            self._at = control.start()
            self._fail()
        value = self._block_node(-1)
        if self._next_column() >= 0:
            self._fail()
        return value

    def _fail(self) -> NoReturn:
        """The line is not quoted, because it may contain a secret."""
        line = self._text.count("\n", 0, self._at) + 1
        raise ValueError(f"line {line}: not YAML")

    def _sees(self, pattern: re.Pattern[str]) -> re.Match[str] | None:
        return pattern.match(self._text, self._at)

    def _take(self, pattern: re.Pattern[str]) -> re.Match[str] | None:
        if match := self._sees(pattern):
            self._at = match.end()
        return match

    def _take_mark(self, mark: str) -> bool:
        self._take(_SPACE)
        is_next = self._text.startswith(mark, self._at)
        self._at += is_next
        return is_next

    def _column(self, position: int) -> int:
        line_start = self._text.rfind("\n", 0, position) + 1
        return position - line_start - self._text.startswith("\ufeff", line_start)

    def _next_column(self) -> int:
        """Skip to the next token. -1 at the end."""
        self._take(_SPACE)
        return self._column(self._at) if self._at < len(self._text) else -1

    def _scalar(self, value: str, start: int, *, is_plain: bool = False) -> SourceScalar:
        scalar = SourceScalar(value)
        scalar.start, scalar.end, scalar.is_plain = start, self._at, is_plain
        return scalar

    def _with_property(self, named: re.Match[str], node: Any) -> Any:
        if isinstance(node, SourceScalar) and not named[1]:
            node.is_plain = named[0] in ("!!int", "!!float", "!!bool", "!!null")
        self._anchors[named[1]] = node
        return node

    def _starts_entry(self, column: int) -> bool:
        """A tab does not indent, and a block collection cannot start on the line of its key."""
        if self._next_column() != column:
            return False
        if self._text[self._at - column : self._at].strip(" -?:"):
            self._fail()
        return True

    def _block_node(self, indent: int, *, is_value: bool = False) -> Any:
        column = self._next_column()
        # A dash may be in the column of the key that it belongs to.
        if self._sees(_DASH) and column + is_value > indent:
            return self._sequence(column)
        if column <= indent:
            return None
        if self._sees(_KEY) or self._sees(_QUESTION):
            return self._mapping(column)
        if named := self._take(_PROPERTY):
            return self._with_property(named, self._block_node(indent, is_value=is_value))
        if header := self._take(_BLOCK_HEADER):
            return self._block_scalar(header, indent)
        return self._inline_node(_PLAIN, indent)

    def _sequence(self, column: int) -> list[Any]:
        items = []
        while self._starts_entry(column) and (dash := self._take(_DASH)):
            items.append(self._block_node(column))
            if isinstance(items[-1], SourceScalar):
                items[-1].dash = dash.start()
        return items

    def _mapping(self, column: int) -> dict[str, Any]:
        entries = {}
        while self._starts_entry(column):
            if not (self._sees(_KEY) or self._sees(_QUESTION)) or self._sees(_DASH):
                self._fail()
            key = self._block_node(column) if self._take(_QUESTION) else self._inline_node(_PLAIN, column)
            if not self._take_mark(":"):
                self._fail()
            entries[key] = self._block_node(column, is_value=True)
        return _merged(entries)

    def _inline_node(self, plain: re.Pattern[str] = _FLOW_PLAIN, indent: int = -1) -> Any:
        self._take(_SPACE)
        if named := self._take(_PROPERTY):
            return self._with_property(named, self._inline_node(plain, indent))
        if alias := self._take(_ALIAS):
            value = self._anchors[alias[1]]
            is_scalar = isinstance(value, SourceScalar)
            return self._scalar(value, alias.start(), is_plain=value.is_plain) if is_scalar else value
        if quoted := self._take(_QUOTED):
            return self._scalar(_unquote(quoted[0]), quoted.start())
        if self._take_mark("["):
            return [key if value is None else {key: value} for key, value in self._flow_entries("]")]
        if self._take_mark("{"):
            return _merged(dict(self._flow_entries("}")))
        return self._plain_scalar(plain, indent)

    def _flow_entries(self, closing: str) -> list[tuple[Any, Any]]:
        entries = []
        while not self._take_mark(closing):
            self._take(_QUESTION)
            entries.append((self._inline_node(), self._inline_node() if self._take_mark(":") else None))
            if not (self._take_mark(",") or self._text.startswith(closing, self._at)):
                self._fail()
        return entries

    def _plain_scalar(self, plain: re.Pattern[str], indent: int) -> SourceScalar | None:
        start = self._at
        if not self._take(plain):
            return None
        if self._text[start] in "'\"@`%*&|>,]}":
            self._fail()
        while (breaks := self._sees(_BREAKS)) and self._column(breaks.end()) > indent:
            line = plain.match(self._text, breaks.end())
            if not line or line[0].startswith("#"):
                break
            self._at = line.end()
        return self._scalar(_BREAKS.sub(_fold, self._text[start : self._at]), start, is_plain=True)

    def _block_scalar(self, header: re.Match[str], indent: int) -> SourceScalar:
        style, options = header.groups()
        first, digit = self._sees(_BREAKS), options.strip("+-")
        width = indent + int(digit) if digit else max(self._column(first.end()) if first else 0, indent + 1)
        lines = self._take(re.compile(rf"(?:\n(?: {{{width}}}[^\n]*| *\r?(?=\n)))*"))
        source = (lines[0] if lines else "") + self._text[self._at : self._at + 1]
        text = "\n".join(line[width:] for line in source.replace("\r\n", "\n").split("\n")[1:])
        if style == ">":
            text = re.sub(r"(?m)^([^ \t\n].*)\n(\n*)(?=[^ \t\n])", lambda line: line[1] + (line[2] or " "), text)
        body = text.rstrip("\n")
        kept = len(text) if "+" in options else len(body) + bool(body and "-" not in options)
        return self._scalar(text[:kept], header.start())
