"""Deprecated names point to new names that exist, and nothing in the repository uses the deprecated ones."""

from __future__ import annotations

import re
from collections.abc import Iterator
from importlib import import_module
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import old_names, step_action
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.specs import all_playbook_options
from tests.consistency.repo import RENAMED, ROLES, ROOT, STEPS, call, defaults_file, load, options, specs, tasks, where
from tests.consistency.test_plugins import constants

ENTRIES = [(role, old, new) for role, names in old_names.ENTRY_POINTS.items() for old, new in names.items()]
FILES = sorted(path for part in ("playbooks", "roles", "molecule") for path in (ROOT / part).rglob("*.yml"))
TEXTS = [*FILES, *(ROOT / "docs").rglob("*.md"), ROOT / "README.md", *(ROOT / "inventories").rglob("*.yml")]


def module_options(module: str) -> dict[str, Any]:
    if module in STEPS:
        return dict(import_module(step_action.step_modules()[module]).SPEC)
    text = constants(ROOT / "plugins" / "modules" / f"{module}.py")["DOCUMENTATION"]
    return dict(yaml.safe_load(text)["options"])


@pytest.mark.parametrize(("role", "old", "new"), ENTRIES)
def test_an_old_entry_point_includes_the_new_one(role: str, old: str, new: str) -> None:
    shows, runs = tasks(ROOT / "roles" / role / "tasks" / f"{old}.yml")
    assert shows["ansible.builtin.debug"]["msg"] == f"{{{{ lookup('quorum.kubeadm.renamed', '{role}.{old}') }}}}"
    assert runs["ansible.builtin.include_role"] == {"name": f"quorum.kubeadm.{role}", "tasks_from": new}
    assert new in specs(role)
    assert old not in specs(role)


def test_the_defaults_read_all_old_variables() -> None:
    found = {}
    for role in ROLES:
        for name, value in (load(defaults_file(role)) or {}).items():
            match = RENAMED.fullmatch(str(value))
            if match:
                found[match[1]] = name
                assert match[1] not in options(role)
    assert found == old_names.VARIABLES


def test_new_options_and_values_exist_and_old_ones_are_gone() -> None:
    for module, renamed in old_names.OPTIONS.items():
        known = set(module_options(module))
        assert set(renamed.values()) <= known
        assert not set(renamed) & known
    for module, values in old_names.VALUES.items():
        for option, names in values.items():
            choices = set(module_options(module)[option]["choices"])
            assert set(names.values()) <= choices
            assert not set(names) & choices


def old_uses(task: dict[str, Any]) -> Iterator[str]:
    for key, value in task.items():
        module, arguments = call(key, value)
        if not isinstance(arguments, dict):
            continue
        yield from (name for name in old_names.OPTIONS.get(module, {}) if name in arguments)
        for option, names in old_names.VALUES.get(module, {}).items():
            yield from (name for name in names if arguments.get(option) == name)
        role = str(arguments.get("name")).rpartition("quorum.kubeadm.")[2]
        if key.endswith("_role") and arguments.get("tasks_from") in old_names.ENTRY_POINTS.get(role, {}):
            yield str(arguments["tasks_from"])


def test_no_task_uses_an_old_name() -> None:
    found = [(where(path), name) for path in FILES if isinstance(load(path), list)
             for task in tasks(path) for name in old_uses(task)]  # fmt: skip
    assert not found


def test_no_text_uses_an_old_variable() -> None:
    # A variable that was also a playbook's option stays listed there, as an alias.
    names = old_names.VARIABLES.keys() - all_playbook_options()
    old = re.compile(rf"\b({'|'.join(names)})\b")
    read = {defaults_file(role) for role in ROLES}
    assert not [(where(path), old.findall(path.read_text())) for path in TEXTS
                if path not in read and old.search(path.read_text())]  # fmt: skip
