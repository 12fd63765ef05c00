# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pod network campaign: what it probes, which kernel features are missing, and its tables."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.running import RunningNetworks
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.settings import PodNetwork
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.upgrade import plan_network_upgrade
from lab import cilium
from lab.settings import DUAL, IPV6
from tests.faults.networking.network_cluster import NetworkCluster, missing_families, missing_features, urls
from tests.faults.networking.networks import CILIUM_BEFORE, COURSES, LIVES
from tests.faults.reports.report import render
from tests.unit.faults.test_report import results


def pod(*addresses: str, ends: bool = False) -> dict[str, Any]:
    meta = {"deletionTimestamp": "now"} if ends else {}
    return {"metadata": meta, "status": {"podIPs": [{"ip": address} for address in addresses]}}


def test_every_address_of_the_service_and_of_its_pods_is_asked() -> None:
    service = {"spec": {"clusterIPs": ["10.96.0.7", "fd00:10:96::7"]}}
    found = urls(service, [pod("10.244.1.2", "fd00:10:244:1::2"), pod("10.244.1.9", ends=True), pod()])
    assert found == [
        "http://10.96.0.7/", "http://[fd00:10:96::7]/", "http://10.244.1.2:8080/", "http://[fd00:10:244:1::2]:8080/",
    ]  # fmt: skip
    assert missing_families(found, DUAL) == ""
    assert missing_families(found[:1], DUAL) == "the workload has addresses of IPv4"


@pytest.mark.parametrize("family", ["", IPV6])
def test_a_cluster_of_one_family_has_no_addresses_of_the_other(family: str) -> None:
    both = ["http://10.96.0.7/", "http://[fd00:10:96::7]/"]
    assert missing_families(both, family)
    assert not missing_families([both[bool(family)]], family)


def test_features_that_the_kernel_lacks_are_named() -> None:
    config = "CONFIG_GENEVE=m\n# CONFIG_WIREGUARD is not set\nCONFIG_NETKIT=y\nCONFIG_INET_ESP=y\nCONFIG_NET_SCH_FQ=y\n"
    assert missing_features(config) == ["encryption with WireGuard"]


def test_the_release_before_can_be_built_and_upgraded() -> None:
    assert cilium.component(CILIUM_BEFORE).module.is_dir()
    running = RunningNetworks(versions={"cilium": CILIUM_BEFORE})
    assert plan_network_upgrade(running, PodNetwork("cilium")).target == cilium.VERSION


def test_every_network_is_tried_with_every_family_first() -> None:
    assert [(provider, family) for provider, family, _course in COURSES[:6]] == list(LIVES)
    assert len(set(LIVES)) == 6
    assert len(COURSES) == 12


def test_a_step_in_which_clients_suffered_has_failed_and_the_next_one_runs() -> None:
    cluster = NetworkCluster(Mock(), "cilium")

    def slow() -> str:
        cluster.gap, cluster.suffered = 7.3, "clients waited"
        return ""

    steps = [("slow", slow), ("well", lambda: ""), ("broken", lambda: "no route"), ("never", lambda: "")]
    assert [(step.name, step.problem, gap) for step, gap in cluster.run(steps)] == [
        ("slow", "clients waited", 7.3), ("well", "", None), ("broken", "no route", None),
    ]  # fmt: skip


def test_the_table_has_a_row_for_each_cluster_and_says_what_was_not_run() -> None:
    good = {"number": 1, "cluster": "flannel, IPv4", "name": "site", "seconds": 150.2, "problem": "", "gap": None,
            "lacks": ["Geneve tunnels"]}  # fmt: skip
    text = render({"networks": results(
        good,
        {**good, "name": "upgrade", "seconds": 444.0, "gap": 0.62},
        {**good, "number": 5, "cluster": "Cilium, IPv6", "problem": "fatal: [w1]\nno route"},
        {**good, "number": 7, "cluster": "From flannel to Cilium", "name": "the way back", "gap": 0.3},
        {**good, "number": 9, "cluster": "Cilium, IPv6", "name": "`restore_etcd`"},
        {**good, "number": 10, "cluster": "Local proxies", "name": "cp1 loses power", "gap": 1.1},
    )})  # fmt: skip
    assert "| flannel, IPv4 | 150 | 444, gap 0.6 s |" in text
    assert "| Cilium, IPv6 | **failed** | - |" in text
    assert "| Cilium, IPv6 | site | **fatal: [w1] no route** |" in text
    assert "| From flannel to Cilium | the way back | 150 | 0.3 | passed |" in text
    assert "| Cilium, IPv6 | `restore_etcd` | 150 | passed |" in text
    assert "| Local proxies | cp1 loses power | 150 | 1.1 | passed |" in text
    assert "lacks Geneve tunnels, so none of this was run" in text
