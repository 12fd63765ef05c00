# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A task that stops a run belongs before the first change, unless it reports the outcome of a change."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.consistency.repo import ROOT, load, playbook_files, tasks

PLAYBOOKS = ROOT / "playbooks"
LATER_PHASES = {path.stem for path in playbook_files("phases/*.yml")} - {"start", "layout", "addresses", "site_prepare"}
STOPS = {"ansible.builtin.assert", "ansible.builtin.fail"}
INCLUDES = ("ansible.builtin.import_tasks", "ansible.builtin.include_tasks")
LOCK = "cluster | take_run_lock | Take the cluster's lock"
OUTCOME, MEASURED = "reports the outcome of a change", "validates a measurement that was just taken"
# For each task, why no plan can detect the problem up front. If a plan can, check it there and add a case to
# test_validate_first_plays.py.
LATE = {
    "Cordon | Stop if the backup has failed": OUTCOME,
    "Drill | Stop if requests are already failing": MEASURED,
    "Drill | Stop if the machine did not respond": OUTCOME,
    "Hosts | Check for leftovers": OUTCOME,
    "Inputs | Require a way to reach the API servers": "no playbook runs it",
    "Nodes | Fail if a service runs with old settings": OUTCOME,
    "Control plane nodes | Stop if one of them has failed": OUTCOME,
    "site | require_seed | Stop if the first control plane node has failed": OUTCOME,
    "Report | Fail if the result is not as expected": OUTCOME,
    "Role | Refuse to run outside the playbooks": "no playbook runs it",
    "join | Report both errors": OUTCOME,
    "service | drained_tasks | Stop because a task failed": OUTCOME,
    "service | task_files | Stop because a task failed": OUTCOME,
    "watched | Stop if clients are already waiting": MEASURED,
}


def names(entries: list[dict[str, Any]], directory: Path) -> Iterator[str]:
    """The names of these tasks, including those in their blocks and included task files."""
    for task in entries:
        yield task["name"]
        yield from names(task.get("block", []), directory)
        for include in (task[key] for key in INCLUDES if key in task):
            path = directory / (include["file"] if isinstance(include, dict) else include)
            if path.exists():
                yield from names(load(path), path.parent)


def stops(task: dict[str, Any]) -> bool:
    step = task.get("quorum.kubeadm.step") or {}
    return bool(STOPS & set(task)) or (step.get("name") == "message" and step["args"].get("fail", True))


def planning_tasks(playbook: Path) -> set[str]:
    """The tasks of the first plays, up to the one that takes the run lock and builds the plan."""
    if playbook.stem == "site" or playbook.stem in LATER_PHASES:
        return set()
    found: set[str] = set()
    for play in (play for play in load(playbook) if play.get("ansible.builtin.import_playbook") != "phases/start.yml"):
        found |= set(names(play.get("tasks", []), playbook.parent))
        if LOCK in found or "tasks" not in play:
            break
    return found


def test_no_later_stage_refuses_what_the_plan_could_know() -> None:
    early = {name for playbook in playbook_files() for name in planning_tasks(playbook)}
    files = [*playbook_files(), *PLAYBOOKS.glob("tasks/**/*.yml"), *ROOT.glob("roles/*/tasks/*.yml")]
    stopping = {task["name"] for path in files for task in tasks(path) if stops(task)}
    assert stopping - early == set(LATE)
