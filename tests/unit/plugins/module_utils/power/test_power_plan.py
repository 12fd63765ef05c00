# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plans of reboot, shutdown and startup."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.pools import HostRollOptions, Pool, Pools
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import Cluster, Member
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.cluster_info import unmanaged_pods
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.snapshot import (
    BalancerBackend,
    LoadBalancer,
    WorkloadStatus,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.machines import (
    PoweredCluster,
    PoweredMachine,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.reboot_order import DAY, RebootRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.reboot_plan import plan_reboot
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.shutdown_plan import ShutdownRequest, plan_shutdown
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.startup_plan import plan_startup
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import Inspection
from tests.unit.plugins.module_utils.self_signed import self_signed
from tests.unit.power_world import machine_state

VIP = "192.0.2.100"
ROLES = {"cp": ("control_plane", "etcd"), "w": ("worker",), "lb": ("load_balancer",), "mon": ("monitor",)}
ROLES |= {"api": ("control_plane",), "etcd": ("etcd",), "all": ("control_plane", "etcd", "load_balancer")}
STACKED = "cp1 cp2 cp3 w1 w2 w3 lb1 lb2"
EVERYTHING = RebootRequest()
CONFIRMED = ShutdownRequest("prod", "prod")


def cluster_of(names: str = STACKED, **changed: dict[str, Any]) -> PoweredCluster:
    """The first etcd member leads, and the first load balancer holds the VIP."""
    roles, hosts, states, nodes, members = {}, {}, {}, [], []
    for name in names.split():
        roles[name], own = ROLES[name.rstrip("0123456789")], dict(changed.get(name, {}))
        node = {"name": name, "ready": True, "kubelet_version": "1.37.3", **own.pop("node", {})}
        addresses = [{"interface": "eth0", "address": VIP, "prefix": 32, "family": 4}]
        facts = {"addresses": addresses if name in ("lb1", "all1") else [], **own.pop("facts", {})}
        healthy, problem = own.pop("member", True), own.pop("problem", "")
        members += [Member(name, name, healthy=healthy, leader=name.endswith("1"))] if "etcd" in roles[name] else []
        nodes += [node] if {"control_plane", "worker"} & set(roles[name]) else []
        hosts[name] = {"msg": problem} if problem else {"node": facts}
        states[name] = {} if problem else machine_state(name, **own)
    snapshot = Inspection(roles, hosts, {"cluster": {"nodes": nodes}}, vip=VIP).snapshot()
    cluster = snapshot.extended(lambda machine: PoweredMachine.of(machine, states[machine.name], "c/1"))
    return replace(cluster, etcd=Cluster(tuple(members)), etcd_problem="")


def found(plan: OperationPlan, level: str = "fatal") -> set[tuple[str, str]]:
    return {(finding.host, finding.check) for finding in plan.findings if finding.level == level}


def rebooted(plan: OperationPlan) -> str:
    assert not found(plan)
    return " ".join(name for name in plan.groups["kube_roll"] if plan.inputs[name]["changes"])


@pytest.mark.parametrize(
    ("names", "order"),
    [
        (STACKED, "cp2 cp3 cp1 lb2 lb1 w1 w2 w3"),
        ("w1 mon1 lb1 lb2 etcd1 etcd2 etcd3 api1 api2", "api1 api2 etcd2 etcd3 etcd1 lb2 lb1 mon1 w1"),
        ("all1 all2 all3", "all2 all3 all1"),
    ],
)
def test_the_leader_and_the_holder_of_the_vip_go_last(names: str, order: str) -> None:
    assert rebooted(plan_reboot(cluster_of(names), EVERYTHING)) == order


def test_a_machine_with_several_roles_gives_up_each() -> None:
    plan = plan_reboot(cluster_of("all1 all2 all3"), EVERYTHING)
    assert "drain, leave HAProxy, move etcd leadership, move the VIP, reboot, health check" in plan.text(300)


def test_only_workers_are_batched_and_a_batch_stays_in_its_pool() -> None:
    pools = Pools((Pool("gpu", frozenset({"w3"})),), options=dict.fromkeys(STACKED.split(), HostRollOptions("100%")))
    plan = plan_reboot(cluster_of(), RebootRequest(pools=pools))
    assert rebooted(plan).endswith("lb1 w3 w1 w2")
    assert plan.values["serial"] == [1, 1, 1, 1, 1, 1, 2]


@pytest.mark.parametrize(
    ("hosts", "order"),
    [(("w2", "lb1"), "lb1 w2"), (("!cp1", "!w1"), "cp2 cp3 lb2 lb1 w2 w3"), (("w1", "w2", "!w1"), "w2")],
)
def test_hosts_are_selected_and_excluded(hosts: tuple[str, ...], order: str) -> None:
    assert rebooted(plan_reboot(cluster_of(), RebootRequest(hosts))) == order


@pytest.mark.parametrize("hosts", [(), ("w",), ("!w9",), ("w1", "!w1")])
def test_a_mistaken_selection_never_means_all(hosts: tuple[str, ...]) -> None:
    with pytest.raises(InputError, match="Where: nodes"):
        plan_reboot(cluster_of(), RebootRequest(hosts))


def test_roll_only_selects_groups_and_does_not_override_a_name() -> None:
    pools = Pools(only=frozenset({"lb1", "w1", "w2"}))
    assert rebooted(plan_reboot(cluster_of(), RebootRequest(("!w1",), pools=pools))) == "lb1 w2"
    with pytest.raises(InputError, match="roll_only excludes"):
        plan_reboot(cluster_of(), RebootRequest(("w1", "w3"), pools=pools))


def test_only_if_needed_selects_pending_reboots_and_with_an_upgrade_also_updates() -> None:
    cluster = cluster_of(w1={"reboot_reasons": ["kernel 6.13 is installed"]}, lb2={"updates": ["haproxy"]})
    plan = plan_reboot(cluster, RebootRequest(only_if_needed=True))
    assert rebooted(plan) == "w1"
    assert "No reboot is needed: cp1, cp2, cp3, lb1, lb2, w2, w3" in plan.lines
    assert rebooted(plan_reboot(cluster, RebootRequest(only_if_needed=True, upgrade_packages=True))) == "lb2 w1"


def interrupted(age: float = 60, **at_cp3: Any) -> PoweredCluster:
    queued = {name: {"stage": "queued", "age": age} for name in STACKED.split()}
    down = {"member": False, "node": {"ready": False, "cordoned": True, "unschedulable": True}, "age": age}
    done = {"stage": "done", "age": age, "reboot_reasons": ["a kernel that does not boot"]}
    return cluster_of(**queued | {"cp2": done, "cp3": down | at_cp3})


def test_a_resumed_run_reboots_no_machine_twice() -> None:
    plan = plan_reboot(interrupted(stage="requested", rebooted=True), EVERYTHING)
    assert plan.groups["kube_roll"][0] == "cp3"
    assert rebooted(plan) == "cp1 lb2 lb1 w1 w2 w3"
    assert set(plan.groups["kube_reboot_recorded"]) == set(STACKED.split())


@pytest.mark.parametrize("stage", ["started", "requested"])
def test_a_machine_that_has_not_rebooted_yet_goes_first_and_keeps_its_record(stage: str) -> None:
    plan = plan_reboot(interrupted(stage=stage), EVERYTHING)
    assert rebooted(plan).startswith("cp3 cp1")
    assert "cp3" not in plan.groups["kube_reboot_queued"]


def test_an_interrupted_machine_that_is_no_longer_selected_only_returns_to_service() -> None:
    plan = plan_reboot(interrupted(stage="started"), RebootRequest(("w1",)))
    assert (plan.groups["kube_roll"], rebooted(plan)) == (["cp3", "w1"], "w1")


def test_an_old_or_abandoned_run_is_not_resumed() -> None:
    assert "cp2" in rebooted(plan_reboot(interrupted(8 * DAY, stage="started"), EVERYTHING))
    assert "cp2" in rebooted(plan_reboot(interrupted(stage="started"), RebootRequest(resume=False)))


@pytest.mark.parametrize("only_if_needed", [False, True])
@pytest.mark.parametrize("last_stage", ["done", "queued"])
def test_an_earlier_run_never_makes_a_patch_run_skip_updates(only_if_needed: bool, last_stage: str) -> None:
    done = {"stage": "done", "age": 20 * 3600, "selection": EVERYTHING.selection}
    records: dict[str, Any] = dict.fromkeys(STACKED.split(), done)
    records |= {"w1": done | {"updates": ["openssl"]}, "w3": done | {"stage": last_stage, "updates": ["openssl"]}}
    request = RebootRequest(upgrade_packages=True, only_if_needed=only_if_needed)
    assert rebooted(plan_reboot(cluster_of(**records), request)) == "w1 w3"


def test_updates_of_a_machine_that_only_returns_to_service_are_reported() -> None:
    cluster = interrupted(stage="requested", rebooted=True, updates=["openssl"])
    assert ("cp3", "packages") in found(plan_reboot(cluster, RebootRequest(upgrade_packages=True)), "warning")


def test_a_run_that_rebooted_only_where_needed_does_not_stand_in_for_a_full_one() -> None:
    if_needed = RebootRequest(only_if_needed=True)
    cluster = cluster_of(w1={"stage": "done", "selection": if_needed.selection, "reboot_reasons": ["a bad kernel"]})
    assert rebooted(plan_reboot(cluster, if_needed)) == ""
    assert set(rebooted(plan_reboot(cluster, EVERYTHING)).split()) == set(STACKED.split())


def test_the_run_after_a_canary_skips_the_machines_that_the_canary_has_rebooted() -> None:
    canary = RebootRequest(until="cp3")
    plan = plan_reboot(cluster_of(), canary)
    assert (rebooted(plan), plan.groups["kube_reboot_recorded"]) == ("cp2 cp3", [])
    assert plan.groups["kube_reboot_queued"] == ["cp2", "cp3"], "a queued machine would refuse other playbooks"
    done = {"stage": "done", "selection": plan.values["selection"], "age": 3 * DAY}
    paused = cluster_of(cp2=done, cp3=done)
    assert rebooted(plan_reboot(paused, canary)) == ""
    rest = plan_reboot(paused, EVERYTHING)
    assert rebooted(rest) == "cp1 lb2 lb1 w1 w2 w3"
    assert set(rest.groups["kube_reboot_recorded"]) == set(STACKED.split())
    assert rebooted(plan_reboot(paused, RebootRequest(("cp2",)))) == "cp2"
    assert "cp2" in rebooted(plan_reboot(cluster_of(cp2=done | {"age": 8 * DAY}), EVERYTHING))


def test_a_broken_haproxy_refuses_the_run_unless_a_named_machine_is_its_cause() -> None:
    silent = replace(cluster_of(), balancers=(LoadBalancer("lb2", problem="no socket"),))
    assert found(plan_reboot(silent, RebootRequest(("w1",)))) == {("lb2", "haproxy")}
    assert rebooted(plan_reboot(silent, RebootRequest(("cp2", "lb2")))) == "lb2 cp2"
    backends = {name: BalancerBackend(up=name != "cp3") for name in ("cp1", "cp2", "cp3")}
    failing = replace(cluster_of(), balancers=(LoadBalancer("lb1", backends),))
    assert found(plan_reboot(failing, RebootRequest(("cp2",)))) == {("lb1", "haproxy")}
    assert rebooted(plan_reboot(failing, RebootRequest(("cp2", "cp3")))) == "cp3 cp2"


def test_a_run_killed_while_it_deleted_its_records_is_only_completed() -> None:
    done = {"stage": "done", "selection": EVERYTHING.selection}
    plan = plan_reboot(cluster_of(w1=done), EVERYTHING)
    assert (rebooted(plan), plan.groups["kube_reboot_recorded"]) == ("", ["w1"])
    assert rebooted(plan_reboot(cluster_of(w1=done), RebootRequest(("w1",)))) == "w1"
    assert "w1" in rebooted(plan_reboot(cluster_of(w1=done | {"age": 2 * DAY}), EVERYTHING))


@pytest.mark.parametrize(
    ("names", "affected"),
    [("cp1 w1 lb1 lb2", "cp1"), ("cp1 cp2 w1 lb1 lb2", "cp1, cp2"), ("cp1 cp2 cp3 w1 lb1", "lb1")],
)
def test_an_outage_has_to_be_accepted(names: str, affected: str) -> None:
    assert found(plan_reboot(cluster_of(names), EVERYTHING)) == {(affected, "gap")}
    accepted = plan_reboot(cluster_of(names), RebootRequest(allow_downtime=True))
    assert rebooted(accepted)
    assert (affected, "gap") in found(accepted, "warning")
    assert rebooted(plan_reboot(cluster_of(names), RebootRequest(("w1",)))) == "w1"


def test_the_only_load_balancer_reboots_only_if_a_control_plane_prevents_evictions() -> None:
    def guard(state: str) -> dict[str, Any]:
        return {"facts": {"units": {"quorum-kubeadm-eviction-guard": {"active": state}}}}

    request = RebootRequest(("lb1",), allow_downtime=True)
    unguarded = {"cp1": guard("unknown"), "cp2": guard("failed")}
    assert found(plan_reboot(cluster_of("cp1 cp2 w1 lb1", **unguarded), request)) == {("lb1", "evictions")}
    assert rebooted(plan_reboot(cluster_of("cp1 cp2 cp3 w1 lb1", **unguarded, cp3=guard("active")), request)) == "lb1"
    assert rebooted(plan_reboot(cluster_of("cp1 cp2 w1 lb1 lb2", **unguarded), request)) == "lb1"
    resumed = plan_reboot(cluster_of("cp1 cp2 w1 lb1", **unguarded, lb1={"stage": "started"}), request)
    assert rebooted(resumed) == "lb1"
    assert ("lb1", "evictions") in found(resumed, "warning")
    switched_off = plan_reboot(replace(cluster_of("cp1 cp2 w1 lb1", **unguarded), wants_eviction_guard=False), request)
    assert rebooted(switched_off) == "lb1"
    assert ("lb1", "evictions") in found(switched_off, "warning")
    # The controller manager goes down with this load balancer, so it evicts nothing.
    alone = cluster_of("all1 w1", all1=guard("unknown"))
    assert rebooted(plan_reboot(alone, RebootRequest(("all1",), allow_downtime=True))) == "all1"


def test_the_only_worker_and_the_only_monitor_get_a_warning() -> None:
    tainted = {"node": {"taints": [{"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}]}}
    cluster = cluster_of("cp1 cp2 cp3 w1 mon1", cp1=tainted, cp2=tainted, cp3=tainted)
    assert found(plan_reboot(cluster, EVERYTHING), "warning") == {("w1", "capacity"), ("mon1", "gap")}


def test_accepted_downtime_does_not_cover_a_lost_quorum() -> None:
    plan = plan_reboot(cluster_of(cp3={"member": False}), RebootRequest(("cp2",), allow_downtime=True))
    assert found(plan) == {("cp2", "etcd"), ("cp3", "health")}


def test_an_unhealthy_machine_is_rebooted_only_by_name_and_is_not_drained() -> None:
    cluster = cluster_of(cp3={"member": False, "node": {"ready": False}})
    assert found(plan_reboot(cluster, EVERYTHING)) == {("cp3", "health"), ("cp3", "ready"), ("cp1, cp2", "etcd")}
    plan = plan_reboot(cluster, RebootRequest(("cp2", "cp3")))
    assert (rebooted(plan), plan.inputs["cp3"]["evicts"], plan.values["drained"]) == ("cp3 cp2", False, ["cp2"])
    assert "cordon, leave HAProxy" in plan.text(300)


@pytest.mark.parametrize(
    ("state", "check"),
    [
        ({"problem": "timed out"}, "unreachable"),
        ({"boot": "c/1"}, "controller"),
        # Ansible runs in a pod, which has the node's kernel but its own PID 1.
        ({"boot": "c/77"}, "controller"),
        ({"services": {"kubelet.service": {"active": "active", "starts_at_boot": False}}}, "boot"),
        ({"facts": {"kubernetes": {"kubelet_version": "1.38.0"}}}, "version"),
        ({"facts": {"kubernetes": {"node_name": "w2"}}}, "identity"),
        ({"node": {"cordoned": True, "unschedulable": True}}, "interrupted"),
        ({"stage": "shutdown"}, "shutdown"),
        ({"updates_error": {"what": "Cannot refresh", "found": "404", "next": "Fix it"}}, "packages"),
    ],
)
def test_refusals(state: dict[str, Any], check: str) -> None:
    assert found(plan_reboot(cluster_of(w1=state), EVERYTHING)) == {("w1", check)}


def test_a_system_container_on_the_controller_is_not_the_controller() -> None:
    assert "w1" in rebooted(plan_reboot(cluster_of(w1={"boot": "c/77", "facts": {"container": "lxc"}}), EVERYTHING))


def test_a_dead_worker_does_not_block_the_others_but_a_dead_load_balancer_does() -> None:
    assert rebooted(plan_reboot(cluster_of(w1={"problem": "down"}), RebootRequest(("w2",)))) == "w2"
    assert found(plan_reboot(cluster_of(lb1={"problem": "down"}), RebootRequest(("lb2",)))) == {("lb1", "unreachable")}


def test_a_blocked_eviction_stops_the_plan() -> None:
    row = {"node": "w1", "pod": "a/b", "pdb": "a/b", "found": "no", "next": "Wait", "reason": "budget", "storage": ""}
    assert found(plan_reboot(replace(cluster_of(), workloads=WorkloadStatus([row])), EVERYTHING)) == {("w1", "drain")}


def test_a_shutdown_goes_from_the_workers_to_the_load_balancers() -> None:
    plan = plan_shutdown(cluster_of("lb1 etcd1 api1 w1 mon1"), CONFIRMED)
    assert not plan.findings
    assert plan.lines[1:] == [
        "  1. Take a backup and verify it",
        "  2. Cordon api1, w1",
        "  3. Power off the workers and monitors: mon1, w1",
        "  4. Power off the control plane nodes: api1",
        "  5. Power off the etcd machines: etcd1",
        "  6. Power off the load balancers: lb1",
    ]


def test_a_shutdown_names_the_pods_that_would_not_come_back() -> None:
    def pod(name: str, phase: str = "Running", node: str = "w1", **metadata: Any) -> dict[str, Any]:
        identity = {"namespace": "shop", "name": name, "uid": name}
        return {"metadata": identity | metadata, "spec": {"nodeName": node}, "status": {"phase": phase}}

    pods = [
        pod("alone"),
        pod("web", ownerReferences=[{"controller": True, "kind": "ReplicaSet", "name": "web"}]),
        pod("static", annotations={"kubernetes.io/config.mirror": "1"}),
        pod("finished", "Succeeded"),
        pod("unscheduled", "Pending", node=""),
    ]
    cluster = cluster_of()
    cluster = replace(cluster, api=replace(cluster.api, report={"unmanaged_pods": unmanaged_pods(pods)}))
    (finding,) = plan_shutdown(cluster, CONFIRMED).findings
    assert finding.level == "warning"
    assert finding.found.endswith("without a controller: shop/alone")


@pytest.mark.parametrize("confirm", ["", "true", "Prod"])
def test_a_shutdown_needs_the_name_of_the_cluster(confirm: str) -> None:
    with pytest.raises(RefusedError, match="-e confirm=prod"):
        plan_shutdown(cluster_of(), ShutdownRequest("prod", confirm))


@pytest.mark.parametrize(
    ("state", "check"),
    [({"problem": "down"}, "unreachable"), ({"boot": "c/1"}, "controller"), ({"stage": "started"}, "interrupted")],
)
def test_shutdown_refusals(state: dict[str, Any], check: str) -> None:
    assert found(plan_shutdown(cluster_of(w1=state), CONFIRMED)) == {("w1", check)}


def test_only_a_resumed_shutdown_or_the_operator_can_waive_the_backup() -> None:
    def without_etcd(**lb1: Any) -> PoweredCluster:
        return replace(cluster_of(lb1=lb1, w1={"problem": "off"}), etcd=Cluster(()))

    resumed = plan_shutdown(without_etcd(stage="shutdown"), CONFIRMED)
    assert (found(resumed), resumed.values["backup"]) == (set(), False)
    assert "w1" not in resumed.groups["kube_shutdown"]
    # This record is from an earlier shutdown, after which nobody ran startup.
    stale = without_etcd(stage="shutdown", rebooted=True)
    assert found(plan_shutdown(stale, CONFIRMED)) == {("", "backup"), ("w1", "unreachable")}
    assert not found(plan_shutdown(stale, replace(CONFIRMED, backup=False, skip_unreachable=True)))


def test_startup_uncordons_only_nodes_that_were_shut_down() -> None:
    plan = plan_startup(cluster_of(w1={"stage": "shutdown"}, lb1={"stage": "shutdown"}, w2={"stage": "started"}))
    assert [name for name, inputs in plan.inputs.items() if inputs["uncordon"]] == ["w1"]
    assert [name for name, inputs in plan.inputs.items() if inputs["was_shut_down"]] == ["w1", "lb1"]


def test_startup_continues_without_a_minority() -> None:
    off = {"problem": "timed out"}
    plan = plan_startup(cluster_of(cp1=off, w1=off, lb1=off))
    assert (found(plan), plan.groups["kube_startup"]) == (set(), ["cp2", "cp3", "w2", "w3", "lb2"])
    assert found(plan_startup(cluster_of(cp1=off, cp2=off))) == {("", "quorum")}


def test_startup_does_not_wait_for_a_reinstalled_node() -> None:
    stopped = {"services": {"kubelet.service": {"active": "inactive", "starts_at_boot": False}}}
    joined = {"facts": {"kubernetes": {"kubelet_conf": {"server": "https://192.0.2.100:6443"}}}}
    plan = plan_startup(cluster_of("cp1 w1 w2 lb1", w1=stopped, w2=stopped | joined))
    assert (found(plan, "warning"), plan.groups["kube_startup"]) == ({("w1", "reinstalled")}, ["cp1", "w2", "lb1"])


def test_startup_names_a_wrong_clock() -> None:
    assert found(plan_startup(cluster_of(cp1={"facts": {"time": {"epoch": 0.0}}}))) == {("cp1", "clock")}


def test_certificates_that_expire_during_the_pause(tmp_path: Path) -> None:
    text = self_signed(tmp_path / "one.pem").read_text()
    pem = text[text.index("-----BEGIN CERT") :]
    files = {f"/etc/kubernetes/pki/{name}.crt": pem for name in ("apiserver", "front-proxy-client")}
    cluster = cluster_of(cp1={"facts": {"upgrade": {"certificates": files}}})
    assert plan_shutdown(cluster, CONFIRMED).text().splitlines()[-1].startswith("The first certificate expires on")
    later = replace(cluster, now=cluster.now + timedelta(days=40000))
    (finding,) = plan_startup(later).findings
    assert ("expired on" in finding.found, finding.found.endswith("and 1 more")) == (True, True)
    assert "quorum.kubeadm.renew_certificates" in finding.next_step
    assert found(plan_reboot(later, EVERYTHING)) == {("cp1", "certificate")}
