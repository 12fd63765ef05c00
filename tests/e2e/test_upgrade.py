# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrade the cluster from test_site while it is in use. The tests depend on their order."""

from __future__ import annotations

import json
from dataclasses import dataclass

import pytest

from lab.probe_control import longest_outage
from lab.releases import release
from tests.e2e.holds import KUBEADM_INSTALLED, PACKAGES, STAGED, Holds, hold_problems, holds_during_upgrade
from tests.e2e.kubectl_probe import KubectlProbe
from tests.e2e.quick_start_site import PLANES, WORKER, QuickStartSite
from tests.e2e.support import Run
from tests.e2e.upgrading import (
    ALL_UP,
    E2E_RATE,
    NO_PROBE_PODS,
    OUTAGE_SECONDS,
    SHUTDOWN_SECONDS,
    TWO_AT_A_TIME,
    Watched,
    state,
    watched,
)
from tests.e2e.witness import Witness, witnessed
from tests.e2e.workload import NAME, Workload
from tests.lanes import KUBE_VERSION, UPGRADE_FROM

# Every node already has the test image of the previous version.
IMAGE = release(UPGRADE_FROM).test_image
UPGRADE = "playbooks/upgrade.yml"


@pytest.fixture(scope="session")
def workload(site: QuickStartSite) -> Workload:
    """Two replicas, a Service and a PDB."""
    # A busy host delays answers. A request to a pod that is gone gets none, and still fails.
    made = Workload(site, request_seconds=OUTAGE_SECONDS, shutdown_seconds=SHUTDOWN_SECONDS)
    made.start(IMAGE)
    return made


def test_a_budget_that_blocks_is_named_before_anything_changes(site: QuickStartSite, workload: Workload) -> None:
    workload.start(IMAGE, budget=2)
    before = site.cluster.processes()
    run = site.play(UPGRADE, "-e", f"kube_version={KUBE_VERSION}")
    assert run.status != 0
    words = " ".join(run.text.split())
    assert f"PDB default/{NAME} allows 0 disruptions" in words, run.end()
    assert run.changed() == {}
    assert not any(cordoned for _version, cordoned, _ours in state(site)["nodes"].values())
    assert site.cluster.processes() == before
    workload.start(IMAGE)


@dataclass(frozen=True)
class Upgrade:
    """The run, and what was observed meanwhile. `midway` has the holds by step and node."""

    run: Run
    seen: Watched
    witness: Witness
    kubectl: KubectlProbe
    midway: dict[str, dict[str, Holds]]


@pytest.fixture(scope="session")
def upgraded(site: QuickStartSite, workload: Workload) -> Upgrade:
    """Run the upgrade while probing the API and the workload."""
    with (
        watched(site, workload, "upgrade", rate=E2E_RATE) as seen,
        witnessed(site, "upgrade") as witness,
        site.probing_kubectl() as kubectl,
        holds_during_upgrade(site, PLANES) as holds,
    ):
        told = ("-e", f"upgrade_availability_file={seen.summary}")
        run = site.play(UPGRADE, "-e", f"kube_version={KUBE_VERSION}", *told, *TWO_AT_A_TIME)
    site.pin_version(KUBE_VERSION)
    return Upgrade(run, seen, witness, kubectl, holds)


def test_the_upgraded_cluster_passes_verify(site: QuickStartSite, upgraded: Upgrade) -> None:
    run = upgraded.run
    assert run.status == 0, run.end()
    for planned in (
        f"Upgrade {UPGRADE_FROM} -> ",
        "3 control plane nodes and 1 worker to upgrade",
        "2 of 3 API servers",
    ):
        assert planned in run.text
    # The relinked version has the same etcd, so its members keep running.
    upgrades_etcd = release(UPGRADE_FROM).etcd != release(KUBE_VERSION).etcd
    assert ("etcd 2 of 3 voters, 0 can fail" in run.text) == upgrades_etcd
    assert run.verify["ok"] is True
    found = state(site)
    assert {version for version, _cordoned, _ours in found["nodes"].values()} == {f"v{KUBE_VERSION}"}
    assert not any(cordoned or ours for _version, cordoned, ours in found["nodes"].values())
    assert set(found["left behind"].values()) == {""}
    assert found["backends"] == dict.fromkeys(site.cluster.names, ALL_UP)
    assert f"kube-proxy=registry.k8s.io/kube-proxy:v{KUBE_VERSION}" in found["addons"]
    assert f"coredns=registry.k8s.io/coredns/coredns:v{release(KUBE_VERSION).coredns}" in found["addons"]


def test_the_packages_are_held_wherever_the_upgrade_could_have_stopped(site: QuickStartSite, upgraded: Upgrade) -> None:
    problems = {name: holds.problems(UPGRADE_FROM) for name, holds in upgraded.midway[STAGED].items()}
    assert problems == {name: [] for name in site.cluster.names}
    versions = dict.fromkeys(PACKAGES, UPGRADE_FROM) | {"kubeadm": KUBE_VERSION}
    found = {name: (holds.installed, holds.problems()) for name, holds in upgraded.midway[KUBEADM_INSTALLED].items()}
    assert found == {name: (versions, []) for name in PLANES}
    assert hold_problems(site, version=KUBE_VERSION) == []


def test_clients_saw_no_outage(upgraded: Upgrade) -> None:
    seen, witness = upgraded.seen, upgraded.witness
    assert seen.api["ledger"]["acknowledged"] > 100
    assert seen.shop["asked"] > 500
    assert seen.api["ledger"]["problems"] == []
    assert seen.shop["failed"] == []
    assert len(witness.acknowledged) > 20
    assert witness.lost == []
    assert seen.silence < OUTAGE_SECONDS, seen.api
    assert longest_outage(seen.out, witness.times) < OUTAGE_SECONDS


def test_kubectl_kept_working_with_the_unedited_kubeconfig(upgraded: Upgrade) -> None:
    """Each API server restarts, including the one that the kubeconfig pointed to."""
    kubectl = upgraded.kubectl
    assert len(kubectl.successes) > 20, kubectl.errors
    assert kubectl.ended
    moments = [kubectl.began, *kubectl.successes, kubectl.ended]
    assert longest_outage(upgraded.seen.out, moments) < OUTAGE_SECONDS, kubectl.errors


def test_the_upgrade_is_recorded(site: QuickStartSite, upgraded: Upgrade) -> None:
    records = sorted((site.inventory / ".upgrades").glob("*.json"))
    document = json.loads(records[-1].read_text(encoding="utf-8"))
    assert (document["result"], document["from"], document["to"]) == ("done", [UPGRADE_FROM], KUBE_VERSION)
    finished = [step["node"] for step in document["steps"] if step["step"] == "finished"]
    assert sorted(finished[:3]) == ["cp1", "cp2", "cp3"]
    # The etcd leader is upgraded last, and another member takes the snapshot.
    assert document["snapshot"].partition(":")[0] in finished[:2]
    assert finished[3:] == [WORKER]
    steps = {node: [step["step"] for step in document["steps"] if step["node"] == node] for node in finished}
    assert steps["w1"] == ["drained", "kubeadm upgrade", "kubelet, settled", "finished"]
    assert steps[finished[2]] == ["drained", "gate", "static pods", *steps["w1"][1:]]
    assert document["after"]["cp1"]["kube-apiserver"].endswith(f":v{KUBE_VERSION}")
    assert document["availability"]["longest_gap"] >= 0
    assert "## Steps" in records[-1].with_suffix(".md").read_text(encoding="utf-8")


def test_a_node_that_a_killed_run_left_out_of_service_is_brought_back(site: QuickStartSite, upgraded: Upgrade) -> None:
    before = state(site)
    cordon = {"metadata": {"annotations": {"quorum.kubeadm/cordoned": "upgrade"}}, "spec": {"unschedulable": True}}
    with site.api() as api:
        api.core.patch_node("cp3", cordon)
    assert state(site) != before
    processes = site.cluster.processes()
    run = site.play(UPGRADE, *NO_PROBE_PODS)
    assert run.status == 0, run.end()
    assert state(site) == before
    assert site.cluster.processes() == processes
    assert hold_problems(site, version=KUBE_VERSION) == []
