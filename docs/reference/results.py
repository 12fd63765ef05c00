"""The pages of results, read back: sections by their marker, with command, date, hardware and tables."""

from __future__ import annotations

import re
import statistics
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cache

from .source import ROOT

MARKER = re.compile(r"^<!-- ([\w-]+) -->\n", re.MULTILINE)
RUN = re.compile(r"^(\d{4}-\d\d-\d\d) [\d:]+ UTC, `([^`]+)`, (.+?), Debian", re.MULTILINE)
VERSIONS = re.compile(r"Kubernetes (\S+) \(upgrades: from (\S+)\)")
# Of results that do not name theirs.
FIRST_VERSIONS = ("1.36.3", "1.35.4")
Row = Mapping[str, str]


@dataclass(frozen=True)
class Section:
    """What one command has measured. rows: of all its tables, by their columns."""

    page: str
    title: str
    date: str
    command: str
    hardware: str
    rows: Sequence[Row]
    text: str

    @property
    def versions(self) -> tuple[str, ...]:
        """The Kubernetes that was run, and the one with which upgrades began."""
        match = VERSIONS.search(self.text)
        return match.groups() if match else FIRST_VERSIONS

    def column(self, name: str, row: str = "") -> list[str]:
        """The cells of a column, of rows whose first cell begins like this."""
        cells = [one[name] for one in self.rows if name in one and next(iter(one.values())).startswith(row)]
        if not cells:
            raise LookupError(f"{self.page}, {self.title}: no column {name!r} in a row {row!r}")
        return cells

    def median(self, name: str, row: str = "") -> float:
        """The median of numbers in a column."""
        return statistics.median(float(cell) for cell in self.column(name, row))

    def said(self, pattern: str) -> tuple[str, ...]:
        """The groups of a pattern in the text."""
        match = re.search(pattern, self.text)
        if not match:
            raise LookupError(f"{self.page}, {self.title}: nothing like {pattern!r}")
        return match.groups()


def _rows(text: str) -> list[Row]:
    found: list[Row] = []
    for block in re.findall(r"(?:^\|.*\n?)+", text, re.MULTILINE):
        cells = [[cell.strip() for cell in line.strip("|\n").split(" | ")] for line in block.splitlines()]
        found += [dict(zip(cells[0], line)) for line in cells[2:]]
    return found


@cache
def sections(page: str) -> Mapping[str, Section]:
    """All sections of one page that name their command."""
    parts = MARKER.split((ROOT / page).read_text())[1:]
    found = {}
    for name, text in zip(parts[::2], parts[1::2]):
        run, title = RUN.search(text), re.search(r"^## (.+)$", text, re.MULTILINE)
        if run and title:
            found[name] = Section(page, title[1], run[1], run[2], run[3], _rows(text), text)
    return found
