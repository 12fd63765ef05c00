# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kubelet_serving_csr against a real API server: more than 100 forged requests, none approved."""

from __future__ import annotations

import http.client
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.timer_kubelets import approve_kubelets
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import open_api
from ansible_collections.quorum.kubeadm.plugins.modules import kubelet_serving_csr
from tests.ansible_run import run_tasks
from tests.csr_maker import ADDRESSES, LONGER, NODE, OTHER, CsrCase, forged, honest
from tests.integration.conftest import Run
from tests.integration.servers import Cluster, client_context

MAKER: dict[str, Any] = {
    "apiVersion": "v1",
    "kind": "List",
    "items": [
        {
            "apiVersion": "rbac.authorization.k8s.io/v1",
            "kind": "ClusterRole",
            "metadata": {"name": "csr-maker"},
            "rules": [
                {"apiGroups": ["certificates.k8s.io"], "resources": ["certificatesigningrequests"], "verbs": ["create"]}
            ],
        },
        {
            "apiVersion": "rbac.authorization.k8s.io/v1",
            "kind": "ClusterRoleBinding",
            "metadata": {"name": "csr-maker"},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "csr-maker"},
            "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": "system:authenticated"}],
        },
        *({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}} for name in (NODE, OTHER, LONGER)),
    ],
}


@pytest.fixture(scope="module")
def asks(cluster: Cluster) -> Iterator[Any]:
    """Create a request as this user. Returns the HTTP status."""
    cluster.kubectl("create", "-f", "-", stdin=json.dumps(MAKER))
    context = client_context(cluster.authority.pair, cluster.admin)
    host, _colon, port = cluster.url.partition("://")[2].partition(":")
    connection = http.client.HTTPSConnection(host, int(port), timeout=30, context=context)

    def create(wish: CsrCase, name: str) -> int:
        body = json.dumps(wish.body(name)).encode()
        connection.putrequest("POST", "/apis/certificates.k8s.io/v1/certificatesigningrequests")
        connection.putheader("Impersonate-User", wish.user)
        for group in wish.groups:
            connection.putheader("Impersonate-Group", group)
        connection.putheader("Content-Type", "application/json")
        connection.putheader("Content-Length", str(len(body)))
        connection.endheaders(body)
        response = connection.getresponse()
        response.read()
        return response.status

    yield create
    connection.close()
    cluster.kubectl("delete", "-f", "-", stdin=json.dumps(MAKER))
    cluster.kubectl("delete", "csr", "--all")


def conditions(cluster: Cluster) -> dict[str, list[str]]:
    found = cluster.kubectl_json("get", "csr")["items"]
    return {
        one["metadata"]["name"]: [each["type"] for each in one["status"].get("conditions") or []]
        for one in found
        if one["spec"]["signerName"] == "kubernetes.io/kubelet-serving"
    }


def test_forged_requests_stay_pending_honest_ones_are_approved(cluster: Cluster, module: Run, asks: Any) -> None:
    # HTTP strips trailing whitespace from headers, so this request would appear to come from the genuine user.
    wishes = {f"forged-{number}": wish for number, wish in enumerate(forged()) if wish.user == wish.user.strip()}
    # The API server itself rejects some of the requests.
    created = {name for name, wish in wishes.items() if asks(wish, name) == 201}
    assert len(created) >= 100
    result = module("kubelet_serving_csr", nodes=ADDRESSES)
    assert (result["changed"], result["approved"]) == (False, [])
    assert {one["name"] for one in result["refused"]} == created
    assert all(one["why"] for one in result["refused"])
    assert set(map(tuple, conditions(cluster).values())) == {()}

    good = {f"honest-{number}": wish for number, wish in enumerate(honest())}
    assert [asks(wish, name) for name, wish in good.items()] == [201] * len(good)
    checked = module("kubelet_serving_csr", check=True, nodes=ADDRESSES)
    assert set(map(tuple, conditions(cluster).values())) == {()}, "check mode approves nothing"
    real = module("kubelet_serving_csr", nodes=ADDRESSES, expect=[NODE, OTHER])
    assert (checked["changed"], checked["approved"]) == (real["changed"], real["approved"]) == (True, [NODE, OTHER])
    assert real["missing"] == []
    assert {name for name, found in conditions(cluster).items() if found == ["Approved"]} == set(good)
    again = module("kubelet_serving_csr", nodes=ADDRESSES)
    assert (again["changed"], again["approved"]) == (False, [])

    denied = module("kubelet_serving_csr", nodes=ADDRESSES, others="denied")
    assert denied["changed"]
    after = conditions(cluster)
    assert {name for name, found in after.items() if found == ["Denied"]} == created
    assert {name for name, found in after.items() if found == ["Approved"]} == set(good)
    assert not module("kubelet_serving_csr", nodes=ADDRESSES, others="denied")["changed"]


def test_who_was_expected_and_has_not_asked_is_told(module: Run) -> None:
    result = module("kubelet_serving_csr", nodes=ADDRESSES, expect=["serve3"], wait_seconds=2)
    assert (result["missing"], result["approved"]) == (["serve3"], [])


def test_a_delegate_host_needs_no_cryptography(cluster: Cluster, kubeconfig: Path, asks: Any, tmp_path: Path) -> None:
    cluster.kubectl("delete", "csr", "--all")
    good = next(iter(honest()))
    assert asks(good, "good") == 201
    assert any(asks(wish, "bad") == 201 for wish in forged() if wish.user == good.user)
    name, arguments = "quorum.kubeadm.kubelet_serving_csr", {"kubeconfig": str(kubeconfig), "nodes": ADDRESSES}
    tasks: list[dict[str, Any]] = [
        {name: arguments, "check_mode": True},
        {name: {**arguments, "expect": [NODE, "serve3"], "wait_seconds": 1}},
        {name: {**arguments, "others": "denied"}},
    ]
    run = run_tasks(tmp_path, "far", tasks)
    checked, real, denied = run.results
    assert "controller_step" in run.sent
    assert (checked["approved"], real["approved"], real["missing"]) == ([NODE], [NODE], ["serve3"])
    assert [request["name"] for request in real["refused"]] == ["bad"]
    assert (denied["changed"], denied["approved"]) == (True, [])
    assert conditions(cluster) == {"good": ["Approved"], "bad": ["Denied"]}


def test_a_request_that_was_replaced_after_validation_is_not_approved(
    cluster: Cluster, kubeconfig: Path, asks: Any
) -> None:
    cluster.kubectl("delete", "csr", "--all")
    assert asks(next(iter(honest())), "swapped") == 201
    api = open_api({"kubeconfig": str(kubeconfig), "endpoints": [], "timeout": 30}, dry_run=False)
    steps = []

    def run_step(step: dict[str, Any]) -> dict[str, Any]:
        steps.append(step["name"])
        if step["name"] == "decide":
            cluster.kubectl("delete", "csr", "swapped")
            assert any(asks(wish, "swapped") == 201 for wish in forged())
        return kubelet_serving_csr.run_step(api, step)

    params = {"nodes": ADDRESSES, "others": "pending", "expect": [], "wait_seconds": 0}
    result = kubelet_serving_csr.coordinate(params, run_step, check_mode=False)
    assert steps == ["read", "decide"]
    assert (result["changed"], result["approved"]) == (False, [])
    assert conditions(cluster) == {"swapped": []}


def test_the_timer_approves_what_matches_the_stored_names(
    cluster: Cluster, kubeconfig: Path, module: Run, asks: Any
) -> None:
    cluster.kubectl("delete", "csr", "--all")
    runs = [
        module("kubelet_serving_csr", check=check, nodes=ADDRESSES, store_names=True) for check in (True, False, False)
    ]
    assert [run["changed"] for run in runs] == [True, True, False]
    for number, wish in enumerate(forged()):
        if wish.user == wish.user.strip():
            asks(wish, f"forged-{number}")
    assert asks(next(iter(honest())), "good") == 201
    api = open_api({"kubeconfig": str(kubeconfig), "endpoints": [], "timeout": 30}, dry_run=False)
    assert approve_kubelets(lambda: api).failed
    assert {name: found for name, found in conditions(cluster).items() if found} == {"good": ["Approved"]}
    cluster.kubectl("delete", "configmap", "--namespace=kube-system", "quorum-kubeadm-kubelet-names")
