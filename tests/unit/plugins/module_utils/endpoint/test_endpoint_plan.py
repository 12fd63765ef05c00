# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions of change_endpoint."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.facts import (
    EndpointFacts,
    EndpointMachine,
    EndpointRequest,
    StoredEndpoints,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.names import OTHER_CA
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.plan import plan_endpoint
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_change import (
    Endpoint,
    EndpointChange,
    latest_change,
    second_endpoint,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_record import (
    RETIRING,
    SWITCHED,
    SWITCHING,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from tests.unit.endpoint_world import ADDRESSES, NEW, NEW_VIP, OLD, ROLES, host_state, places
from tests.unit.preflight_world import PLANES, VIP, WORKERS

BEFORE, AFTER = Endpoint(VIP, 6443, OLD, 100), Endpoint(NEW_VIP, 6443, NEW, 101)
BOTH = (NEW_VIP, VIP)


def cluster(**changes: dict[str, Any]) -> EndpointFacts:
    machines = [
        EndpointMachine(name, roles, address=ADDRESSES[name], **host_state(name)) for name, roles in ROLES.items()
    ]
    return edited(EndpointFacts(machines, StoredEndpoints(**places())), **changes)


def switched(stage: str = SWITCHED, **changes: dict[str, Any]) -> EndpointFacts:
    record = EndpointChange(AFTER, BEFORE, stage, 2).as_dict()
    machines = [
        EndpointMachine(name, roles, address=ADDRESSES[name], change=record, **host_state(name, NEW_VIP, names=BOTH))
        for name, roles in ROLES.items()
    ]
    return edited(EndpointFacts(machines, StoredEndpoints(**places(NEW, BOTH))), **changes)


def edited(facts: EndpointFacts, **changes: dict[str, Any]) -> EndpointFacts:
    machines = [replace(machine, **changes.get(machine.name, {})) for machine in facts.machines]
    return replace(facts, machines=machines, cluster=replace(facts.cluster, **changes.get("api", {})))


def plan(facts: EndpointFacts, target: Endpoint = AFTER, **options: Any) -> OperationPlan:
    return plan_endpoint(facts, EndpointRequest(target, provider="flannel", **options))


def refusal(made: OperationPlan) -> str:
    return " ".join(f"{one.host}: {one.found}. {one.next_step}" for one in made.findings if one.level == "fatal")


def client(address: str, port: int, source: str, *, active: bool = True) -> dict[str, Any]:
    return {"clients": [{"address": address, "port": port, "client": source, "active": active}]}


@pytest.mark.parametrize("retire", [False, True])
def test_a_cluster_at_its_endpoint_is_left_alone(retire: bool) -> None:
    made = plan(cluster(), BEFORE, retire=retire)
    assert (made.groups, made.findings, made.lines) == ({}, (), [f"The cluster already uses {OLD}."])


def test_a_new_vip_reaches_every_place_and_the_old_one_keeps_serving() -> None:
    made = plan(cluster())
    assert not made.findings
    assert (made.groups["kube_endpoint_certificate"], made.groups["kube_endpoint_kubelet"]) == (
        list(PLANES),
        list(WORKERS),
    )
    assert made.values["names"] == made.values["stored_names"] == [NEW_VIP, VIP]
    assert len(made.lines) == 8
    assert [made.values[key]["stage"] for key in ("first_record", "last_record")] == [SWITCHING, SWITCHED]
    served = second_endpoint(latest_change([made.values["first_record"]]), NEW_VIP, 6443)
    assert (served["vip"], served["vrid"], served["interfaces"]) == (VIP, 100, {"lb1": "eth0", "lb2": "eth0"})


def test_an_interrupted_run_restarts_only_the_remaining_kubelets() -> None:
    facts = switched(SWITCHING, w1={"restart_due": True}, cp1={"kubeconfigs": {"kubelet.conf": OLD}})
    made = plan(facts)
    assert (made.groups["kube_endpoint_certificate"], made.groups["kube_endpoint_kubelet"]) == ([], ["w1", "cp1"])


def test_a_run_that_was_killed_in_its_last_rollout_is_finished() -> None:
    assert plan(switched(SWITCHING)).groups["kube_endpoint_switched"]
    assert plan(switched()).groups == {}


def test_the_old_values_roll_back_even_if_a_node_is_not_ready() -> None:
    made = plan(switched(SWITCHING, api={"nodes": {**places()["nodes"], "w1": False}}), BEFORE)
    assert not made.is_refused
    assert made.groups["kube_endpoint_kubelet"] == list(WORKERS)
    latest = latest_change([made.values["first_record"], switched().machines[0].change])
    assert latest
    assert latest.previous == AFTER


def test_a_name_for_the_same_vip_leaves_nothing_to_retire() -> None:
    made = plan(cluster(), Endpoint(VIP, 6443, "api.example.com:6443", 100))
    assert made.values["last_record"] == {}
    assert made.values["servers"] == ["api.example.com:6443", OLD]
    assert "flannel" not in made.text()


def test_a_cluster_without_an_endpoint_gets_its_first_vip() -> None:
    own = f"{ADDRESSES['cp1']}:6443"
    machines = [
        EndpointMachine("cp1", ROLES["cp1"], address=ADDRESSES["cp1"], **host_state("cp1", ADDRESSES["cp1"], names=())),
        EndpointMachine("w1", ROLES["w1"], address=ADDRESSES["w1"], **host_state("w1", ADDRESSES["cp1"])),
        EndpointMachine("lb1", ROLES["lb1"], address=ADDRESSES["lb1"]),
    ]
    stored = StoredEndpoints(cluster_info=own, kube_proxy=own, nodes={"cp1": True, "w1": True})
    made = plan(EndpointFacts(machines, stored))
    assert (made.findings, made.groups["kube_endpoint_kubelet"], made.values["last_record"]) == ([], ["w1"], {})
    assert second_endpoint(latest_change([made.values["first_record"]]), NEW_VIP, 6443) == {}


@pytest.mark.parametrize(
    ("changes", "target", "says"),
    [
        ({"w2": {"problem": "timed out"}}, AFTER, "w2: cannot read its state: timed out"),
        ({"api": {"nodes": dict.fromkeys((*PLANES, *WORKERS, "w9"), True)}}, AFTER, "w9: this node is not in the inv"),
        ({"api": {"nodes": dict.fromkeys((*PLANES, "w1"), True)}}, AFTER, "w2: it is not a node"),
        ({"api": {"nodes": dict.fromkeys((*PLANES, *WORKERS), False)}}, AFTER, "not Ready"),
        ({"cp2": {"certificate_names": []}}, AFTER, "cp2: its API server does not respond"),
        ({"cp2": {"has_ca_key": False}}, AFTER, "ca.key"),
        ({"cp3": {"kubeconfigs": {"scheduler.conf": OLD}}}, AFTER, f"scheduler.conf connects to {OLD}"),
        ({"cp3": {"kubeconfigs": {"admin.conf": ""}}}, AFTER, "exactly one server"),
        ({"w1": {"kubelet_outdated": "its unit changed"}}, AFTER, "quorum.kubeadm.rolling_restart"),
        ({"w1": {"resolved": {"api.example.com": []}}}, AFTER, "cannot resolve api.example.com"),
        ({"w1": {"probes": {NEW: OTHER_CA}}}, AFTER, "another CA"),
        ({}, Endpoint("fd00::10", 6443, "[fd00::10]:6443", 16), "another IP family"),
        ({}, Endpoint("10.0.1.100", 6443, "10.0.1.100:6443", 100), "router ID 100"),
        ({}, Endpoint(VIP, 6443, "api.example.com:443", 100), "uses port 443"),
    ],
)
def test_an_unsafe_switch_is_refused(changes: dict[str, Any], target: Endpoint, says: str) -> None:
    assert says in refusal(plan(cluster(**changes), target))


def test_a_third_endpoint_is_refused_and_so_is_a_rollback_of_a_retirement() -> None:
    assert "is not finished" in refusal(plan(switched(), Endpoint("10.0.0.102", 6443, "10.0.0.102:6443", 102)))
    assert "is not finished" in refusal(plan(switched(RETIRING), BEFORE))


@pytest.mark.parametrize(
    "facts", [cluster(), switched(SWITCHING), switched(api={"kube_proxy": OLD}), switched(w1=host_state("w1"))]
)
def test_nothing_is_retired_before_every_place_has_switched(facts: EndpointFacts) -> None:
    assert "Switch to it first" in refusal(plan(facts, retire=True, force=True))


def test_the_retirement_drops_the_old_vip_unless_the_inventory_lists_it() -> None:
    made = plan(switched(), retire=True)
    assert (made.values["searched"], made.values["dropped_names"], made.values["last_record"]) == ([VIP], [VIP], {})
    assert second_endpoint(latest_change([made.values["first_record"]]), NEW_VIP, 6443) == {}
    assert plan(switched(), retire=True, certificate_names=[VIP]).groups["kube_endpoint_certificate"] == []


def test_clients_and_objects_block_the_retirement_until_it_is_forced() -> None:
    facts = replace(switched(lb2=client(VIP, 6443, ADDRESSES["w1"])), references=["ConfigMap ci/deploy"])
    told = refusal(plan(facts, retire=True))
    assert f"connected to {OLD}: w1" in told
    assert "ConfigMap ci/deploy" in told
    forced = plan(facts, retire=True, force=True)
    assert (forced.is_refused, len(forced.findings)) == (False, 2)


def test_clients_of_the_new_vip_and_clients_that_have_left_do_not_block_it() -> None:
    facts = switched(lb1=client(NEW_VIP, 6443, "10.0.0.7"), lb2=client(VIP, 6443, "10.0.0.8", active=False))
    (finding,) = plan(facts, retire=True).findings
    assert (finding.level, finding.found) == ("warning", f"these clients used {OLD} in the last minute: 10.0.0.8")


def test_a_stale_dns_record_blocks_even_a_forced_retirement() -> None:
    facts = switched(w2={"resolved": {"api.example.com": [VIP]}})
    assert "w2: it still resolves api.example.com" in refusal(plan(facts, retire=True, force=True))


def test_an_interrupted_retirement_is_finished_without_the_option() -> None:
    made = plan(switched(RETIRING, lb1=client(VIP, 6443, "10.0.0.7")))
    assert (made.is_refused, made.values["last_record"]) == (False, {})


def test_the_load_balancers_keep_both_endpoints_whichever_the_inventory_has() -> None:
    change = EndpointChange(AFTER, BEFORE, SWITCHED)
    assert [second_endpoint(change, vip, 6443)["vip"] for vip in BOTH] == [VIP, NEW_VIP]


def test_a_damaged_record_is_reported() -> None:
    with pytest.raises(InputError, match="cannot be read"):
        latest_change([{"text": "{"}])


@pytest.mark.parametrize("stage", [SWITCHED, RETIRING])
def test_a_control_plane_keeps_its_node_name_which_kubeadm_always_adds(stage: str) -> None:
    change = {"change": EndpointChange(AFTER, Endpoint("cp1", 6443, "cp1:6443"), stage, 2).as_dict()}
    facts = switched(**dict.fromkeys(ROLES, change))
    made = plan(edited(facts, cp1={"certificate_names": [NEW_VIP, "cp1"]}), retire=True)
    assert (made.values["dropped_names"], made.groups["kube_endpoint_certificate"], made.values["last_record"]) == (
        [],
        [],
        {},
    )
