"""Each fault has a row in tests/faults/FAULTS.md, and faults.yml lists its tests and campaigns, which must exist."""

from __future__ import annotations

import ast
import functools
import re
from pathlib import Path

import pytest

from bench.__main__ import PARTS
from tests.consistency.repo import ROOT, load
from tests.faults.catalog import CAMPAIGNS

COUNT = 43
ROW = re.compile(r"^\| (\d+) \| [^|]+ \| [^|]+ \|$", re.MULTILINE)
CAMPAIGN, BENCH = "python3 -m tests.faults ", "python3 -m bench "
COVERAGE: dict[int, list[str]] = load(ROOT / "tests" / "consistency" / "faults.yml")


@functools.cache
def functions(path: Path) -> set[str]:
    """The tests in a file."""
    return {
        node.name
        for node in ast.walk(ast.parse(path.read_text()))
        if isinstance(node, ast.FunctionDef) and node.name.startswith("test_")
    }


def test_every_fault_has_its_row_and_its_tests() -> None:
    numbers = list(range(1, COUNT + 1))
    assert [int(number) for number in ROW.findall((ROOT / "tests" / "faults" / "FAULTS.md").read_text())] == numbers
    assert list(COVERAGE) == numbers


@pytest.mark.parametrize(("number", "named"), COVERAGE.items(), ids=map(str, COVERAGE))
def test_what_shows_a_fault_exists(number: int, named: list[str]) -> None:
    assert named, f"fault {number} names no test"
    for name in named:
        if name.startswith(CAMPAIGN):
            assert name.removeprefix(CAMPAIGN) in CAMPAIGNS, f"fault {number} names the campaign {name}"
            continue
        if name.startswith(BENCH):
            assert name.removeprefix(BENCH) in PARTS, f"fault {number} names the measurement {name}"
            continue
        file, colons, test = name.partition("::")
        path = ROOT / file
        assert path.is_file(), f"fault {number} names {file}"
        assert colons, f"fault {number} names the whole of {file}: name the tests in it"
        assert test in functions(path), f"fault {number} names {test}, which {file} does not have"


def test_every_file_with_tests_of_a_fault_is_listed() -> None:
    """Every test named test_fault_NN_... is reachable from its fault, at least via another test in the same file."""
    for path in sorted((ROOT / "tests").rglob("test_*.py")):
        name = path.relative_to(ROOT).as_posix()
        for test in functions(path):
            found = re.match(r"test_fault_(\d+)", test)
            listed = " ".join(COVERAGE[int(found[1])]) if found else name
            assert name in listed, f"fault {found and found[1]} names no test in {name}"
