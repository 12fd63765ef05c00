# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The snapshot, the plan result and the generic rolling plan."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import fatal, warning
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.pools import HostRollOptions, Pool, Pools
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.order import RollOptions
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan, PlanTable, members_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.rolling import plan_roll
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import Inspection
from tests.unit.upgrade_world import NEW, PLANES, etcd_result, inspection

VIP = "192.0.2.100"
WORKERS = ("w1", "w2", "w3")
DOWN = {"unreachable": True, "msg": "no route"}


def cluster() -> Inspection:
    """cp1 leads etcd, and lb1 holds the VIP."""
    base = inspection(NEW, vip=VIP)
    nodes = base.api["cluster"]["nodes"]
    nodes += [{**nodes[-1], "name": name} for name in WORKERS[1:]]
    roles = {**base.roles, **dict.fromkeys(WORKERS, ("worker",)), "lb1": ("load_balancer",), "lb2": ("load_balancer",)}
    hosts: dict[str, Any] = {name: {"node": {"kubernetes": {}}} for name in roles}
    hosts["lb1"]["node"]["addresses"] = [{"interface": "eth0", "address": VIP, "prefix": 32}]
    return replace(base, roles=roles, hosts=hosts)


def with_node(name: str, /, **state: Any) -> Inspection:
    made = cluster()
    next(node for node in made.api["cluster"]["nodes"] if node["name"] == name).update(state)
    return made


def with_host(name: str, result: dict[str, Any]) -> Inspection:
    made = cluster()
    return replace(made, hosts={**made.hosts, name: result})


def with_members_down(*names: str) -> Inspection:
    made = cluster()
    for member in made.etcd["etcd"]["members"]:
        member["healthy"] = member["name"] not in names
    return made


def roll(found: Inspection, machines: tuple[str, ...] | None = None, **options: Any) -> OperationPlan:
    snapshot = found.snapshot()
    chosen = snapshot.machines if machines is None else [snapshot.by_name[name] for name in machines]
    return plan_roll(snapshot, RollOptions(**options), chosen, title="Trim the disks", step="run fstrim")


def order(plan: OperationPlan) -> str:
    assert not plan.is_refused, plan.findings
    return " ".join(plan.groups["kube_roll"])


def checks(plan: OperationPlan, level: str = "fatal") -> set[tuple[str, str]]:
    return {(finding.host, finding.check) for finding in plan.findings if finding.level == level}


def test_the_etcd_leader_and_the_holder_of_the_vip_go_last_and_only_workers_are_batched() -> None:
    pools = Pools((Pool("gpu", frozenset({"w3"})),), options=dict.fromkeys(WORKERS, HostRollOptions(2)))
    plan = roll(cluster(), pools=pools)
    assert order(plan) == "cp2 cp3 cp1 lb2 lb1 w3 w1 w2"
    assert (plan.values["serial"], plan.findings) == ([1, 1, 1, 1, 1, 1, 2], [])


def test_the_printed_plan_names_the_steps_of_each_machine() -> None:
    lines = [" ".join(line.split()) for line in roll(cluster(), ("cp1", "lb1", "w1")).text(200).splitlines()]
    assert lines[0] == "Trim the disks: 3 machines, 0 to return to service."
    assert lines[3:] == [
        "cp1 control plane, etcd drain, leave HAProxy, move etcd leadership, run fstrim, return to service",
        "lb1 load balancer move the VIP, run fstrim, return to service",
        "w1 worker drain, run fstrim, return to service",
        "Estimated duration: 4 min, excluding drains and downloads (2 machines at 90 s, 1 worker batch at 60 s).",
    ]


def test_the_options_narrow_the_machines_of_the_operation() -> None:
    assert order(roll(cluster(), WORKERS, nodes=("cp1", "w2"))) == "w2"
    assert order(roll(cluster(), WORKERS, nodes=("!w2",))) == "w1 w3"
    assert order(roll(cluster(), pools=Pools(only=frozenset({"lb1", "w1"})))) == "lb1 w1"
    with pytest.raises(InputError, match="'w9'"):
        roll(cluster(), nodes=("w9",))


def test_the_run_stops_after_the_canary() -> None:
    plan = roll(cluster(), (*PLANES, "w1"), until="cp3")
    assert (order(plan), plan.values["later"]) == ("cp2 cp3", ["cp1", "w1"])
    assert order(roll(cluster(), ("w2", "w3"), until="w1")) == "", "a repeated run does not pass the canary"
    assert checks(roll(cluster(), until="cp9")) == {("", "until")}


def test_a_machine_that_was_left_out_of_service_goes_first_even_if_it_is_not_selected() -> None:
    interrupted = with_node("w3", cordoned=True, ready=False)
    assert order(roll(interrupted, ("cp1", "w3"))) == "w3 cp1"
    plan = roll(interrupted, ("cp1",), until="w1")
    assert (order(plan), plan.inputs["w3"], checks(plan, "warning")) == ("w3", {"changes": False}, {("w3", "resume")})
    drained = cluster()
    drained.balancers["lb2"]["servers"]["cp1"].update(admin="maint", up=False)
    assert order(roll(drained, PLANES)) == "cp1 cp2 cp3"


@pytest.mark.parametrize(
    ("found", "refusals"),
    [
        (with_host("w1", DOWN), {("w1", "unreachable")}),
        (with_host("lb2", DOWN), {("lb2", "unreachable")}),
        (with_host("w2", {"node": {"kubernetes": {"node_name": "w1"}}}), {("w2", "identity")}),
        (with_node("w1", name="other"), {("w1", "node")}),
        (with_node("w1", ready=False), {("w1", "ready")}),
        (with_node("cp2", ready=False), {("cp2", "ready")}),
        (with_members_down("cp3"), {("cp1", "etcd")}),
        (replace(cluster(), etcd={}), {("", "etcd")}),
        (replace(cluster(), api={"failed": True, "msg": "timed out"}), {("", "api")}),
        (replace(cluster(), balancers={"lb1": DOWN}), {("lb1", "haproxy")}),
        (
            replace(cluster(), blocked_pods=[{"node": "w1", "pod": "a/b", "found": "no", "next": "Wait"}]),
            {("w1", "drain")},
        ),
        (replace(cluster(), addons={"findings": [fatal("", "gate", "closed", "Wait").as_dict()]}), {("", "gate")}),
    ],
)
def test_refusals(found: Inspection, refusals: set[tuple[str, str]]) -> None:
    plan = roll(found, ("cp1", "w1"))
    assert (checks(plan), plan.members()) == (refusals, [])


def test_a_worker_that_the_run_does_not_need_may_be_down() -> None:
    dead = replace(with_node("w2", ready=False), hosts=with_host("w2", DOWN).hosts)
    plan = roll(dead, ("w1",))
    assert (order(plan), checks(plan, "warning")) == ("w1", {("w2", "unreachable")})
    plan = roll(with_node("w2", ready=False), ("w1",))
    assert (order(plan), checks(plan, "warning")) == ("w1", {("w2", "ready")})


def test_a_canary_that_is_not_selected_is_refused() -> None:
    assert checks(roll(cluster(), nodes=("w1",), until="w2")) == {("", "until")}


def test_a_member_that_only_the_inventory_has_does_not_hide_an_outage() -> None:
    found = cluster()
    del found.etcd["etcd"]["members"][2]
    assert checks(roll(found, ("cp1",))) == {("cp1", "etcd")}


def large_cluster(workers: int) -> Inspection:
    made, names = cluster(), [f"w{number}" for number in range(4, workers + 1)]
    nodes = made.api["cluster"]["nodes"]
    nodes += [{**nodes[-1], "name": name} for name in names]
    hosts = {**made.hosts, **{name: {"node": {}} for name in names}}
    return replace(made, roles={**made.roles, **dict.fromkeys(names, ("worker",))}, hosts=hosts)


def test_a_large_cluster_gets_a_batch_size_unless_it_has_one() -> None:
    found = large_cluster(100)
    assert roll(found).lines[-2:] == [
        "Estimated duration: 1 h 48 min, excluding drains and downloads "
        "(5 machines at 90 s, 100 worker batches at 60 s).",
        "If the cluster can spare 10 workers at a time, the estimate falls to 21 min: -e roll_batch=10%",
    ]
    batched = roll(found, pools=Pools(options=dict.fromkeys(found.roles, HostRollOptions("10%"))))
    assert str(batched.lines[-1]).startswith("Estimated duration: 21 min")
    assert "roll_batch" not in roll(large_cluster(19)).text()


def test_a_machine_that_only_returns_to_service_adds_nothing_to_the_estimate() -> None:
    assert "Estimated" not in roll(with_node("w3", cordoned=True), ()).text()


def test_downtime_has_to_be_accepted() -> None:
    small = cluster()
    small = replace(small, roles={name: roles for name, roles in small.roles.items() if name != "lb2"})
    assert checks(roll(small)) == {("lb1", "gap")}
    assert checks(roll(small, allow_downtime=True), "warning") == {("lb1", "gap")}


def test_drain_warnings_count_only_for_the_nodes_of_the_run() -> None:
    warnings = [warning(name, "drain", "drain_policy is force", "Unset it") for name in WORKERS]
    assert checks(roll(cluster(), ("w1",), drain_warnings=warnings), "warning") == {("w1", "drain")}


def test_the_best_view_of_etcd_counts() -> None:
    found = replace(with_members_down("cp2"), hosts=with_host("cp3", {"node": {"etcd": etcd_result(NEW)}}).hosts)
    assert found.snapshot().etcd.healthy() == 3


def test_only_the_exact_server_counts_as_drained() -> None:
    results = {"lb1": {"servers": {"cp1": {"admin": "drain"}, "cp10": {"admin": "ready"}}}, "lb2": {}}
    snapshot = Inspection({}, balancers=results).snapshot()
    assert (snapshot.drained_on("cp1"), snapshot.drained_on("cp10")) == (("lb1",), ())


def test_a_part_that_could_not_be_read_has_its_reason() -> None:
    healthy = cluster().snapshot()
    assert (healthy.etcd_leader, healthy.etcd_problem, healthy.api.problem) == ("cp1", "", "")
    expired = {"failed": True, "msg": "certificate has expired"}
    broken = replace(cluster(), etcd=expired, api=expired).snapshot()
    assert (broken.etcd_leader, broken.etcd_problem, broken.api.problem) == ("", expired["msg"], expired["msg"])


def test_a_healthy_host_is_chosen() -> None:
    assert cluster().snapshot().healthy_etcd_host() == "cp2", "cp1 is the leader"
    assert with_members_down("cp2", "cp3").snapshot().healthy_etcd_host() == "cp1"
    assert with_host("cp2", DOWN).snapshot().healthy_etcd_host() == "cp3"
    assert replace(cluster(), etcd={}, etcd_hosts=("e1", "cp3")).snapshot().healthy_etcd_host() == "cp3"
    degraded = with_host("cp1", DOWN)
    degraded.api["cluster"]["api_versions"]["https://cp2:6443"]["version"] = ""
    assert degraded.snapshot().healthy_control_plane() == "cp3"


@given(st.lists(st.lists(st.sampled_from("abcde"), unique=True), max_size=4))
def test_every_group_keeps_its_order(orders: list[list[str]]) -> None:
    groups = {f"group{number}": names for number, names in enumerate(orders)}
    members = members_of(groups)
    assert {group: [member["name"] for member in members if group in member["groups"]] for group in groups} == groups


def test_check_mode_schedules_only_the_plays_that_read() -> None:
    plan = OperationPlan(groups={"check": ["a"], "change": ["a"]}, inputs={"a": {"x": 1}}, check_mode_groups=["check"])
    assert plan.members() == [{"name": "a", "groups": ["check", "change"], "inputs": {"x": 1}}]
    assert plan.members(check_mode=True) == [{"name": "a", "groups": ["check"], "inputs": {"x": 1}}]


def test_an_empty_table_is_not_printed() -> None:
    assert OperationPlan(lines=["Nothing to do.", PlanTable(["HOST", "STEP"], [])]).text() == "Nothing to do."


def test_the_control_plane_that_is_the_endpoint_cannot_stop_without_downtime() -> None:
    found = inspection(NEW, vip="cp1.example.com")
    found = replace(found, roles={name: roles for name, roles in found.roles.items() if "load_balancer" not in roles})
    assert ("cp1", "gap") in checks(roll(found, PLANES))
    assert ("cp1", "gap") in checks(roll(found, PLANES, allow_downtime=True), "warning")
    assert ("cp1", "gap") not in checks(roll(found, ("cp2",)))
