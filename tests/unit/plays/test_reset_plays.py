# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs reset through Ansible, with test doubles for the modules that touch hosts."""

from __future__ import annotations

import re
from pathlib import Path

from tests.unit.plays.rehearsal import serving

CONFIRM = ("-e", "confirm=kubernetes")


def test_unreachable_host_is_reported_and_the_others_are_reset(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    plays.answers["node_reset"] = {
        "*": {"steps": ["stop and disable kubelet.service"], "leftovers": []},
        "w2": {"failed": True, "unreachable": True, "msg": "no route to host"},
    }
    assert plays.play("reset", *CONFIRM, "-e", "nodes=w1,w2", "-e", "reset_cni_files=a.conf,b.conf") != 0
    (reset,) = [call for call in plays.of("node_reset") if not call.check]
    assert (reset.host, reset.arguments["force"], reset.arguments["cni_files"]) == ("w1", False, ["a.conf", "b.conf"])
    assert "1 of 2 hosts failed: w2" in plays.output


def test_no_host_is_reset_if_one_is_locked(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    plays.answers["node_reset"] = {"*": {"changed": True, "steps": ["stop kubelet.service"], "leftovers": []}}
    plays.answers["run_lock"] = {"*": {}, "w2": {"failed": True, "msg": "Another run is changing this cluster"}}
    assert plays.play("reset", *CONFIRM, "-e", "nodes=all") != 0
    assert "Another run is changing this cluster" in plays.output
    assert {call.check for call in plays.of("node_reset")} == {True}
    assert set(re.findall(r"changed=(\d+)", plays.output)) == {"0"}
    assert plays.play("reset", *CONFIRM, "-e", "nodes=w1", "--check") == 0
    assert "changed=1" in plays.output
