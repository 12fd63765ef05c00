# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster that the nodes still reach is never taken for a lost one, whatever the inventory lists."""

from __future__ import annotations

import pytest

from tests.unit.preflight_world import CA, PLANES, VIP, WORKERS, World, existing

PROXY, OLD, NEW = "127.0.0.1:7445", "10.0.0.22:6443", "10.0.0.31:6443"


def on_fresh_machines(topology: str = "proxies") -> World:
    """The control planes' names are on fresh machines with new addresses, and nothing responds."""
    world = existing() if topology == "vip" else existing().with_local_proxies(vip=topology == "both")
    for number, name in enumerate(PLANES, 31):
        world.add(name, "control_plane", f"10.0.0.{number}")
    for name in world.nodes:
        world.kubernetes(name)["api"] = {}
    return world


def restoring(world: World) -> World:
    world.rules |= {"restores": "cp1", "restore_ca": CA}
    return world


def responds(world: World, *servers: str, status: int = 200, host: str = "w1") -> World:
    world.kubernetes(host)["api"] |= {f"https://{server}": {"status": status} for server in servers}
    return world


def with_new_backends(world: World, *hosts: str) -> World:
    for name in hosts:
        backends = {plane: f"{world.hosts[plane]['ansible_host']}:6443" for plane in PLANES}
        world.nodes[name]["origin"]["haproxy"]["backends"] = backends
    return world


@pytest.mark.parametrize("topology", ["proxies", "vip", "both"])
def test_a_lost_cluster_is_restored(topology: str) -> None:
    world = on_fresh_machines(topology)
    assert "restore_cluster" in world.only_finding("evidence").next_step
    assert restoring(world).ask().plan.hosts["cp1"] == "init"


@pytest.mark.parametrize("status", [200, 401, 500])
@pytest.mark.parametrize("topology", ["proxies", "both"])
@pytest.mark.parametrize(("server", "named"), [(PROXY, "the local proxy on w1"), (OLD, OLD)])
def test_a_node_reaches_the_old_cluster(topology: str, server: str, named: str, status: int) -> None:
    world = responds(on_fresh_machines(topology), server, status=status)
    finding = world.only_finding("evidence")
    assert f"an API server responds at {named}, but on no host of kube_control_plane" in finding.found
    assert not [word for word in ("restore", "reset", "kube_vip") if word in finding.next_step]
    finding = restoring(world).only_finding("restore")
    assert finding.found.endswith(f"an API server responds at {named}")
    assert "never return" in finding.next_step


@pytest.mark.parametrize("server", [f"{VIP}:6443", "10.0.0.99:6443", "api.example:443"])
def test_a_kubelet_reaches_the_old_cluster(server: str) -> None:
    world = restoring(responds(on_fresh_machines("vip"), server))
    world.kubernetes("w1")["kubelet_conf"]["server"] = f"https://{server.removesuffix(':443')}"
    assert "not completely lost" in world.only_finding("restore").found


def test_a_load_balancer_has_an_old_backend_that_is_not_ready() -> None:
    world = restoring(responds(on_fresh_machines("vip"), OLD, status=500, host="lb1"))
    world.nodes["lb1"]["origin"] = {"haproxy": {"serves_vip": True, "backends": {"cp2": OLD}}}
    assert OLD in world.only_finding("restore").found


def test_an_old_backend_has_an_ipv6_address() -> None:
    world = restoring(on_fresh_machines().in_ipv6())
    world.nodes["w1"]["origin"]["haproxy"]["backends"] = {"cp2": "[fd00::22]:6443"}
    assert "[fd00::22]:6443" in responds(world, "[fd00::22]:6443").only_finding("restore").found


@pytest.mark.parametrize("status", [200, 500])
@pytest.mark.parametrize("topology", ["proxies", "both"])
def test_an_interrupted_restore_is_refused_only_by_the_old_cluster(topology: str, status: int) -> None:
    world = with_new_backends(restoring(on_fresh_machines(topology)), "w1")
    world.node_of("cp1")
    world.kubernetes("cp1")["marker"] = {"action": "init"}
    responds(world, NEW, PROXY, *([f"{VIP}:6443"] if topology == "both" else []), status=status)
    assert world.ask().plan.hosts["cp1"] == "init"
    assert "the local proxy on w2" in responds(world, PROXY, host="w2").only_finding("restore").found


def test_a_restore_that_resumes_with_the_joins_is_refused_only_by_the_old_cluster() -> None:
    world = with_new_backends(on_fresh_machines(), WORKERS[0])
    world.rules["restore_ca"] = CA
    world.node_of("cp1")
    assert responds(world, NEW, PROXY).ask().plan.hosts["cp2"] == "join_control_plane"
    assert not world.findings("restore")
    assert "the old cluster has returned" in responds(world, OLD, host="w2").only_finding("restore").found
