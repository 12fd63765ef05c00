"""The API endpoint without a managed VIP: a single machine's address, an external load balancer or a DNS name."""

from __future__ import annotations

from tests.unit.preflight_world import ADDRESSES, BALANCERS, VIP, World, blank, existing
from tests.unit.running_cluster import desired, running

NAME = "k8s.example.com"


def one_machine() -> World:
    world = blank()
    for name in list(world.hosts):
        if name != "cp1":
            world.drop(name)
    world.hosts["cp1"]["groups"] = ["control_plane", "worker"]
    world.cluster["kube_vip"] = ADDRESSES["cp1"]
    return world


def fatal(world: World) -> list[str]:
    return [f"{finding.found}: {finding.next_step}" for finding in world.ask().fatal]


def test_one_machine_is_its_own_endpoint() -> None:
    world = one_machine()
    assert fatal(world) == []
    warning = world.only_finding("endpoint", "warning")
    assert "no other control plane node can join yet" in warning.found
    assert "also add the host to kube_lb, set kube_vip to an unused address" in warning.next_step
    world.node_of("cp1")
    world.answers(ADDRESSES["cp1"])
    assert world.findings("endpoint") == [], "said once, before the cluster is made"
    assert fatal(world) == []


def test_its_two_ports_are_one() -> None:
    world = one_machine()
    world.cluster["kube_api_port"] = 8443
    assert "Set both to the same port" in world.only_finding("endpoint").next_step


def test_another_control_plane_cannot_join_it() -> None:
    world = one_machine()
    world.node_of("cp1")
    world.answers(ADDRESSES["cp1"])
    world.add("cp2", "control_plane", ADDRESSES["cp2"])
    assert "this endpoint allows only one control plane node" in world.only_finding("node-ip").next_step


def test_an_address_of_a_machine_is_no_vip_for_several() -> None:
    world = blank()
    world.cluster["kube_vip"] = ADDRESSES["cp1"]
    assert "Choose an unused address for kube_vip" in world.only_finding("node-ip").next_step


def test_an_external_load_balancer_may_be_a_name() -> None:
    world = blank()
    world.cluster["kube_vip"] = NAME
    refused = world.only_finding("endpoint")
    assert all(name in refused.found for name in BALANCERS)
    assert f"kube_control_plane_endpoint to {NAME}" in refused.next_step
    for name in BALANCERS:
        world.drop(name)
    world.rules["allow_no_lb"] = True
    assert fatal(world) == []


def test_a_cluster_that_answers_at_a_name_is_found() -> None:
    world = blank()
    for name in BALANCERS:
        world.drop(name)
    world.cluster["kube_vip"] = NAME
    world.answers(NAME)
    assert any(NAME in text and "choose another kube_vip" in text for text in fatal(world))


def test_a_machine_that_cannot_resolve_the_endpoint() -> None:
    world = blank()
    answer = {"status": None, "error": "[Errno -2] Name or service not known", "latency_ms": None}
    world.kubernetes("w1")["api"][f"https://{NAME}:6443"] = answer
    finding = world.only_finding("endpoint")
    assert finding.host == "w1"
    assert f"cannot resolve the API endpoint {NAME}" in finding.found


def with_name(endpoint: str) -> World:
    """Return a new cluster whose endpoint is a DNS name."""
    world = blank()
    world.nodes["cp1"]["desired"] = desired(endpoint=endpoint)
    return world


def test_the_port_of_a_name_is_that_of_the_load_balancers() -> None:
    finding = with_name(f"{NAME}:443").only_finding("endpoint")
    assert "uses port 443, but kube_api_port is 6443" in finding.found
    assert fatal(with_name(f"{NAME}:6443")) == []


def test_a_name_that_leads_to_another_cluster() -> None:
    world = with_name(f"{NAME}:6443")
    world.answers(NAME)
    finding = world.only_finding("endpoint")
    assert f"{NAME}:6443 points to another API server instead of kube_vip {VIP}" in finding.found


def test_a_new_worker_needs_change_endpoint_while_kube_proxy_uses_local_proxies() -> None:
    world = existing()
    world.nodes["cp1"] |= {"desired": desired(), "running": running()}
    world.nodes["cp1"]["running"]["stored"]["kube_proxy_server"] = "https://127.0.0.1:6443"
    world.kubernetes("w1")["kubelet_conf"]["server"] = "https://localhost:6443"
    assert fatal(world) == []
    assert "change_endpoint" in world.only_finding("running-cluster", "warning").next_step
    assert world.only_finding("endpoint", "warning").host == "w1"
    world.add("w9", "worker", "10.0.0.49")
    assert any("this new worker lacks" in text and "change_endpoint" in text for text in fatal(world))


def test_a_damaged_address_is_no_name() -> None:
    for value in ("10.0.0", "10.0.0.1o", "10.0.0.100.", "10.0.l.100"):
        world = blank()
        world.cluster["kube_vip"] = value
        assert "Set kube_vip to an IP address" in world.only_finding("input").next_step, value
