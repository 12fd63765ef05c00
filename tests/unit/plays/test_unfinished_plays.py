# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An unfinished operation stops the playbooks that conflict with it, before their first change."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.plays.test_validate_first_plays import changes, with_certificates


def with_record(plays: Rehearsal, host: str, operation: str) -> Rehearsal:
    plays.answers["node_info"][host]["node"]["kubernetes"]["unfinished"] = {operation: ""}
    return plays


@pytest.mark.parametrize(
    ("command", "operation"),
    [
        ("rolling_restart", "move"),
        ("site", "endpoint-switch"),
        ("reboot", "static-pods"),
        ("move_node -e nodes=cp2", "join"),
        ("change_endpoint", "move"),
        ("rotate_ca --check", "endpoint-removal"),
    ],
)
def test_a_conflicting_playbook_changes_nothing(tmp_path: Path, command: str, operation: str) -> None:
    playbook, *words = command.split()
    plays = with_record((with_certificates if playbook == "rotate_ca" else serving)(tmp_path), "cp2", operation)
    assert plays.play(playbook, *words) != 0, plays.output
    assert f"{playbook} cannot run until another operation is finished" in " ".join(plays.output.split())
    assert changes(plays) == []


@pytest.mark.parametrize(("name", "is_permitted"), [("lb2", True), ("w2", False)])
def test_only_a_load_balancer_is_added_during_a_ca_rotation(tmp_path: Path, name: str, is_permitted: bool) -> None:
    plays = with_record(serving(tmp_path), "cp1", "ca-rotation")
    assert (plays.play("add_nodes", "-e", f"nodes={name}") == 0) == is_permitted, plays.output
    assert ("playbook" not in plays.of("run_lock")[0].arguments) == is_permitted


def test_site_runs_during_a_move_and_its_verify_names_the_command(tmp_path: Path) -> None:
    plays = with_record(serving(tmp_path), "w1", "move")
    assert plays.play("site") == 0, plays.output
    assert "a move to a new address is unfinished" in " ".join(plays.output.split())
    assert "-e nodes=w1" in plays.output


def test_stopped_static_pods_start_before_the_cluster_is_read(tmp_path: Path) -> None:
    plays = with_record(serving(tmp_path), "cp2", "static-pods")
    plays.answers["node_info"]["cp2"]["node"]["kubernetes"]["stopped_pods"] = {"cause": "restart"}
    plays.answers["cluster_info"] = {"*": {"failed": True, "msg": "the API is still down"}}
    assert plays.play("rolling_restart") != 0, plays.output
    (recovery,) = plays.of("static_pods_hold")
    assert (recovery.host, recovery.arguments["state"]) == ("cp2", "recovered")
    later = [call.module for call in plays.calls[plays.calls.index(recovery) :]]
    assert later.index("node_info") < later.index("cluster_info")
