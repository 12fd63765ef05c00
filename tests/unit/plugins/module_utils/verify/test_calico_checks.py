"""What preflight and verify check for Calico."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.network import parse_addresses
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import calico_addresses as subject
from tests.unit.doubles.api import FakeApi, reply
from tests.unit.plugins.module_utils.preflight.test_preflight_firewall import closed
from tests.unit.preflight_world import World, blank, existing


def calico(world: World, interface: str = "eth0", mtu: int = 1500) -> World:
    world.cluster["kube_cni"] = "calico"
    world.nodes["w1"]["addresses"][1] |= {"interface": interface, "mtu": mtu}
    return world


def test_the_facts_have_the_mtu() -> None:
    listing = '[{"ifname": "wg0", "mtu": 1420, "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}]'
    assert parse_addresses(listing)[0][0]["mtu"] == 1420


def test_an_mtu_that_calico_does_not_detect_is_reported() -> None:
    finding = calico(blank(), "wg0", 1420).only_finding("calico", "warning")
    assert finding.found == "Calico's MTU of 1450 is too large for wg0, whose MTU is 1420"
    assert finding.next_step == "Set kube_cni_calico_mtu to 1370 or less"
    assert not calico(blank(), "eth0", 1420).findings("calico")
    assert not calico(blank(), "bond0", 9000).findings("calico")


def test_firewalld_is_a_warning_for_new_nodes() -> None:
    assert "firewalld" in closed(calico(blank()), "firewalld", "w1").only_finding("calico", "warning").found
    assert not closed(calico(existing()), "firewalld", "w1").findings("calico")
    assert not closed(blank(), "firewalld", "w1").findings("calico")


def pod(name: str, address: str, phase: str = "Running", **meta: str) -> dict[str, Any]:
    annotations = {subject.ANNOTATION: f"{address}/32"}
    metadata = {"namespace": "app", "name": name, "annotations": annotations, **meta}
    return {"metadata": metadata, "spec": {}, "status": {"phase": phase, "podIP": address}}


OWNERS = [{"secondary": {"type": "vxlanTunnelAddress"}}, {"secondary": {"namespace": "app", "pod": "a"}}]
BLOCK = {"spec": {"cidr": "10.244.1.64/26", "allocations": [0, None, 1], "attributes": OWNERS}}


def cluster(pods: list[dict[str, Any]]) -> FakeApi:
    return FakeApi().add("/api/v1/namespaces/app/pods", *pods).on("GET */kube-system/pods", pods[:1])


def rows(pods: list[dict[str, Any]], *blocks: list[dict[str, Any]]) -> list[tuple[str, str]]:
    api = cluster(pods).on("GET */ipamblocks", *blocks)
    api.page_size = 1
    return [(row.status, row.found) for row in subject.check_calico_addresses(api)]


def test_a_pod_that_starts_or_stops_during_the_listing_is_not_reported() -> None:
    empty = {"spec": {**BLOCK["spec"], "allocations": [0]}}
    for before, after in ((empty, BLOCK), (BLOCK, empty)):
        assert rows([pod("a", "10.244.1.66")], [before], [after]) == [("ok", "each is recorded")]


def test_pods_whose_address_is_free_or_anothers_are_named() -> None:
    over = [pod("done", "10.244.1.70", "Succeeded"), pod("leaving", "10.244.1.71", deletionTimestamp="now")]
    assert rows([pod("a", "10.244.1.66"), *over], [BLOCK]) == [("ok", "each is recorded")]
    ((status, found),) = rows([pod("a", "10.244.1.65"), pod("b", "10.244.1.66")], [BLOCK])
    assert (status, found.rpartition(": ")[2]) == ("warn", "app/a, app/b")


def test_other_networks_and_other_ipam_plugins_are_not_checked() -> None:
    api = cluster([{"metadata": {"name": "coredns"}}])
    assert (subject.check_calico_addresses(api), len(api.requests)) == ([], 1)
    assert rows([pod("a", "10.244.1.65")], []) == []


@pytest.mark.parametrize(("status", "expected"), [(404, []), (503, ["warn"])])
def test_an_api_error_fails_no_verification(status: int, expected: list[str]) -> None:
    api = cluster([pod("a", "10.244.1.65")]).on("GET */ipamblocks", reply(status))
    assert [row.status for row in subject.check_calico_addresses(api)] == expected
