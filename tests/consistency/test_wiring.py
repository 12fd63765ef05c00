# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans compute, and playbooks pass their results on."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from jinja2 import Environment, nodes

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from tests.consistency.repo import ROOT, entry_playbooks, imported_playbook, load, playbook_files
from tests.consistency.rules import rule

PLAYBOOKS = playbook_files()
FILES = [*PLAYBOOKS, *sorted((ROOT / "playbooks" / "tasks").rglob("*.yml"))]
ROLE_TASKS = sorted(ROOT.glob("roles/*/tasks/*.yml"))
PUBLIC = entry_playbooks()
IMPORT = "ansible.builtin.import_playbook"
CONDITIONS = ("when", "until", "failed_when", "changed_when", "that")
MAX_FILTERS = 3


def name_of(path: Path) -> str:
    return str(path.relative_to(ROOT))


def tasks(entries: list[dict[str, Any]], inherited: dict[str, Any]) -> Iterator[dict[str, Any]]:
    """Every task, with the keywords that it inherits from its play and its blocks."""
    for entry in entries:
        children = [task for key in ("tasks", "block", "rescue", "always") for task in entry.get(key, [])]
        if children:
            yield from tasks(children, {**inherited, **entry})
        else:
            yield {**inherited, **entry}


def templates(value: Any, key: str = "") -> Iterator[str]:
    if isinstance(value, dict):
        for name, entry in value.items():
            yield from templates(entry, name)
    elif isinstance(value, list):
        for entry in value:
            yield from templates(entry, key)
    elif isinstance(value, str):
        yield f"{{{{ {value} }}}}" if key in CONDITIONS else value


def filters_in(template: str) -> Iterator[int]:
    """The number of filters in each expression. `default` computes nothing, so it is not counted."""
    for output in Environment(autoescape=True).parse(template).find_all(nodes.Output):
        for expression in output.nodes:
            found = [expression, *expression.find_all(nodes.Filter)]
            yield sum(isinstance(node, nodes.Filter) and node.name != "default" for node in found)


def test_the_collection_sets_no_group_variables() -> None:
    """Ansible ranks group_vars next to a playbook above those of the user's inventory."""
    assert not list(ROOT.glob("playbooks/**/*_vars"))


def test_no_directory_hides_a_playbook() -> None:
    """Ansible would resolve quorum.kubeadm.site to a directory playbooks/site."""
    assert not [path.stem for path in PUBLIC if path.with_suffix("").exists()]


def test_filters_are_counted() -> None:
    assert list(filters_in("{{ a | default([]) | map('b') | select | list }} {{ c(d | first) | last }}")) == [3, 0, 2]


@rule(FILES)
def test_playbooks_compute_nothing(path: Path) -> None:
    long = [text for text in templates(load(path)) if max(filters_in(text), default=0) > MAX_FILTERS]
    assert not long, "compute this in the playbook's plan"


@rule(PUBLIC)
def test_the_first_task_validates_the_options(path: Path) -> None:
    first = load(path)[0]
    if IMPORT in first:
        assert (first[IMPORT], first["vars"]["start_playbook"]) == ("phases/start.yml", path.stem)
        first = load(path.parent / first[IMPORT])[0]
    assert first["tasks"][0]["quorum.kubeadm.step"]["name"] == "playbook_options"


@rule(PLAYBOOKS)
def test_an_imported_playbook_keeps_the_layout(path: Path) -> None:
    """A second start would derive the layout again, and a skipped one would overwrite it."""
    for entry in load(path):
        imported = imported_playbook(path, entry)
        if imported in PUBLIC:
            assert entry.get("vars", {}).get("__imported") is True, entry["name"]
        if imported and imported.name in ("start.yml", "layout.yml", "removal.yml"):
            assert "when" not in entry, entry["name"]


def test_every_result_that_python_reads_is_registered() -> None:
    registered = {task.get("register") for path in (*FILES, *ROLE_TASKS) for task in tasks(load(path) or [], {})}
    read = {
        name
        for path in ROOT.glob("plugins/**/*.py")
        for name in re.findall(r'"(__[a-z][a-z_]*[a-z])"', path.read_text())
    }
    assert registers.PREFLIGHT_FACTS in read
    # stage_check reads this loop variable from the results of a loop.
    assert read - registered == {"__monitor", registers.TIME_RESULTS}
    assert f"{registers.TIME_RESULTS}: true" in (ROOT / "playbooks/tasks/roll/node.yml").read_text()


def test_only_one_file_names_registers() -> None:
    """Modules may name one as the default of an option, which is part of their documentation."""
    others = [
        name_of(path)
        for folder in ("action", "filter", "lookup", "plugin_utils", "module_utils")
        for path in (ROOT / "plugins" / folder).rglob("*.py")
        if path.name != "registers.py" and set(re.findall(r'"(__[a-z][a-z_]*[a-z])"', path.read_text())) - {"__monitor"}
    ]
    assert not others, "import the name from plugin_utils/actions/registers.py"


@rule([*FILES, *ROLE_TASKS])
def test_an_ignored_unreachable_host_does_not_end_the_play(path: Path) -> None:
    """With run_once or any_errors_fatal, ignore_unreachable keeps the play going only together with ignore_errors."""
    fragile = [
        task["name"]
        for task in tasks(load(path) or [], {})
        if task.get("ignore_unreachable")
        and (task.get("run_once") or task.get("any_errors_fatal"))
        and not task.get("ignore_errors")
    ]
    assert not fragile


@rule(FILES)
def test_no_step_gets_module_defaults(path: Path) -> None:
    """They would apply to every step of the play, and a task's own `args` would replace them."""
    assert not [task for task in tasks(load(path), {}) if "quorum.kubeadm.step" in task.get("module_defaults", {})]


def test_no_task_file_is_shadowed_by_a_playbook() -> None:
    """For a nested include, Ansible looks next to the running playbook before it has found the including file."""
    shadowed = []
    for path in (ROOT / "playbooks" / "tasks").rglob("*.yml"):
        for name in re.findall(r"(?:import|include)_tasks: ([\w./]+)$", path.read_text(), re.MULTILINE):
            candidates = {(base / name).resolve() for base in {playbook.parent for playbook in PLAYBOOKS}}
            if any(other.exists() for other in candidates - {(path.parent / name).resolve()}):
                shadowed.append(f"{name_of(path)}: {name}")
    assert not shadowed, "rename the task file"
