# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which files of the repository a test loads, directly or through playbooks, roles, plugins and imports.

The references are read from the source, so there is no recorded map that could go stale. They err on the side of too
many: a template in a file name matches any text, and a rehearsal may run every playbook that it names.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PLAYBOOKS, ROLES, PLUGINS = ROOT / "playbooks", ROOT / "roles", ROOT / "plugins"
COLLECTION = "ansible_collections.quorum.kubeadm."
IMPORT = re.compile(r"(?m)^ *(?:from ([\w.]+) import (\([^)]*\)|.*)|import ([\w.]+))")
LITERAL = re.compile(r'"([\w./-]+)"')
QUALIFIED = re.compile(r"quorum\.kubeadm\.(\w+)")
STEP = re.compile(r"(?m)(?:quorum\.kubeadm\.step:\s+name|plan_step): (\w+)")
ROLE = re.compile(r"name: quorum\.kubeadm\.(\w+)(?:\s+tasks_from: \"?([^\"\n]+))?")
HOST_PROGRAM = re.compile(r"host_program', '([\w.]+)'")
# Data files that the code finds by listing a directory.
LISTED = {
    PLUGINS / "plugin_utils" / "addons" / "catalog.py": "playbooks/addons/*.yml",
    PLUGINS / "plugin_utils" / "playbooks" / "roll_options.py": "playbooks/task_files/*.yml",
}


def wildcards(name: str) -> str:
    return re.sub(r"\{\{.*?\}\}", "*", name)


def included_files(path: Path, text: str) -> Iterator[Path]:
    """Yield the playbooks and task files that this file may load. A template in a name matches any text."""
    text = text.replace("{{ __preparation }}", "site/prepare_*")
    for name in re.findall(r'(?m)(?:import_playbook|_tasks|file): "?(.*\.yml)"?$', text):
        if re.fullmatch(r"\{\{ __service_\w+ \}\}\.yml", name):
            # The file lists the steps that it includes.
            yield from (path.with_name(f"{step}.yml") for step in re.findall(r"(?m)^ +- (\w+)(?: #.*)?$", text))
        elif not re.fullmatch(r"\.\./\{\{ \w+ \}\}\.yml|/.*", name):
            yield from (file.resolve() for file in path.parent.glob(wildcards(name)))
    # A variable such as roll_change names a task file without its suffix.
    for name in re.findall(r'(?m)^ +\w+: "?(\w+/[\w{}. ]+)"?$', text):
        yield from PLAYBOOKS.glob(f"tasks/{wildcards(name)}.yml")
    # So does a string in an expression, such as the default of that variable.
    for name in re.findall(r"'(\w+/\w+)'", text):
        yield from PLAYBOOKS.glob(f"tasks/{name}.yml")


@cache
def plugins_by_name() -> dict[str, list[Path]]:
    """Return the files that implement each module, action, lookup, step and filter."""
    found: dict[str, list[Path]] = {}
    for folder in ("modules", "action", "lookup", "callback", "plugin_utils/steps"):
        for path in (PLUGINS / folder).rglob("*.py"):
            found.setdefault(path.stem, []).append(path)
    for path in (PLUGINS / "filter").glob("*.py"):
        for name in LITERAL.findall(path.read_text().partition("class FilterModule")[2]):
            found.setdefault(name, []).append(path)
    return found


@cache
def data_files() -> dict[str, list[Path]]:
    """Return the templates and data files by name."""
    found: dict[str, list[Path]] = {}
    for pattern in ("roles/*/templates/*", "roles/*/files/*", "plugins/**/*.j2"):
        for path in ROOT.glob(pattern):
            found.setdefault(path.name, []).append(path)
    return found


def role_files(path: Path, text: str) -> Iterator[Path]:
    """Yield what Ansible loads from the role of this file, and the templates that the file names."""
    role = ROLES / path.relative_to(ROLES).parts[0]
    for folder in ("defaults", "vars", "meta", "handlers"):
        yield from role.glob(f"{folder}/*.yml")
    for name in re.findall(r"[\w.*-]+\.(?:j2|yml)", wildcards(text) + text):
        yield from (*role.glob(f"templates/{name}"), *role.glob(f"files/{name}"))


def ansible_references(path: Path, text: str) -> Iterator[Path]:
    yield from included_files(path, text)
    yield path.with_suffix(".meta.yml")
    if path.name.endswith(".meta.yml"):
        yield from (PLAYBOOKS / "options" / f"{name}.yml" for name in ("common", *re.findall(r"\w+", text)))
    if path.is_relative_to(ROLES):
        yield from role_files(path, text)
    for role, entry in ROLE.findall(text):
        yield from ROLES.glob(f"{role}/tasks/{wildcards(entry).removesuffix('.yml') or 'main'}.yml")
    for name in (*QUALIFIED.findall(text), *STEP.findall(text)):
        yield from plugins_by_name().get(name, ())
        yield ROLES / name / "defaults" / "main.yml"
    for name in re.findall(r"import_playbook: quorum\.kubeadm\.(\w+)", text):
        yield PLAYBOOKS / f"{name}.yml"
    for name in HOST_PROGRAM.findall(text):
        yield PLUGINS / "module_utils" / f"{name.replace('.', '/')}.py"


def python_references(path: Path, text: str) -> Iterator[Path]:
    for package, names, module in IMPORT.findall(text):
        dotted = (package or module).removeprefix(COLLECTION)
        dots = len(dotted) - len(dotted.lstrip("."))
        base = (path.parents[dots - 1] if dots else ROOT).joinpath(*dotted.split("."))
        yield base.with_suffix(".py")
        yield from (base / f"{name}.py" for name in re.findall(r"\w+", names))
    for literal in LITERAL.findall(text):
        yield from data_files().get(literal, ())
    if path in LISTED:
        yield from ROOT.glob(LISTED[path])


def named_by_test(path: Path, text: str) -> Iterator[Path]:
    """Yield the playbooks, roles and plugins that a test runs by name."""
    is_rehearsal = "tests.unit.plays.rehearsal" in text
    for name in {literal.removeprefix("quorum.kubeadm.") for literal in LITERAL.findall(text)}:
        if not name.startswith("tests/"):
            yield ROOT / name
        if is_rehearsal:
            yield PLAYBOOKS / f"{name}.yml"
        elif not path.is_relative_to(ROOT / "tests" / "unit" / "plays"):
            yield from plugins_by_name().get(name, ())
    for name in QUALIFIED.findall(text):
        yield from ROLES.glob(f"{name}/tasks/main.yml")


@cache
def references(path: Path) -> frozenset[Path]:
    """Return the files that this file loads directly."""
    text = re.sub(r"(?m)^ *#.*\n", "", path.read_text(errors="replace"))
    if path.suffix != ".py":
        found = set(ansible_references(path, text))
    elif path.is_relative_to(ROOT / "tests"):
        found = {*python_references(path, text), *named_by_test(path, text)}
    else:
        found = set(python_references(path, text))
    return frozenset(file for file in found if file.is_relative_to(ROOT) and file.is_file())


def distances(starts: Iterable[Path], *, with_modules: bool = True) -> dict[Path, int]:
    """Return every file that these files load, with the length of the shortest chain of references to it.

    with_modules: false for rehearsals, in which doubles replace the modules and their action plugins.
    """
    replaced = () if with_modules else (PLUGINS / "modules", PLUGINS / "action")
    found: dict[Path, int] = {}
    level, distance = set(starts), 0
    while level:
        found |= dict.fromkeys(level, distance)
        level = {file for path in level for file in references(path) if file not in found}
        level = {file for file in level if file.parent not in replaced or file.name == "step.py"}
        distance += 1
    return found
