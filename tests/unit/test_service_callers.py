# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""leave.yml and return.yml ignore an unreachable host, and need any_errors_fatal to turn it into a failure."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path

import yaml

PLAYBOOKS = Path(__file__).parents[2] / "playbooks"
SERVICE = {PLAYBOOKS / "tasks/service/leave_steps.yml", PLAYBOOKS / "tasks/service/return_steps.yml"}
# This play chooses its task file with a variable.
ROLL = PLAYBOOKS / "phases/roll.yml"


def includes_service(text: str, directory: Path) -> bool:
    paths = {(directory / name).resolve() for name in re.findall(r"_tasks: ([\w./]+\.yml)", text)}
    return any(path in SERVICE or file_includes_service(path) for path in paths)


@cache
def file_includes_service(path: Path) -> bool:
    return includes_service(path.read_text(), path.parent)


def test_every_play_that_takes_a_machine_out_of_service_stops_at_any_error() -> None:
    paths = [path for path in (*PLAYBOOKS.glob("*.yml"), *PLAYBOOKS.glob("phases/*.yml")) if path.suffixes == [".yml"]]
    callers = [
        play
        for path in paths
        for play in yaml.load(path.read_text(), yaml.CSafeLoader)
        if path == ROLL or includes_service(yaml.safe_dump(play.get("tasks")), path.parent)
    ]
    assert len(callers) > 10
    assert not [play["name"] for play in callers if play.get("any_errors_fatal") is not True]
