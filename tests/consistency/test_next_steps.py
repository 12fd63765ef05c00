# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Next steps are data: they name existing playbooks and options, and never have an action only in prose."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.live_inputs import INPUTS
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook, alternatives_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import OPERATIONS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import VARIABLES
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from tests.consistency.repo import ROLES, ROOT, load, options, tasks, where
from tests.consistency.step_sources import Source, called, next_steps, sources

PLAYBOOKS = specs.public_playbooks()
NAMES = "|".join(PLAYBOOKS)
PROSE = re.compile(
    rf"\b(?:[Rr]un|[Rr]erun|[Uu]se|then|and) (?:the )?(?:{NAMES})(?= playbook| again| first| with| instead|[,.;:] |$)"
    rf"|\b[Rr]un (?:{NAMES})\b|\b[Rr]un the same playbook again|ansible-playbook quorum"
)
COMMAND = (
    r"(?:kubectl|systemctl|journalctl|etcdctl|crictl|usermod|apt-get|dnf|modprobe|swapoff) [-a-z{]"
    r"|kubeadm (?:init|join|reset|certs|upgrade|config)\b"
)
# A sentence that hands the reader a command.
SUGGESTED_COMMAND = re.compile(rf"(?:(?<!Nothing): |\(|`|\b[Rr]un |\bwith )(?:{COMMAND})")
YAML = [
    path
    for path in sorted([*ROOT.glob("playbooks/**/*.yml"), *ROOT.glob("roles/*/tasks/**/*.yml")])
    if isinstance(load(path), list)
]
# An extra variable reaches every role.
ROLE_VARIABLES = {name for role in ROLES for name in options(role)} - set(VARIABLES)
VARIABLES_AND_OPTIONS = {
    *ROLE_VARIABLES,
    *(name for playbook in PLAYBOOKS for name in specs.accepted_options(playbook)),
}
# Names without an underscore are also ordinary words.
IDENTIFIERS = "|".join(name for name in sorted({*VARIABLES_AND_OPTIONS, *PLAYBOOKS}) if "_" in name)
ACTION = re.compile(rf"{COMMAND}|\b(?:{IDENTIFIERS})\b|(?<!\S)-e \S+=|\bWait\b|playbook again|try again")
# The parameters of Playbook itself.
OF_ANSIBLE = {"check", "inventory", "limit"}
# Where it is suggested, the playbook ("" for a rerun of any playbook), and the options.
Suggestion = tuple[str, str, set[str]]


def first_literal(call: ast.Call) -> str:
    return str(call.args[0].value) if call.args and isinstance(call.args[0], ast.Constant) else ""


def calls(*names: str) -> Iterator[tuple[str, ast.Call]]:
    for source in sources():
        for node in source.nodes:
            if isinstance(node, ast.Call) and called(node) in names:
                yield source.place(node), node


def message_parts(path: Path) -> Iterator[Any]:
    for task in tasks(path):
        step = task.get("quorum.kubeadm.step") or {}
        yield from step["args"]["next"] if step.get("name") == "message" else ()


def suggestions() -> Iterator[Suggestion]:
    for place, call in calls("Playbook", "Rerun"):
        yield place, first_literal(call), {option.arg for option in call.keywords if option.arg} - OF_ANSIBLE
    for path in YAML:
        for part in message_parts(path):
            if isinstance(part, dict):
                yield where(path), part.get("playbook", ""), set(part.get("options") or part.get("rerun") or ())
    # These tables build their commands at run time.
    for operation in OPERATIONS:
        for actions in alternatives_of(operation.resume_step()):
            yield from ((operation.name, run.name, set(run.options)) for run in actions if isinstance(run, Playbook))
    yield from ((entry.variables[0], name, set()) for entry in INPUTS for name in entry.applied_by)


def texts(node: ast.AST) -> Iterator[ast.Constant]:
    """The strings in the code, except for documentation and what an action is given."""
    is_documentation = isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) in (
        "DOCUMENTATION",
        "EXAMPLES",
        "RETURN",
    )
    if (
        is_documentation
        or called(node) in ("saying", "Shell")
        or (isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant))
    ):
        return
    if isinstance(node, ast.Constant) and isinstance(node.value, str):
        yield node
    for child in ast.iter_child_nodes(node):
        yield from texts(child)


@pytest.mark.slow
def test_suggested_playbooks_and_options_exist_under_their_current_names() -> None:
    problems = []
    for place, playbook, names in suggestions():
        if playbook and playbook not in PLAYBOOKS:
            problems.append(f"{place}: there is no playbook {playbook}")
            continue
        accepted = {
            name for candidate in ([playbook] if playbook else PLAYBOOKS) for name in specs.accepted_options(candidate)
        }
        problems += [f"{place}: {playbook} has no option {name}" for name in names - accepted - ROLE_VARIABLES]
    assert problems == []


def test_suggested_variables_exist_under_their_current_names() -> None:
    edits = [
        (source.place(node), source.text(node.args[0]))
        for source in sources()
        for node in source.nodes
        if isinstance(node, ast.Call) and called(node) in ("SetVariable", "UnsetVariable")
    ]
    assert [(place, name) for place, name in edits if "{}" not in name and name not in VARIABLES_AND_OPTIONS] == []


def test_python_names_no_playbook_to_run_in_prose() -> None:
    found = [(source, text) for source in sources() for text in texts(source.tree) if PROSE.search(str(text.value))]
    assert [f"{source.place(text)}: {text.value!r}" for source, text in found] == []


def is_text_only(source: Source, step: ast.expr) -> bool:
    """Whether the step mentions an action without having it."""
    if called(step) == "NextStep" and isinstance(step, ast.Call):
        return any(re.search(COMMAND, source.text(part)) for part in step.args)
    return bool(ACTION.search(source.text(step))) and not source.text(step).startswith("Nothing")


def test_a_next_step_that_names_a_command_a_variable_or_a_wait_is_a_value() -> None:
    found = [source.place(step) for source, step in next_steps() if is_text_only(source, step)]
    assert found == []


def test_no_sentence_suggests_a_shell_command_in_prose() -> None:
    found = [(source, text) for source in sources() for text in texts(source.tree)]
    assert [source.place(text) for source, text in found if SUGGESTED_COMMAND.search(str(text.value))] == []


def test_no_command_gives_kubectl_a_yaml_mapping_as_its_patch() -> None:
    """kubectl takes any patch that starts with a brace for JSON."""
    patch = re.compile(r"(?:-p|--patch) '\{\w")
    strings = (
        (source, node) for source in sources() for node in ast.walk(source.tree) if isinstance(node, ast.Constant)
    )
    assert [source.place(node) for source, node in strings if patch.search(str(node.value))] == []


def test_no_next_step_loses_its_actions_through_formatting() -> None:
    assert [source.place(step) for source, step in next_steps() if source.loses_actions(step)] == []


def test_tasks_name_no_playbook_to_run_in_prose() -> None:
    messages = [(path, part) for path in YAML for part in message_parts(path) if isinstance(part, str)]
    for path in YAML:
        for task in tasks(path):
            for module, key in (("assert", "fail_msg"), ("fail", "msg"), ("debug", "msg")):
                messages.append((path, str((task.get(f"ansible.builtin.{module}") or {}).get(key, ""))))
    assert [(where(path), text) for path, text in messages if PROSE.search(text)] == []


def test_the_rules_find_what_they_look_for() -> None:
    found = {(playbook, name) for _place, playbook, names in suggestions() for name in names}
    assert {
        ("replace_node", "nodes"),
        ("", "shutdown_backup"),
        ("rotate_ca", "rotate_drop"),
        ("add_nodes", "nodes"),
    } <= found
    assert all(
        map(PROSE.search, ("Run site first", "Make it reachable, or use remove_node; ", "Use the reset playbook"))
    )
    assert all(map(ACTION.search, ("Correct kube_addons", "Wait for it", "Look: kubectl get pods", "Add -e nodes=w1")))
    assert SUGGESTED_COMMAND.search("Delete it, then run systemctl daemon-reload")
    steps = {source.text(step) for source, step in next_steps()}
    assert {"Swap them", "Copy the key to every control plane node", "Use another snapshot"} <= steps
    assert not PROSE.search("site never upgrades, and adopt replaces this file")
