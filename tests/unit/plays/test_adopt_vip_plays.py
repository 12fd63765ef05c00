# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The order in which adopt takes over a hand-built VIP."""

from __future__ import annotations

from pathlib import Path

from tests.unit.plays.rehearsal import serving


def test_all_load_balancers_are_saved_and_bridged_before_one_leaves_the_bridge(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    saved = {"vip": plays.world.cluster["kube_vip"], "port": 6443, "backends": []}
    original = {"vrid": 51, "interface": "eth0"}
    plays.answers["adopt_balancer"] = {"*": {"balancer": {"state": "original", "saved": saved, "original": original}}}
    for name in ("lb1", "lb2"):
        plays.answers["node_info"][name]["node"]["origin"] = {"foreign_vips": [saved["vip"]]}
    plays.play("adopt", "-e", "adopt_vip=true")
    calls = [call for call in plays.of("adopt_balancer") if call.arguments["state"] != "queried"]
    states = [state for state in ("started", "bridged", "managed", "finished") for _host in range(2)]
    assert [call.arguments["state"] for call in calls] == states, plays.output[-3000:]
    assert [call.host for call in calls[2:6]] == ["lb2", "lb1"] * 2
    assert not plays.of("adopt_info")
    (final,) = [call for call in plays.of("host_config", "lb1") if call.arguments.get("receipt")]
    assert calls[5].arguments["files"] == final.arguments["files"]
    assert plays.of("cluster_verify")
