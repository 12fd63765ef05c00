"""The host groups for the plays in site."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import make_layout
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.run_groups import (
    SoftwareDelivery,
    is_changed,
    run_groups,
)
from tests.unit.preflight_world import PLANES, WORKERS, World, blank, existing, external

GROUPS = {"control_plane": "kube_control_plane", "worker": "kube_node", "lb": "kube_lb", "etcd": "etcd"}


def layout(world: World) -> dict[str, Any]:
    groups: dict[str, list[str]] = {}
    for name, host in world.hosts.items():
        for group in host["groups"]:
            groups.setdefault(GROUPS[group], []).append(name)
    return make_layout(groups, lambda name: world.hosts[name], {"vip": "10.0.0.100"}).as_dict()


def groups(world: World, new: list[str] | None = None, **software: bool) -> dict[str, set[str]]:
    """Map each group to its hosts."""
    found: dict[str, set[str]] = {}
    for name, of in run_groups(world.ask().plan.as_dict(), layout(world), new, SoftwareDelivery(**software)).items():
        for group in of:
            found.setdefault(group.removeprefix("kube_site_"), set()).add(name)
    return found


def proven(world: World, *names: str) -> World:
    """Give these hosts receipts that show everything is up to date."""
    receipts = ["kube_host", "kube_bundle_files", "containerd", "kube_bundle_images", "kubelet", "kube_lb", "etcd"]
    receipts.append("eviction_guard")
    for name in names:
        world.hosts[name]["inputs"] = "same"
        world.nodes[name]["receipts"] = {receipt: {"inputs": "same"} for receipt in receipts}
    return world


def test_blank_machines() -> None:
    found = groups(blank())
    every = {"lb1", "lb2", *PLANES, *WORKERS}
    assert found["present"] == found["prepare"] == every
    assert found["fetch"] == found["begin"] == {*PLANES, *WORKERS}
    assert found["init"] == {"cp1"}
    assert found["join_control_plane"] == {"cp2", "cp3"}
    assert found["join_worker"] == set(WORKERS)
    assert "share" not in found


def test_where_nothing_is_to_do_workers_are_in_no_group() -> None:
    world = existing()
    assert groups(proven(world, *world.hosts)) == {"present": {"lb1", "lb2", *PLANES}}


def test_in_a_run_over_idle_workers_alone_one_asks_the_cluster() -> None:
    world = proven(existing(), *WORKERS)
    world.only(*WORKERS)
    world.ca_pem, world.api_version = "a CA", "v1.36.3"
    assert groups(world) == {"present": {"w1"}}


def test_a_worker_whose_settings_changed_is_prepared() -> None:
    world = existing()
    proven(world, *(name for name in world.hosts if name != "w2"))
    found = groups(world)
    assert found.pop("present") == {"lb1", "lb2", *PLANES, "w2"}
    assert found == {"prepare": {"w2"}, "fetch": {"w2"}, "begin": {"w2"}}


def test_hosts_that_do_not_answer_are_in_no_group() -> None:
    world = existing()
    world.unreachable("w1")
    assert all("w1" not in hosts for hosts in groups(world).values())


def test_only_new_machines_are_prepared() -> None:
    world = existing()
    world.add("w3", "worker", "10.0.0.43")
    found = groups(world, new=["w3"])
    assert found["prepare"] == found["fetch"] == found["join_worker"] == {"w3"}


def test_another_machine_that_joins_is_prepared_too() -> None:
    world = existing()
    world.add("w3", "worker", "10.0.0.43")
    assert groups(world, new=["lb1"])["prepare"] == {"lb1", "w3"}


def test_a_control_plane_shares_the_bundle() -> None:
    assert groups(blank(), shared=True)["share"] == {"cp1"}


@pytest.mark.parametrize(("new", "sharing"), [(["w2", "w1"], {"w1"}), (["w1"], set())], ids=["workers", "one"])
def test_one_of_several_workers_shares_the_bundle(new: list[str], sharing: set[str]) -> None:
    assert groups(existing(), new=new, shared=True).get("share", set()) == sharing


def test_software_that_is_there_already_is_not_fetched() -> None:
    found = groups(blank(), fetched=False, shared=True)
    assert "fetch" not in found
    assert "share" not in found


def test_machines_of_an_external_etcd() -> None:
    found = groups(external())
    assert {"etcd1", "etcd2", "etcd3"} <= found["fetch"]
    assert found["etcd_keep"] == {"etcd1", "etcd2", "etcd3"}
    assert not found["etcd_keep"] & found["begin"], "no kubelet runs there"


PLAN = {
    "joined": ["w3"],
    "etcd_outdated": ["cp1"],
    "etcd": {"etcd1": "join", "etcd2": "keep"},
    "etcd_groups": {"cp2": ["kube_site_etcd_sweep"]},
}


@pytest.mark.parametrize(
    ("name", "results", "changed"),
    [
        ("w3", [], True),
        ("cp1", [], True),
        ("cp2", [], True),
        ("etcd1", [], True),
        ("etcd2", [], False),
        ("w1", [{"changed": False}, {"changed": True}], True),
        ("w1", [{"changed": False}, {}], False),
    ],
)
def test_changed(name: str, results: list[dict[str, Any]], changed: bool) -> None:
    assert is_changed(name, PLAN, results) is changed


def test_a_machine_that_is_lost_is_in_the_groups_of_etcd_alone() -> None:
    world = external()
    world.unreachable("etcd3")
    world.rules["etcd_remove"] = ["etcd3"]
    found = groups(world)
    assert {group for group, hosts in found.items() if "etcd3" in hosts} == {"etcd_lost"}


def test_machines_that_leave_etcd_are_grouped_in_their_order() -> None:
    world = external()
    leaving = {name: ["kube_site_etcd_leave"] for name in ("etcd1", "etcd3")}
    plan = {**world.ask().plan.as_dict(), "etcd_leave": ["etcd3", "etcd1"], "etcd_groups": leaving}
    found = run_groups(plan, layout(world), None, SoftwareDelivery())
    assert [name for name, of in found.items() if "kube_site_etcd_leave" in of] == ["etcd3", "etcd1"]
