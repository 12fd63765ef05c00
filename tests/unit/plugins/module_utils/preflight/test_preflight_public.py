# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks for public addresses, and the test of the network between the machines."""

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.group_names import check_group_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.rules import INPUT, Chain
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.connections import filtered_ports
from tests.unit.preflight_world import World, existing

PUBLIC = {"interface": "eth1", "address": "192.0.2.7", "prefix": 32, "family": 4}


def test_open_ports_and_clear_traffic_are_named() -> None:
    world = World()
    world.hosts["cp1"]["firewall"] = {"kube_node_network": "public"}
    found = world.only_finding("exposure", "warning").found
    assert all(words in found for words in ("2379/tcp", "10250/tcp", "8472/udp", "not encrypted"))
    world.nodes["cp1"]["firewall"] = {"chains": [Chain("nftables", "inet a b", INPUT, False, ()).as_dict()]}
    assert "/tcp" not in world.only_finding("exposure", "warning").found
    world.hosts["cp1"]["firewall"]["kube_cni_flannel_backend"] = "wireguard"
    assert not world.findings("exposure")


def test_a_private_network_does_not_close_the_public_interface() -> None:
    world = World()
    world.nodes["cp1"]["addresses"].append(PUBLIC)
    found = world.only_finding("exposure", "warning").found
    assert [words in found for words in ("8472/udp", "2379/tcp", "not encrypted")] == [True, False, False]


def test_a_new_node_does_not_join_at_its_public_address_by_accident() -> None:
    world = existing()
    world.add("w3", "worker", "10.0.0.43")
    world.nodes["w3"]["addresses"].append(PUBLIC)
    world.hosts["w3"]["ansible_host"] = PUBLIC["address"]
    assert "`kube_node_ip: 10.0.0.43`" in world.only_finding("node-ip").next_step
    world.hosts["w3"]["kube_node_ip"] = PUBLIC["address"]
    assert not world.findings("node-ip")


def test_a_client_address_must_be_in_the_certificate() -> None:
    world = World()
    world.hosts["cp1"]["kube_node_client_address"] = "192.0.2.7"
    assert world.only_finding("client-address").level == "fatal"
    world.hosts["cp1"]["cert_sans"] = ["192.0.2.7"]
    assert not world.findings("client-address")


def test_the_kernel_must_have_the_chosen_backend() -> None:
    world = World()
    world.nodes["w1"]["kernel"]["features"] |= {"vxlan": False, "wireguard": False}
    world.hosts["w1"]["firewall"] = {"kube_cni_flannel_backend": "wireguard"}
    assert world.only_finding("kernel").found == "the kernel lacks wireguard"


def test_a_32_bit_system_is_refused() -> None:
    world = World()
    world.nodes["w1"]["os"] |= {"arch": "aarch64", "bits": 32}
    assert "32-bit" in world.only_finding("arch").found


def test_a_host_in_no_group_is_named() -> None:
    (finding,) = check_group_names({"ungrouped": ["localhost", "vm24"]})
    assert finding.found.endswith(": vm24")


def test_each_new_worker_adds_the_same_number_of_probes() -> None:
    world, counts = existing(), []
    for number in range(4):
        counts.append(sum(map(len, world.ask().probes.values())))
        world.add(f"x{number}", "worker", f"10.0.0.{50 + number}")
    assert counts == [0, 14, 28, 42]


def test_all_filtered_ports_are_one_finding() -> None:
    lost = [probe for probe in World().ask().probes["cp1"] if probe["target"] == "cp2"]
    assert filtered_ports(lost).found.endswith("2379/tcp, 2380/tcp, 6443/tcp, 8472/udp, 10250/tcp from cp1 to cp2")
