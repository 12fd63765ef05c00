# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses a file of recorded results into sections, each with its command, date, hardware, versions and rows."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from bench.document import sections_of

ROOT = Path(__file__).resolve().parents[1]
BENCH, FAULTS = ROOT / "bench" / "results" / "details.md", ROOT / "tests" / "faults" / "results" / "details.md"
RUN = re.compile(r"^([^,\n]+), `([^`]+)`, \d+ cores ", re.MULTILINE)
HARDWARE = re.compile(r"`, (\d+ cores \(.+?\), [\d.]+ GiB), ")
VERSIONS = re.compile(r"Kubernetes (\S+) \(upgrades: from (\S+)\)")
Row = Mapping[str, str]


def has_failed(row: Row) -> bool:
    """Whether a row failed or missed its goal. The reports print such results in bold."""
    return any(cell.startswith("**") for cell in row.values())


@dataclass(frozen=True)
class Section:
    """The results of one command. `rows` has the rows of all its tables, keyed by column."""

    name: str
    date: str
    command: str
    rows: Sequence[Row]
    text: str

    @property
    def versions(self) -> tuple[str, ...]:
        """The Kubernetes version under test, and the version that upgrades started from."""
        return self.search(VERSIONS.pattern)

    @property
    def hardware(self) -> list[str]:
        """The machines that it ran on. A campaign that runs in parts can have several."""
        return sorted(set(HARDWARE.findall(self.text)))

    @property
    def processors(self) -> list[str]:
        """The short names of those machines' CPUs."""
        return [re.sub(r"\(R\)| Processor.*|.*cores \(|\), .*", "", machine) for machine in self.hardware]

    def select(self, column: str, row: str = "") -> list[Row]:
        """The rows that have this column and whose first cell starts with `row`."""
        found = [one for one in self.rows if column in one and next(iter(one.values())).startswith(row)]
        if not found:
            raise LookupError(f"{self.name}: no row {row!r} has the column {column!r}")
        return found

    def search(self, pattern: str) -> tuple[str, ...]:
        """The groups of the first match in the section's text."""
        match = re.search(pattern, self.text)
        if not match:
            raise LookupError(f"{self.name}: nothing matches {pattern!r}")
        return match.groups()


def _rows(text: str) -> list[Row]:
    found: list[Row] = []
    for block in re.findall(r"(?:^\|.*\n?)+", text, re.MULTILINE):
        cells = [[cell.strip() for cell in line.strip("|\n").split(" | ")] for line in block.splitlines()]
        found += [dict(zip(cells[0], line, strict=False)) for line in cells[2:]]
    return found


def parse(text: str) -> dict[str, Section]:
    """The sections that have results, by name."""
    found = {}
    for name, section in sections_of(text).items():
        run = RUN.search(section)
        if run:
            found[name] = Section(name, run[1].split()[0], run[2], _rows(section), section)
    return found


@cache
def sections(path: Path) -> Mapping[str, Section]:
    """The sections of a file."""
    return parse(path.read_text(encoding="utf-8"))
