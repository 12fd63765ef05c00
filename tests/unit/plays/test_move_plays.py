# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs move_node through Ansible, with test doubles for host-side modules."""

from __future__ import annotations

from pathlib import Path

from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.preflight_world import ADDRESSES, VIP

NEW = "10.0.0.121"


def readdressed(folder: Path, **layout: bool) -> Rehearsal:
    """cp1 has both addresses, and the inventory has the new one."""
    plays, old = serving(folder, **layout), ADDRESSES["cp1"]
    plays.world.hosts["cp1"]["ansible_host"] = NEW
    facts = plays.answers["node_info"]["cp1"]["node"]
    facts["addresses"].append({"interface": "eth0", "address": NEW, "prefix": 24, "family": 4})
    facts["kubernetes"]["node_ip"] = old
    for node in plays.answers["cluster_info"]["*"]["cluster"]["nodes"]:
        node["addresses"] = [{"type": "InternalIP", "address": ADDRESSES[node["name"]]}]
    plays.answers["move_host"] = {"*": {"status": {"old": [old], "new": [NEW], "outdated": True, "endpoint": [VIP]}}}
    return plays


def test_a_control_plane_is_out_of_service_until_its_pods_have_the_new_address(tmp_path: Path) -> None:
    """The run stops at the pods, so the node must stay cordoned and keep its record."""
    plays = readdressed(tmp_path)
    plays.answers["move_pods"] = {"*": {"failed": True, "msg": "not ready"}}
    assert plays.play("move_node", "-e", "nodes=cp1") != 0, plays.output
    steps = [
        f"{call.module} {call.arguments.get('state', '')}".strip()
        for call in plays.calls
        if call.host not in ("lb2", "cp3")
        and not (call.check or call.module.endswith("_info") or call.module in ("api_route", "run_lock", "addon_gate"))
        and call.arguments.get("state") not in ("queried", "checked")
        and (call.module != "host_config" or call.host == "lb1")
    ]
    assert steps == [
        *("etcd_gate", "etcd_gate"),  # in the plan, and before the drain
        "move_host started",
        "kube_drain drained",
        "etcd_gate",
        "lb_backend drained",
        "etcd_maintenance",
        "etcd_gate",
        "move_host moved",
        "host_config",
        "move_host noted",
        "node_settled",
        "lb_backend ready",
        "move_pods",
    ], plays.output
    assert f"server cp1 {NEW}:6443" in str(plays.of("host_config", "lb1")[-1].arguments)
