# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drains move load balancer addresses, and the ingress drill finds its target, with a stand-in for MetalLB."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.ingress import CLASSES, read_ingress
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.ingress_workload import ingress_objects
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import drain, drain_addresses
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain_policy import DrainOptions
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import EXCLUSION_ANNOTATION, read_node
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.service_addresses import METALLB
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.workloads import LABEL
from tests.integration.stand_ins import SteppedClock, create, custom_kind, set_ready
from tests.integration.test_kube_drain import DrainTestNode, prepared  # noqa: F401 - a fixture

VERSION = "metallb.io/v1beta1"


class Balancer:
    """A Service with pods on two nodes. `host.node` announces it, and also runs an application pod."""

    def __init__(self, host: DrainTestNode, cleanup: ExitStack) -> None:
        self.host, self.api, self.node, self.other = host, host.api, host.node, f"{host.node}0"
        self.cleanup, self.time, self.title = cleanup, SteppedClock(), f"{host.namespace}/ingress"
        for name in (self.node, self.other):
            set_ready(self.api, name)
        spec = {"type": "LoadBalancer", "externalTrafficPolicy": "Local", "ports": [{"port": 80}]}
        self.service = create(self.api, cleanup, host.of("services"), {"metadata": {"name": "ingress"}, "spec": spec})
        host.status(host.of("services"), "ingress", {"loadBalancer": {"ingress": [{"ip": "192.0.2.80"}]}})
        metadata = {"name": "ingress", "labels": {"kubernetes.io/service-name": "ingress"}}
        slices = host.of("endpointslices", "discovery.k8s.io")
        self.slice = create(self.api, cleanup, slices, {"metadata": metadata, "addressType": "IPv4", "endpoints": []})
        self.serve(self.node, self.other)
        status = {"node": self.node, "serviceName": "ingress", "serviceNamespace": host.namespace}
        self.announcement = self.custom("ServiceL2Status", "servicel2statuses", status=status)
        self.pod = host.pod("web-1", host.controller("ReplicaSet", "web"))

    def custom(self, kind: str, plural: str, **body: Any) -> str:
        path = f"{METALLB}/namespaces/{self.host.namespace}/{plural}"
        return create(
            self.api, self.cleanup, path, {"apiVersion": VERSION, "kind": kind, "metadata": {"name": "x"}, **body}
        )

    def serve(self, *nodes: str) -> None:
        endpoints = [{"addresses": [f"10.0.0.{number}"], "nodeName": node} for number, node in enumerate(nodes, 1)]
        self.api.patch(self.slice, {"endpoints": endpoints})

    def announce(self, node: str) -> None:
        self.api.patch(self.announcement, {"status": {"node": node}})

    def set_label(self, node: str, value: str) -> None:
        self.api.patch(f"/api/v1/nodes/{node}", {"metadata": {"labels": {LABEL: value}}})

    def marks(self) -> tuple[str | None, bool]:
        """The node's label, and whether it is recorded as the collection's."""
        metadata = self.api.get(f"/api/v1/nodes/{self.node}")["metadata"]
        return (metadata.get("labels") or {}).get(LABEL), EXCLUSION_ANNOTATION in (metadata.get("annotations") or {})

    def drain(self) -> dict[str, Any]:
        return drain.drain_node(self.api, self.node, DrainOptions(), self.time.clock)


@pytest.fixture(scope="module")
def api(kubeconfig: Path) -> Iterator[KubeApi]:
    client = open_api({"kubeconfig": str(kubeconfig), "endpoints": [], "timeout": 30}, dry_run=False)
    with (
        custom_kind(client, VERSION, "ServiceL2Status", "servicel2statuses"),
        custom_kind(client, VERSION, "L2Advertisement", "l2advertisements"),
    ):
        yield client


@pytest.fixture
def balancer(api: KubeApi, prepared: DrainTestNode) -> Iterator[Balancer]:  # noqa: F811 - the imported fixture
    with ExitStack() as cleanup:
        yield Balancer(prepared, cleanup)


def test_the_address_moves_before_any_eviction_and_the_label_goes_on_return(balancer: Balancer) -> None:
    predicted, running = balancer.host.drain(check=True), []
    assert balancer.marks() == (None, False)

    def speaker() -> None:
        running.extend([balancer.time.time] * len(balancer.host.pods()))
        if balancer.time.time >= 3 and balancer.marks()[0]:
            balancer.announce(balancer.other)

    balancer.time.controller = speaker
    steps = [f"cordon {balancer.node}", f"exclude {balancer.node} from load balancers", f"evict {balancer.pod}"]
    assert balancer.drain()["steps"] == predicted["steps"] == steps
    assert running[-1] == 3 + drain_addresses.SETTLE_SECONDS
    assert (balancer.marks(), balancer.drain()["changed"]) == (("true", True), False)
    assert balancer.host.drain(state="uncordoned")["steps"][-1] == f"return {balancer.node} to load balancers"
    assert balancer.marks() == (None, False)


def test_a_node_that_announces_nothing_is_excluded_without_a_wait(balancer: Balancer) -> None:
    balancer.announce(balancer.other)
    balancer.drain()
    assert balancer.marks() == ("true", True)
    assert balancer.time.time < 1


@pytest.mark.parametrize("cause", ["no pod", "not ready", "excluded", "not selected"])
def test_the_last_node_that_can_announce_keeps_the_address(balancer: Balancer, cause: str) -> None:
    only_this = {"nodeSelectors": [{"matchLabels": {"edge": balancer.node}}]}
    balancer.api.patch(f"/api/v1/nodes/{balancer.node}", {"metadata": {"labels": {"edge": balancer.node}}})
    causes: dict[str, Any] = {
        "no pod": lambda: balancer.serve(balancer.node),
        "not ready": lambda: set_ready(balancer.api, balancer.other, ready=False),
        "excluded": lambda: balancer.set_label(balancer.other, ""),
        "not selected": lambda: balancer.custom("L2Advertisement", "l2advertisements", spec=only_this),
    }
    causes[cause]()
    result = balancer.drain()
    assert (result["kept_addresses"], result["evicted"]) == ([balancer.title], [balancer.pod])
    assert balancer.marks() == (None, False)
    assert balancer.time.time < 1


def test_a_batch_does_not_exclude_all_nodes(balancer: Balancer, monkeypatch: pytest.MonkeyPatch) -> None:
    def race(node: Any) -> Any:
        balancer.set_label(balancer.other, "true")
        return drain_addresses.exclude_patch(node)

    monkeypatch.setattr(drain, "exclude_patch", race)
    assert (balancer.drain()["kept_addresses"], balancer.marks()) == ([balancer.title], (None, False))
    assert balancer.time.time < 1


def test_the_address_is_given_back_if_no_node_takes_it_over(balancer: Balancer) -> None:
    assert (balancer.drain()["kept_addresses"], balancer.marks()) == ([balancer.title], (None, False))
    assert balancer.time.time >= drain_addresses.MOVE_SECONDS


def test_without_an_address_nothing_changes(balancer: Balancer) -> None:
    balancer.api.patch(f"{balancer.service}/status", {"status": {"loadBalancer": {"ingress": None}}})
    assert balancer.drain()["steps"] == [f"cordon {balancer.node}", f"evict {balancer.pod}"]
    assert balancer.marks() == (None, False)


@pytest.mark.parametrize("value", ["", "true"])
def test_a_label_that_was_there_before_stays(balancer: Balancer, value: str) -> None:
    balancer.set_label(balancer.node, value)
    balancer.drain()
    balancer.host.drain(state="uncordoned")
    assert balancer.marks() == (value, False)


@pytest.mark.parametrize(("labels", "left"), [({"zone": "a"}, None), ({LABEL: "true"}, "true"), ({LABEL: ""}, "")])
def test_the_inventory_takes_the_label_over_only_by_naming_it(balancer: Balancer, labels: Any, left: Any) -> None:
    balancer.announce(balancer.other)
    balancer.drain()
    balancer.host.run("kube_node", nodes={balancer.node: {"labels": labels}})
    assert balancer.marks()[0] is not None
    balancer.host.drain(state="uncordoned")
    assert balancer.marks() == (left, False)


def test_a_killed_run_is_noticed_even_on_a_node_that_an_administrator_had_cordoned(balancer: Balancer) -> None:
    path = f"/api/v1/nodes/{balancer.node}"
    balancer.announce(balancer.other)
    balancer.api.patch(path, {"spec": {"unschedulable": True}})
    balancer.drain()
    assert read_node(balancer.api.get(path)).excluded
    nodes = balancer.host.run("cluster_info")["cluster"]["nodes"]
    assert [node["cordoned"] for node in nodes if node["name"] == balancer.node] == [True]
    assert balancer.host.drain(state="uncordoned")["kept_cordoned"]
    assert balancer.marks() == (None, False)


def test_a_failed_drain_returns_the_node_to_load_balancers(balancer: Balancer) -> None:
    balancer.announce(balancer.other)
    balancer.host.budget("web", "web", allowed=0, healthy=1, desired=1, expected=1)
    result = balancer.host.drain(drain_seconds=0)
    assert f"exclude {balancer.node} from load balancers" in result["steps"]
    assert (result["failed"], balancer.marks(), balancer.host.seen()) == (True, (None, False), (False, False))


def test_the_ingress_drill_finds_its_target_or_says_what_is_missing(balancer: Balancer) -> None:
    api = balancer.api
    with pytest.raises(RefusedError, match="no ingress controller"):
        read_ingress(api, "", "")
    create(api, balancer.cleanup, CLASSES, {"metadata": {"name": "web"}, "spec": {"controller": "example.org/web"}})
    found = read_ingress(api, "", "")
    assert (found.node, found.urls, found.standby) == (balancer.node, ["http://192.0.2.80"], [balancer.other])
    with pytest.raises(RefusedError, match=f"{balancer.other} does not hold the ingress address"):
        read_ingress(api, "", balancer.other)
    api.delete(balancer.announcement)
    with pytest.raises(RefusedError, match="-e nodes=NODE"):
        read_ingress(api, "", "")
    assert not read_ingress(api, "", balancer.other).is_confirmed
    api.delete(balancer.service)
    with pytest.raises(RefusedError, match="no ingress address"):
        read_ingress(api, "", "")


def test_the_pods_of_the_ingress_drill_meet_the_restricted_standard(api: KubeApi) -> None:
    for path, body in ingress_objects({"ingress_class": "web", "node": "w1", "image": "example.org/x"}, "x.invalid"):
        response = api.raw("POST", path, body, query={} if body["kind"] == "Namespace" else {"dryRun": "All"})
        assert (response.status, response.headers.get("warning")) == (201, None), response.body
