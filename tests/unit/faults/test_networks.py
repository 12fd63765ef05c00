# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pod network campaign: what it probes, which kernel features are missing, and when it stops."""

from __future__ import annotations

from functools import partial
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
from tests.faults.support import numbered_steps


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
    groups = {1: [(name, partial(cluster.step, action)) for name, action in steps]}
    assert [(step.name, step.problem, step.note) for step in numbered_steps.run(Mock(), groups, ())] == [
        ("slow", "clients waited", "gap 7.3 s"), ("well", "", ""), ("broken", "no route", ""),
    ]  # fmt: skip
