# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""diff only reads, and plans that rewrite a node's files name its manual changes."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.unit.drift_world import Node
from tests.unit.plays.rehearsal import Rehearsal, serving

KEEP = 'To keep it, add event-ttl: "2h" to kube_control_plane_api_server_args'


def edited(folder: Path) -> Rehearsal:
    plays, node = serving(folder), Node(folder / "cp1")
    node.add_flag("--event-ttl=2h")
    plays.answers["drift_info"] = {"cp1": node.result()}
    return plays


def test_diff_calls_every_module_in_check_mode_and_survives_a_failure(tmp_path: Path) -> None:
    plays = edited(tmp_path)
    plays.variables |= {"kube_certificates_renewal_timer": True, "etcd_backup_enabled": True}
    units = ["haproxy.service", "keepalived.service", "containerd.service", "kubelet.service"]
    plays.answers["host_config"] = {
        "*": {"changed": True, "steps": ["update /etc/a"], "stale_units": units, "running_units": units},
        "w2": {"failed": True, "msg": "The disk is full"},
    }
    assert plays.play("diff", "-e", "diff_fail=true") == 2, plays.output
    assert KEEP in plays.output, plays.output
    for line in ("load-balancer:/etc/a (lb1, lb2)", "kubelet:/etc/a (cp1, cp2, cp3, w1)", "backups:/etc/a (cp1, cp2"):
        assert line in plays.output, plays.output
    assert "Not compared: containerd (w2): The disk is full" in plays.output
    assert "Not compared: audit policy" not in plays.output
    assert {"core_addons", "drift_info", "kube_apply", "kube_node", "stale_units"} <= {
        call.module for call in plays.calls
    }
    assert [call for call in plays.calls if not call.check] == []


@pytest.mark.parametrize(
    "words", [("rolling_restart",), ("replace_node", "-e", "nodes=cp1", "-e", "replace_anew=true")]
)
def test_the_plan_names_a_manual_change(tmp_path: Path, words: tuple[str, ...]) -> None:
    plays = edited(tmp_path)
    assert plays.play(*words, "--check") == 0, plays.output
    assert KEEP in plays.output
