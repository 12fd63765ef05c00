# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A running cluster is valid: what preflight refuses for a new cluster is only a warning once the cluster has it."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.endpoint_host import endpoint_host
from tests.unit.preflight_world import ADDRESSES, BALANCERS, PLANES, WORKERS, World, blank, existing

Edit = Callable[[World], object]
VALUES: dict[str, tuple[str, Edit]] = {
    "pods among the nodes": ("overlap", lambda world: world.cluster.update(kube_pod_cidr="10.0.0.0/16")),
    "services among the pods": ("overlap", lambda world: world.cluster.update(kube_pod_cidr="10.96.0.0/11")),
    "host bits": ("network", lambda world: world.cluster.update(kube_pod_cidr="10.244.1.0/16")),
    "service host bits": ("network", lambda world: world.cluster.update(kube_service_cidr="10.97.0.0/12")),
    "many services": ("network-size", lambda world: world.cluster.update(kube_service_cidr="11.0.0.0/8")),
    "few pod subnets": ("network-size", lambda world: world.cluster.update(kube_pod_cidr="10.244.0.0/24")),
    "one address": ("family", lambda world: world.cluster.update(kube_pod_cidr="10.244.0.0/16,fd00:244::/56")),
    "IPv6 first": ("family", lambda world: world.cluster.update(kube_pod_cidr="fd00:244::/56,10.244.0.0/16")),
    "old system": ("os", lambda world: world.nodes["w1"]["os"].update(version="11")),
    "cgroup v1": ("cgroup", lambda world: world.nodes["w1"].update(cgroup="v1")),
    "clones": ("duplicate-machine-id", lambda world: world.nodes["w1"].update(machine_id=f"{42:032x}")),
}


@pytest.mark.parametrize("name", VALUES)
def test_a_value_is_refused_only_for_a_new_cluster(name: str) -> None:
    (check, edit), new, running = VALUES[name], blank(), existing()
    edit(new)
    edit(running)
    assert new.ask().fatal
    assert running.ask().fatal == ()
    assert running.findings(check)


@pytest.mark.parametrize(("pods", "is_refused"), [("10.0.0.0/16", False), ("10.244.0.0/16", True)])
def test_a_new_machine_may_be_in_the_pod_network_only_if_the_nodes_are(pods: str, is_refused: bool) -> None:
    world = existing()
    world.cluster["kube_pod_cidr"] = pods
    world.add("w3", "worker", pods.replace("0/16", "43"))
    assert ("overlap" in {finding.check for finding in world.ask().fatal}) == is_refused


@pytest.mark.parametrize(("cni", "is_refused"), [("none", False), ("flannel", True)])
def test_only_a_custom_pod_network_needs_no_pod_cidr(cni: str, is_refused: bool) -> None:
    world = existing()
    world.cluster |= {"kube_pod_cidr": "", "kube_cni": cni}
    assert bool(world.ask().fatal) == is_refused


def behind_cp1(endpoint: str, *joined: str) -> World:
    world = World()
    for name in BALANCERS:
        world.drop(name)
    world.cluster["kube_vip"] = endpoint
    world.running(*joined, *WORKERS, vip=False).answers(endpoint)
    for name in joined:
        world.kubernetes(name)["endpoint_addresses"] = [ADDRESSES["cp1"]]
    for name in WORKERS:
        world.kubernetes(name)["kubelet_conf"]["server"] = f"https://{endpoint}:6443"
    return world


@pytest.mark.parametrize("endpoint", [ADDRESSES["cp1"], "cp1", "k8scp"])
@pytest.mark.parametrize("joined", [PLANES, ("cp1", "cp3")], ids=["all joined", "cp2 is replaced"])
def test_several_control_planes_may_depend_on_one_of_them(endpoint: str, joined: tuple[str, ...]) -> None:
    world = behind_cp1(endpoint, *joined)
    assert world.ask().fatal == ()
    warning = world.only_finding("endpoint", "warning")
    assert warning.host == "cp1"
    assert "change_endpoint" in warning.next_step


def test_a_single_control_plane_needs_another_address_before_it_grows() -> None:
    assert "change_endpoint" in behind_cp1(ADDRESSES["cp1"], "cp1").only_finding("node-ip").next_step


@pytest.mark.parametrize("server", ["127.0.0.1", ADDRESSES["cp1"]])
def test_a_worker_may_bypass_the_endpoint(server: str) -> None:
    world = existing()
    world.kubernetes("w1")["kubelet_conf"]["server"] = f"https://{server}:6443"
    assert world.ask().fatal == ()
    assert world.only_finding("endpoint", "warning").host == "w1"


@pytest.mark.parametrize(
    ("endpoint", "resolved", "host"),
    [
        ("10.0.0.21", [], "cp1"),
        ("10.0.0.100", ["10.0.0.21"], ""),
        ("k8scp", ["10.0.0.21", "fd00::21"], "cp1"),
        ("cp1.example.net", ["127.0.1.1"], "cp1"),
        ("cp2", [], "cp2.example.net"),
        ("cp1.example.net", ["10.0.0.100"], ""),
        ("api.example.net", ["10.0.0.21", "10.0.0.22"], ""),
    ],
)
def test_the_endpoint_is_one_machine_only_if_it_leads_nowhere_else(
    endpoint: str, resolved: list[str], host: str
) -> None:
    assert endpoint_host(endpoint, {"cp1": "10.0.0.21", "cp2.example.net": "10.0.0.22"}, resolved) == host
