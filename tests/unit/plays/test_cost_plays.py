# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cost of runs that change nothing, in counts instead of time. Ansible forks even for a task that it skips."""

from __future__ import annotations

import re
from collections import Counter
from pathlib import Path

from bench.scale import add_receipts
from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.plays.test_upgrade_plays import running
from tests.unit.upgrade_world import OLD


def tasks_by_host(plays: Rehearsal) -> dict[str, int]:
    """The tasks that ran or were skipped, from the recap."""
    rows = re.findall(r"^(\S+) +: ok=(\d+) .* skipped=(\d+) ", plays.output, re.MULTILINE)
    return {host: int(ran) + int(skipped) for host, ran, skipped in rows}


def plays_with_hosts(plays: Rehearsal) -> int:
    return plays.output.count("\nPLAY [") - plays.output.count("skipping: no hosts matched")


def remote_calls(plays: Rehearsal) -> Counter[str]:
    """The other calls use only the API, and run on the controller."""
    on_controller = ("api_route", "run_lock", "kubeconfig")
    return Counter(call.module for call in plays.calls if call.host != "localhost" and call.module not in on_controller)


def test_site_without_changes_reads_each_host_once(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    add_receipts(plays)
    assert plays.play("site") == 0, plays.output
    # The real host_config finds the load balancers' receipts and does not connect.
    assert remote_calls(plays) == {"node_info": 7, "host_config": 2}
    assert [call.arguments["diagnosis"] for call in plays.of("cluster_verify")] == ["none"]
    tasks = tasks_by_host(plays)
    assert (tasks["w1"], tasks["w2"]) == (1, 1), "a task on every worker costs minutes in a large cluster"
    assert sum(tasks.values()) <= 39
    assert plays_with_hosts(plays) <= 10


def test_an_unreachable_worker_adds_no_task_to_the_others(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    plays.answers["node_info"]["w2"] = {"failed": True, "unreachable": True, "msg": "no route to host"}
    add_receipts(plays)
    plays.play("site")
    assert "TASK [Plan | Check that the API accepts the pod network and the add-ons]" in plays.output
    assert tasks_by_host(plays)["w1"] == 1


def test_checking_a_restart_reads_each_host_once(tmp_path: Path) -> None:
    plays = running(tmp_path, OLD)
    plays.variables["kube_version"] = OLD
    assert plays.play("rolling_restart", "--check") == 0, plays.output
    assert remote_calls(plays) == {"node_info": 6, "lb_backend": 2, "drift_info": 4, "static_pods": 3}
    assert sum(tasks_by_host(plays).values()) <= 63
    assert plays_with_hosts(plays) <= 4
    assert sorted(call.host for call in plays.of("node_info")) == sorted(plays.world.hosts)
    assert [call.host for call in plays.of("lb_backend")] == ["lb1", "lb2"]
    assert (len(plays.of("cluster_info")), plays.of("etcd_info")) == (1, [])
    assert "TASK [Verify" not in plays.output
    assert "Read the pools and task files" not in plays.output
