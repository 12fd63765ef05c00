# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Only playbooks/tasks/service/ takes a machine out of service, so that a safety step cannot be missing from a copy."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any
from unittest.mock import MagicMock

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.operation import maintenance_steps
from tests.consistency.repo import ROOT, playbook_files, tasks, where

SERVICE = "playbooks/tasks/service/"
# A drill is a failure on purpose, so it skips the orderly steps.
DRILL = "playbooks/drill.yml"


def files_with(matches: Callable[[dict[str, Any]], bool]) -> set[str]:
    paths = [path for path in playbook_files("**/*.yml") if path.parent.name not in ("addons", "options")]
    paths += ROOT.glob("roles/*/tasks/*.yml")
    return {where(path) for path in paths if any(map(matches, tasks(path)))}


def runs(task: dict[str, Any], role: str, entry_point: str) -> bool:
    call = task.get("ansible.builtin.include_role") or task.get("ansible.builtin.import_role") or {}
    return (call.get("name"), call.get("tasks_from")) == (f"quorum.kubeadm.{role}", entry_point)


def test_one_file_drains_nodes() -> None:
    def drains(task: dict[str, Any]) -> bool:
        call = task.get("quorum.kubeadm.kube_drain")
        return call is not None and "drained" in call.get("state", "drained")

    assert files_with(drains) == {SERVICE + "drain.yml", DRILL}


def test_one_file_drains_api_servers_and_one_enables_them() -> None:
    assert files_with(lambda task: runs(task, "kube_lb", "drain")) == {SERVICE + "drain_api_server.yml"}
    assert files_with(lambda task: runs(task, "kube_lb", "restore")) == {SERVICE + "enable_api_server.yml"}


def test_one_file_checks_whether_a_control_plane_can_stop() -> None:
    callers = files_with(lambda task: runs(task, "kube_control_plane", "gate"))
    assert callers == {SERVICE + "check_control_plane.yml", DRILL}


def test_one_file_moves_etcd_leadership() -> None:
    def moves_leader(task: dict[str, Any]) -> bool:
        return (task.get("quorum.kubeadm.etcd_maintenance") or {}).get("action") == "move_leader"

    assert files_with(moves_leader) == {"roles/etcd/tasks/prepare_stop.yml"}


def listed_in(name: str) -> list[str]:
    """The task files that a file of the procedure lists, in their order."""
    lists = [task["vars"].values() for task in tasks(ROOT / SERVICE / name) if "vars" in task and "loop" in task]
    return [step for values in lists for steps in values for step in steps]


@pytest.mark.parametrize(
    ("name", "select"),
    [
        ("leave_steps.yml", maintenance_steps.select_leave_steps),
        ("return_steps.yml", maintenance_steps.select_return_steps),
        ("safety_checks.yml", maintenance_steps.select_checks),
    ],
)
def test_python_selects_exactly_the_listed_steps(name: str, select: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    """A step that only one side knows would never run."""
    monkeypatch.setattr(maintenance_steps, "_selected", list)
    assert select(MagicMock(), maintenance_steps.Circumstances()) == listed_in(name)
    assert all((ROOT / SERVICE / f"{step}.yml").is_file() for step in listed_in(name))


def test_the_steps_after_the_users_tasks_repeat_those_before() -> None:
    leave = listed_in("leave_steps.yml")
    assert listed_in("drained_tasks.yml") == ["undo_drain", *leave[leave.index("safety_checks") : -1]]
