# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The objects in the API that a CA rotation reads and changes, and the binding that shuts out a leak."""

from __future__ import annotations

from datetime import datetime, timezone

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation import cluster, leak, pods
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.record import HostRecord, Rotation
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import ROTATION_CONFIG_MAP
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates import issue
from tests.unit.doubles.api import FakeApi
from tests.unit.rotation_world import World, certificate, encoded, kubeconfig, token

pytestmark = pytest.mark.usefixtures("no_syncs")

OLD, NEW, OTHER, PROXY = (certificate(name).cert for name in ("old", "new", "other", "proxy"))
MOUNTS_CA = {"volumes": [{"projected": {"sources": [{"configMap": {"name": "kube-root-ca.crt"}}]}}]}


def store(api, path, created="2020-01-01T00:00:00Z", metadata=(), **fields):
    words = path.split("/")
    place = {"namespace": words[-3]} if words[-4] == "namespaces" else {}
    known = {"name": words[-1], "resourceVersion": "1", "creationTimestamp": created, **place, **dict(metadata)}
    api.objects[path] = {"metadata": known, **fields}


@pytest.fixture
def server():
    api = FakeApi()
    api.page_size, api.start_time = 1, datetime(2020, 1, 31, tzinfo=timezone.utc)
    return api


def test_only_former_cas_leave_the_list_that_api_servers_add_to(server):
    store(server, cluster.CLUSTER_INFO, data={"kubeconfig": kubeconfig(OLD)})
    store(server, cluster.EXTENSION, data={"client-ca-file": OLD + OTHER, "requestheader-client-ca-file": PROXY})
    assert cluster.publish_cas(server, NEW + OLD, PROXY, OLD)
    assert set(pem.blocks(server.get(cluster.EXTENSION)["data"]["client-ca-file"])) == {OLD, NEW, OTHER}
    assert cluster.publish_cas(server, NEW, PROXY, OLD + PROXY)
    assert set(pem.blocks(server.get(cluster.EXTENSION)["data"]["client-ca-file"])) == {NEW, OTHER}
    assert server.get(cluster.EXTENSION)["data"]["requestheader-client-ca-file"] == PROXY
    assert server.get(cluster.CLUSTER_INFO)["data"]["kubeconfig"] == kubeconfig(NEW)
    assert not cluster.publish_cas(server, NEW, PROXY, OLD + PROXY)


def test_another_certificate_of_a_former_key_leaves_the_list_too(server):
    ca = certificate("old")
    store(server, cluster.CLUSTER_INFO, data={"kubeconfig": kubeconfig(NEW)})
    store(server, cluster.EXTENSION, data={"client-ca-file": issue.self_signed(ca).cert + NEW})
    cluster.publish_cas(server, NEW, PROXY, ca.cert)
    assert server.get(cluster.EXTENSION)["data"]["client-ca-file"] == NEW


def test_the_config_map_follows_the_record(server):
    record = HostRecord(Rotation("rotate", 0, {}))
    for given, changed in ((record, True), (record, False), (record.entering("sign"), True)):
        assert cluster.publish_progress(server, given) == changed
    assert server.objects[ROTATION_CONFIG_MAP]["data"] == {"started": "1970-01-01T00:00:00Z", "stage": "sign"}
    assert [cluster.publish_progress(server, None) for _again in range(2)] == [True, False]


def test_every_active_namespace_must_have_the_bundle(server):
    for name, phase, bundle in (("a", "Active", OLD + NEW), ("b", "Active", OLD), ("c", "Terminating", OLD)):
        store(server, f"/api/v1/namespaces/{name}", status={"phase": phase})
        store(server, f"/api/v1/namespaces/{name}/configmaps/kube-root-ca.crt", data={"ca.crt": bundle})
    with pytest.raises(CommandError) as error:
        cluster.wait_for_root_cas(server, OLD + NEW, 0)
    assert error.value.found == "b"


def test_the_reader_finds_bundles_and_signers_and_ignores_damaged_objects(server):
    config = {"clientConfig": {"caBundle": encoded(OLD)}}
    store(server, f"{cluster.CA_BUNDLES['MutatingWebhookConfiguration']}/a", webhooks=[{}, config])
    store(server, f"{cluster.CA_BUNDLES['CustomResourceDefinition']}/b", spec={"conversion": {"webhook": config}})
    store(server, f"{cluster.CA_BUNDLES['APIService']}/c", spec=config["clientConfig"])
    damaged = encoded(OLD.replace("A", "!"))
    store(server, f"{cluster.CA_BUNDLES['APIService']}/d", spec={"caBundle": damaged})
    store(server, "/api/v1/namespaces/a/secrets/tls", type=cluster.TLS_SECRET, data={"tls.crt": damaged})
    store(server, "/api/v1/namespaces/a/secrets/ci", type=cluster.TOKEN_SECRET, data={"token": encoded(token("k"))})
    found = cluster.read_cluster(server)
    assert set(found["bundles"]) == {"MutatingWebhookConfiguration a", "CustomResourceDefinition b", "APIService c"}
    assert (found["token_secrets"], found["tls_secrets"]) == ({"a/ci": "k"}, {"a/tls": ""})


def test_only_tokens_of_the_outgoing_key_are_reissued(server):
    for name in ("old", "new"):
        store(
            server,
            f"/api/v1/namespaces/a/secrets/{name}",
            type=cluster.TOKEN_SECRET,
            data={"token": encoded(token(name))},
        )

    def reissue(request):
        patched = server.serve(request)
        server.objects[request.path]["data"].setdefault("token", encoded(token("new")))
        return patched

    server.on("PATCH *", reissue)
    assert cluster.reissue_token_secrets(server, ["old"], 0) == ["a/old"]
    server.on("PATCH *", server.serve)
    with pytest.raises(CommandError, match="has not issued new tokens"):
        cluster.reissue_token_secrets(server, ["new"], 0)


def test_calico_restarts_once_for_each_key(server):
    status = dict.fromkeys(
        ("desiredNumberScheduled", "updatedNumberScheduled", "numberAvailable", "observedGeneration"), 1
    )
    for name in ("calico-node", "flannel"):
        fields = {"kind": "DaemonSet", "spec": {"template": {"metadata": {}}}, "status": status}
        store(server, f"/apis/apps/v1/namespaces/net/daemonsets/{name}", metadata={"generation": 1}, **fields)
    restarted = [pods.restart_token_writers(server, key, 0) for key in ("new", "new", "old")]
    assert restarted == [["net/calico-node"], [], ["net/calico-node"]]


def store_workload(server, path, available=1):
    counts = dict.fromkeys(("desiredNumberScheduled", "updatedNumberScheduled", "observedGeneration"), 1)
    fields = {"spec": {"template": {"metadata": {}}}, "status": {**counts, "numberAvailable": available}}
    store(server, f"/apis/apps/v1/namespaces/{path}", metadata={"uid": path}, **fields)


@pytest.mark.slow
def test_the_clusters_own_pods_restart_once_for_each_ca_and_a_stall_is_only_noted(server):
    for path in ("kube-system/deployments/coredns", "shop/deployments/coredns"):
        store_workload(server, path)
    store_workload(server, "kube-flannel/daemonsets/flannel", available=0)
    first, second = (pods.restart_ca_readers(server, "new", 0, at_once=False) for _again in range(2))
    assert first[:2] == ["restarted kube-flannel/flannel", "restarted kube-system/coredns"]
    assert first[2:] == second
    assert ["flannel has stalled" in note for note in second] == [True]


def test_after_an_outage_a_dead_node_does_not_hold_up_the_other_pods(server):
    owner, collection = "kube-system/daemonsets/kube-proxy", "/api/v1/namespaces/kube-system/pods"
    store_workload(server, owner, available=0)
    owned = {"ownerReferences": [{"uid": owner}]}
    for name, metadata in {"old": owned, "new": {**owned, "annotations": {pods.CA_KEY: "new"}}, "other": {}}.items():
        store(server, f"{collection}/{name}", metadata=metadata)
    assert pods.restart_ca_readers(server, "new", 0, at_once=True) == ["restarted kube-system/kube-proxy"]
    assert [request.path for request in server.sent("DELETE *")] == [f"{collection}/old"]


def test_older_pods_that_mount_the_ca_are_listed_with_the_deadline(server):
    for name, year, spec in (("old", 1970, MOUNTS_CA), ("new", 1971, MOUNTS_CA), ("offline", 1970, {})):
        status = {"phase": "Running", "startTime": f"{year}-01-01T00:00:00Z"}
        store(server, f"/api/v1/namespaces/a/pods/{name}", spec=spec, status=status)
    (note,) = pods.older_pods(server, 60, 86400)
    assert "after 1970-01-02 00:00 UTC" in note
    assert note.endswith(": a/old")


@pytest.mark.parametrize("mode", ["extend", "leak"])
def test_the_last_stage_restarts_the_clusters_pods_and_lists_the_others(tmp_path, mode):
    world = World(tmp_path, {"cp1": ["control_plane", "etcd"]})
    steps = world.machines["cp1"].steps
    vars(steps)["finish"] = vars(steps.files)["forget"] = lambda: None
    world.run(mode=mode)
    store(world.api, cluster.CLUSTER_INFO, data={"kubeconfig": kubeconfig(OLD)})
    store(world.api, cluster.EXTENSION, data={})
    store_workload(world.api, "kube-system/daemonsets/kube-proxy")
    status = {"phase": "Running", "startTime": "2020-01-01T00:00:00Z"}
    store(world.api, "/api/v1/namespaces/a/pods/old", spec=MOUNTS_CA, status=status)
    restarted, older = steps.update_cluster(token_secrets=False)["notes"]
    assert (restarted, older.rpartition(" ")[2]) == ("restarted kube-system/kube-proxy", "a/old")
    assert steps.update_cluster(token_secrets=False) == {"changed": False, "notes": [older]}


def test_a_leak_unbinds_only_kubeadms_group_and_deletes_bootstrap_tokens(server):
    subjects = [{"kind": "Group", "name": leak.ADMINS}, {"kind": "User", "name": leak.ADMINS}]
    store(server, leak.BINDING, subjects=subjects)
    store(server, "/api/v1/namespaces/kube-system/secrets/bootstrap-token-a", type="bootstrap.kubernetes.io/token")
    assert [leak.set_admin_group(server, "temporary", bound=True) for _again in range(2)] == [True, False]
    assert [leak.shut_out(server) for _again in range(2)] == [True, False]
    assert [(one["kind"], one["name"]) for one in server.get(leak.BINDING)["subjects"]] == [
        ("User", leak.ADMINS),
        ("Group", "temporary"),
    ]
    assert list(server.objects) == [leak.BINDING]


def test_the_report_has_new_and_edited_objects_but_no_status_updates_or_managed_pods(server):
    def written(**more):
        return {"managedFields": [{"time": "2020-01-30T00:00:00Z", "manager": "kubectl", **more}]}

    recent, collection = "2020-01-29T00:00:00Z", "/api/v1/namespaces/a/pods"
    store(server, f"{leak.RBAC}/clusterrolebindings/edited", metadata=written())
    store(server, f"{collection}/new", recent)
    store(server, f"{collection}/managed", recent, {"ownerReferences": [{}]})
    store(server, f"{collection}/running", metadata=written(subresource="status"))
    expected = ["2020-01-30T00:00:00Z ClusterRoleBinding edited (by kubectl)", f"{recent} Pod a/new"]
    assert leak.recent_objects(server, 7) == expected
