# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""site guards the etcd members that need it, and no playbook plans on the member list of a split cluster."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.unit.plays.rehearsal import serving


def test_site_guards_only_unguarded_members_and_restarts_nothing(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    first, second, third = (name for name, host in plays.world.hosts.items() if "control_plane" in host["groups"])
    for name, without_data in {first: "bootstraps", second: "refuses", third: "rejoins"}.items():
        start = {"without_data": without_data, "has_log": True, "pending_flags": []}
        plays.answers["node_info"][name]["node"]["kubernetes"]["etcd_start"] = start
    assert plays.play("site") == 0, plays.output
    assert [call.host for call in plays.of("etcd_guard")] == sorted([first, third])
    assert not plays.of("static_pods")
    (kubelet,) = (call for call in plays.of("host_config", first) if call.arguments["receipt"]["name"] == "kubelet")
    (mounts,) = (file for file in kubelet.arguments["files"] if "RequiresMountsFor=" in file["content"])
    assert {"/var/lib/etcd", "/var/lib/kubelet"} <= set(mounts["content"].split())
    assert mounts["path"] not in kubelet.arguments["units"][0]["reads"], "running kubelets would count as outdated"


@pytest.mark.parametrize("playbook", ["site", "replace_node"])
def test_a_split_brain_is_refused_before_anything_changes(tmp_path: Path, playbook: str) -> None:
    plays = serving(tmp_path)
    first, second, _third = (name for name, host in plays.world.hosts.items() if "control_plane" in host["groups"])
    node = plays.answers["node_info"][first]["node"]
    node["etcd"] = {"etcd": {**node["etcd"]["etcd"], "members": [plays.world.member(first)]}}
    assert plays.play(playbook, "-e", f"nodes={second}") != 0
    assert "split brain" in plays.output
    assert plays.order() == []
