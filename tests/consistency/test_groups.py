# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plays and plans name the same host groups. A play whose group is misspelled would be skipped without an error."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from functools import cache

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.group_names import OWN
from tests.consistency.repo import MODULES, ROLES, ROOT, options, where

NAME = r"kube_\w+"
READ = re.compile(rf"groups\['({NAME})'\]|'({NAME})' (?:not )?in group|'groups', 'contains', '({NAME})'")
# A phase that is imported several times puts a variable in the middle of its groups' names.
READ_IN_TURN = re.compile(rf"groups\['({NAME})' ~ \((\w+) \| default\('\w+'\)\) ~ '(\w+)'\]")
ADDED_BY_TASK = re.compile(rf"^ *(?:groups|key): \[?({NAME}(?:, {NAME})*)\]?$", re.MULTILINE)
# These hold the groups of released plans that no playbook uses, and the names of Kubespray's variables.
NOT_PLANS = ("plugin_utils/steps/legacy/", "preflight/kubespray.py")
# No play runs on these. The released results of site_plan and site_groups list them, and SiteSchedule reads two.
WITHOUT_PLAY = {"kube_site_begin", "kube_site_etcd_keep", "kube_site_etcd_gone", "kube_site_etcd_unreachable"}


@cache
def playbook_text() -> str:
    """All playbooks, phases and task files, without comments."""
    paths = (path for path in (ROOT / "playbooks").rglob("*.yml") if not path.name.endswith(".meta.yml"))
    return re.sub(r"(?m)^ *#.*$", "", "\n".join(path.read_text() for path in paths))


@cache
def read_by_plays() -> set[str]:
    text = playbook_text()
    names = {"".join(alternatives) for alternatives in READ.findall(text)}
    for start, variable, end in READ_IN_TURN.findall(text):
        turns = re.findall(rf"^ *{variable}: (\w+)$", text, re.MULTILINE)
        assert turns, f"no playbook sets {variable}"
        names.update(f"{start}{turn}{end}" for turn in turns)
    return names - set(OWN)


def added_by_tasks() -> set[str]:
    """The groups that add_host and group_by fill without a plan."""
    return {name for names in ADDED_BY_TASK.findall(playbook_text()) for name in names.split(", ")}


def strings(node: ast.AST) -> Iterator[str]:
    """The strings in Python code, including the parts of f-strings. A step's STATIC_POD_GROUPS fills no group."""
    if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == "STATIC_POD_GROUPS":
        return
    if isinstance(node, ast.Constant) and isinstance(node.value, str):
        yield node.value
    for child in ast.iter_child_nodes(node):
        yield from strings(child)


@cache
def named_by_plans() -> dict[str, str]:
    """Every string in the plugins that is a whole name with the prefix kube_, and a file that has it."""
    found: dict[str, str] = {}
    for path in sorted((ROOT / "plugins").rglob("*.py")):
        text = path.read_text()
        if '"kube_' in text and not any(part in path.as_posix() for part in NOT_PLANS):
            found |= {name: where(path) for name in strings(ast.parse(text)) if re.fullmatch(NAME, name)}
    return found


def operation_of(name: str) -> str:
    """`site` for kube_site_join_worker."""
    return name.split("_")[1]


def test_every_group_of_a_play_is_spelled_out_where_it_is_filled() -> None:
    assert {"kube_site_join_worker", "kube_removal_last_drain", "kube_rotate_sign_etcd"} <= read_by_plays()
    assert sorted(read_by_plays() - set(named_by_plans()) - added_by_tasks()) == []


def test_every_group_of_a_plan_has_a_play() -> None:
    """This also finds a prefix such as kube_site_, from which a plan would assemble names."""
    operations = set(map(operation_of, read_by_plays()))
    variables = {name for role in ROLES for name in options(role)}
    # A playbook can also pass a group's name to a phase in a variable.
    mentioned = set(re.findall(NAME, READ_IN_TURN.sub("", playbook_text())))
    known = {*read_by_plays(), *mentioned, *variables, *MODULES, *WITHOUT_PLAY}
    unknown = {name: path for name, path in named_by_plans().items() if name not in known}
    assert {name: path for name, path in unknown.items() if operation_of(name) in operations} == {}


def test_the_groups_without_a_play_are_still_filled_and_unused() -> None:
    assert set(named_by_plans()) - read_by_plays() >= WITHOUT_PLAY


def test_every_name_that_a_play_assembles_is_understood() -> None:
    assert re.findall(r"groups\['\w*' ~.*", READ_IN_TURN.sub("", playbook_text())) == []
