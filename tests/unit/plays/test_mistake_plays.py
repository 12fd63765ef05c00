# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A real run prints each mistake once and before any plan, with Ansible's default callback and with `progress`."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.plays.test_progress_plays import use_progress
from tests.unit.preflight_world import World


@pytest.mark.parametrize("callback", ["default", "progress"])
def test_each_mistake_is_printed_once(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, callback: str) -> None:
    world = World()
    for name in ("cp2", "cp3", "w1", "w2", "lb2"):
        world.drop(name)
    plays = Rehearsal(tmp_path / "rehearsal", world)
    plays.settle()
    if callback == "progress":
        use_progress(plays, monkeypatch)
    plays.variables |= {"kube_vip": "10.0.0.100/24", "kubelet_config": {"maxPods": "many"}}
    assert plays.play("site") != 0
    fatal = [line for line in plays.output.splitlines() if line.startswith("FATAL")]
    assert len(fatal) == 2, plays.output
    assert "Preflight of 2 hosts: 2 fatal" in plays.output
    assert plays.output.count("Remove /24: set kube_vip to 10.0.0.100. See ") == 1, plays.output
    assert plays.output.count("maxPods") == fatal[1].count("maxPods") > 0, plays.output
    assert "starts a new cluster" not in plays.output
    assert "WARNING" not in plays.output
