# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The objects in the API that a CA rotation reads and changes, and the binding that shuts out a leak."""

from __future__ import annotations

import json
from urllib.parse import parse_qs, urlsplit

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation import cluster, leak
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.record import HostRecord, Rotation
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import ROTATION_CONFIG_MAP
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Response
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates import issue
from tests.unit.rotation_world import certificate, encoded, kubeconfig, token

OLD, NEW, OTHER, PROXY = (certificate(name).cert for name in ("old", "new", "other", "proxy"))


class Server:
    """Stores objects by path, merges patches, and returns lists one object per page."""

    def __init__(self):
        self.objects, self.after_patch = {}, lambda _obj: None
        self.api = KubeApi(self, ["https://192.0.2.1"], timeout=0)

    def add(self, path, created="2020-01-01T00:00:00Z", metadata=(), **fields):
        words = path.split("/")
        place = {"namespace": words[-3]} if words[-4] == "namespaces" else {}
        known = {"name": words[-1], "resourceVersion": "1", "creationTimestamp": created, **place, **dict(metadata)}
        self.objects[path] = {"metadata": known, **fields}
        return self.objects[path]

    def merge(self, target, patch):
        for key, value in patch.items():
            if isinstance(value, dict):
                self.merge(target.setdefault(key, {}), value)
            elif value is None:
                del target[key]
            else:
                target[key] = value

    def listed(self, path, query):
        key, _equals, value = query.get("fieldSelector", ["="])[0].partition("=")
        found = [one for name, one in self.objects.items() if name.split("/")[-2] == path.rsplit("/", 1)[1]]
        found = [one for one in found if not key or value == (one.get(key) or one["metadata"]["name"])]
        if "limit" not in query:
            return {"items": found}
        at = int(query.get("continue", [0])[0])
        return {"items": found[at : at + 1], "metadata": {"continue": str(at + 1) if found[at + 1 :] else ""}}

    def send(self, _endpoint, request):
        url, body = urlsplit(request.target), json.loads(request.body or "{}")
        found = self.objects.get(url.path)
        if request.method == "POST":
            found = self.add(f"{url.path}/{body.pop('metadata')['name']}", **body)
        elif request.method == "DELETE":
            self.objects.pop(url.path, None)
        elif request.method == "PATCH":
            self.merge(found, body)
            self.after_patch(found)
        elif found is None and url.path != ROTATION_CONFIG_MAP:
            found = self.listed(url.path, parse_qs(url.query))
        headers = {"date": "Fri, 31 Jan 2020 00:00:00 GMT"}
        return Response(404 if found is None else 200, "", json.dumps(found or {}).encode(), headers)


@pytest.fixture
def server():
    return Server()


def test_only_former_cas_leave_the_list_that_api_servers_add_to(server):
    info = server.add(cluster.CLUSTER_INFO, data={"kubeconfig": kubeconfig(OLD)})
    lists = server.add(cluster.EXTENSION, data={"client-ca-file": OLD + OTHER, "requestheader-client-ca-file": PROXY})
    assert cluster.publish_cas(server.api, NEW + OLD, PROXY, OLD)
    assert set(pem.blocks(lists["data"]["client-ca-file"])) == {OLD, NEW, OTHER}
    assert cluster.publish_cas(server.api, NEW, PROXY, OLD + PROXY)
    assert set(pem.blocks(lists["data"]["client-ca-file"])) == {NEW, OTHER}
    assert lists["data"]["requestheader-client-ca-file"] == PROXY
    assert info["data"]["kubeconfig"] == kubeconfig(NEW)
    assert not cluster.publish_cas(server.api, NEW, PROXY, OLD + PROXY)


def test_another_certificate_of_a_former_key_leaves_the_list_too(server):
    ca = certificate("old")
    server.add(cluster.CLUSTER_INFO, data={"kubeconfig": kubeconfig(NEW)})
    lists = server.add(cluster.EXTENSION, data={"client-ca-file": issue.self_signed(ca).cert + NEW})
    cluster.publish_cas(server.api, NEW, PROXY, ca.cert)
    assert lists["data"]["client-ca-file"] == NEW


def test_the_config_map_follows_the_record(server):
    record = HostRecord(Rotation("rotate", 0, {}))
    for given, changed in ((record, True), (record, False), (record.entering("sign"), True)):
        assert cluster.publish_progress(server.api, given) == changed
    assert server.objects[ROTATION_CONFIG_MAP]["data"] == {"started": "1970-01-01T00:00:00Z", "stage": "sign"}
    assert [cluster.publish_progress(server.api, None) for _again in range(2)] == [True, False]


def test_every_active_namespace_must_have_the_bundle(server):
    for name, phase, bundle in (("a", "Active", OLD + NEW), ("b", "Active", OLD), ("c", "Terminating", OLD)):
        server.add(f"/api/v1/namespaces/{name}", status={"phase": phase})
        server.add(f"/api/v1/namespaces/{name}/configmaps/kube-root-ca.crt", data={"ca.crt": bundle})
    with pytest.raises(CommandError) as error:
        cluster.wait_for_root_cas(server.api, OLD + NEW, 0)
    assert error.value.found == "b"


def test_the_reader_finds_bundles_and_signers_and_ignores_damaged_objects(server):
    config = {"clientConfig": {"caBundle": encoded(OLD)}}
    server.add(f"{cluster.CA_BUNDLES['MutatingWebhookConfiguration']}/a", webhooks=[{}, config])
    server.add(f"{cluster.CA_BUNDLES['CustomResourceDefinition']}/b", spec={"conversion": {"webhook": config}})
    server.add(f"{cluster.CA_BUNDLES['APIService']}/c", spec=config["clientConfig"])
    damaged = encoded(OLD.replace("A", "!"))
    server.add(f"{cluster.CA_BUNDLES['APIService']}/d", spec={"caBundle": damaged})
    server.add("/api/v1/namespaces/a/secrets/tls", type=cluster.TLS_SECRET, data={"tls.crt": damaged})
    server.add("/api/v1/namespaces/a/secrets/ci", type=cluster.TOKEN_SECRET, data={"token": encoded(token("k"))})
    found = cluster.read_cluster(server.api)
    assert set(found["bundles"]) == {"MutatingWebhookConfiguration a", "CustomResourceDefinition b", "APIService c"}
    assert (found["token_secrets"], found["tls_secrets"]) == ({"a/ci": "k"}, {"a/tls": ""})


def test_only_tokens_of_the_outgoing_key_are_reissued(server):
    for name in ("old", "new"):
        server.add(
            f"/api/v1/namespaces/a/secrets/{name}", type=cluster.TOKEN_SECRET, data={"token": encoded(token(name))}
        )
    server.after_patch = lambda secret: secret["data"].setdefault("token", encoded(token("new")))
    assert cluster.reissue_token_secrets(server.api, ["old"], 0) == ["a/old"]
    server.after_patch = lambda _secret: None
    with pytest.raises(CommandError, match="has not issued new tokens"):
        cluster.reissue_token_secrets(server.api, ["new"], 0)


def test_calico_restarts_once_for_each_key(server):
    status = dict.fromkeys(
        ("desiredNumberScheduled", "updatedNumberScheduled", "numberAvailable", "observedGeneration"), 1
    )
    for name in ("calico-node", "flannel"):
        fields = {"kind": "DaemonSet", "spec": {"template": {"metadata": {}}}, "status": status}
        server.add(f"/apis/apps/v1/namespaces/net/daemonsets/{name}", metadata={"generation": 1}, **fields)
    restarted = [cluster.restart_token_writers(server.api, key, 0) for key in ("new", "new", "old")]
    assert restarted == [["net/calico-node"], [], ["net/calico-node"]]


def test_a_leak_unbinds_only_kubeadms_group_and_deletes_bootstrap_tokens(server):
    subjects = [{"kind": "Group", "name": leak.ADMINS}, {"kind": "User", "name": leak.ADMINS}]
    binding = server.add(leak.BINDING, subjects=subjects)
    server.add("/api/v1/namespaces/kube-system/secrets/bootstrap-token-a", type="bootstrap.kubernetes.io/token")
    assert [leak.set_admin_group(server.api, "temporary", bound=True) for _again in range(2)] == [True, False]
    assert [leak.shut_out(server.api) for _again in range(2)] == [True, False]
    assert [(one["kind"], one["name"]) for one in binding["subjects"]] == [
        ("User", leak.ADMINS),
        ("Group", "temporary"),
    ]
    assert list(server.objects) == [leak.BINDING]


def test_the_report_has_new_and_edited_objects_but_no_status_updates_or_managed_pods(server):
    def written(**more):
        return {"managedFields": [{"time": "2020-01-30T00:00:00Z", "manager": "kubectl", **more}]}

    recent, pods = "2020-01-29T00:00:00Z", "/api/v1/namespaces/a/pods"
    server.add(f"{leak.RBAC}/clusterrolebindings/edited", metadata=written())
    server.add(f"{pods}/new", recent)
    server.add(f"{pods}/managed", recent, {"ownerReferences": [{}]})
    server.add(f"{pods}/running", metadata=written(subresource="status"))
    expected = ["2020-01-30T00:00:00Z ClusterRoleBinding edited (by kubectl)", f"{recent} Pod a/new"]
    assert leak.recent_objects(server.api, 7) == expected
