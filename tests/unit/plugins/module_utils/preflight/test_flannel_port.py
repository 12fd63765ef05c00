# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""flannel's VXLAN port."""

from __future__ import annotations

import json

import pytest

from ansible_collections.quorum.kubeadm.plugins.filter.flannel_settings import flannel_settings
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, WARNING
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.pod_network import check_pod_network
from tests.unit.running_cluster import FLANNEL

PODS = "10.244.0.0/16"


def test_the_default_leaves_the_configuration_of_released_clusters_unchanged() -> None:
    assert flannel_settings(PODS, "vxlan", "8472")["network"] == FLANNEL


def test_only_vxlan_gets_the_port() -> None:
    assert json.loads(flannel_settings(PODS, "vxlan", "8475")["network"])["Backend"] == {"Type": "vxlan", "Port": 8475}
    assert json.loads(flannel_settings(PODS, "wireguard", 8475)["network"])["Backend"] == {"Type": "wireguard"}


@pytest.mark.parametrize("port", [0, 53, 8473, 9094, 30000, 70000, "vxlan", True])
def test_an_unusable_port_stops_only_a_new_cluster(port: object) -> None:
    raw = {"values": {"kube_cni_flannel_port": port}}
    assert [finding.level for finding in check_pod_network(raw, new=True)] == [FATAL]
    assert [finding.level for finding in check_pod_network(raw, new=False)] == [WARNING]


@pytest.mark.parametrize("port", [4789, 8472, "8475"])
def test_other_ports_are_accepted(port: object) -> None:
    assert list(check_pod_network({"values": {"kube_cni_flannel_port": port}}, new=True)) == []
