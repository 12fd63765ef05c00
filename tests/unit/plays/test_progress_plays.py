# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an operator sees when the real playbooks run with the progress callback."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest

from bench.scale import add_receipts
from tests.unit.plays.rehearsal import ROOT, Rehearsal, serving
from tests.unit.plays.test_upgrade_plays import running
from tests.unit.upgrade_world import NEW, OLD

NO_OP_LINES = 40
NODES = "cp1, cp2, cp3, w1, w2"
# The rows that a real cluster adds to those of the doubles when no host has joined, so the table has its real height.
CLUSTER_ROWS = (
    ("nodes", NODES, "5 Ready at v1.37.3"),
    *(("api", name, "https://192.0.2.21:6443 ready in 9 ms") for name in ("cp1", "cp2", "cp3", "VIP")),
    ("leases", "node leases", "5, each with its node"),
    ("tokens", "bootstrap tokens", "none left"),
    ("kubeadm-certs", "Secret", "none left"),
    ("etcd data", "cp1, cp2, cp3", "no member starts without its data"),
    ("drills", "last one", "api_server on cp2 today: as expected, clients waited 0.5 s"),
)


def use_progress(plays: Rehearsal, monkeypatch: pytest.MonkeyPatch) -> None:
    # A forked run would keep the callback of the process that it is forked from.
    plays.forked = False
    target = plays.own_collection() / "plugins/callback"
    shutil.copytree(ROOT / "plugins" / "callback", target, dirs_exist_ok=True)
    monkeypatch.setenv("ANSIBLE_STDOUT_CALLBACK", "quorum.kubeadm.progress")
    # The number of heartbeats would depend on the speed of this machine.
    monkeypatch.setenv("ANSIBLE_PROGRESS_HEARTBEAT", "0")


@pytest.fixture
def plays(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Rehearsal:
    """The seven hosts of the lab after a successful `site`."""
    plays = serving(tmp_path)
    use_progress(plays, monkeypatch)
    rows = [
        {"check": check, "subject": subject, "status": "ok", "found": found, "next_step": ""}
        for check, subject, found in CLUSTER_ROWS
    ]
    plays.answers["cluster_verify"]["*"]["rows"] = rows
    return plays


def test_a_no_op_site_fits_in_40_lines_with_its_plan_and_report(plays: Rehearsal) -> None:
    add_receipts(plays)
    assert plays.play("site") == 0, plays.output
    lines = plays.output.splitlines()
    assert len(lines) <= NO_OP_LINES, plays.output
    for expected in ("Preflight of 7 hosts", "0 of 7 hosts join", "node leases", "verify: passed", "get nodes"):
        assert expected in plays.output
    assert "Still to do" not in plays.output
    assert any(line.endswith("Finished: 7 hosts; no changes") for line in lines), plays.output


def test_an_upgrade_names_the_node_that_it_works_on(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    plays = running(tmp_path, OLD)
    use_progress(plays, monkeypatch)
    assert plays.play("upgrade", "-e", f"kube_version={NEW}") != 0, "the double of kubeadm fails on the first node"
    assert re.search(r"Nodes .*\(cp2; 1 of 4\)\n.*FAILED: .*\(cp2\)\n +no addons", plays.output), plays.output


def test_a_failed_verification_ends_with_one_error(plays: Rehearsal) -> None:
    plays.answers["node_info"]["w2"] = {"failed": True, "unreachable": True, "msg": "no route to host"}
    assert plays.play("verify") != 0
    assert plays.output.count("FAILED") == 1, plays.output
    assert plays.output.count("no route to host") == 1, plays.output
    assert "Failed: see the error above" in plays.output
