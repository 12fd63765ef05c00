"""Which routes, filters, maps and IP sets a reset attributes to a pod network."""

from __future__ import annotations

import json
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.reset import datapath, network
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.facts import NetworkFacts, ResetFacts
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.plan import plan
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok

VIA = {"gateway": "10.0.0.22", "dev": "eth0"}
ROUTES = [
    {"dst": "default", **VIA, "protocol": "bird"},
    {"dst": "10.0.0.0/24", "dev": "eth0", "protocol": "kernel"},
    {"dst": "10.244.1.0/24", **VIA},
    {"dst": "10.244.2.0/24", **VIA, "protocol": "kernel"},
    {"dst": "10.244.3.0/26", **VIA, "protocol": "bird"},
    {"dst": "10.244.4.0/26", "type": "blackhole", "protocol": "80"},
    {"dst": "10.244.5.0/24", **VIA, "protocol": "static"},
    {"dst": "10.244.6.0/24", "gateway": "10.244.6.0", "dev": "flannel.1"},
    {"dst": "192.0.2.0/24", **VIA, "protocol": "bird"},
    {"dst": "198.51.100.0/24", **VIA},
]
FILTERS = [
    {"protocol": "all", "pref": 1, "kind": "bpf"},
    {"protocol": "all", "pref": 1, "kind": "bpf", "options": {"handle": "0x1", "bpf_name": "cil_from_netdev-eth0"}},
    {"protocol": "all", "pref": 2, "kind": "bpf", "options": {"handle": "0x1", "bpf_name": "monitor"}},
]
MAP = f"{datapath.BPF_MAPS}/cilium_lxc"


def machine(root: Path) -> FakeHost:
    return FakeHost(root, {
        "ip -j -4 route": ok(json.dumps(ROUTES)),
        "tc -j filter show dev eth0 ingress": ok(json.dumps(FILTERS)),
    })  # fmt: skip


def read(host: FakeHost, iptables: str = "") -> datapath.Datapath:
    return datapath.read_datapath(host, ["eth0"], datapath.read_evidence(host, ["eth0"], [iptables]))


def test_without_a_pod_network_nothing_is_attributed_to_one(tmp_path: Path) -> None:
    assert read(machine(tmp_path)) == datapath.Datapath()


def test_flannel_owns_the_plain_routes_into_its_network(tmp_path: Path) -> None:
    host = machine(tmp_path)
    host.write(datapath.FLANNEL_ENV, "FLANNEL_NETWORK=10.244.0.0/16\nFLANNEL_SUBNET=10.244.0.1/24\n")
    assert read(host).routes == ("ip -4 route delete 10.244.1.0/24 via 10.0.0.22 dev eth0 proto boot",)


def test_calico_owns_birds_routes_only_inside_the_pod_network(tmp_path: Path) -> None:
    host = machine(tmp_path)
    host.write("/var/lib/calico/nodename", "w1")
    host.programs["ipset list"] = ok("cali40all-ipam-pools\ncalifornia\ncilium_node_set_v4\nblocklist\n")
    found = read(host, "-A KUBE-SVC-NPX46 ! -s 10.244.0.0/16 -d 10.96.0.1/32 -j KUBE-MARK-MASQ\n")
    assert found.routes == (
        "ip -4 route delete 10.244.3.0/26 via 10.0.0.22 dev eth0 proto bird",
        "ip -4 route delete blackhole 10.244.4.0/26 proto 80",
    )
    assert (found.ip_sets, found.remains) == (("cali40all-ipam-pools", "cilium_node_set_v4"), ())
    assert "reboot this machine" in read(host).remains[0]
    host.programs["nft list table"] = ok("ip daddr 10.96.0.1 ip saddr != 10.244.0.0/16 jump mark-for-masquerade")
    assert read(host) == found


def test_without_ipset_calicos_sets_are_reported(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    host.write("/var/lib/calico/nodename", "w1")
    assert "because ipset is missing" in read(host).remains[0]


def test_calicos_arp_table_is_removed() -> None:
    assert network.owned_tables("table arp filter\ntable arp calico-arp\n") == ["arp calico-arp"]


def test_ciliums_filters_are_detached_before_its_maps_are_removed(tmp_path: Path) -> None:
    host = machine(tmp_path)
    host.write(MAP, "")
    host.write(f"{datapath.BPF_MAPS}/other", "")
    steps = plan(ResetFacts(network=NetworkFacts(datapath=read(host))), stamp="now")
    assert [step.items for step in steps] == [
        ("tc filter delete dev eth0 ingress protocol all pref 1 handle 0x1 bpf",),
        ("ip -4 route delete 10.244.2.0/24 via 10.0.0.22 dev eth0 proto kernel",),
        (MAP,),
    ]


def test_without_tc_the_maps_stay_and_a_reboot_is_requested(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    host.write(MAP, "")
    found = read(host)
    assert found.maps == ()
    assert "reboot this machine" in found.remains[0]
