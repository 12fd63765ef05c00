# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which changed files a campaign exercises. As in the gate, this follows the references in the source."""

from __future__ import annotations

import inspect
from collections.abc import Iterable
from functools import cache
from pathlib import Path

from tests.dependencies import LITERAL, PLAYBOOKS, PLUGINS, QUALIFIED, ROOT, distances
from tests.faults.support.campaign import Part

# Test code is loaded by imports, so a Python file in these directories matters only to those that import it.
TEST_CODE = ("tests/", "bench/", "lab/")


@cache
def all_playbooks() -> frozenset[Path]:
    return frozenset({ROOT / "site.yml", *PLAYBOOKS.glob("*.yml")})


@cache
def loaded_by_any_playbook() -> frozenset[Path]:
    return frozenset(distances(all_playbooks()))


@cache
def loaded_without_reference() -> frozenset[Path]:
    """The plugins to which no playbook refers, such as callbacks, and their imports. Any run may load them."""
    plugins = (path for path in PLUGINS.glob("*/*.py") if path not in loaded_by_any_playbook())
    return frozenset(distances(plugins))


@cache
def loaded_by(source: Path) -> frozenset[Path]:
    """What a module imports, and what the playbooks load whose names appear in that test code."""
    imported = distances([source])
    names: set[str] = set()
    for path in imported:
        if path.suffix == ".py" and path.is_relative_to(ROOT / "tests"):
            text = path.read_text(encoding="utf-8")
            names.update(LITERAL.findall(text), QUALIFIED.findall(text))
    named = [playbook for playbook in all_playbooks() if playbook.stem in names]
    return frozenset({*imported, *distances(named)})


def is_exercised(part: Part, name: str) -> bool:
    path, loaded = ROOT / name, loaded_by(Path(inspect.getfile(part.rows)).resolve())
    if path in loaded or path in loaded_without_reference():
        return True
    if path in loaded_by_any_playbook():
        return part.runs_any_playbook
    if name.startswith(TEST_CODE) and path.suffix == ".py":
        return False
    if name.startswith(("tests/", "bench/")):
        # Scripts and data files are stored beside the modules that read them.
        return any(file.parent == path.parent for file in loaded)
    # No reference leads to it, so anything may depend on it.
    return True


def exercised_among(part: Part, changed: Iterable[str]) -> str:
    """The first of the changed files that the part exercises, or ""."""
    return next((name for name in changed if is_exercised(part, name)), "")
