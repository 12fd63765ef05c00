# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the operation that docs/extending.md shows, from the files that it prints."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.consistency.recipe import add_example
from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.plays.test_power_plays import powered, story


@pytest.fixture
def plays(tmp_path: Path) -> Rehearsal:
    plays = powered(tmp_path)
    add_example(plays.own_collection())
    # This stands in for fstrim, and notes its call like a module.
    fstrim = plays.folder / "bin" / "fstrim"
    fstrim.write_text(f"""#!/bin/sh\necho '["fstrim", "here", {{}}, false]' >>{plays.folder}/calls.jsonl\n""")
    fstrim.chmod(0o755)
    return plays


def test_check_mode_prints_the_plan_and_changes_nothing(plays: Rehearsal) -> None:
    assert plays.play("trim_disks", "--check") == 0, plays.output
    assert "Trim the disks: 5 machines" in plays.output
    assert plays.order() == []


def test_each_selected_node_is_changed_while_it_is_out_of_service(plays: Rehearsal) -> None:
    assert plays.play("trim_disks", "-e", "nodes=w1,cp1") == 0, plays.output
    assert story(plays, "etcd_gate", "etcd_maintenance", "kube_drain", "lb_backend", "fstrim", "machine_wait") == [
        *("take_down cp1", "drained cp1", "take_down cp1", "drained cp1", "drained cp1", "move_leader cp1"),
        *("restart cp1", "fstrim here", "healthy cp1", "ready cp1", "ready cp1", "uncordoned cp1"),
        *("drained w1", "fstrim here", "healthy w1", "uncordoned w1"),
    ]
