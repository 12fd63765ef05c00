# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Only playbooks/tasks/service/ takes a machine out of service, so that a safety step cannot be missing from a copy."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from tests.consistency.repo import playbook_files, tasks, where

SERVICE = "playbooks/tasks/service/"
# A drill is a failure on purpose, so it skips the orderly steps.
DRILL = "playbooks/drill.yml"


def files_with(matches: Callable[[dict[str, Any]], bool]) -> set[str]:
    paths = [path for path in playbook_files("**/*.yml") if path.parent.name not in ("addons", "options")]
    return {where(path) for path in paths if any(map(matches, tasks(path)))}


def runs(task: dict[str, Any], role: str, entry_point: str) -> bool:
    call = task.get("ansible.builtin.include_role") or task.get("ansible.builtin.import_role") or {}
    return (call.get("name"), call.get("tasks_from")) == (f"quorum.kubeadm.{role}", entry_point)


def test_one_file_drains_nodes() -> None:
    def drains(task: dict[str, Any]) -> bool:
        call = task.get("quorum.kubeadm.kube_drain")
        return call is not None and "drained" in call.get("state", "drained")

    assert files_with(drains) == {SERVICE + "leave.yml", DRILL}


def test_one_file_drains_api_servers_and_one_enables_them() -> None:
    assert files_with(lambda task: runs(task, "kube_lb", "drain")) == {SERVICE + "withdraw.yml"}
    assert files_with(lambda task: runs(task, "kube_lb", "restore")) == {SERVICE + "return.yml"}


def test_one_file_checks_whether_a_control_plane_can_stop() -> None:
    assert files_with(lambda task: runs(task, "kube_control_plane", "gate")) == {SERVICE + "safety_checks.yml", DRILL}
