# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""adopt puts kubespray's local proxies under kube_lb, and a rollback restores them."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import plan, proxy_host, record, report
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.kubespray import HAPROXY_POD, PROXY_PODS
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.survey import MANAGED
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.cluster import CLUSTER_INFO, PROXY_CONFIG
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.host import EndpointHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.served_endpoints import HAPROXY
from tests.unit.doubles.api import FakeApi
from tests.unit.hand_built import ADDRESSES, API, described
from tests.unit.kubespray_node import ETC, KubesprayNode

LOCAL, FIRST, NGINX_POD = "127.0.0.1:6443", f"{ADDRESSES['cp1']}:6443", PROXY_PODS[0]
OURS, THEIRS = "# Kept by quorum.kubeadm.\n", "frontend api\n  bind 127.0.0.1:6443\n"
Nodes = dict[str, KubesprayNode]


@pytest.fixture
def nodes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Nodes:
    monkeypatch.setattr("os.fsync", lambda _descriptor: None)
    monkeypatch.setattr(EndpointHost, "require_reachable", lambda _self, _servers: None)
    monkeypatch.setattr(proxy_host, "SECONDS", 0)
    return {name: KubesprayNode(tmp_path / name, name) for name in ("cp1", "w1")}


def request(nodes: Nodes) -> plan.AdoptionRequest:
    return plan.AdoptionRequest({name: node.survey() for name, node in nodes.items()})


def reach(node: KubesprayNode, *states: str) -> None:
    for state in states:
        replace(node.steps, server=LOCAL).reach(state, check_mode=False)


def use_haproxy_pod(worker: KubesprayNode) -> None:
    Path(worker.host.real(NGINX_POD)).rename(worker.host.real(HAPROXY_POD))
    worker.host.write(HAPROXY, THEIRS)


def proxy_files(node: KubesprayNode) -> dict[str, str | None]:
    return {path: node.host.read_text(path) for path in proxy_host.FILES}


@pytest.mark.parametrize(("endpoint", "vip"), [(FIRST, None), ("localhost:6443", None), ("lb.test:8443", "lb.test")])
def test_the_inventory_has_the_proxies_and_only_a_real_load_balancer(nodes: Nodes, endpoint: str, vip: str) -> None:
    nodes["cp1"].base.cluster["controlPlaneEndpoint"] = endpoint
    asked = request(nodes)
    variables, adoption = plan.inventory_of(asked, {})["all"]["vars"], plan.plan_adoption(asked)
    assert (variables["kube_local_proxy"], variables["kube_local_proxy_port"]) == (True, 6443)
    assert (variables.get("kube_vip"), adoption.refusals) == (vip, [])
    assert (ADDRESSES["cp1"] in variables.get("kube_control_plane_cert_sans", ())) == (endpoint == FIRST)
    assert plan.operation_plan(asked, adoption).groups["kube_adopt_endpoint"] == ["cp1"]


def started_by_an_earlier_release(nodes: Nodes) -> None:
    reach(nodes["w1"], "started")
    saved = record.read_record(nodes["w1"].host)
    del saved["found"]["kubespray"]["proxy"]
    nodes["w1"].host.write(record.RECORD, json.dumps(saved))


def bound_to_its_address(nodes: Nodes) -> None:
    host, path = nodes["cp1"].host, f"{ETC}/manifests/{API}.yaml"
    host.write(path, str(host.read_text(path)).replace("--bind-address=::", f"--bind-address={ADDRESSES['cp1']}"))


@pytest.mark.parametrize(
    "obstacle",
    [started_by_an_earlier_release, bound_to_its_address, lambda nodes: nodes["w1"].host.write(HAPROXY, THEIRS)],
)
def test_proxies_that_cannot_be_taken_over_stay(nodes: Nodes, obstacle: Callable[[Nodes], object]) -> None:
    obstacle(nodes)
    asked = described(request(nodes))
    assert (asked.cluster_variables["kube_vip"], asked.proxy_port) == (ADDRESSES["cp1"], 0)
    assert "nginx-proxy.yml stays" in "\n".join(report.difference_lines(asked))
    assert not plan.plan_adoption(asked).refusals
    (refusal,) = plan.plan_adoption(replace(asked, given={"w1": {"kube_local_proxy": True}})).refusals
    assert "kube_local_proxy does not describe" in refusal.found


def test_a_cluster_that_the_collection_has_built_is_left_alone(nodes: Nodes) -> None:
    asked = request(nodes)
    for survey in asked.surveys.values():
        survey.state, survey.proxy, survey.cluster_variables = MANAGED, {}, {}
    asked.seed.cluster |= {"is_stored": True, "endpoint": "127.0.0.1:7445"}
    assert plan.plan_adoption(asked) == plan.AdoptionPlan(plan.NOTHING)
    assert plan.inventory_of(asked, {})["all"]["vars"] == {}


@pytest.mark.parametrize("pod", PROXY_PODS)
def test_the_proxy_is_replaced_and_a_rollback_restores_it(nodes: Nodes, pod: str) -> None:
    worker = nodes["w1"]
    if pod == HAPROXY_POD:
        use_haproxy_pod(worker)
    before, variables = proxy_files(worker), request(nodes).cluster_variables
    reach(worker, "started")
    for _attempt in range(2):
        reach(worker, "proxy_saved")
        assert worker.host.read_text(HAPROXY) != THEIRS
        worker.host.write(HAPROXY, OURS)
        proxy_host.switch_proxy(worker.host, LOCAL, lambda _server: "")
    assert (worker.host.exists(pod), worker.host.read_text(HAPROXY)) == (False, OURS)
    assert request(nodes).cluster_variables == variables
    reach(worker, "taken", "finished", "reverting", "restored", "restored", "absent")
    assert proxy_files(worker) == before


@pytest.mark.parametrize("is_port_taken", [True, False])
def test_a_failed_switch_leaves_the_original_proxy(
    nodes: Nodes, monkeypatch: pytest.MonkeyPatch, *, is_port_taken: bool
) -> None:
    def unreachable(*_arguments: Any) -> None:
        raise UnreachableError("No API", where=LOCAL, found="refused", next_step="None")

    monkeypatch.setattr(EndpointHost, "require_reachable", unreachable)
    worker, before = nodes["w1"], proxy_files(nodes["w1"])
    reach(worker, "started", "proxy_saved")
    worker.host.write(HAPROXY, OURS)
    with pytest.raises(CommandError, match="original one was restored"):
        proxy_host.switch_proxy(worker.host, LOCAL, lambda _server: "taken" * is_port_taken)
    assert proxy_files(worker) == before


def test_only_the_endpoint_that_adopt_stores_can_be_rolled_back(nodes: Nodes) -> None:
    plane, path, original = nodes["cp1"], f"{ETC}/admin.conf", f"    server: https://{FIRST}\n"
    plane.host.write(path, original)
    reach(plane, "started", "taken", "admins_switched", "admins_switched", "finished")
    assert LOCAL in str(plane.host.read_text(path))
    for endpoint, reasons in ((LOCAL, 0), ("127.0.0.1:7445", 1)):
        plane.base.cluster["controlPlaneEndpoint"] = endpoint
        assert len(plane.survey().irreversible) == reasons
    reach(plane, "reverting", "restored")
    assert plane.host.read_text(path) == original


def test_a_rollback_gives_joining_nodes_the_original_endpoint(nodes: Nodes) -> None:
    reach(nodes["cp1"], "started")
    patches: list[Any] = []
    info = {"metadata": {"resourceVersion": "1"}, "data": {"kubeconfig": f"    server: https://{LOCAL}\n"}}
    api = FakeApi().on(f"GET {CLUSTER_INFO}", lambda _request: info).on(f"GET {PROXY_CONFIG}", lambda _request: {})
    api.on(f"PATCH {CLUSTER_INFO}", lambda sent: patches.append(sent.body) or {})
    proxy_host.restore_cluster_servers(api, record.read_record(nodes["cp1"].host)["found"]["stored"])
    assert [patch["data"] for patch in patches] == [{"kubeconfig": f"    server: https://{FIRST}\n"}]
