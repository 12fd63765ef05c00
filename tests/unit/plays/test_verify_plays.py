# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When verify checks add-ons and compares hosts, and what it passes on."""

from __future__ import annotations

from pathlib import Path

from tests.unit.compared_cluster import Cluster, failure
from tests.unit.plays.rehearsal import serving

FAILED = {"check": "add-on proofs", "subject": "web", "status": "fail", "found": "no address", "next_step": ""}


def test_a_cluster_without_addons_skips_the_check_unless_one_is_left(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    assert plays.play("verify") == 0, plays.output
    assert not plays.of("addon_verify")
    assert not plays.of("host_profile_info")
    plays.answers["cluster_verify"]["*"]["has_addons"] = True
    assert plays.play("verify", "-e", "verify_probe_pods=false", "-e", "verify_timeout=7") == 0, plays.output
    (call,) = plays.of("addon_verify")
    assert (str(call.arguments["probe_pods"]).lower(), float(call.arguments["wait_seconds"])) == ("false", 7)
    assert "concerned" not in call.arguments


def test_a_failed_proof_fails_verify_and_settings_are_not_arguments(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    plays.variables["kube_addons"] = [{"name": "metrics-server", "args": ["--token=hunter2-hunter2"]}]
    plays.answers["addon_verify"]["*"]["rows"] = [FAILED]
    assert plays.play("verify") == 2, plays.output
    assert "FAIL add-on proofs web no address" in " ".join(plays.output.split())
    assert "hunter2" not in plays.output + str(plays.of("addon_verify") + plays.of("cluster_verify"))


def test_a_run_about_one_machine_passes_its_scope(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    plays.answers["cluster_verify"]["*"]["has_addons"] = True
    assert plays.play("remove_node", "-e", "nodes=w1") == 0, plays.output
    (call,) = plays.of("addon_verify")
    assert call.arguments["concerned"]
    assert call.arguments["probe_pods"] is False


def test_hosts_are_compared_only_after_a_failure_and_a_broken_comparison_loses_no_report(tmp_path: Path) -> None:
    plays, cluster = serving(tmp_path), Cluster.create(tmp_path / "hosts")
    cluster.nodes["w2"].edit("/etc/containerd/config.toml", "overlayfs", "btrfs")
    profiles = {name: {"profile": node.compared([], 0).profile} for name, node in cluster.nodes.items()}
    plays.answers["host_profile_info"] = {**profiles, "cp1": {"unreachable": True}, "lb1": {"failed": True}}
    plays.answers["system_objects_info"] = {"*": {"failed": True}}
    plays.answers["cluster_verify"]["*"]["rows"] = [failure("nodes", "w2").result()]
    assert plays.play("verify") == 2, plays.output
    assert plays.output.count("FAIL    nodes") == 1
    assert "Likely cause: /etc/containerd/config.toml on w2" in " ".join(plays.output.split())
    assert "kubeadm's objects, cp1, lb1" in plays.output

    plays.answers["host_profile_info"]["w1"] = {"profile": {"address": "damaged"}}
    assert plays.play("verify") == 2, plays.output
    assert "FAIL nodes w2 it fails" in " ".join(plays.output.split())
    assert "note: the comparison failed" in plays.output
