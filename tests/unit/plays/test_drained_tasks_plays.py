# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The user's task files that run while a machine is out of service."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.plays.test_abort_plays import LOST, REFUSED, cordoning, last_error
from tests.unit.plays.test_power_plays import powered, story
from tests.unit.plays.test_upgrade_plays import running
from tests.unit.upgrade_world import NEW

STEPS = ("machine_step", "machine_wait", "kube_drain", "lb_backend", "etcd_gate", "etcd_maintenance", "web_request")


def task_file(plays: Rehearsal, name: str = "firmware") -> str:
    """Two tasks that appear in the story as `NAME HOST` and `last HOST`."""
    path = plays.folder / f"{name}.yml"
    tasks = [{"name": action, "quorum.kubeadm.web_request": {"action": action}} for action in (name, "last")]
    path.write_text(yaml.safe_dump(tasks))
    plays.answers.setdefault("web_request", {"*": {}})
    return str(path)


def between(seen: list[str], first: str, last: str) -> list[str]:
    start = seen.index(first) + 1
    return seen[start : seen.index(last, start)]


def test_the_tasks_run_out_of_service_and_every_check_is_repeated_before_the_reboot(tmp_path: Path) -> None:
    plays = powered(tmp_path)
    plays.answers["machine_step"] = {"*": {"changed": True}}
    assert plays.play("reboot", "-e", f"nodes=cp1,lb1 roll_drained_tasks={task_file(plays)}") == 0, plays.output
    seen = story(plays, *STEPS)
    withdrawn = ["take_down cp1", "drained cp1", "drained cp1", "move_leader cp1", "restart cp1"]
    assert between(seen, "started cp1", "reboot cp1") == [
        *("drained cp1", *withdrawn, "firmware cp1", "last cp1", *withdrawn)
    ]
    released = ["check_peers lb1", "release_vip lb1"]
    assert between(seen, "started lb1", "reboot lb1") == [*released, "firmware lb1", "last lb1", *released]
    assert "While out of service, on each of cp1, lb1: /" in plays.output


def test_an_operation_that_keeps_etcd_running_moves_the_leader_for_the_tasks(tmp_path: Path) -> None:
    plays = running(tmp_path, NEW)
    plays.answers["etcd_gate"] = {"*": [{}, {}, REFUSED]}
    options = f"kube_version={NEW} nodes=cp1 restart_pods=kube-apiserver roll_drained_tasks={task_file(plays)}"
    assert plays.play("rolling_restart", "-e", options) != 0
    assert "move_leader cp1" in between(story(plays, *STEPS), "take_down cp1", "firmware cp1"), plays.output
    # The safety check after the tasks has refused.
    assert all(call.check for call in plays.of("static_pods")), plays.output


@pytest.mark.parametrize("failure", [{"failed": True, "msg": "no such device"}, LOST], ids=["failed", "unreachable"])
def test_a_failure_keeps_the_whole_batch_cordoned_and_stops_the_run(tmp_path: Path, failure: dict[str, Any]) -> None:
    plays = powered(tmp_path)
    plays.answers["kube_drain"] = {"*": {"blocked": [], "steps": cordoning("w1")["steps"] + cordoning("w2")["steps"]}}
    plays.answers["web_request"] = {"w1": failure, "*": {}}
    assert plays.play("reboot", "-e", f"nodes=w1,w2 roll_batch=2 roll_drained_tasks={task_file(plays)}") == 2
    assert sorted(story(plays, *STEPS)[-2:]) == ["firmware w1", "firmware w2"], plays.output
    for node in ("w1", "w2"):
        assert f"{node} is not back in service" in plays.output
    assert "roll_drained_tasks did not finish on w" in last_error(plays)
    assert "It repeats these tasks on w" in last_error(plays)


def test_maintain_resumes_at_the_failed_machine_and_reboots_nothing(tmp_path: Path) -> None:
    plays = powered(tmp_path)
    plays.variables["reboot_upgrade_packages"] = True
    plays.answers["web_request"] = {"w1": {"failed": True, "msg": "no such device"}, "*": {}}
    options = ("-e", f"nodes=lb2,w1,w2 roll_drained_tasks={task_file(plays)}")
    assert plays.play("maintain", *options) == 2, plays.output
    for call in plays.of("machine_step"):
        if call.arguments["step"] == "record":
            plays.answers["machine_info"][call.host]["machine"]["record"] |= call.arguments
    plays.answers["web_request"] = {"*": {}}
    assert plays.play("maintain", *options) == 0, plays.output
    steps = ("started", "drained", "firmware", "last", "healthy", "uncordoned", "done")
    assert story(plays, *STEPS)[:-3] == ["queued w2", *(f"{step} {node}" for node in ("w1", "w2") for step in steps)]
    assert "Finished by an earlier run: lb2" in plays.output


def test_the_published_task_file_is_named_like_a_playbook(tmp_path: Path) -> None:
    plays = powered(tmp_path)
    assert plays.play("reboot", "--check", "-e", "roll_drained_tasks=quorum.kubeadm.debian_13") == 0, plays.output
    assert "playbooks/task_files/debian_13.yml" in plays.output
