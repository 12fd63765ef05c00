# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When verify checks add-ons, and what it passes to the check."""

from __future__ import annotations

from pathlib import Path

from tests.unit.plays.rehearsal import serving

FAILED = {"check": "add-on proofs", "subject": "web", "status": "fail", "found": "no address", "next_step": ""}


def test_a_cluster_without_addons_skips_the_check_unless_one_is_left(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    assert plays.play("verify") == 0, plays.output
    assert not plays.of("addon_verify")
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
