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

from tests.consistency.repo import BLOCKS, ROOT, imported_playbook, load, playbook_files, specs, strings, where
from tests.consistency.rules import rule

PLAYBOOKS = playbook_files()
TASK_FILES = sorted((ROOT / "playbooks" / "tasks").rglob("*.yml"))
FAMILIES = sorted(path.parents[1].name for path in ROOT.glob("roles/*/vars/RedHat.yml"))
ROLE = ("ansible.builtin.import_role", "ansible.builtin.include_role")
TASKS = ("ansible.builtin.import_tasks", "ansible.builtin.include_tasks")
Variables = dict[str, Any]

read, entries = cache(load), cache(specs)


def any_text(templated: str) -> str:
    """A pattern for a name that contains a variable."""
    return re.sub(r"\\\{\\\{.*?\\\}\\\}", ".*", re.escape(templated))


def included(task: dict[str, Any], directory: Path, given: Variables) -> Iterator[Path]:
    """The playbooks' task files that a task may include."""
    for key in (key for key in TASKS if key in task):
        target = task[key]["file"] if isinstance(task[key], dict) else task[key]
        # The collection's own task files are named with their suffix. Any other is the user's.
        names = [target] if target.endswith(".yml") else []
        if target == "../tasks/{{ __preparation }}.yml":
            names = ["../tasks/site/prepare_{{ role }}.yml", "../tasks/software/load_images.yml"]
        elif variable := re.fullmatch(r"(\.\./|\.\./tasks/){{ (\w+)(?: \| default\('(.*)'\))? }}\.yml", target):
            # The name is just a variable. An expression in it may name several files.
            value = str(given.get(variable[2], variable[3] or ""))
            stems = re.findall(r"'(\w+/\w+)'", value) if value.startswith("{{") else [value]
            names = [f"{variable[1]}{stem}.yml" for stem in stems]
        patterns = [any_text(os.path.normpath(directory / name)) for name in names]
        yield from (path for path in TASK_FILES if any(re.fullmatch(pattern, str(path)) for pattern in patterns))


def roles(
    task: dict[str, Any], directory: Path, given: Variables, opened: frozenset[Path] = frozenset()
) -> Iterator[tuple[str, str, Variables]]:
    """The role, entry point and variables of each role call in a task and everything that it includes."""
    given = given | (task.get("vars") or {})
    for key in BLOCKS:
        for inner in task.get(key) or []:
            yield from roles(inner, directory, given, opened)
    for key in (key for key in ROLE if key in task):
        name, entry = task[key]["name"].rpartition(".")[2], any_text(task[key].get("tasks_from", "main"))
        yield from ((name, known, given) for known in entries(name) if re.fullmatch(entry, known))
    for path in included(task, directory, given):
        for inner in read(path) if path not in opened else []:
            yield from roles(inner, path.parent, given, opened | {path})


def role_calls(path: Path, given: Variables) -> Iterator[tuple[str, str, Variables]]:
    """The role calls of a playbook. The shared phases get their task files from the playbook that imports them."""
    for play in read(path):
        variables = (play.get("vars") or {}) | given
        imported = imported_playbook(path, play)
        if imported and imported.stem in ("plan", "roll", "roll_nodes"):
            yield from role_calls(imported, variables)
        for task in play.get("tasks") or []:
            yield from roles(task, path.parent, variables)


@rule(PLAYBOOKS)
def test_every_play_tells_the_family_to_the_roles_that_take_it(path: Path) -> None:
    for role, entry, given in role_calls(path, {}):
        name = f"{role}_os_family"
        wanted = name in (entries(role)[entry].get("options") or {})
        assert not wanted or name in given, f"{where(path)}: {role}, {entry} needs {name}"


def test_the_task_files_of_a_rolling_operation_are_followed() -> None:
    calls = role_calls(ROOT / "playbooks" / "rolling_restart.yml", {})
    assert ("containerd", "main") in {(role, entry) for role, entry, _given in calls}


def readers(role: str) -> set[str]:
    """The role's variables that depend on the family."""
    made, found = load(ROOT / "roles" / role / "vars" / "main.yml"), {f"__{role}_os"}
    for _each in made:
        found |= {name for name, value in made.items() if any(one in text for text in strings(value) for one in found)}
    return found


@rule(FAMILIES)
def test_an_entry_point_takes_the_family_if_it_depends_on_it(role: str) -> None:
    base, names = ROOT / "roles" / role, readers(role)
    for entry, spec in specs(role).items():
        text = (base / "tasks" / f"{entry}.yml").read_text()
        text += "".join(path.read_text() for path in (base / "templates").glob("*.j2") if path.name in text)
        depends = any(re.search(rf"\b{name}\b", text) for name in names)
        assert depends == (f"{role}_os_family" in (spec.get("options") or {})), f"{role}, {entry}"


def test_there_are_roles_with_families() -> None:
    assert {"kube_bundle", "kube_host", "kube_lb", "kubelet"} <= set(FAMILIES)
