"""The module_utils packages are layered: operations import building blocks, never the other way around."""

from __future__ import annotations

import ast
from importlib.util import resolve_name
from pathlib import Path

from docs.reference.indexes import layers
from tests.consistency.repo import ROOT
from tests.consistency.rules import rule

BASE = "ansible_collections.quorum.kubeadm.plugins.module_utils"
UTILS = ROOT / "plugins" / "module_utils"
# Lowest level first. A package may import itself and lower levels; "" is errors.py.
LEVELS = (("",), *layers())
LEVEL = {package: level for level, packages in enumerate(LEVELS) for package in packages}


def package_of(path: Path) -> str:
    """The package of a file in module_utils."""
    return path.relative_to(UTILS).parts[0] if path.parent != UTILS else ""


def imported(path: Path) -> set[str]:
    """The module_utils packages that a file imports, including lazy imports."""
    found = set()
    here = ".".join([BASE, *path.relative_to(UTILS).parts[:-1]])
    for node in ast.walk(ast.parse(path.read_text())):
        if not isinstance(node, ast.ImportFrom):
            continue
        module = resolve_name("." * node.level + (node.module or ""), here)
        if (module + ".").startswith(BASE + "."):
            inside = module[len(BASE) + 1 :]
            names = [inside] if inside else [alias.name for alias in node.names]
            found |= {"" if (UTILS / f"{name}.py").exists() else name.split(".")[0] for name in names}
    return found


def test_every_package_has_its_level() -> None:
    assert {package_of(path) for path in UTILS.rglob("*.py")} == set(LEVEL)


@rule(LEVEL)
def test_a_package_imports_itself_and_lower_levels(package: str) -> None:
    for path in UTILS.rglob("*.py"):
        if package_of(path) == package:
            upwards = {name for name in imported(path) if name != package and LEVEL[name] >= LEVEL[package]}
            assert not upwards, f"{path.relative_to(UTILS)} imports {upwards}: move what both need to a lower package"
