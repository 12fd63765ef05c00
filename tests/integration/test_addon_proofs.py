# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The four proofs against a real API server, with stand-ins for the controllers. Each one passes and fails."""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.proof_spec import parse_proof
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import AddonRecord, config_map
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.rendered import RenderedAddon
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import HttpsTransport, tls_context
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import load
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import old_probes
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.addon_report import AddonVerification
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_network import WebClient
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_sandbox import manifest
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.certificate import make_certificate
from tests.integration.addon_world import CLASS, GATEWAYS, INGRESS_ADDRESS, TLS_LISTENER, Object, World

RECORD = AddonRecord("proven", "1.0.0")
IMAGE = "registry.example.com/agnhost:2"
ADMISSION = "admissionregistration.k8s.io/v1"
BALANCER = {"type": "load-balancer"}
HTTP = {
    "type": "http",
    "service": "default/proofs",
    "ingress_class": CLASS,
    "gateway": "default/proofs",
    "tls": True,
    "gateway_tls_port": TLS_LISTENER,
}
VOLUME = {"type": "volume", "storage_class": CLASS}
ORDER = "/api/v1/namespaces/PROBE_NAMESPACE/configmaps/order"
OBJECTS = {
    "type": "objects",
    "name": "An order is served",
    "create": [
        manifest("v1", "ConfigMap", "order", data={"want": "PROBE_IMAGE"}),
        manifest("rbac.authorization.k8s.io/v1", "ClusterRole", "PROBE_NAMESPACE"),
    ],
    "expect": [{"name": "Served", "path": ORDER, "expect": f"data.got == '{IMAGE}'", "hint": "Ring the bell"}],
    "then": [
        {
            "patch": [manifest("v1", "ConfigMap", "order", data={"want": "more"})],
            "expect": [{"name": "Served again", "path": ORDER, "expect": "data.got == 'more'", "show": "data.got"}],
        }
    ],
}


def pod(name: str, user: int) -> Object:
    container = {"name": "a", "image": "PROBE_IMAGE", "securityContext": {"runAsUser": user}}
    return manifest("v1", "Pod", name, spec={"containers": [container]})


POLICY = {
    "type": "objects",
    "name": "Root is denied",
    "denied": [pod("guarded-bad", user=0)],
    "allowed": [pod("guarded-good", user=1)],
    "denial": "no root here",
}


def definition(kind: str) -> Object:
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {
        "group": "gateway.networking.k8s.io",
        "scope": "Namespaced",
        "names": {"kind": kind, "plural": f"{kind.lower()}s"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
    }
    made = manifest(
        "apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{kind.lower()}s.{spec['group']}", spec=spec
    )
    made["metadata"]["annotations"] = {"api-approved.kubernetes.io": "unapproved, a stand-in"}
    return made


@pytest.fixture(scope="module")
def api(kubeconfig: Path) -> Iterator[KubeApi]:
    """A cluster with the add-on `proven`: its record, a Service, a Gateway, a StorageClass and an admission policy."""
    client = open_api({"kubeconfig": str(kubeconfig), "endpoints": [], "timeout": 10}, dry_run=False)
    ports = [{"name": "web", "port": 80}, {"name": "websecure", "port": 443}]
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}
    policy = {
        "matchConstraints": {"resourceRules": [rule]},
        "matchConditions": [{"name": "guarded", "expression": "object.metadata.name.startsWith('guarded')"}],
        "validations": [
            {"expression": "object.spec.containers[0].securityContext.runAsUser > 0", "message": "no root here"}
        ],
    }
    binding = {"policyName": "proofs", "validationActions": ["Deny"]}
    objects = [
        definition("Gateway"),
        definition("HTTPRoute"),
        config_map(RECORD),
        manifest("v1", "Service", "proofs", spec={"type": "LoadBalancer", "ports": ports}),
        manifest("storage.k8s.io/v1", "StorageClass", CLASS, provisioner="example.com/a", reclaimPolicy="Retain"),
        manifest(ADMISSION, "ValidatingAdmissionPolicy", "proofs", spec=policy),
        manifest(ADMISSION, "ValidatingAdmissionPolicyBinding", "proofs", spec=binding),
    ]
    for obj in objects:
        client.apply(obj)
    status = {"loadBalancer": {"ingress": [{"ip": INGRESS_ADDRESS}]}}
    client.patch("/api/v1/namespaces/default/services/proofs/status", {"status": status})
    # The API server loads new kinds and policies within a second.
    time.sleep(2)
    gateway = {"gatewayClassName": CLASS, "listeners": [{"protocol": "HTTP"}]}
    client.apply(manifest(GATEWAYS.removeprefix("/apis/"), "Gateway", "proofs", spec=gateway))
    yield client
    for obj in objects:
        client.delete(client.resource(obj).path(obj))


@pytest.fixture
def world(api: KubeApi, kubeconfig: Path, tmp_path: Path) -> Iterator[World]:
    made = World(api, tmp_path, HttpsTransport(tls_context(load(str(kubeconfig)))))
    yield made
    made.close()
    for volume in api.list("/api/v1/persistentvolumes"):
        if volume["spec"].get("storageClassName") == CLASS:
            path = f"/api/v1/persistentvolumes/{volume['metadata']['name']}"
            api.patch(path, {"metadata": {"finalizers": None}})
            api.delete(path)
    # There is no namespace controller. Other tests look for probe namespaces.
    for name in made.namespaces:
        for left in api.list(f"/api/v1/namespaces/{name}/pods"):
            api.raw("DELETE", f"/api/v1/namespaces/{name}/pods/{left['metadata']['name']}", {"gracePeriodSeconds": 0})
        namespace = api.get(f"/api/v1/namespaces/{name}")
        api.raw("PUT", f"/api/v1/namespaces/{name}/finalize", {**namespace, "spec": {"finalizers": []}})


def verification(world: World, client: WebClient | None = None, **more: Any) -> AddonVerification:
    api = KubeApi(world, [world.api.endpoint], timeout=0)
    client = client or WebClient(world.fetch, make_certificate)
    return AddonVerification(api, client, IMAGE, 90, clock=world.clock, sleep=world.sleep, **more)


def prove(world: World, *proofs: Object, client: WebClient | None = None, **more: Any) -> list[Row]:
    """Return the proofs' rows, and check that nothing is left, whatever they say."""
    parsed = [parse_proof(proof, "test") for proof in proofs]
    rows = verification(world, client, **more).run([RenderedAddon(RECORD, ())], {RECORD.name: parsed})
    assert_cleaned_up(world)
    return [row for row in rows if row.check == "add-on proofs"]


def assert_cleaned_up(world: World) -> None:
    for name in world.namespaces:
        assert world.api.get(f"/api/v1/namespaces/{name}")["status"]["phase"] == "Terminating"
        assert not world.api.list(f"/api/v1/namespaces/{name}/services")
        assert not world.api.list(f"/api/v1/namespaces/{name}/secrets")
        assert not world.api.find(f"/apis/rbac.authorization.k8s.io/v1/clusterroles/{name}")


def serve_orders(world: World, most: int = 2) -> list[Object]:
    """Start a controller that copies `want` to `got`. Returns the ClusterRoles that it has seen."""
    roles: list[Object] = []

    def serve(namespace: str) -> None:
        path = ORDER.replace("PROBE_NAMESPACE", namespace)
        order = world.api.find(path)
        if order and len(roles) < most and order["data"]["want"] != order["data"].get("got"):
            roles.append(world.api.get(f"/apis/rbac.authorization.k8s.io/v1/clusterroles/{namespace}"))
            world.api.patch(path, {"data": {"got": order["data"]["want"]}})

    world.controller = serve
    return roles


def test_all_proofs_pass_together_and_share_one_web_server(world: World) -> None:
    """The API server enforces the restricted Pod Security Standard on the pods."""
    roles = serve_orders(world)
    (row,) = prove(world, BALANCER, HTTP, {**VOLUME, "shared": True}, OBJECTS, POLICY)
    assert row.status == "ok"
    assert row.found.split("; ") == [
        "a LoadBalancer Service responds from outside the nodes",
        "an Ingress responds",
        "an Ingress responds over TLS",
        "an HTTPRoute responds",
        "an HTTPRoute responds over TLS",
        "data in a proofs volume outlives its pod and is read on another node, and is deleted with the claim",
        "An order is served",
        "Root is denied",
    ]
    assert world.ran_on == {"web": "n1", "proof-2-write": "n1", "proof-2-read": "n2"}
    assert not [one for one in world.api.list("/api/v1/persistentvolumes") if one["spec"]["storageClassName"] == CLASS]
    namespace, dry_runs = (world.api.get(f"/api/v1/namespaces/{name}")["metadata"] for name in world.namespaces)
    assert namespace["labels"]["pod-security.kubernetes.io/enforce"] == "restricted"
    assert not world.api.list(f"/api/v1/namespaces/{dry_runs['name']}/pods")
    assert roles[0]["metadata"]["ownerReferences"][0]["uid"] == namespace["uid"]


@pytest.mark.parametrize(
    ("proof", "fault", "status", "words"),
    [
        (BALANCER, "no controller", "fail", "the Service has no address"),
        (BALANCER, "other backend", "fail", "did not return the probe pod's response: status 200, 'Welcome'"),
        (BALANCER, "full pool", "warn", "the pool has no free address; in use by 1 Service: default/proofs"),
        (BALANCER, "no image", "warn", "n1 cannot pull the probe image"),
        (VOLUME, "no disk", "fail", "the claim has no volume: no space left on device (after 90 s)"),
        (VOLUME, "loses files", "fail", "a pod on n1 could not read the file: no such file or directory"),
        (VOLUME, "truncates files", "fail", "the second pod read other data"),
        (VOLUME, "keeps volumes", "fail", "was not deleted with its claim"),
        ({**VOLUME, "shared": True}, "local disks", "fail", "a pod on n2 could not read the file"),
        ({**VOLUME, "storage_class": "other"}, "", "fail", "StorageClass other does not exist"),
        ({**POLICY, "denied": [pod("bad", user=0)]}, "", "fail", "Pod bad was admitted"),
        ({**POLICY, "denial": "other words"}, "", "fail", "Pod guarded-bad was refused for another reason"),
        ({**POLICY, "allowed": POLICY["denied"]}, "", "fail", "Pod guarded-bad was refused: "),
        (OBJECTS, "", "fail", "expected: An order is served; found: not true: Served (after"),
        ({**OBJECTS, "create": POLICY["denied"], "then": []}, "", "warn", "violates PodSecurity"),
    ],
)
def test_a_broken_addon_is_not_proven(world: World, proof: Object, fault: str, status: str, words: str) -> None:
    world.faults = {fault}
    (row,) = prove(world, proof)
    assert (row.subject, row.status) == ("proven", status), row.found
    assert words in row.found
    assert row.next_step
    assert fault != "full pool" or world.now <= 30


@pytest.mark.parametrize(
    ("change", "fault", "failed", "words"),
    [
        ({"ingress_class": "other"}, "", ["an Ingress responds", "an Ingress responds over TLS"], INGRESS_ADDRESS),
        ({"gateway": "default/no"}, "", ["an HTTPRoute responds", "an HTTPRoute responds over TLS"], "not found"),
        ({"gateway_tls_port": 443}, "", ["an HTTPRoute responds over TLS"], "no matching entry point"),
        (
            {},
            "default certificate",
            ["an Ingress responds over TLS", "an HTTPRoute responds over TLS"],
            "it serves another certificate",
        ),
        ({}, "redirects", [], ""),
        ({"tls": False}, "redirects", ["an Ingress responds", "an HTTPRoute responds"], "status 308"),
    ],
)
def test_each_route_is_proven_separately(
    world: World, change: Object, fault: str, failed: list[str], words: str
) -> None:
    world.faults = {fault}
    rows = [row for row in prove(world, HTTP | change) if row.status != "ok"]
    assert [row.found.removeprefix("expected: ").partition(";")[0] for row in rows] == failed
    assert all(row.status == "fail" and words in row.found for row in rows)


def test_a_later_phase_can_fail(world: World) -> None:
    serve_orders(world, most=1)
    (row,) = prove(world, OBJECTS)
    assert row.status == "fail"
    assert f"not true: Served again ({IMAGE})" in row.found


def test_an_address_without_a_route_fails_unless_a_node_relays(world: World) -> None:
    (row,) = prove(world, BALANCER, client=WebClient(world.fetch_without_route, make_certificate))
    assert row.status == "fail"
    assert "the Ansible host cannot connect to 192.0.2.201:80" in row.found
    assert "kube_api_via" in row.next_step


@pytest.mark.parametrize(("fault", "status"), [("", "warn"), ("other backend", "fail")])
def test_behind_a_jump_host_a_node_sends_the_request(world: World, fault: str, status: str) -> None:
    world.faults = {fault}
    (row,) = prove(world, BALANCER, client=WebClient(world.fetch_without_route, make_certificate, "cp1", world.fetch))
    assert row.status == status
    assert ("it responds on cp1, but was not checked from outside" in row.found) == (status == "warn")


def test_an_existing_object_is_neither_changed_nor_deleted(world: World) -> None:
    existing = manifest("storage.k8s.io/v1", "StorageClass", CLASS, provisioner="example.com/a")
    (row,) = prove(world, {**OBJECTS, "create": [existing], "then": []})
    assert row.status == "fail"
    assert "already exists" in row.found
    assert "ownerReferences" not in world.api.get(f"/apis/storage.k8s.io/v1/storageclasses/{CLASS}")["metadata"]


def test_an_unbound_volume_is_never_claimed(world: World) -> None:
    spec = {"storageClassName": CLASS, "capacity": {"storage": "9Gi"}, "accessModes": ["ReadWriteOnce"]}
    world.api.apply(manifest("v1", "PersistentVolume", "precious", spec={**spec, "hostPath": {"path": "/data"}}))
    (row,) = prove(world, VOLUME)
    assert row.status == "warn"
    assert "precious" in row.found
    assert not world.namespaces


def test_a_terminated_run_cleans_up(world: World) -> None:
    def terminate(_namespace: str) -> None:
        raise SystemExit

    world.controller = terminate
    with pytest.raises(SystemExit):
        prove(world, BALANCER, OBJECTS)
    assert world.namespaces
    assert_cleaned_up(world)


def test_the_next_run_deletes_what_a_killed_run_left(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    with monkeypatch.context() as killed:
        killed.setattr(KubeApi, "delete", lambda *_args: True)
        verification(world).run([RenderedAddon(RECORD, ())], {RECORD.name: [parse_proof(POLICY, "test")]})
    left = world.namespaces.pop()
    assert world.api.get(f"/api/v1/namespaces/{left}")["status"]["phase"] == "Active"
    monkeypatch.setattr(old_probes, "LEFTOVER_SECONDS", -5)
    notes: list[str] = []
    assert [row.status for row in prove(world, POLICY, notes=notes)] == ["ok"]
    world.namespaces.append(left)
    assert_cleaned_up(world)
    assert f"add-on proofs: deleted {left}, which an interrupted run left behind" in notes


def test_a_failure_is_a_warning_in_a_run_about_something_else(world: World) -> None:
    world.faults = {"loses files"}
    assert [row.status for row in prove(world, VOLUME, is_advisory=lambda _name: True)] == ["warn"]
