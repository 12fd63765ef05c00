# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight, the plan and the schedule of site for a cluster with local proxies."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.inputs import GROUP_NAMES
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import make_layout
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network import calico, cilium
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.settings import parse_pod_network
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.origin import read_haproxy
from ansible_collections.quorum.kubeadm.plugins.module_utils.site import prepared
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.schedule import SiteRequest, SiteSchedule
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.desired_settings import from_cluster
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.common.cluster_layout import require_endpoint
from tests.consistency.test_baseline import role_template
from tests.unit import running_cluster
from tests.unit.preflight_world import BALANCERS, CA, FOREIGN_CA, PLANES, VIP, WORKERS, World, blank, existing

LOCAL = "127.0.0.1:7445"
NODES = {*PLANES, *WORKERS}


def problems(world: World) -> list[str]:
    return [f"{finding.found} -> {finding.next_step}" for finding in world.ask().fatal]


def scheduled(world: World, group: str, **request: Any) -> set[str]:
    result, cluster = world.ask(), world.cluster
    assert not result.fatal
    groups = {group: result.inputs.names(role) for role, group in GROUP_NAMES.items()}
    given = {"vip": cluster["kube_vip"], "local_proxy": True, "local_proxy_port": cluster["kube_local_proxy_port"]}
    layout = make_layout(groups, world.hosts.__getitem__, given).as_dict()
    found = SiteSchedule(result.plan.as_dict(), layout, world.nodes, SiteRequest(**request)).groups()
    return {name for name, names in found.items() if f"kube_site_{group}" in names}


def settled() -> World:
    """A cluster on which site has nothing to do."""
    world = existing().with_local_proxies()
    names = (*prepared.RECEIPTS, *prepared.NODE_RECEIPTS, *prepared.SOURCE_RECEIPTS[0], "eviction_guard", "kube_lb")
    for name, node in world.nodes.items():
        world.hosts[name]["inputs"] = "digest"
        node["receipts"] = {receipt: {"inputs": "digest"} for receipt in names}
    return world


def with_settings(world: World, *, stored: str = LOCAL, local: str = LOCAL, client: str = "") -> World:
    running = running_cluster.running()
    running["stored"]["cluster"]["controlPlaneEndpoint"] = stored
    desired = running_cluster.desired(endpoint=local, local_endpoint=local, join_endpoint=client)
    world.nodes["cp1"] |= {"running": running, "desired": {**desired, "vip": world.cluster["kube_vip"]}}
    return world


def test_a_missing_vip_is_refused_with_both_choices() -> None:
    world = blank().with_local_proxies()
    world.cluster["kube_local_proxy"] = False
    (problem,) = problems(world)
    assert "kube_vip is not set" in problem
    assert "kube_local_proxy: true" in problem


@pytest.mark.parametrize("family", [lambda world: world, World.in_ipv6, World.in_both])
def test_machines_and_the_setting_are_enough(family: Callable[[World], World]) -> None:
    world = family(blank().with_local_proxies())
    assert not world.ask().findings
    assert scheduled(world, "local_proxy") == scheduled(world, "check_proxy") == NODES
    assert not scheduled(world, "check_endpoint") | scheduled(world, "other_proxies")


def test_a_colocated_load_balancer_is_configured_once() -> None:
    world = blank().with_local_proxies(vip=True)
    world.cluster["kube_api_port"] = 8443
    world.hosts["cp2"]["groups"].append("lb")
    assert scheduled(world, "load_balancer") == {*BALANCERS, "cp2"}
    assert scheduled(world, "local_proxy") == NODES - {"cp2"}
    assert scheduled(world, "check_vip") == {"cp1"}


def test_an_external_load_balancer_needs_no_permission_and_no_route_from_the_nodes() -> None:
    world = blank().with_local_proxies()
    world.cluster["kube_vip"] = "lb.example.com"
    world.kubernetes("w1")["api"]["https://lb.example.com:6443"] = {"error": "Name or service not known"}
    assert not scheduled(world, "check_endpoint")


def test_load_balancers_need_a_vip() -> None:
    world = blank().with_local_proxies(vip=True)
    world.cluster["kube_vip"] = ""
    assert world.only_finding("lb").found == "kube_lb has lb1, lb2, but kube_vip is not set"


def test_a_running_cluster_can_be_repaired_while_all_load_balancers_are_down() -> None:
    world = World().running(*PLANES, *WORKERS, vip=False).with_local_proxies(vip=True)
    world.unreachable(*BALANCERS)
    assert not problems(world)


@pytest.mark.parametrize("address", ["127.0.0.1", "localhost"])
def test_a_loopback_vip_is_refused_in_favor_of_the_setting(address: str) -> None:
    world = blank()
    world.cluster["kube_vip"] = address
    assert any("Remove kube_vip and set kube_local_proxy: true" in problem for problem in problems(world))


@pytest.mark.parametrize(
    ("client", "resolved", "expected"),
    [
        ("api.example.com", ["10.0.0.21", "10.0.0.22", "10.0.0.23"], ""),
        ("api.example.com", ["10.0.0.21", "10.0.0.22", "10.0.0.9"], "no address of cp3 and resolves to 10.0.0.9"),
        ("api.example.com", [], "warning: on the Ansible host, api.example.com does not resolve"),
        ("api.example.com:443", [], "fatal: kube_control_plane_endpoint uses port 443"),
        (LOCAL, [], "fatal: kube_control_plane_endpoint is 127.0.0.1"),
    ],
)
def test_a_name_must_lead_to_the_api_servers(client: str, resolved: list[str], expected: str) -> None:
    world = with_settings(blank().with_local_proxies(), client=client)
    world.adoption = {"endpoint_addresses": resolved}
    found = "".join(f"{finding.level}: {finding.found}" for finding in world.findings("endpoint"))
    assert expected in found
    assert bool(found) == bool(expected)


@pytest.mark.parametrize(("port", "user"), [(8405, "health check"), (10250, "kubelet"), (30443, "NodePort")])
def test_the_port_must_not_collide(port: int, user: str) -> None:
    found = blank().with_local_proxies(port=port).findings("port")
    assert {finding.host for finding in found if user in finding.found} == NODES


@pytest.mark.parametrize("port", [7445, 8405])
def test_both_ports_must_be_free_also_on_running_nodes(port: int) -> None:
    world = existing().with_local_proxies()
    world.nodes["w1"]["listening"] = [{"port": port, "address": "127.0.0.1", "process": "nginx"}]
    assert world.only_finding("port").host == "w1"


def test_another_haproxy_is_not_overwritten_but_keepalived_may_stay() -> None:
    world = blank().with_local_proxies()
    for name, service in (("w1", "haproxy"), ("w2", "keepalived")):
        world.nodes[name] |= {"origin": {"served": {service: ["web"]}}, "units": {service: {"active": "active"}}}
    assert world.only_finding("load-balancer").host == "w1"


def test_an_offline_node_needs_only_haproxy() -> None:
    world = blank().with_local_proxies()
    world.nodes["w1"]["packages"] |= {"haproxy": None, "keepalived": None}
    assert world.only_finding("packages").found.endswith("do not include them: haproxy")


def test_on_the_api_servers_port_only_workers_can_join() -> None:
    world = World().running(*PLANES, "w1").with_local_proxies(port=6443)
    world.kubernetes("w1")["kubelet_conf"]["server"] = "https://localhost:6443"
    assert scheduled(world, "local_proxy") == set(WORKERS)
    world.add("cp4", "control_plane", "10.0.0.24")
    assert "change_endpoint" in world.only_finding("port").next_step


@pytest.mark.parametrize(
    ("stored", "local", "client", "expected"),
    [
        (LOCAL, LOCAL, "", ""),
        (f"{VIP}:6443", LOCAL, "", f"nodes use {VIP}:6443"),
        ("api.example.com:6443", LOCAL, "", "nodes use api.example.com:6443"),
        ("127.0.0.1:7000", LOCAL, "", "nodes use 127.0.0.1:7000"),
        (LOCAL, "", "", "kube_local_proxy is not set"),
        (LOCAL, LOCAL, "api.example.com", "clients would use api.example.com"),
    ],
)
def test_only_change_endpoint_changes_an_endpoint(stored: str, local: str, client: str, expected: str) -> None:
    world = existing().with_local_proxies(vip=True) if local else existing()
    found = problems(with_settings(world, stored=stored, local=local, client=client))
    assert [expected in problem and "change_endpoint" in problem for problem in found] == [True] * bool(expected)
    world.rules["changes_endpoint"] = True
    assert not problems(world)


def test_a_new_worker_alone_is_compared_with_the_stored_endpoint() -> None:
    world = World().running(*PLANES).with_local_proxies()
    world.only("w1")
    world.ca_pem, world.api_version = CA, "v1.36.3"
    stored = {"cluster": running_cluster.running()["stored"]["cluster"]}
    world.settings = {"running": {"stored": stored}, "desired": from_cluster(world.cluster)}
    assert "the inventory has local proxies" in world.only_finding("running-cluster").found


@pytest.mark.parametrize("is_set", [True, False])
def test_a_worker_shows_that_the_setting_has_changed(is_set: bool) -> None:
    world = existing() if is_set else existing().with_local_proxies(vip=True)
    world.cluster["kube_local_proxy"] = is_set
    assert {finding.host for finding in world.findings("address-changed")} == set(WORKERS)


def test_a_node_that_still_holds_the_vip_keeps_its_frontend() -> None:
    world = existing().with_local_proxies()
    world.nodes["cp1"]["origin"]["haproxy"]["serves_vip"] = True
    world.nodes["cp1"]["units"]["keepalived"] = {"active": "active"}
    assert "change_endpoint" in world.only_finding("lb").next_step


def test_current_proxies_cost_nothing() -> None:
    world = settled()
    assert world.ask().plan.idle == WORKERS
    assert not scheduled(world, "local_proxy")
    del world.nodes["w2"]["receipts"]["kube_lb"]
    assert scheduled(world, "local_proxy") == {"w2"}


@pytest.mark.parametrize(
    ("config", "is_cut_off"),
    [
        ({"backends": {"cp1": "10.0.0.21:6443"}}, False),
        ({"backends": {"old": "10.0.0.9:6443"}}, True),
        ({"ca_pem": CA + FOREIGN_CA}, False),
        ({"ca_pem": FOREIGN_CA}, True),
    ],
)
def test_an_outdated_proxy_is_repaired_despite_its_receipt(config: dict[str, Any], is_cut_off: bool) -> None:
    world = settled()
    world.nodes["w1"]["origin"]["haproxy"] |= config
    world.unreachable("w2")
    assert scheduled(world, "local_proxy") == {"w1"}
    assert world.ask().plan.proxies.cut_off == ("w1",) * is_cut_off


def test_a_run_on_one_worker_identifies_the_cluster_by_its_ca() -> None:
    world = settled()
    world.nodes["w1"]["origin"]["haproxy"]["backends"] = {"old": "10.0.0.9:6443"}
    world.only("w1")
    assert "does not know the cluster's CA" in world.only_finding("limit").found
    world.ca_pem = FOREIGN_CA
    assert world.only_finding("foreign-ca").host == "w1"
    world.ca_pem = CA
    assert scheduled(world, "local_proxy") == {"w1"}


def test_only_a_new_control_plane_concerns_the_nodes_outside_the_run() -> None:
    world = World().running("cp1", "cp2", "w1").with_local_proxies()
    world.only("cp1", "cp3", "w2")
    assert scheduled(world, "other_proxies", new=["cp3"]) == {"cp2", "w1"}
    world.outside("cp3")
    assert not scheduled(world, "other_proxies", new=["w2"])


@pytest.mark.parametrize(("interface", "level"), [("", "fatal"), ("eth0", "warning")])
@pytest.mark.parametrize(("address", "prefix"), [("10.0.1.12", 24), ("10.0.0.12", 32)])
def test_a_load_balancer_outside_the_subnet_is_reported(interface: str, level: str, address: str, prefix: int) -> None:
    world = blank()
    world.cluster["kube_vip_interface"] = interface
    world.add("lb2", "lb", address)
    world.nodes["lb2"]["addresses"][1]["prefix"] = prefix
    step = world.only_finding("vip", level).next_step
    assert "kube_local_proxy" in step
    assert "external load balancer" in step


def test_the_facts_describe_what_the_role_writes(tmp_path: Path) -> None:
    given = {"kube_lb_serves_vip": False, "kube_lb_local_port": 7445, "kube_lb_backends": {"cp1": "fd00::21"}}
    folder = tmp_path / "etc" / "haproxy"
    folder.mkdir(parents=True)
    assert read_haproxy(Host(str(tmp_path))) is None
    (folder / "haproxy.cfg").write_text(role_template("kube_lb", "haproxy.cfg.j2", **given))
    (folder / "kube-ca.crt").write_text(CA)
    found = read_haproxy(Host(str(tmp_path)))
    assert found == {
        "local_port": 7445,
        "serves_vip": False,
        "vip": "",
        "vip_port": 0,
        "backends": {"cp1": "[fd00::21]:6443"},
        "ca_pem": CA,
    }


def test_only_pods_in_the_nodes_network_use_the_proxy() -> None:
    variables = {"kube_vip": VIP, "kube_local_proxy": True, "kube_pod_cidr": "10.244.0.0/16"}
    values = cilium.chart_values(parse_pod_network(variables))
    assert (values["k8sServiceHost"], values["k8sServicePort"]) == ("127.0.0.1", 7445)
    own = {"kube_cni_cilium_values": {"operator": {"hostNetwork": False}}}
    with pytest.raises(InputError, match="local proxy"):
        cilium.chart_values(parse_pod_network(variables | own))

    def workload(name: str, **spec: Any) -> dict[str, Any]:
        container = {"name": name, "image": name, "envFrom": [{"configMapRef": {"name": calico.ENDPOINT}}]}
        return {"spec": {"template": {"spec": {"containers": [container], **spec}}}}

    published = [workload(calico.NODE, hostNetwork=True), workload("calico-kube-controllers")]
    endpoint, *fitted = calico.fit_manifest(published, parse_pod_network(variables))
    assert endpoint["data"] == {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": "7445"}
    assert [len(obj["spec"]["template"]["spec"]["containers"][0]["envFrom"]) for obj in fitted] == [1, 0]


@pytest.mark.parametrize("playbook", ["remove_node", "migrate_cni", "verify"])
def test_a_playbook_without_preflight_refuses_a_forgotten_vip(playbook: str) -> None:
    options = {"playbook": playbook, "vip": "", "local_proxy": False}
    with pytest.raises(InputError) as refused:
        require_endpoint(options)
    assert "kube_local_proxy" in refused.value.next_step
    for given in ({"vip": VIP}, {"local_proxy": True}, {"playbook": "adopt"}):
        require_endpoint(options | given)
