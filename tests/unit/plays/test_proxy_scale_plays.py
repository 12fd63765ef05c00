# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""With local proxies, restarting a control plane takes the same calls however many workers the cluster has."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from pathlib import Path

import pytest

from bench.scale import FORKS, add_workers
from tests.unit.plays.rehearsal import Call, Rehearsal
from tests.unit.plays.test_upgrade_plays import running
from tests.unit.preflight_world import PLANES
from tests.unit.upgrade_world import NEW

TURN = Counter(control_plane_info=4, etcd_gate=2, kube_drain=2, host_config=2, static_pods=2, kubeadm=1, node_settled=1)
# This one runs on the controller, and connects to no host.
TURN += Counter(kubeconfig=1)
# The first control plane also uploads kubeadm's configuration.
TURNS = {"cp2": TURN + Counter(kubeadm=1), "cp3": TURN, "cp1": TURN}
# For the plan and the closing verify.
CALLS_PER_WORKER = Counter(node_info=2)


def cluster_of(folder: Path, hosts: int) -> Rehearsal:
    """A healthy cluster with local proxies and no VIP. All hosts but three are workers."""
    plays = running(folder, NEW, local_proxies=True, vip=False)
    nodes = plays.answers["cluster_info"]["*"]["cluster"]["nodes"]
    for name in add_workers(plays, hosts - len(plays.world.hosts)):
        plays.answers["node_info"][name] = {"node": {"receipts": {}, **plays.world.nodes[name]}}
        nodes.append({**nodes[-1], "name": name})
    plays.answers["kubeadm"] = {"*": {}}
    plays.forks = FORKS
    return plays


def turns(calls: list[Call]) -> dict[str, list[Call]]:
    """The calls to any host or the API for each node, which end with its entry in the record."""
    found: dict[str, list[Call]] = {}
    current: list[Call] = []
    for call in calls:
        if call.module != "upgrade_record":
            current.append(call)
            continue
        if call.arguments.get("step") == "finished":
            found[call.host] = current
        current = []
    return found


@pytest.mark.parametrize(
    ("hosts", "wait_seconds"),
    [(6, 3), pytest.param(1000, 14, marks=pytest.mark.by_hand(reason="takes minutes; six hosts get the same calls"))],
)
def test_the_calls_of_a_restart_do_not_depend_on_the_workers(tmp_path: Path, hosts: int, wait_seconds: int) -> None:
    plays = cluster_of(tmp_path, hosts)
    workers = set(plays.world.hosts) - set(PLANES)
    assert len(workers) == hosts - len(PLANES)
    status = plays.play("rolling_restart", "-v", "-e", f"nodes={','.join(PLANES)} restart_pods=kube-apiserver")
    assert status == 0, plays.output[-5000:]

    restarts = [call for call in plays.of("static_pods") if not call.check]
    assert sorted(call.host for call in restarts) == list(PLANES)
    assert all("shutdown-delay-duration" in str(call.arguments["config"]) for call in restarts)
    assert re.findall(r'"waited_seconds": (\d+)', plays.output) == [str(wait_seconds)] * len(PLANES)

    per_turn = {name: Counter(call.module for call in calls) for name, calls in turns(plays.calls).items()}
    assert per_turn == TURNS
    per_host: dict[str, Counter[str]] = defaultdict(Counter)
    for call in plays.calls:
        per_host[call.host][call.module] += 1
    assert {name: per_host[name] for name in workers if per_host[name] != CALLS_PER_WORKER} == {}

    # Ansible's own modules have no doubles, so only the output shows where they ran.
    rolled = "".join(play for play in plays.output.split("\nPLAY [") if play.startswith("Nodes | Change the machines"))
    reached = re.findall(r"^(?:ok|changed): \[(?:\S+ -> )?([\w.-]+)", rolled, re.MULTILINE)
    assert set(reached) == {*PLANES, "localhost"}
