# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The refusals of rotate_ca, and what keeps the old keys from being dropped."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation import slots
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.tokens import key_id
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import PKI, ROTATION_RECORD
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem, x509
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from tests.unit.rotation_world import World, certificate

pytestmark = pytest.mark.usefixtures("no_syncs")

KUBELET_PEM = "/var/lib/kubelet/pki/kubelet-client-current.pem"
CREDENTIAL = {"user": "alice", "created": "2020-01-01T00:00:00Z", "expires": "2999-01-01T00:00:00Z"}


def refusals(world, **request):
    return " | ".join(f"{one.host} {one.found}" for one in world.plan(**request).findings if one.level == "fatal")


@pytest.fixture
def paused(tmp_path):
    world = World(tmp_path)
    world.run()
    return world


@pytest.mark.parametrize(
    ("request_", "words"),
    [
        ({"subjects": ("cluster",)}, "unknown name cluster"),
        ({"drop": True, "rollback": True}, "both set"),
        ({"mode": "extend", "subjects": ("service-account",)}, "does not expire"),
        ({"mode": "leak", "subjects": ("etcd",)}, "until the cluster CA is replaced"),
        ({"mode": "leak", "subjects": ("ca",)}, "until the service account key is replaced"),
        ({"mode": "leak", "drop": True}, "finishes in one run"),
    ],
)
def test_contradictory_options_are_refused(tmp_path, request_, words):
    assert words in refusals(World(tmp_path), **request_)


@pytest.mark.parametrize(
    ("state", "words"),
    [
        ({"msg": "no route", "unreachable": True}, "cp2 it would be cut off"),
        ({"pipelining": False}, "pipelining is off"),
        ({"marker": "upgrade", "stopped": True}, "interrupted upgrade"),
        ({"stopped": True}, "an unfinished restart"),
        ({"stopped": True, "is_fenced": True}, "interrupted recovery"),
        ({"missing_keys": ["etcd"]}, "private key of /etc/kubernetes/pki/etcd/ca.crt"),
        ({"custom_flags": ["kube-apiserver --client-ca-file=/x"]}, "--client-ca-file=/x"),
        ({"files": {}}, "no certificates"),
    ],
)
def test_a_host_that_could_not_follow_is_refused(tmp_path, state, words):
    world = World(tmp_path)
    assert refusals(world) == ""
    world.overrides["cp2"] = state
    assert words in refusals(world)


@pytest.mark.parametrize(
    ("cluster", "words"),
    [
        ({"problem": "etcd has no leader"}, "API does not work"),
        ({"nodes": {"w9": True}}, "not in the inventory: w9"),
        ({"nodes": {"w1": False}}, "not Ready: w1"),
    ],
)
def test_an_unhealthy_cluster_is_refused(tmp_path, cluster, words):
    assert words in refusals(World(tmp_path, cluster=cluster))


def test_foreign_cas_and_bundles_are_refused(tmp_path):
    world, other = World(tmp_path), certificate("other").cert
    world.machines["w1"].put(f"{PKI}/ca.crt", other)
    assert "w1 /etc/kubernetes/pki/ca.crt differs" in refusals(world)
    world.machines["cp1"].put(f"{PKI}/etcd/ca.crt", world.cas["etcd"].cert + other)
    assert "has 2 entries" in refusals(world)
    assert refusals(world, subjects=("front-proxy",)) == ""


def test_expiry_names_the_command_that_helps(tmp_path):
    assert "has expired or is damaged" in refusals(World(tmp_path / "a", leaf_days=-1))
    world = World(tmp_path / "b", ca_days=-1, cluster={"problem": "down", "nodes": {"w1": False}})
    assert "rotate_mode=extend" in " ".join(one.next_step for one in world.plan().findings)
    assert "the CA has expired: front-proxy, etcd" in refusals(world, mode="extend", subjects=("ca",))
    assert refusals(world, mode="extend") == ""


def test_a_rotation_in_progress_refuses_another_one(paused):
    assert "in progress" in refusals(paused, subjects=("etcd",))
    assert "in progress" in refusals(paused, mode="leak")
    assert refusals(paused, drop=True) == refusals(paused, rollback=True) == refusals(paused) == ""


def test_the_drop_waits_for_the_last_kubelet(paused):
    files = paused.machines["w1"].steps.files
    files.write_record(files.record().entering("sign", "kubelet"))
    assert "not every host signs" in refusals(paused, drop=True, force=True)
    assert "    - restart the kubelet on w1; pods keep running" in paused.plan().lines


@pytest.mark.parametrize(
    ("stage", "request_", "words"),
    [("drop", {"rollback": True}, "the drop has begun"), ("unsign", {}, "a rollback was interrupted")],
)
def test_the_direction_cannot_change_at_the_end(paused, stage, request_, words):
    files = paused.machines["lb1"].steps.files
    files.write_record(files.record().entering(stage))
    assert words in refusals(paused, **request_)


def test_a_control_plane_with_stopped_pods_goes_first_and_unchecked(paused):
    for name in ("cp1", "cp2"):
        files = paused.machines[name].steps.files
        files.write_record(files.record().entering("sign", "control_plane"))
    paused.overrides["cp2"], paused.cluster = {"stopped": True, "marker": "rotate_ca"}, {"problem": "down"}
    plan = paused.plan()
    assert not plan.is_refused
    assert [one["name"] for one in plan.members() if "kube_rotate_sign_control_plane" in one["groups"]] == [
        "cp2",
        "cp1",
    ]
    assert (plan.values["down"], plan.values["undrained"]) == ({"sign": ["cp2"]}, ["cp1"])


def test_each_dependent_blocks_the_drop_by_name(paused):
    ca, key = paused.cas["ca"], key_id(paused.cas["service-account"].cert)
    paused.cluster = {
        "token_secrets": {"ci/deployer": key, "ci/fresh": "another"},
        "tls_secrets": {"web/tls": x509.key_identifiers(pem.der(ca.cert))[0].hex(), "web/public": ""},
        "bundles": {"APIService v1.a": pem.fingerprints(ca.cert), "APIService v1.fresh": ["00"]},
        "credentials": [CREDENTIAL, {**CREDENTIAL, "user": "fresh", "created": "2998-01-01T00:00:00Z"}],
    }
    client = {"user": "bob", "address": "192.0.2.7", "certificate": "ab", "time": "2030-01-01T00:00:00Z"}
    clients = [client, {**client, "user": "system:serviceaccount:a:b", "certificate": ""}]
    paused.overrides["cp1"] = {"clients": clients, "pod_tokens": {"web/stuck": key, "web/fresh": "another"}}
    old = certificate("w1", ca)
    paused.machines["w1"].put(KUBELET_PEM, old.cert + old.key)
    found = refusals(paused, drop=True)
    names = ("ci/deployer", "web/tls", "v1.a", "alice", "bob (from 192.0.2.7", "serviceaccount:a:b", "web/stuck")
    assert [name for name in (*names, KUBELET_PEM) if name not in found] == []
    assert "fresh" not in found
    assert "web/public" not in found
    assert refusals(paused, drop=True, force=True) == refusals(paused) == ""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("pod", "issued", "blocks"), [("web/a", "2020", True), ("web/a", "2999", False), ("web/deleted", "2020", False)]
)
def test_a_restart_of_a_pod_that_reads_its_token_once_unblocks_the_drop(paused, pod, issued, blocks):
    client = {"user": "app", "address": "", "certificate": "", "time": "2999", "pod": pod, "issued": issued}
    paused.overrides = {"cp1": {"clients": [client]}, "w1": {"pod_tokens": {"web/a": "new"}}}
    assert ("do not reload their token" in refusals(paused, drop=True)) == blocks


def test_a_rollback_does_not_need_the_api(paused):
    paused.cluster = {"problem": "the certificate is not trusted"}
    assert "API does not work" in refusals(paused)
    assert refusals(paused, rollback=True) == ""


def test_a_new_admin_conf_passes_but_does_not_hide_an_old_one(paused):
    new = pem.fingerprints(paused.machines["cp2"].steps.files.read()[slots.ADMIN_CONF]["cert"])[0]
    earlier = {"user": "admin", "address": "192.0.2.7", "certificate": "ab", "time": "2030-01-01T00:00:00Z"}
    later = {**earlier, "certificate": new, "time": "2030-01-02T00:00:00Z"}
    paused.overrides = {"cp1": {"clients": [later]}, "cp2": {"clients": [earlier]}}
    assert "admin (from 192.0.2.7 at 2030-01-01" in refusals(paused, drop=True)
    del paused.overrides["cp2"]
    assert refusals(paused, drop=True) == ""
    assert any("no audit log" in one.found for one in paused.plan(drop=True).findings)


@pytest.mark.slow
@pytest.mark.parametrize("text", ["", "[]", '{"format": 2, "stage": "sign", "done": {}}'])
def test_a_damaged_or_newer_record_is_refused(paused, text):
    paused.machines["w1"].put(ROTATION_RECORD, text)
    with pytest.raises(RefusedError, match="cannot be read"):
        paused.plan()


@pytest.mark.slow
def test_a_deleted_record_is_rebuilt_from_the_other_hosts(paused):
    paused.machines["cp2"].steps.files.forget()
    paused.run(paused.assert_works)
    paused.run(paused.assert_works, drop=True)
