# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs upgrade_cni and migrate_cni through Ansible, with test doubles for the modules that touch hosts and the API."""

from __future__ import annotations

import hashlib
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.pod_networks import RELEASES
from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.preflight_world import PLANES, WORKERS

POOL = "10.245.0.0/16"
CILIUM = {"kube_cni": "cilium", "kube_proxy": True, "kube_cni_cilium_pod_cidr": POOL}
HELM = """#!/bin/sh
echo '{"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "cilium", "namespace": "kube-system"}}'
"""


def network(**nodes: dict[str, Any]) -> dict[str, Any]:
    """The result of pod_network_info: Cilium serves the nodes that have been switched, and flannel the rest."""
    unmoved = {"switched": False, "cordoned": False, "inside": 0, "outside": 2}
    versions = {"flannel": "0.28.4", **({"cilium": RELEASES["cilium"].version} if nodes else {})}
    found = {name: {**unmoved, **nodes.get(name, {})} for name in (*PLANES, *WORKERS)}
    second = {"pool": POOL, "is_second": True} if nodes else {"pool": "", "is_second": False}
    return {"network": {"versions": versions, "other_releases": [], "policies": 0, "nodes": found, **second}}


@pytest.fixture
def plays(tmp_path: Path) -> Rehearsal:
    return flannel_cluster(tmp_path)


def flannel_cluster(tmp_path: Path) -> Rehearsal:
    """A cluster with flannel, whose clients do not wait."""
    made = serving(tmp_path)
    chart = tmp_path / "cilium.tgz"
    chart.write_text("chart")
    program = made.folder / "bin" / "helm"
    program.write_text(HELM)
    program.chmod(0o755)
    url, _sha256 = RELEASES["cilium"].files["vxlan"]
    made.variables = {
        **CILIUM,
        "kube_cni_release_file": str(chart),
        "kube_source_checksums": {url: hashlib.sha256(chart.read_bytes()).hexdigest()},
    }
    measured = {"phases": {"baseline": {"gap": 0.6}}}
    applied = {"objects": [{"kind": "DaemonSet", "namespace": "kube-system", "name": "cilium"}]}
    made.answers |= {
        "pod_network_info": {"*": network()},
        "drill_probe": {"*": {"directory": "/tmp/run", "finished": True, "problem": "", "measurement": measured}},
        "kube_apply": {"*": applied},
        "pod_network_apply": {"*": applied},
    }
    return made


def steps(plays: Rehearsal) -> list[str]:
    """What the run did to the pod network and the nodes, in order."""
    found = []
    for call in plays.calls:
        given = call.arguments
        if call.module in ("kube_apply", "pod_network_apply") and not call.check:
            found.append(f"apply {given['objects'][0]['kind']}" if "objects" in given else "apply flannel")
        elif call.module in ("pod_network_node", "kube_drain") and given["state"] != "checked":
            found.append(f"{given['state']} {given['node']}")
        elif call.module == "pod_network_removal":
            found.append(f"remove {given['provider']}")
        elif call.module == "pod_network_rollout":
            found.append("wait")
    return found


MOVE = ("drained", "switched", "moved", "uncordoned")


def test_a_migration_moves_one_node_after_another_and_removes_flannel_last(plays: Rehearsal) -> None:
    assert plays.play("migrate_cni", "--check") == 0, plays.output
    assert steps(plays) == []
    assert "w1: drain, Cilium serves its pods (2 now)" in " ".join(plays.output.split())
    assert plays.play("migrate_cni") == 0, plays.output
    nodes = [f"{state} {name}" for name in (*WORKERS, *PLANES) for state in MOVE]
    beside = ["apply DaemonSet", "wait", "apply CiliumNodeConfig"]
    assert steps(plays) == [*beside, *nodes, "apply DaemonSet", "wait", "remove flannel"]
    assert "The longest client wait was 0.6 s" in plays.output


def test_it_goes_back_by_the_inventory_and_the_runtime_forgets_cilium_before_pods_start(plays: Rehearsal) -> None:
    plays.variables |= {"kube_cni": "flannel"}
    plays.answers["pod_network_info"]["*"] = network(w1={"switched": True, "inside": 2, "outside": 0})
    assert plays.play("migrate_cni") == 0, plays.output
    assert steps(plays) == [*(f"{state} w1" for state in MOVE), "remove cilium"]
    order = [call.module for call in plays.calls if call.module in ("pod_network_node", "host_config")]
    assert order[:3] == ["pod_network_node", "host_config", "pod_network_node"]
    (first, *_others) = plays.of("host_config")
    assert (first.host, first.arguments["absent"][0]) == ("w1", "/etc/cni/net.d/05-cilium.conflist")


def test_clients_that_wait_keep_the_next_node_as_it_is(plays: Rehearsal) -> None:
    plays.answers["drill_probe"]["*"]["measurement"] = {"phases": {"baseline": {"gap": 12.0}}}
    plays.answers["pod_network_info"]["*"] = network(w2={"switched": True, "inside": 2, "outside": 0})
    assert plays.play("migrate_cni") != 0
    assert [step for step in steps(plays) if step.startswith("switched")] == ["switched w1"]
    assert "A client waited 12.0 s while w1 was being moved" in " ".join(plays.output.split())


def test_cilium_is_upgraded_while_clients_are_asked(plays: Rehearsal) -> None:
    plays.variables |= {"kube_proxy": False, "kube_cni_cilium_pod_cidr": ""}
    running = {"versions": {"cilium": "1.19.6"}, "other_releases": ["cilium"]}
    plays.answers["pod_network_info"]["*"] = {"network": running}
    assert plays.play("upgrade_cni") == 0, plays.output
    assert "Cilium 1.19.6 will be upgraded to" in plays.output
    assert steps(plays) == ["apply DaemonSet", "wait"]
    states = [call.arguments["state"] for call in plays.of("drill_probe")]
    assert states == ["started", "watched", "stopped"]


def test_what_has_left_the_release_is_pruned_after_the_rollout(plays: Rehearsal) -> None:
    plays.variables |= {"kube_proxy": False, "kube_cni_cilium_pod_cidr": ""}
    running = {"versions": {"cilium": "1.19.6"}, "other_releases": ["cilium"]}
    plays.answers["pod_network_info"]["*"] = {"network": running}
    applied = plays.answers["pod_network_apply"]["*"]
    plays.answers["pod_network_apply"]["*"] = [
        {**applied, "dry_run": True, "plan": ["prune ConfigMap old"]},
        {**applied, "dry_run": False, "prunes_later": True},
        {**applied, "dry_run": False, "plan": ["pruned ConfigMap old"]},
    ]
    assert plays.play("upgrade_cni") == 0, plays.output
    assert steps(plays) == ["apply DaemonSet", "wait", "apply DaemonSet"]
    assert ("prune ConfigMap old" in plays.output, "pruned ConfigMap old" in plays.output) == (False, True)


@pytest.mark.parametrize(
    ("playbook", "given", "allowed"),
    [
        ("migrate_cni", "kube_cni_client_rate=0", "Give an integer from 1 to 10"),
        ("upgrade_cni", "kube_cni_client_seconds=1", "Give an integer from 2 to 3600"),
        ("upgrade_cni", "kube_cni_client_seconds=10s", "a whole number without a unit"),
    ],
)
def test_a_watch_that_cannot_measure_is_refused_in_the_plan(
    plays: Rehearsal, playbook: str, given: str, allowed: str
) -> None:
    assert plays.play(playbook, "-e", given) != 0
    assert steps(plays) == []
    assert not plays.of("drill_probe")
    told = " ".join(plays.output.split())
    assert given.partition("=")[0] in told
    assert allowed in told


def test_clients_that_wait_already_leave_the_pod_network_as_it_is(plays: Rehearsal) -> None:
    plays.answers["drill_probe"]["*"]["problem"] = "a client has waited 6.3 s"
    assert plays.play("migrate_cni", "-e", "kube_cni_client_rate=3") != 0
    assert steps(plays) == []
    assert [float(call.arguments["rate"]) for call in plays.of("drill_probe") if "rate" in call.arguments] == [3]
    told = " ".join(plays.output.split())
    assert "was not changed: a client has waited 6.3 s" in told
    assert "-e kube_cni_client_rate=2" in told


def test_an_unreachable_node_stops_the_migration_with_an_error(plays: Rehearsal) -> None:
    plays.answers["node_info"]["w2"] = {"unreachable": True, "msg": "No route to host"}
    assert plays.play("migrate_cni") != 0
    assert "w2 does not respond" in plays.output
    assert steps(plays) == []
