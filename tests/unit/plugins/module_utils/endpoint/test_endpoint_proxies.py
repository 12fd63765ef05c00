# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions of change_endpoint for a cluster that gets, has or loses local proxies."""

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
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.names import REACHED
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.plan import plan_endpoint
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_change import (
    Endpoint,
    latest_change,
    second_endpoint,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.modules.endpoint_info import previous_ports
from tests.unit.endpoint_world import ADDRESSES, NEW, NEW_VIP, OLD, ROLES, host_state, places
from tests.unit.preflight_world import BALANCERS, PLANES, VIP, WORKERS

NODES, NAME, LOCAL = [*PLANES, *WORKERS], "api.example.com", "127.0.0.1:7445"
PLAIN, ONLY = Endpoint(VIP, 6443, OLD, 100), Endpoint("", 0, "", proxy_port=7445)
BOTH, NAMED = replace(PLAIN, proxy_port=7445), Endpoint("", 6443, f"{NAME}:6443", proxy_port=7445)


def proxies_of(endpoint: Endpoint) -> list[str]:
    return {0: [], 6443: list(WORKERS)}.get(endpoint.proxy_port, NODES)


def cluster(running: Endpoint, *, balancers: bool, record: Any = None, **changes: dict[str, Any]) -> EndpointFacts:
    """balancers: whether the inventory has kube_lb. The record's previous endpoint is still served."""
    change = latest_change([record])
    served = change.served if change else (running,)
    names = (*dict.fromkeys(host for one in served for host in one.hosts), "127.0.0.1", "localhost")
    machines = []
    for name in (*NODES, *(BALANCERS if balancers else ())):
        if name in BALANCERS:
            state = host_state(name, running.vip) if running.vrid else {}
        else:
            state = host_state(name, *running.node_address, names)
            state["proxy_ports"] = [one.proxy_port for one in served if name in proxies_of(one)]
        state |= changes.get(name, {})
        machines.append(EndpointMachine(name, ROLES[name], address=ADDRESSES[name], change=record, **state))
    return EndpointFacts(machines, StoredEndpoints(**places(running.node_server, tuple(sorted(names)))))


def plan(facts: EndpointFacts, target: Endpoint, **options: Any) -> OperationPlan:
    request = EndpointRequest(target, provider="flannel", local_proxies=proxies_of(target), **options)
    return plan_endpoint(facts, request)


def switched(running: Endpoint, target: Endpoint, **changes: dict[str, Any]) -> EndpointFacts:
    has_group = bool(target.vrid)
    record = plan(cluster(running, balancers=has_group, **changes), target).values["last_record"]
    return cluster(target, balancers=has_group, record=record, **changes)


def refusal(made: OperationPlan) -> str:
    return " ".join(f"{one.host}: {one.found}. {one.next_step}" for one in made.findings if one.level == "fatal")


def client(address: str, port: int, source: str) -> dict[str, Any]:
    return {"clients": [{"address": address, "port": port, "client": source, "active": True}]}


@pytest.mark.parametrize("running", [ONLY, BOTH, NAMED, replace(BOTH, vrid=0), replace(BOTH, server=f"{NAME}:6443")])
def test_a_cluster_with_its_proxies_is_left_alone(running: Endpoint) -> None:
    spelling = {"kubeconfigs": {"kubelet.conf": "localhost:7445"}}
    made = plan(cluster(running, balancers=bool(running.vrid), w1=spelling), running)
    assert (made.groups, made.lines) == ({}, [f"The cluster already uses {running.shown}."])


@pytest.mark.parametrize("vrid", [100, 0])
def test_proxies_next_to_a_load_balancer_leave_nothing_to_retire(vrid: int) -> None:
    made = plan(cluster(replace(PLAIN, vrid=vrid), balancers=bool(vrid)), replace(BOTH, vrid=vrid))
    assert (made.findings, made.values["last_record"], made.values["servers"]) == ([], {}, [LOCAL])
    assert (made.groups["kube_endpoint_kubelet"], made.groups["kube_endpoint_guard"]) == (list(WORKERS), list(PLANES))
    assert set(made.groups["kube_endpoint_balancer"]) >= set(NODES)


def test_a_certificate_without_the_loopback_address_is_reissued() -> None:
    made = plan(cluster(PLAIN, balancers=True, cp2={"certificate_names": [VIP]}), BOTH)
    assert (made.groups["kube_endpoint_certificate"], made.values["names"]) == (["cp2"], [VIP, "127.0.0.1"])


def test_a_control_planes_own_address_needs_no_retirement() -> None:
    own = Endpoint(ADDRESSES["cp1"], 6443, f"{ADDRESSES['cp1']}:6443")
    assert plan(cluster(own, balancers=False), ONLY).values["last_record"] == {}
    assert plan(cluster(replace(own, proxy_port=7445), balancers=False), ONLY).groups == {}


def test_a_run_that_was_killed_after_writing_the_proxies_configures_them_again() -> None:
    record = plan(cluster(PLAIN, balancers=True), BOTH).values["first_record"]
    made = plan(cluster(BOTH, balancers=True, record=record), BOTH)
    assert (made.groups["kube_endpoint_balancer"], made.groups["kube_endpoint_guard"]) == (
        [*NODES, *BALANCERS],
        list(PLANES),
    )


@pytest.mark.parametrize(
    ("running", "target"),
    [
        (PLAIN, BOTH), (BOTH, PLAIN), (PLAIN, ONLY), (BOTH, ONLY), (ONLY, BOTH), (NAMED, ONLY),
        (NAMED, Endpoint(VIP, 8443, f"{NAME}:8443", 100)), (ONLY, replace(ONLY, proxy_port=7446)),
        (Endpoint(NAME, 443, f"{NAME}:443", proxy_port=7445), ONLY),
    ],
)  # fmt: skip
def test_the_old_inventory_rolls_back_an_interrupted_switch(running: Endpoint, target: Endpoint) -> None:
    record = plan(cluster(running, balancers=bool(target.vrid)), target).values["first_record"]
    made = plan(cluster(target, balancers=bool(running.vrid), record=record), running)
    assert not refusal(made)
    assert made.values["node_server"] == running.node_server


@pytest.mark.parametrize(
    ("running", "target", "dropped"),
    [
        (ONLY, BOTH, []), (ONLY, NAMED, []), (NAMED, ONLY, [NAME]), (BOTH, ONLY, [VIP]),
        (BOTH, Endpoint(NEW_VIP, 6443, NEW, 101, proxy_port=7445), [VIP]),
    ],
)  # fmt: skip
def test_an_endpoint_for_clients_changes_no_node(running: Endpoint, target: Endpoint, dropped: list[str]) -> None:
    made = plan(cluster(running, balancers=bool(target.vrid)), target)
    assert (made.findings, made.groups["kube_endpoint_kubelet"], made.groups["kube_endpoint_guard"]) == ([], [], [])
    assert set(made.groups["kube_endpoint_balancer"]).isdisjoint(NODES)
    assert "Restart" not in made.text()
    assert set(made.values["stored_names"]) >= set(target.hosts)
    assert plan(switched(running, target), target, retire=True).values.get("dropped_names", []) == dropped


def test_the_proxies_stop_only_when_nothing_uses_them() -> None:
    on_proxy = {"kubeconfigs": {"kubelet.conf": LOCAL}}
    made = plan(cluster(BOTH, balancers=True, cp2=on_proxy), PLAIN)
    assert (made.groups["kube_endpoint_kubelet"], made.groups["kube_endpoint_guard"]) == (
        [*WORKERS, "cp2"],
        list(PLANES),
    )
    assert second_endpoint(latest_change([made.values["last_record"]]), VIP, 6443) == {"local_ports": [7445]}
    assert previous_ports({"change": made.values["last_record"], "balancer": {}, "proxy_ports": [7445]}, PLAIN) == [
        7445
    ]
    busy = switched(BOTH, PLAIN, w2=client("127.0.0.1", 7445, "127.0.0.1"))
    assert f"connected to {LOCAL}: w2" in refusal(plan(busy, PLAIN, retire=True))
    made = plan(switched(BOTH, PLAIN), PLAIN, retire=True)
    assert (made.findings, made.groups["kube_endpoint_stop_haproxy"], made.groups["kube_endpoint_stop_keepalived"]) == (
        [],
        NODES,
        [],
    )
    assert (made.values["searched"], made.values["dropped_names"]) == ([LOCAL, "localhost:7445"], [])
    assert second_endpoint(latest_change([made.values["first_record"]]), VIP, 6443) == {}


@pytest.mark.parametrize(("old", "new", "stopped"), [(6443, 7445, []), (7445, 6443, list(PLANES))])
def test_another_port_is_served_next_to_the_old_one(old: int, new: int, stopped: list[str]) -> None:
    running, target = replace(ONLY, proxy_port=old), replace(ONLY, proxy_port=new)
    made = plan(cluster(running, balancers=False), target)
    assert (made.groups["kube_endpoint_balancer"], made.groups["kube_endpoint_kubelet"]) == (
        proxies_of(target),
        list(WORKERS),
    )
    assert second_endpoint(latest_change([made.values["last_record"]]), "", 6443) == {"local_ports": [6443, 7445]}
    made = plan(switched(running, target), target, retire=True)
    assert (made.groups["kube_endpoint_balancer"], made.groups["kube_endpoint_stop_haproxy"]) == (
        proxies_of(target),
        stopped,
    )


@pytest.mark.parametrize("running", [PLAIN, BOTH])
def test_colocated_load_balancers_serve_the_vip_until_it_is_retired(running: Endpoint) -> None:
    facts = switched(running, ONLY, **dict.fromkeys(PLANES, host_state("lb1")))
    assert set(second_endpoint(facts.recorded, "", 6443)["interfaces"]) == set(PLANES)
    made = plan(facts, ONLY, retire=True)
    assert (made.groups["kube_endpoint_stop_keepalived"], made.groups["kube_endpoint_stop_haproxy"]) == (
        list(PLANES),
        [],
    )
    assert set(made.groups["kube_endpoint_balancer"]) >= set(PLANES)


def test_dedicated_load_balancers_stop_only_if_they_serve_the_retired_vip() -> None:
    def retire(name: str = "lb1", vip: str = VIP, **state: Any) -> OperationPlan:
        leaving = [EndpointMachine(name, (), **host_state("lb1", vip), **state)]
        return plan(replace(switched(PLAIN, ONLY), leaving=leaving), ONLY, retire=True)

    assert retire().findings == []
    assert retire().groups["kube_endpoint_stop_keepalived"] == retire().groups["kube_endpoint_stop_haproxy"] == ["lb1"]
    assert "which is not being retired" in refusal(retire(vip=NEW_VIP))
    assert "it is a node" in refusal(retire("w1"))
    assert f"connected to {OLD}: 10.0.0.7" in refusal(retire(**client(VIP, 6443, "10.0.0.7")))


def test_an_inventory_that_cannot_work_is_refused() -> None:
    assert "Empty that group" in refusal(plan(cluster(PLAIN, balancers=True), ONLY))
    assert "neither a VIP nor" in refusal(plan(cluster(PLAIN, balancers=False), Endpoint("", 0, "")))
    taken = cluster(PLAIN, balancers=True, w1={"probes": {LOCAL: REACHED}})
    assert "w1: something else already serves" in refusal(plan(taken, BOTH))


def test_a_record_without_proxies_keeps_its_released_form() -> None:
    record = plan(cluster(PLAIN, balancers=True), Endpoint(NEW_VIP, 6443, NEW, 101)).values["last_record"]
    assert set(record["target"]) == set(record["previous"]) == {"vip", "port", "server", "vrid", "interfaces"}
