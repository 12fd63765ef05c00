# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find single values in any JSON or YAML document, on hosts without PyYAML. Pure.

yaml_subset returns a whole document exactly, or refuses it. This accepts every text, so it suits files that an operator
may have written in any style. It follows only the nesting of keys, converts no value, and validates nothing.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field

# The keys from the top of the document. ITEM stands for the position in a sequence.
Path = tuple[str, ...]
ITEM, MERGE = "-", "<<"

_SKIPPED = re.compile(r"(?:\s+|#.*|!\S*|\?(?=\s)|^%.*)*", re.MULTILINE)
_DOCUMENT = re.compile(r"^(?:---|\.\.\.)(?=\s|$)", re.MULTILINE)
_QUOTED = r""""(?:[^"\\]|\\[\s\S])*"|'(?:[^']|'')*'"""
_MARKS = r"[&*][^\s,\[\]{}]+|[\[\]{},]|-(?=\s|$)"
_BLOCK_WORD = re.compile(rf"{_QUOTED}|{_MARKS}|(?:(?!:(?:\s|$)|\s#).)+|.")
_FLOW_WORD = re.compile(rf"{_QUOTED}|{_MARKS}|(?:(?!:[\s,\[\]{{}}]|\s#)[^\n,\[\]{{}}])+|.")
_COLON = re.compile(r"\s*:")
_BLOCK_SCALAR = re.compile(r"[|>][-+0-9]{0,2}")
# Nested aliases can multiply a small file's values without limit.
MAX_VALUES = 10_000


def scalars(text: str) -> dict[Path, str]:
    """The scalars of the first document, by their path. Of a sequence, only one item remains."""
    documents = _DOCUMENT.split(text.removeprefix("\ufeff").replace("\r\n", "\n"))
    first = next((document for document in documents if not _is_blank(document)), "")
    return _Scanner(first).scan()


def _skip(text: str, position: int) -> int:
    """The position of the next word. Tags and comments are not words."""
    skipped = _SKIPPED.match(text, position)
    return skipped.end() if skipped else position


def _is_blank(text: str) -> bool:
    return _skip(text, 0) == len(text)


def _unquoted(word: str) -> str:
    return word[1:-1] if word[0] in "\"'" else word


@dataclass
class _Scanner:
    text: str
    position: int = 0
    # The column and the key of each block that is open.
    blocks: list[tuple[float, str]] = field(default_factory=list)
    # The current key of each flow collection that is open.
    flows: list[str] = field(default_factory=list)
    anchors: dict[str, Path] = field(default_factory=dict)
    values: dict[Path, str] = field(default_factory=dict)

    @property
    def path(self) -> Path:
        return tuple(key for key in (*(key for _column, key in self.blocks), *self.flows) if key != MERGE)

    def scan(self) -> dict[Path, str]:
        while match := (_FLOW_WORD if self.flows else _BLOCK_WORD).match(self.text, _skip(self.text, self.position)):
            word, column = match[0].strip(), match.start() - self.text.rfind("\n", 0, match.start()) - 1
            colon = _COLON.match(self.text, match.end())
            self.position = (colon or match).end()
            if colon:
                self._open(column, _unquoted(word))
            elif word == ITEM:
                # A dash may be in the column of the key that it belongs to.
                self._open(column + 0.5, ITEM)
            else:
                self._read(word)
        return self.values

    def _open(self, column: float, key: str) -> None:
        if self.flows:
            self.flows[-1] = key
        else:
            self.blocks = [*(block for block in self.blocks if block[0] < column), (column, key)]

    def _read(self, word: str) -> None:
        if word in ("[", "{"):
            self.flows += [ITEM, ITEM] if word == "[" else [ITEM]
        elif word in ("]", "}"):
            del self.flows[-2 if word == "]" else -1 :]
        elif word[0] == "&":
            self.anchors[word[1:]] = self.path
        elif word[0] == "*":
            self._copy(self.anchors.get(word[1:]))
        elif _BLOCK_SCALAR.fullmatch(word):
            self.values[self.path] = self._indented_text()
        elif word != ",":
            self.values[self.path] = _unquoted(word)

    def _copy(self, source: Path | None) -> None:
        if source is None or len(self.values) > MAX_VALUES:
            return
        target = self.path
        for path, value in list(self.values.items()):
            if path[: len(source)] == source:
                self.values.setdefault((*target, *path[len(source) :]), value)

    def _indented_text(self) -> str:
        column = int(self.blocks[-1][0]) if self.blocks else 0
        lines = re.compile(rf".*((?:\n(?: {{{column + 1}}}.*| *$))*)", re.MULTILINE).match(self.text, self.position)
        self.position = lines.end() if lines else self.position
        return lines[1].strip() if lines else ""
