"""The module_utils packages are layered: operations import building blocks, never the other way around."""

from __future__ import annotations

import ast
from functools import cache
from graphlib import CycleError, TopologicalSorter
from importlib.util import resolve_name
from pathlib import Path

import pytest

from docs.reference.indexes import layers
from tests.consistency.repo import ROOT, where
from tests.consistency.rules import rule

BASE = "ansible_collections.quorum.kubeadm.plugins.module_utils"
UTILS = ROOT / "plugins" / "module_utils"
# Lowest level first. A package may import itself and lower levels; "" is errors.py.
LEVELS = (("",), *layers())
LEVEL = {package: level for level, packages in enumerate(LEVELS) for package in packages}


def package_of(path: Path) -> str:
    """The package of a file in module_utils."""
    return path.relative_to(UTILS).parts[0] if path.parent != UTILS else ""


@cache
def imported_files(path: Path) -> set[Path]:
    """The files of module_utils that a file imports, including lazy imports."""
    candidates = set()
    here = ".".join([BASE, *path.relative_to(UTILS).parts[:-1]])
    for node in ast.walk(ast.parse(path.read_text())):
        if not isinstance(node, ast.ImportFrom):
            continue
        module = resolve_name("." * node.level + (node.module or ""), here)
        if (module + ".").startswith(BASE + "."):
            base = UTILS.joinpath(*module.removeprefix(BASE).split("."))
            candidates |= {base.with_suffix(".py"), *(base / f"{alias.name}.py" for alias in node.names)}
    return {candidate for candidate in candidates if candidate.is_file()}


def imported(path: Path) -> set[str]:
    """The packages of those files."""
    return set(map(package_of, imported_files(path)))


def test_no_files_import_each_other() -> None:
    graph = {where(path): map(where, imported_files(path)) for path in UTILS.rglob("*.py")}
    try:
        TopologicalSorter(graph).prepare()
    except CycleError as cycle:
        pytest.fail(f"Move what they share to another file: {' <- '.join(cycle.args[1])}")


def test_every_package_has_its_level() -> None:
    assert {package_of(path) for path in UTILS.rglob("*.py")} == set(LEVEL)


@rule(LEVEL)
def test_a_package_imports_itself_and_lower_levels(package: str) -> None:
    for path in UTILS.rglob("*.py"):
        if package_of(path) == package:
            upwards = {name for name in imported(path) if name != package and LEVEL[name] >= LEVEL[package]}
            assert not upwards, f"{path.relative_to(UTILS)} imports {upwards}: move what both need to a lower package"
