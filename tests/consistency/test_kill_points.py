"""Every task that a test or campaign uses as a kill point exists under that name."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.consistency.repo import ROOT, load, playbook_files
from tests.consistency.rules import rule

CAMPAIGNS = sorted((ROOT / "tests" / "faults").rglob("*.py"))
LABS = sorted((ROOT / "tests" / "integration").glob("test_*.py"))


def names(tasks: list[dict[str, Any]] | None) -> Iterator[str]:
    for task in tasks or []:
        if "name" in task:
            yield str(task["name"])
        for part in ("tasks", "pre_tasks", "post_tasks", "handlers", "block", "rescue", "always"):
            yield from names(task.get(part))


def titles() -> list[str]:
    """What Ansible prints when a task begins."""
    found = []
    for path in (*playbook_files(), *ROOT.glob("playbooks/tasks/**/*.yml")):
        found += [f"TASK [{name}]" for name in names(load(path))]
        found += [f"PLAY [{play['name']}]" for play in load(path) if "name" in play]
    for path in ROOT.glob("roles/*/tasks/*.yml"):
        found += [f"TASK [quorum.kubeadm.{path.parts[-3]} : {name}]" for name in names(load(path))]
    return found


TITLES = "\n".join(titles())


def strings(path: Path) -> Iterator[str]:
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.Constant) and isinstance(node.value, str):
            yield node.value


@rule(CAMPAIGNS)
def test_the_tasks_of_a_campaign_are_there(path: Path) -> None:
    patterns = [one for text in strings(path) if text.startswith("TASK ") for one in re.split(r"\|(?=TASK )", text)]
    assert not [pattern for pattern in patterns if not re.search(pattern, TITLES)]


@rule(LABS)
def test_the_tasks_at_which_a_test_kills_are_there(path: Path) -> None:
    points = [
        str(element.value)
        for node in ast.walk(ast.parse(path.read_text()))
        if isinstance(node, ast.Assign) and [getattr(one, "id", "") for one in node.targets] == ["points"]
        for element in getattr(node.value, "elts", [])
        if isinstance(element, ast.Constant) and " | " in str(element.value)
    ]
    assert not [point for point in points if point not in TITLES]
