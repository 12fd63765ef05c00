# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs repair_node through Ansible, with test doubles for host-side modules."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.kubelet_settings import merge
from tests.unit.plays.test_power_plays import powered
from tests.unit.plugins.module_utils.verify.test_verify_hosts import HEALTHY


def test_a_hung_runtime_is_restarted_without_a_drain_and_its_node_is_awaited(tmp_path: Path) -> None:
    plays = powered(tmp_path)
    node = plays.answers["node_info"]["w1"]["node"]
    node["health"] = merge(HEALTHY["health"], {"errors": {"containerd": "does not respond"}})
    node["kernel"] = HEALTHY["kernel"]
    assert plays.play("repair_node", "-e", "nodes=w1") == 0, plays.output
    calls = [call for call in plays.calls if call.module in ("kube_drain", "machine_step", "node_settled")]
    assert [(call.module, call.host) for call in calls] == [("machine_step", "w1"), ("node_settled", "w1")]
    assert {"action": "restart", "target": "containerd"} in calls[0].arguments["repairs"]
    assert not plays.of("cluster_verify")[0].arguments["probe_pods"]


def test_the_repair_of_a_load_balancer_waits_for_the_vip_before_it_is_verified(tmp_path: Path) -> None:
    plays = powered(tmp_path)
    plays.answers["node_info"]["lb1"]["node"]["units"]["haproxy"] = {"active": "inactive"}
    plays.play("repair_node", "-e", "nodes=lb1")
    calls = [call for call in plays.calls if call.module in ("machine_step", "cluster_verify")]
    assert [call.arguments.get("step", "verify") for call in calls] == ["repair", "await_vip", "verify"], plays.output


def test_a_named_file_is_restored_instead(tmp_path: Path) -> None:
    plays, path = powered(tmp_path), "/etc/containerd/config.toml"
    assert plays.play("repair_node", "-e", "nodes=w1", "-e", f"repair_files={path}") == 0, plays.output
    (call,) = plays.of("machine_step")
    assert (call.host, call.arguments["step"], call.arguments["files"]) == ("w1", "restore_files", [path])
    assert plays.of("node_settled", "w1")
