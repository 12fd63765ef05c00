"""The host's OS family is passed to every role that has family-specific files.

The default is Debian, so a play that forgets to pass it silently configures a Rocky machine as if it were Debian.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from tests.consistency.repo import BLOCKS, ROOT, load, playbook_files, specs, strings, where

PLAYBOOKS = playbook_files()
TASK_FILES = sorted((ROOT / "playbooks" / "tasks").rglob("*.yml"))
FAMILIES = sorted(path.parents[1].name for path in ROOT.glob("roles/*/vars/RedHat.yml"))
ROLE = ("ansible.builtin.import_role", "ansible.builtin.include_role")
TASKS = ("ansible.builtin.import_tasks", "ansible.builtin.include_tasks")


read, entries = cache(load), cache(specs)


def any_text(templated: str) -> str:
    """A pattern for a name that contains a variable."""
    return re.sub(r"\\\{\\\{.*?\\\}\\\}", ".*", re.escape(templated))


def included(task: dict[str, Any], directory: Path) -> Iterator[Path]:
    """The playbooks' task files that a task may include."""
    for key in (key for key in TASKS if key in task):
        target = task[key]["file"] if isinstance(task[key], dict) else task[key]
        # The collection's own task files are named with their suffix. Any other is the user's.
        names = [target] if target.endswith(".yml") else []
        if variable := re.fullmatch(r"\.\./{{ (\w+) }}\.yml", target):
            # If the name is just a variable, use the names that the playbooks assign to it.
            parts = [part.get("vars") or {} for playbook in PLAYBOOKS for part in read(playbook)]
            names = [f"../{part[variable[1]]}.yml" for part in parts if variable[1] in part]
        elif target == "../tasks/{{ roll_change }}.yml":
            parts = [part for playbook in PLAYBOOKS for part in read(playbook) if "phases/roll.yml" in part.values()]
            names = [f"../tasks/{part['vars']['roll_change']}.yml" for part in parts]
        elif target == "../tasks/{{ __preparation }}.yml":
            names = ["../tasks/site/prepare_{{ role }}.yml", "../tasks/software/load_images.yml"]
        patterns = [any_text(os.path.normpath(directory / name)) for name in names]
        yield from (path for path in TASK_FILES if any(re.fullmatch(pattern, str(path)) for pattern in patterns))


def roles(
    task: dict[str, Any], directory: Path, given: set[str], opened: frozenset[Path] = frozenset()
) -> Iterator[tuple[str, str, set[str]]]:
    """The role, entry point and variables of each role call in a task and everything that it includes."""
    given = given | set(task.get("vars") or {})
    for key in BLOCKS:
        for inner in task.get(key) or []:
            yield from roles(inner, directory, given, opened)
    for key in (key for key in ROLE if key in task):
        name, entry = task[key]["name"].rpartition(".")[2], any_text(task[key].get("tasks_from", "main"))
        yield from ((name, known, given) for known in entries(name) if re.fullmatch(entry, known))
    for path in included(task, directory):
        for inner in read(path) if path not in opened else []:
            yield from roles(inner, path.parent, given, opened | {path})


@pytest.mark.parametrize("path", PLAYBOOKS, ids=where)
def test_every_play_tells_the_family_to_the_roles_that_take_it(path: Path) -> None:
    for play in read(path):
        for task in play.get("tasks") or []:
            for role, entry, given in roles(task, path.parent, set(play.get("vars") or {})):
                name = f"{role}_os_family"
                wanted = name in (entries(role)[entry].get("options") or {})
                assert not wanted or name in given, f"{where(path)}, {play['name']!r}: {role} needs {name}"


def readers(role: str) -> set[str]:
    """The role's variables that depend on the family."""
    made, found = load(ROOT / "roles" / role / "vars" / "main.yml"), {f"__{role}_os"}
    for _each in made:
        found |= {name for name, value in made.items() if any(one in text for text in strings(value) for one in found)}
    return found


@pytest.mark.parametrize("role", FAMILIES)
def test_an_entry_point_takes_the_family_if_it_depends_on_it(role: str) -> None:
    base, names = ROOT / "roles" / role, readers(role)
    for entry, spec in specs(role).items():
        text = (base / "tasks" / f"{entry}.yml").read_text()
        text += "".join(path.read_text() for path in (base / "templates").glob("*.j2") if path.name in text)
        depends = any(re.search(rf"\b{name}\b", text) for name in names)
        assert depends == (f"{role}_os_family" in (spec.get("options") or {})), f"{role}, {entry}"


def test_there_are_roles_with_families() -> None:
    assert {"kube_bundle", "kube_host", "kube_lb", "kubelet"} <= set(FAMILIES)
