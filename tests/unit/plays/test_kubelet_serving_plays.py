# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every playbook that can leave a kubelet without a serving certificate approves its request."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.kubelet_settings import merge
from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.plays.test_power_plays import powered
from tests.unit.plays.test_renewal_plays import ENDED, expiring, look
from tests.unit.plays.test_restore_plays import SNAPSHOT, WORDS, with_snapshot
from tests.unit.plays.test_site_plays import new, new_ca, simulated
from tests.unit.plays.test_upgrade_plays import running
from tests.unit.plugins.module_utils.verify.test_verify_hosts import HEALTHY
from tests.unit.preflight_world import PLANES, WORKERS
from tests.unit.upgrade_world import NEW, OLD, cluster_result

SERVING = {"kube_kubelet_serving_certificates": True}


def approvals(plays: Rehearsal) -> list[tuple[list[str], bool]]:
    """For each call: the nodes that it waits for, and whether it stores the names."""
    return [(call.arguments["expect"], call.arguments["store_names"]) for call in plays.of("kubelet_serving_csr")]


def test_a_rolling_restart_approves_each_node_in_its_turn(tmp_path: Path) -> None:
    """With the settings of the first step in docs/certificates.md."""
    plays = running(tmp_path, NEW)
    plays.answers["kubeadm"] = {"*": {}}
    unverified = {"kube_control_plane_api_server_args": {"kubelet-certificate-authority": ""}}
    plays.variables |= {**SERVING, **unverified, "kube_version": NEW}
    assert plays.play("rolling_restart") == 0, plays.output[-3000:]
    *turns, last = approvals(plays)
    assert sorted(turns) == [([name], False) for name in (*PLANES, "w1")]
    assert last == ([], True)


def test_a_renewal_waits_for_the_rejoined_worker_and_leaves_a_failure_to_verify(tmp_path: Path) -> None:
    plays = expiring(tmp_path)
    plays.variables |= SERVING
    expired = {**look(200, ("worker",), ENDED), "ca_pem": new_ca(tmp_path)}
    plays.answers["certificate_renewal"] |= {name: look(200) for name in PLANES} | {"w1": expired}
    for node in plays.answers["cluster_info"]["*"]["cluster"]["nodes"]:
        node["ready"] = node["name"] != "w1"
    plays.answers["kubelet_serving_csr"] = {"*": {"missing": ["w1"]}}
    assert plays.play("renew_certificates") == 0, plays.output[-3000:]
    assert approvals(plays) == [(["w1"], True)]
    assert plays.of("cluster_verify")


def test_a_limited_join_stores_the_names_of_all_nodes(tmp_path: Path) -> None:
    ca_pem = new_ca(tmp_path)
    plays = simulated(tmp_path, ca_pem)(change=new(("w3", "worker", "10.0.0.43")))
    plays.variables |= SERVING
    assert plays.play("site", "--limit", "w3,cp1") == 0, plays.output[-3000:]
    assert approvals(plays) == [(["w3"], True)]
    assert sorted(plays.of("kubelet_serving_csr")[0].arguments["nodes"]) == [*PLANES, *WORKERS, "w3"]


def test_an_upgrade_approves_before_it_verifies(tmp_path: Path) -> None:
    plays = running(tmp_path, OLD)
    plays.variables |= SERVING
    plays.answers["cluster_info"]["*"] = [plays.answers["cluster_info"]["*"], {"cluster": cluster_result(NEW)}]
    plays.answers["kubeadm"] = {"*": {}}
    assert plays.play("upgrade", "-e", f"kube_version={NEW}") == 0, plays.output[-3000:]
    modules = [call.module for call in plays.calls if call.module in ("kubelet_serving_csr", "cluster_verify")]
    assert modules == ["kubelet_serving_csr", "cluster_verify"]


def test_a_repair_waits_for_the_repaired_node(tmp_path: Path) -> None:
    plays = powered(tmp_path)
    plays.variables |= SERVING
    node = plays.answers["node_info"]["w1"]["node"]
    node["health"] = merge(HEALTHY["health"], {"errors": {"containerd": "does not respond"}})
    node["kernel"] = HEALTHY["kernel"]
    assert plays.play("repair_node", "-e", "nodes=w1") == 0, plays.output[-3000:]
    assert approvals(plays) == [(["w1"], True)]


def test_a_restore_stores_the_names_again(tmp_path: Path) -> None:
    plays = with_snapshot(tmp_path)
    plays.variables |= SERVING
    assert plays.play("restore_etcd", "-e", f"snapshot={SNAPSHOT}", "-e", WORDS) == 0, plays.output[-3000:]
    assert approvals(plays) == [([], True)]
