# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The groups and per-host inputs that the plays of site get from the plan."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import make_layout
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.role_inputs import (
    derived_facts,
    load_balancer_defaults,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.run_groups import SoftwareDelivery
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.schedule import SiteRequest, SiteSchedule
from tests.unit.plugins.module_utils.site.test_run_groups import layout, proven
from tests.unit.preflight_world import PLANES, WORKERS, World, blank, existing, external


def schedule(world: World, monitors: tuple[str, ...] = (), **request: Any) -> SiteSchedule:
    cluster = {**layout(world), "monitors": list(monitors)}
    return SiteSchedule(world.ask().plan.as_dict(), cluster, world.nodes, SiteRequest(**request))


def hosts_of(found: SiteSchedule, group: str) -> set[str]:
    return {name for name, groups in found.groups().items() if f"kube_site_{group}" in groups}


def test_a_new_cluster_checks_the_vip_and_loads_images_while_it_starts() -> None:
    found = schedule(blank())
    assert hosts_of(found, "check_vip") == hosts_of(found, "start") == {*PLANES, *WORKERS}
    assert hosts_of(found, "load_balancer") == {"lb1", "lb2"}
    assert not hosts_of(found, "check_endpoint") | hosts_of(found, "restore") | hosts_of(found, "stale_node")
    assert [found.inputs(name)["starts_cluster"] for name in ("cp1", "cp2")] == [True, False]
    assert [found.inputs(name)["preparations"] for name in ("cp1", "w1", "lb1")] == [
        ["site/prepare_node", "software/load_images"],
        ["site/prepare_node"],
        ["site/prepare_lb"],
    ]
    assert not found.needs_dry_run()


def test_images_can_be_loaded_early() -> None:
    found = schedule(blank(), images_early=True)
    assert hosts_of(found, "start") == {"cp1"}
    assert found.inputs("w1")["preparations"] == ["site/prepare_node", "software/load_images"]


def test_a_restore_deletes_the_nodes_of_machines_that_join_again() -> None:
    found = schedule(blank(), restores=True)
    assert hosts_of(found, "restore") == {"cp1"}
    assert hosts_of(found, "stale_node") == {"cp2", "cp3", *WORKERS}
    assert found.inputs("cp1")["restores_snapshot"]


def test_running_nodes_are_not_restarted_and_new_ones_are() -> None:
    world = existing()
    world.add("w3", "worker", "10.0.0.43")
    found = schedule(world)
    assert [found.inputs(name)["restarts"] for name in ("w1", "w3")] == [False, True]
    assert not hosts_of(found, "new_cluster") | hosts_of(found, "check_vip")
    assert found.needs_dry_run()


def test_a_run_without_changes_leaves_workers_out() -> None:
    world = existing()
    found = schedule(proven(world, *world.hosts))
    assert set(found.groups()) == {"lb1", "lb2", *PLANES}
    assert not found.needs_dry_run()


def serving() -> World:
    world = existing()
    for name in ("lb1", "lb2"):
        world.nodes[name]["origin"] = {"haproxy": {"ca_pem": world.ask().plan.ca_pem}}
    return proven(world, *world.hosts)


def test_a_load_balancer_is_configured_until_it_has_its_receipts_and_the_ca() -> None:
    world = serving()
    assert hosts_of(schedule(world), "load_balancer") == set()
    del world.nodes["lb1"]["receipts"]["kube_lb"]
    assert hosts_of(schedule(world, new=["w1"]), "load_balancer") == {"lb1"}
    world.nodes["lb2"]["origin"]["haproxy"]["ca_pem"] += "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----"
    assert hosts_of(schedule(world), "load_balancer") == {"lb1", "lb2"}


def test_a_second_endpoint_is_configured_and_leaves_no_receipt_that_would_keep_it() -> None:
    world = serving()
    plan = {**world.ask().plan.as_dict(), "second_endpoint": {"vip": "10.0.0.101"}}
    found = SiteSchedule(plan, {**layout(world), "monitors": []}, world.nodes, SiteRequest())
    assert hosts_of(found, "load_balancer") == {"lb1", "lb2"}
    assert [found.receipts(name, "same")["inputs"] for name in ("lb1", "cp1")] == ["", "same"]
    assert schedule(world).receipts("lb1", "same")["inputs"] == "same"


@pytest.mark.parametrize(("new", "configured"), [(None, {"cp1", "cp2"}), (["cp2"], {"cp2"}), (["w1"], set())])
def test_timers_are_configured_where_the_inventory_sets_them(new: list[str] | None, configured: set[str]) -> None:
    found = schedule(existing(), new=new, with_backups=["cp1", "cp2"], with_renewal_timer=["cp1", "cp2"])
    assert hosts_of(found, "backups") == hosts_of(found, "renewal_timer") == configured
    assert set(found.stages()["backups"]) == configured


def test_monitors_are_checked_but_not_configured_in_check_mode() -> None:
    assert "mon1" in hosts_of(schedule(existing(), monitors=("mon1",)), "monitored")
    checked = schedule(existing(), monitors=("mon1",), check_mode=True)
    assert not hosts_of(checked, "monitored")
    assert "mon1" in checked.stages()["monitoring"]


def test_idle_workers_are_monitored() -> None:
    world = proven(existing(), *WORKERS)
    assert world.ask().plan.idle == WORKERS
    found = schedule(world, monitors=("mon1",))
    assert hosts_of(found, "monitored") == set(found.stages()["monitoring"]) == {*world.hosts, "mon1"}
    assert not hosts_of(schedule(world), "monitored")


@pytest.mark.parametrize(("new", "outside"), [("lb1", set()), ("lb2", {"cp3", "w1"})])
def test_machines_outside_the_run_admit_a_new_monitor_unless_they_are_lost(new: str, outside: set[str]) -> None:
    world = existing()
    plan = world.ask().plan.as_dict()
    plan["hosts"] = {"lb1": "keep", "lb2": "keep", "cp1": "keep", "w2": "unreachable"}
    plan["due"] = ["cp2"]
    found = SiteSchedule(plan, {**layout(world), "monitors": ["lb2"]}, world.nodes, SiteRequest(new=[new]))
    assert hosts_of(found, "monitored") == {"lb1", "lb2", "cp1", *outside}


def test_only_unguarded_members_are_guarded() -> None:
    world = existing()
    world.kubernetes("cp1")["etcd_start"] = {"without_data": "bootstraps"}
    world.kubernetes("cp2")["etcd_start"] = {"without_data": "refuses"}
    assert hosts_of(schedule(world), "etcd_guard") == {"cp1"}


def test_hosts_fetch_the_bundle_from_the_host_that_shares_it() -> None:
    world = blank()
    found = schedule(world, software=SoftwareDelivery(shared=True), share_port=9000)
    assert found.inputs("w1")["bundle_urls"] == [f"http://{world.hosts['cp1']['ansible_host']}:9000"]
    assert schedule(world).inputs("w1")["bundle_urls"] == []


def test_a_host_with_another_architecture_gets_its_bundle_from_the_controller() -> None:
    world = blank()
    for name, node in world.nodes.items():
        node["release_arch"] = "arm64" if name == "w1" else "amd64"
    found = schedule(world, software=SoftwareDelivery(shared=True))
    assert found.inputs("w1")["bundle_urls"] == []
    assert len(found.inputs("cp2")["bundle_urls"]) == 1


def test_running_machines_of_an_external_etcd_are_checked_for_a_restart() -> None:
    found = schedule(external())
    assert hosts_of(found, "etcd_configured") == {"etcd1", "etcd2", "etcd3"}
    assert found.inputs("etcd1")["preparations"] == ["site/prepare_etcd"]
    assert found.inputs("etcd1")["etcd"]["started"]


def test_a_leaving_host_keeps_its_roles_but_checks_nothing() -> None:
    groups = {"kube_control_plane": ["cp1", "cp2", "cp3"], "kube_node": ["w1"], "kube_monitor": ["w1", "mon1"]}
    found = make_layout(groups, lambda _name: {}, {"vip": "10.0.0.100", "leaving": "cp1"})
    assert found.host_roles["cp1"] == ["control_plane", "etcd"]
    assert (found.host_roles["w1"], found.host_roles["mon1"]) == (["worker", "monitor"], ["monitor"])
    assert found.safety_check_hosts == {"cp2": "cp3", "cp3": "cp2"}


def test_with_an_external_etcd_control_planes_back_up_only_their_pki() -> None:
    backups = layout(external())["backups"]
    assert (backups["cp1"]["snapshot"], backups["cp1"]["peer_hosts"]) == (False, list(PLANES))
    assert (backups["etcd1"]["snapshot"], backups["etcd1"]["peer_hosts"]) == (True, ["etcd1", "etcd2", "etcd3"])


def test_the_inventory_wins_over_the_load_balancer_defaults() -> None:
    found = load_balancer_defaults("10.0.0.100", {"kube_lb_metrics": True, "kube_lb_health_port": 1}, monitored=False)
    assert found == {
        "kube_lb_metrics": True,
        "kube_preflight_arp_address": "10.0.0.100",
        "kube_preflight_lb_health_port": 1,
        "kube_preflight_vrrp_listen_seconds": 1.0,
    }


@pytest.mark.parametrize(
    ("system", "version", "subsecond"),
    [("debian", "13", True), ("debian", "12", False), ("debian", None, False), ("ubuntu", "24.04", False)],
)
def test_derived_facts(system: str, version: str | None, subsecond: bool) -> None:
    node = {"os": {"id": system, "version": version, "arch": "aarch64"}, "packages": {"socat": "1", "kmod": None}}
    assert derived_facts(node) == {
        "release_arch": "arm64",
        "installed_packages": ["socat"],
        "keepalived_subsecond_checks": subsecond,
    }


def test_the_eviction_guard_is_installed_on_control_planes_until_a_receipt_proves_it() -> None:
    assert hosts_of(schedule(blank()), "eviction_guard") == set(PLANES)
    world = existing()
    del proven(world, *world.hosts).nodes["cp2"]["receipts"]["eviction_guard"]
    found = schedule(world)
    assert hosts_of(found, "eviction_guard") == {"cp2"}
    assert not found.inputs("cp2")["restarts"]


def test_a_running_cluster_is_not_started() -> None:
    found = schedule(existing())
    assert not any("kube_site_start" in groups for groups in found.groups().values())
    assert found.inputs("w1")["preparations"] == ["site/prepare_node", "software/load_images"]


def test_check_mode_ends_after_the_plan_only_if_machines_are_new() -> None:
    assert schedule(blank(), check_mode=True).groups() == {}
    world = existing()
    assert hosts_of(schedule(world, check_mode=True), "present")
    world.add("w3", "worker", "10.0.0.43")
    assert schedule(world, check_mode=True).groups() == {}
