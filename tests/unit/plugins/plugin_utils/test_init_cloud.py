# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What init makes of rented and cloud machines, and how it extends an inventory."""

import ipaddress
from dataclasses import replace
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init import extension, networks, review, text
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.machines import groups_meant
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.proposal import propose
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.init.init_request import require_distinct
from tests.unit.init_machines import machine
from tests.unit.plugins.plugin_utils.test_init_proposal import addresses, three

PLANES, WORKERS = "kube_control_plane", "kube_node"
HOSTS = text.inventory_files(propose(three()))["hosts.yml"]


@pytest.mark.parametrize(
    ("interfaces", "chosen", "other"),
    [
        (("tailscale0 100.70.0.N/32", "eth0 203.0.113.N/24"), "100.70.0.21", "203.0.113.21"),
        (("tailscale0 100.70.0.N/32", "eth0 10.0.0.N/24"), "10.0.0.21", "100.70.0.21"),
        (("eth0 10.0.N.5/24", "wg0 10.9.0.N/24"), "10.0.21.5", "10.9.0.21"),
    ],
)
def test_the_printed_alternative_selects_the_other_network(
    interfaces: tuple[str, ...], chosen: str, other: str
) -> None:
    choice = propose(three(*interfaces)).values["vm21"]["kube_node_ip"]
    alternative = ipaddress.ip_network(choice.reason.split()[-1].rstrip("."))
    assert (choice.value, addresses(propose(three(*interfaces), alternative))[0]) == (chosen, other)


def test_separate_sites_with_the_same_subnet_use_the_vpn() -> None:
    machines = three("tailscale0 100.70.0.N/32", "eth0 192.168.1.N/24")
    assert [len(own) for own in networks.network_probes(machines).values()] == [2, 2, 2]
    assert networks.network_probes(three()) == {}
    machines[2] = replace(machines[2], unreached=["192.168.1.23"])
    assert addresses(propose(machines))[0] == "100.70.0.21"


def test_a_temporary_address_is_skipped_and_a_lease_is_reported() -> None:
    own = machine(
        21,
        "eth0 10.0.0.21/24",
        "eth0 fd12::aaaa/64",
        "eth0 fd12::21/64",
        variables={"kube_pod_cidr": "10.244.0.0/16,fd00::/56"},
    )
    rows = own.result["node"]["addresses"]
    rows[1]["dynamic"] = rows[2]["temporary"] = True
    proposal = propose([own])
    assert addresses(proposal) == ["10.0.0.21,fd12::21"]
    assert "lease" in [finding.check for finding in review.review(proposal)]


@pytest.mark.parametrize(
    ("address", "given", "backend"),
    [
        ("192.0.2.N", {}, "wireguard"),
        ("2001:db8::N", {}, "wireguard"),
        ("100.70.0.N", {}, None),
        ("10.0.0.N", {"kube_node_network": "public"}, "wireguard"),
        ("192.0.2.N", {"kube_node_network": "private"}, None),
        ("192.0.2.N", {"kube_cni": "cilium"}, None),
    ],
)
def test_public_addresses_get_wireguard(address: str, given: dict[str, str], backend: str | None) -> None:
    assert propose(three(f"eth0 {address}/24", variables=given)).cluster.get("kube_cni_flannel_backend") == backend


@pytest.mark.parametrize(
    ("typed", "given", "names"),
    [
        ("192.0.2.21", {"kube_control_plane_cert_sans": "api.test"}, ["api.test", "192.0.2.21"]),
        ("10.0.0.21", {}, None),
        ("alias", {}, None),
        ("192.0.2.21", {"ansible_port": 2221}, None),
    ],
)
def test_an_address_outside_the_nat_is_for_kubectl(typed: str, given: dict[str, Any], names: list[str] | None) -> None:
    cluster = propose([machine(21, typed=typed, variables=given)]).cluster
    assert (cluster.get("kube_control_plane_cert_sans"), cluster.get("kube_node_client_address")) == (
        names,
        names and typed,
    )


def test_sizes_hostnames_and_the_option_decide_the_roles() -> None:
    large = [machine(number, cpu_count=64) for number in (1, 2, 3)]
    assert propose([*large, *three()]).members(PLANES) == ["vm21", "vm22", "vm23"]
    assert propose([machine(1), *three(hostname="master-N")]).members(PLANES)[0] == "master-21"
    assert propose([machine(1, cpu_count=1), machine(2, cpu_count=1), machine(3)]).members(PLANES) == ["vm3"]
    assert propose(three(), control_planes=["10.0.0.23"]).members(PLANES) == ["vm23"]
    with pytest.raises(InputError, match="init_control_planes"):
        propose(three(), control_planes=["vm9"])


def test_other_group_names_count() -> None:
    meant = groups_meant({"all": ["a", "b"], "workers": ["a"], "masters": ["b"], "servers": ["a", "b"]})
    assert (meant[PLANES], meant[WORKERS]) == ({"b"}, {"a"})


def test_machines_behind_one_address_are_not_merged() -> None:
    require_distinct(["u@127.0.0.1:2222", "u@127.0.0.1:2200", "fd00::1", "fd00::2", ""])
    with pytest.raises(InputError, match=r"ubuntu@127\.0\.0\.1:2200"):
        require_distinct(["127.0.0.1:2222", "127.0.0.1:2200"])


@pytest.mark.parametrize("cert_sans", [[], ["192.0.2.24"]])
def test_an_added_control_plane_gets_only_a_client_address_that_the_cluster_has(cert_sans: list[str]) -> None:
    added, groups = [machine(24, typed="192.0.2.24")], {"all": ["cp1"], PLANES: ["cp1"]}
    proposal = extension.propose_additions(added, groups, ["10.0.0.21"], None, ["192.0.2.24"], cert_sans=cert_sans)
    (host,) = proposal.machines
    assert ("kube_node_client_address" in proposal.variables(host)) == bool(cert_sans)
    assert [finding.check for finding in proposal.findings] == ([] if cert_sans else ["client-address"])


def test_the_directory_names_the_cluster() -> None:
    names = [propose(three(), directory=path).cluster["kube_cluster_name"] for path in ("cluster", "sites/Prod_EU/")]
    assert names == ["kubernetes", "prod-eu"]


def test_an_added_machine_uses_the_clusters_network_and_a_free_name() -> None:
    groups = {"all": ["vm24"], PLANES: ["vm24"]}
    proposal = extension.propose_additions(
        [machine(24, "eth0 192.0.2.24/32", "eth1 10.0.0.24/16")], groups, ["10.0.7.1"]
    )
    assert (proposal.members(WORKERS), addresses(proposal)) == (["node1"], ["10.0.0.24"])
    with pytest.raises(InputError, match="not in the network of the cluster"):
        extension.propose_additions([machine(24, "eth0 192.0.2.24/32")], groups, ["10.0.7.1"])


@pytest.mark.parametrize(
    "before",
    [
        HOSTS.rstrip(),
        HOSTS.replace("\n", "\r\n", 3),
        "\ufeff" + HOSTS.replace("\n", "\r\n"),
        HOSTS.replace("  ", "    ") + "# The end.\n",
        HOSTS.replace("  children:", "      secret: !vault |\n        abc\n\n  # Mine.\n  children:"),
    ],
)
def test_extending_keeps_every_line(before: str) -> None:
    after = extension.extend_hosts(before, "hosts.yml", {"new": {"new_ip": "10.0.0.9"}}, {WORKERS: ["new"]})
    assert [line for line in after.split("\n") if not line.strip().startswith("new")] == before.split("\n")
    tree = yaml.load(after, yaml.BaseLoader)["all"]
    assert tree["hosts"]["new"] == {"new_ip": "10.0.0.9"}
    assert [group for group, own in tree["children"].items() if "new" in own["hosts"]] == [WORKERS]


@pytest.mark.parametrize("before", ["", "[kube_node]\na\n", "all: {hosts: {a: {}}}\n", "all:\n  hosts: [a]\n"])
def test_another_layout_is_refused(before: str) -> None:
    with pytest.raises(InputError, match="Nothing was written"):
        extension.extend_hosts(before, "hosts.yml", {"new": {}}, {WORKERS: ["new"]})
