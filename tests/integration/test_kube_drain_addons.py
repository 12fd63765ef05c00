# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drains, volumes and webhooks against a real API server, with the objects that storage and policy add-ons create."""

from __future__ import annotations

import base64
import json
import shlex
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.webhooks import check_webhooks
from lab.shell import wait_for
from tests.integration.test_kube_drain import DrainTestNode, later, prepared  # noqa: F401 - a fixture

ADMISSION = "/apis/admissionregistration.k8s.io/v1"
WEBHOOKS = f"{ADMISSION}/validatingwebhookconfigurations"


@pytest.fixture
def node(prepared: DrainTestNode) -> DrainTestNode:  # noqa: F811 - the imported fixture
    return prepared


@contextmanager
def created(node: DrainTestNode, path: str, name: str, **body: Any) -> Iterator[None]:
    """A cluster-scoped object, which other tests must not see."""
    node.api.create(path, {"metadata": {"name": name}, **body})
    try:
        yield
    finally:
        node.api.patch(f"{path}/{name}", {"metadata": {"finalizers": None}})
        node.api.delete(f"{path}/{name}")


def rules(resource: str, operation: str = "CREATE") -> list[dict[str, Any]]:
    return [{"apiGroups": [""], "apiVersions": ["v1"], "operations": [operation], "resources": [resource]}]


def in_namespace(node: DrainTestNode) -> dict[str, Any]:
    return {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": node.namespace}}}


def webhook(node: DrainTestNode, resource: str, client: dict[str, Any]) -> dict[str, Any]:
    fixed = {"name": "guard.example.org", "sideEffects": "None", "admissionReviewVersions": ["v1"]}
    return {**fixed, "rules": rules(resource), "clientConfig": client, **in_namespace(node)}


def checked(node: DrainTestNode, **options: Any) -> list[dict[str, str]]:
    rows: list[dict[str, str]] = node.drain(state="checked", nodes=[node.node], **options)["blocked"]
    return rows


def test_force_waits_for_rook_until_it_deletes_its_budget(node: DrainTestNode) -> None:
    pod = node.pod("osd-0", node.controller("ReplicaSet", "rook-ceph-osd"))
    node.budget("rook-ceph-osd-host-a", "rook-ceph-osd", allowed=0, healthy=1, desired=1, expected=1)
    options = {"policy": "force", "drain_seconds": 0, "variable_prefix": "upgrade_drain_"}
    failed = node.drain(drain_wait_seconds=1, **options)
    assert (failed["failed"], failed["forced"], node.pods(), node.seen()) == (True, [], ["osd-0"], (False, False))
    assert failed["blocked"] == checked(node, drain_wait_seconds=1, **options)
    assert "Wait until Ceph has healed" in failed["msg"]
    assert "-e upgrade_drain_wait_seconds=SECONDS" in failed["msg"]

    def heal() -> None:
        wait_for("the cordon", lambda: node.seen()[0], 120, 0.1)
        later(2, lambda: node.kubectl("delete", "pdb", "rook-ceph-osd-host-a")).join()

    thread = later(0, heal)
    result = node.drain(drain_wait_seconds=120, **options)
    thread.join()
    assert (result["evicted"], result["forced"]) == ([pod], [])


def test_checking_with_force_deletes_nothing(node: DrainTestNode) -> None:
    node.pod("web-1", node.controller("ReplicaSet", "web"))
    node.budget("web", "web", allowed=0, healthy=1, desired=1, expected=1)
    assert [row["reason"] for row in checked(node, policy="force")] == ["budget"]
    assert node.pods() == ["web-1"]


class Deny(BaseHTTPRequestHandler):
    """A webhook that denies everything, without a status code of its own."""

    def do_POST(self) -> None:
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        response = {"uid": review.pop("request")["uid"], "allowed": False, "status": {"message": "migrating"}}
        body = json.dumps({**review, "response": response}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


@pytest.fixture
def denying(node: DrainTestNode) -> Iterator[dict[str, str]]:
    """The clientConfig of a running webhook."""
    pair = node.cluster.authority.issue("webhook", "webhook", names=["127.0.0.1"])
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pair.cert, pair.key)
    with ThreadingHTTPServer(("127.0.0.1", 0), Deny) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        bundle = base64.b64encode(node.cluster.ca_pem.encode()).decode()
        yield {"url": f"https://127.0.0.1:{server.server_port}/", "caBundle": bundle}
        server.shutdown()


def test_a_webhook_that_denies_the_eviction_is_named_and_not_bypassed(node: DrainTestNode, denying: Any) -> None:
    node.pod("vm-1", node.controller("ReplicaSet", "vm"))
    with created(node, WEBHOOKS, node.node, webhooks=[webhook(node, "pods/eviction", denying)]):
        wait_for("the webhook", lambda: bool(checked(node)), 120, 0.2)
        result = node.drain(policy="force", drain_seconds=0, drain_wait_seconds=1)
    assert [row["reason"] for row in result["blocked"]] == ["admission"]
    assert '"guard.example.org" denied the request: migrating' in result["msg"]
    assert (node.pods(), node.seen()) == (["vm-1"], (False, False))


@pytest.mark.parametrize(
    ("resource", "operation", "reason"), [("pods/eviction", "CREATE", "admission"), ("pods", "DELETE", "undeletable")]
)
def test_an_admission_policy_is_found_by_the_check(
    node: DrainTestNode, resource: str, operation: str, reason: str
) -> None:
    node.pod("web-1", node.controller("ReplicaSet", "web"))
    node.budget("web", "web", allowed=0, healthy=1, desired=1, expected=1)
    constraints = {"resourceRules": rules(resource, operation), **in_namespace(node)}
    policy = {"matchConstraints": constraints, "validations": [{"expression": "false"}]}
    binding = {"policyName": node.node, "validationActions": ["Deny"]}
    with (
        created(node, f"{ADMISSION}/validatingadmissionpolicies", node.node, spec=policy),
        created(node, f"{ADMISSION}/validatingadmissionpolicybindings", node.node, spec=binding),
    ):
        wait_for("the policy", lambda: checked(node, policy="force")[0]["reason"] == reason, 120, 0.2)
    assert node.pods() == ["web-1"]


def test_a_webhook_that_blocks_its_own_pods_is_named_and_its_bypass_works(node: DrainTestNode) -> None:
    # The Service has no address and no port, so the API server cannot call it, as after a cold start.
    node.api.create(node.of("services"), {"metadata": {"name": "guard"}, "spec": {"clusterIP": "None"}})
    hook = webhook(node, "pods", {"service": {"namespace": node.namespace, "name": "guard"}})
    pod = {"metadata": {"name": "guard"}, "spec": {"containers": [{"name": "c", "image": "example.org/x"}]}}

    def is_admitted() -> bool:
        return node.api.raw("POST", node.of("pods"), pod, query={"dryRun": "All"}, retry=False).status == 201

    for family, address in (("IPv4", "192.0.2.7"), ("IPv6", "2001:db8::7")):
        endpoints = [{"addresses": [address], "targetRef": {"kind": "Pod", "name": "guard-1"}}]
        metadata = {"name": family.lower(), "labels": {"kubernetes.io/service-name": "guard"}}
        body = {"metadata": metadata, "addressType": family, "endpoints": endpoints}
        node.api.create(node.of("endpointslices", "discovery.k8s.io"), body)
    with created(node, WEBHOOKS, node.node, webhooks=[hook]):
        wait_for("the webhook", lambda: not is_admitted(), 120, 0.2)
        (row,) = node.run("cluster_info", webhooks=True)["cluster"]["blocking_webhooks"]
        assert row["found"].endswith("has 1 ready endpoint), and can block a cold start: it intercepts its own pods")
        assert [(one.subject, one.status) for one in check_webhooks(node.api.get)] == [("guard.example.org", "warn")]
        node.cluster.kubectl(*shlex.split(row["bypass"])[1:])
        wait_for("the bypass", is_admitted, 120, 0.2)
        assert check_webhooks(node.api.get) == []


def test_bound_volumes_of_a_node(node: DrainTestNode) -> None:
    def on(name: str) -> dict[str, Any]:
        rule = {"key": "kubernetes.io/hostname", "operator": "In", "values": [name]}
        return {"nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [rule]}]}}}

    specs = {
        "local": {"local": {"path": "/mnt/a"}, **on(node.node)},
        "lvm": {"csi": {"driver": "lvm.example.org", "volumeHandle": "1"}, **on(node.node)},
        "mounted": {"hostPath": {"path": "/mnt/b"}},
        "unmounted": {"hostPath": {"path": "/mnt/c"}},
        "elsewhere": {"local": {"path": "/mnt/a"}, **on(f"{node.node}0")},
        "released": {"local": {"path": "/mnt/d"}, **on(node.node)},
    }
    for name, spec in specs.items():
        claim = {"namespace": node.namespace, "name": name}
        common = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "claimRef": claim}
        node.api.create("/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": {**common, **spec}})
        node.status("/api/v1/persistentvolumes", name, {"phase": "Released" if name == "released" else "Bound"})
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "mounted"}}]
    pod = {"nodeName": node.node, "containers": [{"name": "c", "image": "example.org/x"}], "volumes": volumes}
    node.api.create(node.of("pods"), {"metadata": {"name": "db"}, "spec": pod})
    found = node.run("cluster_info", check=True, volumes_of=[node.node])["cluster"]["local_volumes"]
    assert [(one["name"], one["source"], one["nodes"]) for one in found] == [
        ("local", "local /mnt/a", [node.node]),
        ("lvm", "CSI driver lvm.example.org", [node.node]),
        ("mounted", "hostPath /mnt/b", [node.node]),
    ]
