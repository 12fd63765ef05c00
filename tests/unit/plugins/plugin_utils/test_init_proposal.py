"""What init chooses for a set of machines, and that site accepts the files that it writes."""

from __future__ import annotations

import ipaddress
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.compatibility import parse_range
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import parse_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.rules import INPUT, Chain, Rule
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.software_origin import KUBELET_UNIT
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init import review, text
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.files import write_inventory
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.machines import (
    InspectedMachine,
    existing_clusters,
    listed_twice,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.proposal import Proposal, propose
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.specs import PLAYBOOKS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.role_arguments import ROLES
from tests import page_commands
from tests.unit.init_machines import machine, read_inventory
from tests.unit.plugins.module_utils.preflight.test_preflight_firewall import only_ssh

THREE = (21, 22, 23)


def three(*interfaces: str, **options: Any) -> list[InspectedMachine]:
    """N in a text stands for the machine's number."""

    def own(value: Any, number: int) -> Any:
        return value.replace("N", str(number)) if isinstance(value, str) else value

    return [
        machine(n, *(own(one, n) for one in interfaces), **{name: own(value, n) for name, value in options.items()})
        for n in THREE
    ]


def addresses(proposal: Proposal) -> list[str]:
    return [proposal.variables(host)["kube_node_ip"] for host in proposal.machines]


def others(findings: list[Finding]) -> list[Finding]:
    """Which checksums the collection has for its default sources is not a matter of the inventory."""
    return [finding for finding in findings if not finding.found.startswith("no checksum is known")]


def written(proposal: Proposal, folder: Path) -> tuple[dict[str, list[str]], dict[str, dict[str, Any]]]:
    write_inventory(str(folder / "cluster"), text.inventory_files(proposal))
    return read_inventory(folder / "cluster")


@pytest.mark.parametrize(
    ("count", "planes", "workers"), [(1, 1, 1), (2, 1, 2), (3, 3, 3), (4, 3, 4), (5, 3, 5), (6, 3, 3), (20, 3, 17)]
)
def test_roles(count: int, planes: int, workers: int) -> None:
    proposal = propose([machine(number) for number in range(1, count + 1)])
    names = list(proposal.machines)
    assert {group: proposal.members(group) for group in proposal.groups} == {
        "kube_control_plane": names[:planes],
        "kube_node": names[-workers:],
    }
    assert proposal.cluster.get("kube_certificates_renewal_allow_downtime", False) == (planes == 1)


def test_200_machines_get_room_to_grow_and_a_short_report() -> None:
    proposal = propose([machine(number) for number in range(1, 201)])
    assert (len(proposal.members("kube_node")), proposal.cluster["kube_pod_cidr"]) == (197, "10.244.0.0/15")
    assert len(text.report(proposal).splitlines()) <= 80


def test_small_machines_become_workers() -> None:
    machines = [machine(1, cpu_count=1), machine(2, memory_mib=1000), *three()]
    assert propose(machines).members("kube_control_plane") == ["vm21", "vm22", "vm23"]


def test_control_planes_without_workers_run_the_workloads() -> None:
    assert propose(three(groups=["kube_control_plane"])).members("kube_node") == ["vm21", "vm22", "vm23"]


def test_the_names_and_groups_of_an_inventory_file_are_kept() -> None:
    machines = [
        machine(21, typed="Web_1", groups=["kube_node"], variables={"ansible_host": "10.0.0.21"}),
        machine(22, typed="master", groups=["kube_control_plane"], variables={"ansible_host": "10.0.0.22"}),
        machine(23, "eth0 10.7.0.23/24", groups=["kube_monitor"]),
    ]
    proposal = propose(machines)
    assert (proposal.members("kube_control_plane"), proposal.members("kube_node")) == (["master"], ["web-1"])
    assert "kube_node_ip" not in proposal.variables(proposal.members("kube_monitor")[0])


@pytest.mark.parametrize(
    ("hostnames", "typed", "names"),
    [
        (["K8s_A", "b.example.com", "x" * 60 + ".example"], "", ["k8s-a", "b.example.com", "x" * 60]),
        (["ubuntu", "Ubuntu", "node1"], "", ["node2", "node3", "node1"]),
        (["localhost.localdomain", "etcd", "123"], "", ["node1", "node2", "node3"]),
        (["debian"] * 3, "kN.example.com", ["k21.example.com", "k22.example.com", "k23.example.com"]),
        (["no", "1e3", "{{ 6 * 7 }}\nkube_cni: x"], "", ["no", "1e3", "node3"]),
    ],
)
def test_names(hostnames: list[str], typed: str, names: list[str], tmp_path: Path) -> None:
    machines = [machine(n, hostname=name, typed=typed.replace("N", str(n))) for n, name in zip(THREE, hostnames)]
    groups, variables = written(propose(machines), tmp_path)
    assert groups["kube_control_plane"] == names
    assert [variables[name]["ansible_host"] for name in names] == [one.typed for one in machines]


def test_text_from_a_machine_is_never_a_template(tmp_path: Path) -> None:
    own = machine(21)
    proposal = propose([replace(own, login=replace(own.login, python="/opt/{{ 6 * 7 }}/python3"))])
    assert written(proposal, tmp_path)[1]["vm21"]["ansible_python_interpreter"] == "/opt/{{ 6 * 7 }}/python3"


@pytest.mark.parametrize(
    ("machines", "expected"),
    [
        pytest.param(three("eth0 10.0.0.N/24", "eth1 10.9.0.N/24", ssh="10.9.0.N"), "10.9.0.N", id="two private"),
        pytest.param(three("eth0 8.8.8.N/24", "eth1 10.9.0.N/24"), "10.9.0.N", id="public and private"),
        pytest.param(three("eth0 8.8.8.N/20", "eth0 10.1.0.N/16", "eth1 10.9.0.N/16"), "10.9.0.N", id="anchor address"),
        pytest.param(
            three("eth0 8.8.8.N/32", "ens10 10.9.0.N/32", routes=["10.9.0.0/16"]), "10.9.0.N", id="no subnets"
        ),
        pytest.param(three("eth0 10.0.0.N/24", typed="8.8.8.N"), "10.0.0.N", id="NAT"),
        pytest.param(three("eth0 10.0.2.15/24", "eth1 192.168.56.N/24", typed="vN"), "192.168.56.N", id="Vagrant"),
        pytest.param(three("eth0 10.0.N.5/24", "docker0 172.17.0.N/16"), "10.0.N.5", id="routed, with Docker"),
        pytest.param(three("tailscale0 100.64.0.N/32", "eth0 10.0.0.N/24"), "10.0.0.N", id="SSH through a VPN"),
        pytest.param(three("eth0 fd00::N/64", "eth0 10.0.0.N/24", typed="kN.example"), "10.0.0.N", id="AAAA record"),
        pytest.param(three("eth0 fd00::N/64", "eth0 10.0.0.N/24"), "fd00::N", id="IPv6 typed"),
        pytest.param(three("eth0 fd00::N/64", typed="kN.example"), "fd00::N", id="IPv6-only"),
        pytest.param(
            three("eth0 10.0.0.N/24", "eth1 10.9.0.N/24", variables={"kube_vip": "10.9.0.100"}), "10.9.0.N", id="VIP"
        ),
        pytest.param(
            three("eth0 10.0.0.N/24", "eth0 fd00::N/64", variables={"kube_pod_cidr": "10.42.0.0/16,fd42::/56"}),
            "10.0.0.N,fd00::N",
            id="dual-stack",
        ),
    ],
)
def test_the_cluster_network(machines: list[InspectedMachine], expected: str) -> None:
    proposal = propose(machines)
    assert addresses(proposal) == [expected.replace("N", str(number)) for number in THREE]
    assert not [finding for finding in review.review(proposal) if finding.level == "fatal"]


def test_a_single_machine_uses_the_address_that_the_controller_reaches() -> None:
    assert addresses(propose([machine(21, "eth0 8.8.8.21/24", "eth1 10.9.0.21/24")])) == ["8.8.8.21"]
    assert addresses(propose([machine(21, "eth0 10.0.2.15/24", "eth1 192.168.56.21/24")])) == ["192.168.56.21"]


def test_the_other_network_is_named_and_can_be_chosen() -> None:
    machines = three("eth0 10.0.0.N/24", "eth1 10.9.0.N/24")
    assert "init_network selects another: 10.9.0.0/24." in propose(machines).values["vm21"]["kube_node_ip"].reason
    assert addresses(propose(machines, ipaddress.ip_network("10.9.0.0/16"))) == [f"10.9.0.{n}" for n in THREE]
    with pytest.raises(InputError, match=r"no address in init_network .* 10.0.0.21 \(eth0\), 10.9.0.21 \(eth1\)"):
        propose(machines, ipaddress.ip_network("10.8.0.0/16"))


@pytest.mark.parametrize(
    ("routes", "pods", "services"),
    [
        ([], "10.244.0.0/16", "10.96.0.0/12"),
        (["10.244.7.0/24"], "10.240.0.0/16", "10.96.0.0/12"),
        (["10.100.0.0/16"], "10.244.0.0/16", "10.240.0.0/16"),
        (["10.0.0.0/8", "172.24.3.0/24"], "172.25.0.0/16", "172.26.0.0/16"),
    ],
)
def test_the_cidrs_overlap_no_route_of_any_machine(routes: list[str], pods: str, services: str) -> None:
    proposal = propose([machine(21), machine(22), machine(23, routes=routes)])
    assert (proposal.cluster["kube_pod_cidr"], proposal.cluster["kube_service_cidr"]) == (pods, services)
    assert not routes or f"the route to {routes[0]} on 10.0.0.23" in " ".join(text.report(proposal).split())


def test_a_given_cidr_is_kept_and_avoided() -> None:
    proposal = propose(three(routes=["10.99.0.0/24"], variables={"kube_service_cidr": "10.244.0.0/16"}))
    assert (proposal.cluster["kube_pod_cidr"], others(review.review(proposal))) == ("10.240.0.0/16", [])
    (finding,) = others(
        review.review(propose(three(routes=["10.99.0.0/24"], variables={"kube_pod_cidr": "10.99.0.0/16"})))
    )
    assert finding.found == "kube_pod_cidr 10.99.0.0/16 overlaps the route to 10.99.0.0/24 on 10.0.0.21"


def test_no_free_network() -> None:
    with pytest.raises(InputError, match="-e kube_pod_cidr=CIDR"):
        propose(three(routes=["10.0.0.0/8", "172.16.0.0/12", "100.64.0.0/10"]))


@pytest.mark.parametrize("vip", ["", "10.0.0.100"])
@pytest.mark.parametrize("count", [3, 7])
def test_preflight_finds_nothing_in_the_written_inventory(count: int, vip: str, tmp_path: Path) -> None:
    machines = [machine(number, variables={"kube_vip": vip} if vip else {}) for number in range(1, count + 1)]
    proposal = propose(machines)
    assert others(review.review(proposal)) == []
    groups, variables = written(proposal, tmp_path)
    assert (
        others(review.preflight(groups, variables, {host: one.result for host, one in proposal.machines.items()})) == []
    )
    own = variables["vm1"]
    assert own["ansible_become"] is own["etcd_backup_enabled"] is own["kube_certificates_renewal_timer"] is True
    assert (own.get("kube_local_proxy"), groups.get("kube_lb")) == (True, groups["kube_control_plane"] if vip else None)


@pytest.mark.parametrize(
    ("variables", "facts", "words"),
    [
        ({"kube_vip": "10.7.0.100"}, {}, "not in any of its subnets"),
        ({"kube_vip": "10.0.0.22"}, {}, "is the VIP"),
        ({"kube_version": "1.20.0"}, {}, "not supported"),
        ({"kube_vip": "10.0.0.9"}, {"arp": {"address": "10.0.0.9", "answered": True, "mac": "02:aa"}}, "using the VIP"),
        ({"kube_version": "1.32.9"}, {}, "only for existing clusters"),
        ({"kube_pod_cidr": "10.0.0.0/16"}, {}, "overlaps"),
        ({"etcd_backup_enabled": "maybe"}, {}, "etcd_backup_enabled"),
    ],
)
def test_a_wrong_value_refuses_the_inventory(variables: dict[str, Any], facts: dict[str, Any], words: str) -> None:
    refusals = filter(review.refuses_inventory, review.review(propose(three(variables=variables, **facts))))
    assert words in " ".join(finding.found for finding in refusals)


def test_a_problem_of_a_machine_is_reported_but_leaves_the_inventory_valid() -> None:
    (finding,) = others(review.review(propose([machine(21), machine(22), machine(23, init="openrc")])))
    assert (finding.host, finding.level, review.refuses_inventory(finding)) == ("vm23", "fatal", False)


@pytest.mark.parametrize(("machines", "vip"), [(THREE, "api.example.com"), ((21,), "10.0.0.21")])
def test_an_endpoint_that_needs_no_load_balancer(machines: tuple[int, ...], vip: str) -> None:
    proposal = propose([machine(number, variables={"kube_vip": vip}) for number in machines])
    assert not proposal.members("kube_lb")
    assert not [finding for finding in review.review(proposal) if finding.level == "fatal"]


@pytest.mark.parametrize("program", ["ufw", "firewalld"])
def test_a_closed_firewall_is_managed_and_admits_the_controller(program: str) -> None:
    chains = [chain.as_dict() for chain in only_ssh(program) if chain.matters]
    proposal = propose(three(firewall={"chains": chains, "client": "198.51.100.9"}))
    assert others(review.review(proposal)) == []
    assert proposal.cluster["kube_host_firewall"] == "manage"
    assert proposal.cluster["kube_host_firewall_clients"] == ["198.51.100.9"]


@pytest.mark.parametrize(
    "chain",
    [
        pytest.param(
            Chain("nftables", "inet own input", INPUT, False, (Rule(True, unsure=True),)), id="not understood"
        ),
        pytest.param(Chain("iptables", "INPUT", INPUT, False, lasting=False), id="not loaded at boot"),
    ],
)
def test_a_firewall_that_site_cannot_open_is_left_to_the_user(chain: Chain) -> None:
    proposal = propose(three(firewall={"chains": [chain.as_dict()], "client": ""}))
    assert {finding.check for finding in others(review.review(proposal))} == {"firewall"}
    assert "kube_host_firewall" not in proposal.cluster


def test_a_vip_with_a_prefix_gives_one_finding_with_the_correction() -> None:
    (finding,) = others(review.review(propose(three(variables={"kube_vip": "10.0.0.100/24"}))))
    assert "10.0.0.100" in finding.next_step


def test_swap_and_the_ssh_port_are_set_where_they_apply(tmp_path: Path) -> None:
    first, second, third = machine(21, swap=["/swap.img"]), machine(22), machine(23)
    proposal = propose([first, replace(second, login=replace(second.login, port=2222, is_root=True)), third])
    assert others(review.review(proposal)) == []
    variables = written(proposal, tmp_path)[1].values()
    assert [
        (own.get("kube_host_swap"), own.get("etcd_backup_ssh_port"), own.get("ansible_become")) for own in variables
    ] == [
        ("off", None, True),
        (None, 2222, None),
        (None, None, True),
    ]


@pytest.mark.parametrize("addon", ["traefik", "local-path"])
def test_the_first_add_ons_support_the_pinned_version(addon: str) -> None:
    supported = parse_range(yaml.safe_load((PLAYBOOKS / "addons" / f"{addon}.yml").read_text())["kubernetes"], addon)
    version = parse_version(propose(three()).cluster["kube_version"])
    assert not any(limit(version) for limit in (supported.too_old, supported.too_new, supported.untested))


def test_the_add_ons_of_the_tutorial_with_https_accept_the_pinned_version() -> None:
    text = page_commands.section(PLAYBOOKS.parent / "docs" / "applications.md", "Add HTTPS")
    (block,) = page_commands.blocks(text, "yaml")
    ranges = {addon.name: addon.kubernetes for addon, _request in catalog.chosen(yaml.safe_load(block)["kube_addons"])}
    version = parse_version(propose(three()).cluster["kube_version"])
    assert {"traefik", "cert-manager"} <= set(ranges)
    for name, supported in ranges.items():
        assert supported
        assert not supported.too_old(version)
        assert not supported.too_new(version)
        if supported.untested(version):
            assert f"{name} is tested only up to Kubernetes {supported.tested}" in text


def test_the_rules_come_from_the_same_variables_as_in_site() -> None:
    (task, *_others) = yaml.safe_load((ROLES / "kube_preflight" / "tasks" / "plan.yml").read_text())
    rules = task["quorum.kubeadm.step"]["args"]["rules"]
    for rule in review.REVIEWED_RULES:
        assert review.rule_variable(rule).replace("kube_control_plane_", "kube_preflight_") in rules[rule]


def test_a_machine_that_is_listed_twice_differs_from_a_clone() -> None:
    clone = machine(22, machine_id=machine(21).node.machine_id, boot_id=machine(21).node.boot_id)
    (finding,) = listed_twice([machine(21), clone, machine(21, typed="alias")])
    assert (finding.host, finding.found) == ("alias", "it is the same machine as 10.0.0.21")


@pytest.mark.parametrize(
    ("origin", "words"),
    [
        ({}, "quorum.kubeadm.adopt -i inventory --check"),
        ({"marked_files": [KUBELET_UNIT]}, "Keep using the inventory of that cluster"),
        ({"tools": {"k3s": ["/etc/systemd/system/k3s.service"]}}, "adopt cannot take it over"),
    ],
)
def test_a_machine_of_an_existing_cluster(origin: dict[str, Any], words: str) -> None:
    used = machine(
        21, origin={"marked_files": [], **origin}, units={"kubelet": {"active": "active", "enabled": "enabled"}}
    )
    used.result["node"]["kubernetes"]["kubelet_conf"] = {"server": "https://10.0.0.21:6443"}
    (finding,) = existing_clusters([used, machine(22)])
    assert words in finding.next_step
