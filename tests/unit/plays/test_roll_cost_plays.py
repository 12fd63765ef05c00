# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each node adds to an upgrade, in counts. Nodes take turns, so the operator waits for all of it."""

from __future__ import annotations

import re
from collections import Counter
from pathlib import Path

import pytest

from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.plays.test_proxy_scale_plays import turns
from tests.unit.plays.test_upgrade_plays import running
from tests.unit.upgrade_world import NEW, OLD, cluster_result


@pytest.fixture
def plays(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Rehearsal:
    """A cluster whose upgrade succeeds. Ansible reports each worker that it forks."""
    monkeypatch.setenv("ANSIBLE_SHOW_PER_HOST_START", "1")
    plays = running(tmp_path, OLD)
    plays.answers["cluster_info"]["*"] = [plays.answers["cluster_info"]["*"], {"cluster": cluster_result(NEW)}]
    plays.answers["kubeadm"] = {"*": {}}
    return plays


def forks_in_turn(plays: Rehearsal) -> Counter[str]:
    rolling = "".join(play for play in plays.output.split("\nPLAY [") if "Change the machines in turn]" in play)
    return Counter(re.findall(r"\[started TASK: .* on (\S+)\]", rolling))


def remote_calls_in_turn(plays: Rehearsal) -> dict[str, int]:
    return {node: sum(call.host != "localhost" for call in calls) for node, calls in turns(plays.calls).items()}


@pytest.mark.main
def test_the_cost_of_each_node(plays: Rehearsal) -> None:
    assert plays.play("upgrade", "-e", f"kube_version={NEW}") == 0, plays.output
    assert forks_in_turn(plays) == {"cp2": 34, "cp3": 32, "cp1": 32, "w1": 12}
    # The first control plane also stores kubeadm's configuration.
    assert remote_calls_in_turn(plays) == {"cp2": 21, "cp3": 20, "cp1": 20, "w1": 4}


def test_packages_and_a_new_etcd_stay_within_the_limits(plays: Rehearsal) -> None:
    plays.variables["kube_source"] = "public"
    plays.answers["static_pods"] = {"*": {"touches_etcd": True}}
    assert plays.play("upgrade", "-e", f"kube_version={NEW}") == 0, plays.output
    forks = forks_in_turn(plays)
    assert forks == {"cp2": 38, "cp3": 36, "cp1": 36, "w1": 14}
    # etcd's tools are in no package, and its member needs two calls before it stops.
    assert remote_calls_in_turn(plays) == {"cp2": 24, "cp3": 23, "cp1": 23, "w1": 4}
    installed = [
        call.arguments.get("only") or call.arguments["packages"]
        for call in turns(plays.calls)["cp3"]
        if call.module in ("bundle_files", "release_packages")
    ]
    assert installed == [["kubeadm"], ["etcdctl", "etcdutl"], ["kubelet", "kubectl"]]
