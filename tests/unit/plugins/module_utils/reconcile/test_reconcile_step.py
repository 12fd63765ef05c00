# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""After a restore, the objects that describe the hosts are made to match them."""

from __future__ import annotations

import base64
import copy
import json
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.cluster import CLUSTER_INFO, EXTENSION
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.leak import ADMINS, BINDING
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.record import HostRecord, Rotation
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.tokens import key_id
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import ROTATION_CONFIG_MAP
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_settings import extra_args
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.setting_documents import API, SCHEDULER
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import paths
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    Playbook,
    SetVariable,
    alternatives_of,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.core_addons.plan import CONFIG_MAPS, WORKLOADS
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import read_unfinished
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_change import Endpoint
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network import migration
from ansible_collections.quorum.kubeadm.plugins.module_utils.reconcile import host as node
from ansible_collections.quorum.kubeadm.plugins.module_utils.reconcile.cluster import (
    CLUSTER,
    KUBELET,
    Reconciler,
    reconcile,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.reconcile.plan import RestoredNode, plan_reconcile
from ansible_collections.quorum.kubeadm.plugins.modules import reconcile_step
from tests.integration.certificates import Authority
from tests.unit import running_cluster
from tests.unit.doubles.api import FakeApi, reply
from tests.unit.plugins.module_utils.fake_host import FakeHost, tree
from tests.unit.running_cluster import FILES, FOLDER

SERVER = "10.0.0.100:6443"
MANIFEST = f"{paths.STATIC_PODS}/{API}.yaml"
CA = (FOLDER / "apiserver.crt").read_text()
SIGNING_KEY = "-----BEGIN PUBLIC KEY-----\nbmV3\n-----END PUBLIC KEY-----\n"
FILES_DIRECTORY = "/etc/kubernetes/component-files/kube-apiserver"
FLANNEL = "/apis/apps/v1/namespaces/kube-flannel/daemonsets/flannel"


def kubeconfig(server: str) -> str:
    authority = base64.b64encode(CA.encode()).decode()
    return f"clusters:\n- cluster:\n    certificate-authority-data: {authority}\n    server: https://{server}\n"


def config_map(**data: str) -> dict[str, Any]:
    return {"metadata": {"resourceVersion": "1"}, "data": data}


def daemon_set(name: str, **container: Any) -> dict[str, Any]:
    return {"metadata": {"name": name}, "spec": {"template": {"spec": {"containers": [{"name": name, **container}]}}}}


def kubeadm_defaults(_documents: list[dict[str, Any]]) -> dict[str, str]:
    """The manifests that kubeadm wrote, without the flags of the configuration that it wrote them from."""
    cluster, manifests = yaml.safe_load((FOLDER / "kubeadm-config").read_text()), {}
    for name in (API, SCHEDULER):
        custom = tuple(f"- --{flag}=" for flag in extra_args(cluster, name))
        lines = (FOLDER / name).read_text().splitlines(keepends=True)
        manifests[name] = "".join(line for line in lines if not line.strip().startswith(custom))
    return manifests


@dataclass
class Cluster:
    host: FakeHost
    api: FakeApi
    generate: Callable[[list[dict[str, Any]]], dict[str, str]] = kubeadm_defaults

    def reconcile(self, server: str = SERVER, **inventory: Any) -> dict[str, Any]:
        documents, endpoint = running_cluster.desired(**inventory)["documents"], Endpoint(server[:-5], 6443, server)
        write = node.writer(self.host, check_mode=self.api.dry_run)
        return reconcile(Reconciler(self.host, write, self.api, self.generate, documents, endpoint))

    def stored(self, name: str = CLUSTER[0], key: str = CLUSTER[1]) -> Any:
        return yaml.safe_load(self.api.objects[f"{CONFIG_MAPS}/{name}"]["data"][key])

    def rewind(self, old: str, new: str, name: str = CLUSTER[0], key: str = CLUSTER[1]) -> None:
        data = self.api.objects[f"{CONFIG_MAPS}/{name}"]["data"]
        assert old in data[key]
        data[key] = data[key].replace(old, new)

    def edit(self, path: str, old: str, new: str) -> None:
        text = self.host.read_text(path) or ""
        assert old in text
        self.host.write(path, text.replace(old, new))

    def run_with(self, *flags: str) -> None:
        self.edit(MANIFEST, "    - --profiling", "".join(f"    - {flag}\n" for flag in flags) + "    - --profiling")


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    """The files and objects that kubeadm has written for a new cluster."""
    host = FakeHost(tmp_path)
    files = {path: (FOLDER / name).read_text() for path, name in FILES.items()}
    files |= {f"{paths.STATIC_PODS}/etcd.yaml": running_cluster.ETCD, "/etc/kubernetes/admin.conf": kubeconfig(SERVER)}
    files |= {f"/etc/kubernetes/pki/{name}.crt": CA for name in ("ca", "front-proxy-ca")}
    for path, text in {**files, "/etc/kubernetes/pki/sa.pub": SIGNING_KEY}.items():
        host.write(path, text)
    objects = {
        f"{CONFIG_MAPS}/{name}": config_map(**{key: (FOLDER / name).read_text()}) for name, key in (CLUSTER, KUBELET)
    }
    objects[CLUSTER_INFO] = config_map(kubeconfig=kubeconfig(SERVER))
    objects[EXTENSION] = config_map(**{"client-ca-file": CA, "requestheader-client-ca-file": CA})
    objects[WORKLOADS["kube-proxy"]] = daemon_set("kube-proxy", image="registry.k8s.io/kube-proxy:v1.36.3")
    return Cluster(host, FakeApi(objects))


def test_a_cluster_that_matches_is_not_changed_whatever_the_inventory_says(cluster: Cluster) -> None:
    before = copy.deepcopy(cluster.api.objects)
    pending = {"api_server_args": {"v": 4}, "kubelet": {"maxPods": 9}, "cert_sans": ["new.example.org"], "audit": {}}
    unchanged = {"changed": False, "steps": [], "notes": [], "subnets": {}}
    assert cluster.reconcile("10.0.0.101:6443", **pending) == unchanged
    assert cluster.api.objects == before


def test_flags_and_volumes_from_after_the_snapshot_are_stored_even_if_the_inventory_lacks_them(
    cluster: Cluster,
) -> None:
    added = {"admission-control-config-file": f"{FILES_DIRECTORY}/admission.yaml", "authorization-mode": "RBAC,Webhook"}
    before = extra_args(cluster.stored(), API)
    cluster.run_with(
        *(f"--{name}={value}" for name, value in added.items()),
        "--oidc-required-claim=a=1",
        "--oidc-required-claim=b=2",
    )
    cluster.edit(
        MANIFEST,
        "    volumeMounts:\n",
        f"    volumeMounts:\n    - mountPath: {FILES_DIRECTORY}\n      name: component-files\n",
    )
    cluster.edit(
        MANIFEST,
        "  volumes:\n",
        f"  volumes:\n  - hostPath:\n      path: {FILES_DIRECTORY}\n    name: component-files\n",
    )
    assert "Webhook" not in json.dumps(cluster.reconcile()), "a value may be secret"
    assert extra_args(cluster.stored(), API) == {**before, **added, "oidc-required-claim": "a=1 b=2"}
    assert {"name": "oidc-required-claim", "value": "b=2"} in cluster.stored()["apiServer"]["extraArgs"]
    volume = {"name": "component-files", "hostPath": FILES_DIRECTORY, "mountPath": FILES_DIRECTORY}
    assert cluster.stored()["apiServer"]["extraVolumes"][3:] == [volume]
    assert not cluster.reconcile()["changed"]


@pytest.mark.parametrize(
    ("running", "snapshot"),
    [
        ("kubernetesVersion: v1.36.3", "kubernetesVersion: v1.35.4"),
        ("imageTag: 3.6.16-0", "imageTag: 3.6.5-0"),
        ("imageRepository: registry.k8s.io", "imageRepository: old.example.org"),
        ('    value: "30"\n', '    value: "7"\n'),
        ("  - name: profiling\n", '  - name: goaway-chance\n    value: "0.001"\n  - name: profiling\n'),
        ("  extraVolumes:\n", "  extraVolumes:\n  - hostPath: /gone\n    mountPath: /gone\n    name: gone\n"),
        ("  - localhost\n", "  - retired.example.org\n"),
    ],
)
def test_an_older_configuration_becomes_the_text_that_kubeadm_wrote(
    cluster: Cluster, running: str, snapshot: str
) -> None:
    cluster.rewind(running, snapshot)
    assert cluster.reconcile()["changed"]
    assert cluster.api.objects[f"{CONFIG_MAPS}/{CLUSTER[0]}"]["data"][CLUSTER[1]] == (FOLDER / CLUSTER[0]).read_text()


def test_flags_of_one_host_and_those_that_adopt_has_stored_are_left_alone(cluster: Cluster) -> None:
    cluster.run_with("--bind-address=10.0.0.21", "--some-password=hush")
    cluster.edit(MANIFEST, "    - --profiling=false\n", "")
    cluster.edit(
        f"{paths.STATIC_PODS}/kube-controller-manager.yaml", "cert-file=/etc/kubernetes/pki/ca", "cert-file=/signer"
    )
    cluster.rewind("imageTag: 3.6.16-0", "imageTag: 3.6.17-0")
    assert not cluster.reconcile()["changed"]


def test_without_kubeadm_the_flags_of_the_inventory_are_still_stored(cluster: Cluster) -> None:
    def broken(_documents: list[dict[str, Any]]) -> dict[str, str]:
        raise CommandError("kubeadm could not generate the static pod manifests")

    before = extra_args(cluster.stored(), API)
    cluster.run_with("--v=4")
    replace(cluster, generate=broken).reconcile(api_server_args={"v": 4})
    assert extra_args(cluster.stored(), API) == {**before, "v": "4"}


def test_missing_config_maps_are_created(cluster: Cluster) -> None:
    flags = extra_args(cluster.stored(), API)
    for name, _key in (CLUSTER, KUBELET):
        del cluster.api.objects[f"{CONFIG_MAPS}/{name}"]
    cluster.reconcile(api_server_args={"v": 4})
    assert extra_args(cluster.stored(), API) == flags
    assert cluster.stored(*KUBELET)["clusterDomain"] == "cluster.local"


def test_the_kubelet_configuration_is_stored_without_the_fields_of_one_node(cluster: Cluster) -> None:
    before = cluster.stored(*KUBELET)
    cluster.rewind("kind:", "podPidsLimit: 100\nkind:", *KUBELET)
    cluster.edit(
        "/var/lib/kubelet/config.yaml", "kind:", "maxPods: 200\nresolvConf: /run/systemd/resolve/resolv.conf\nkind:"
    )
    assert cluster.reconcile()["steps"] == ["store in kubelet-config: maxPods, podPidsLimit"]
    assert cluster.stored(*KUBELET) == {**before, "maxPods": 200}


def test_plaintext_secrets_stay_reported_after_the_encryption_flag_is_stored(cluster: Cluster) -> None:
    cluster.rewind("  - name: encryption-provider-config\n    value: /etc/kubernetes/encryption/config.yaml\n", "")
    (note,) = cluster.reconcile()["notes"]
    assert "quorum.kubeadm.enable_encryption" in note
    assert "encryption-provider-config" in extra_args(cluster.stored(), API)
    assert list(read_unfinished(cluster.host)) == ["encryption"]


def test_check_mode_changes_nothing(cluster: Cluster, tmp_path: Path) -> None:
    cluster.rewind("name: encryption-provider-config", "name: other")
    cluster.api = FakeApi({**cluster.api.objects, ROTATION_CONFIG_MAP: config_map(stage="sign")}, dry_run=True)
    before = copy.deepcopy(cluster.api.objects), tree(tmp_path)
    assert len(cluster.reconcile()["steps"]) == 2
    assert (cluster.api.objects, tree(tmp_path)) == before


@pytest.mark.parametrize("is_rotating", [False, True])
def test_the_config_map_of_a_rotation_follows_the_host(cluster: Cluster, *, is_rotating: bool) -> None:
    """The rotation of the etcd CA leaves no former CA behind."""
    if is_rotating:
        cluster.host.write(paths.CA_ROTATION, HostRecord(Rotation("rotate", 1, {"etcd": {}}), "sign").as_text())
    else:
        cluster.api.objects[ROTATION_CONFIG_MAP] = config_map(stage="sign")
    assert cluster.reconcile()["changed"]
    assert (ROTATION_CONFIG_MAP in cluster.api.objects) is is_rotating


@pytest.mark.parametrize(("own_group", "bound"), [("temporary", "temporary"), (ADMINS, ADMINS)])
def test_a_leaked_admin_conf_is_shut_out_again_unless_that_locks_out_this_host(
    cluster: Cluster, tmp_path: Path, own_group: str, bound: str
) -> None:
    certificate = Authority(tmp_path / "ca").issue("admin", "admin", organization=own_group).cert_pem
    user = f"    client-certificate-data: {base64.b64encode(certificate.encode()).decode()}\n"
    cluster.host.write("/etc/kubernetes/admin.conf", kubeconfig(SERVER) + user)
    cluster.host.write(paths.LEAK_RECORD, json.dumps({"group": "temporary"}))
    cluster.api.objects[BINDING] = {
        "metadata": {"resourceVersion": "1"},
        "subjects": [{"kind": "Group", "name": ADMINS}],
    }
    cluster.reconcile()
    assert [subject["name"] for subject in cluster.api.objects[BINDING]["subjects"]] == [bound]


def test_tokens_of_a_former_key_and_an_older_kube_proxy_are_reported(cluster: Cluster) -> None:
    for name, signer in (("old", "former"), ("new", key_id(SIGNING_KEY))):
        token = base64.b64encode(base64.urlsafe_b64encode(json.dumps({"kid": signer}).encode()) + b".e30.x").decode()
        secret = {"metadata": {"namespace": "ci", "name": name}, "type": "kubernetes.io/service-account-token"}
        cluster.api.add("/api/v1/namespaces/ci/secrets", {**secret, "data": {"token": token}})
    cluster.api.objects[WORKLOADS["kube-proxy"]] = daemon_set("kube-proxy", image="registry.k8s.io/kube-proxy:v1.35.4")
    tokens, addons = cluster.reconcile()["notes"]
    assert "Secrets ci/old. Delete" in tokens
    assert addons.endswith("quorum.kubeadm.upgrade -i INVENTORY -e kube_version=1.36.3")


def test_the_old_endpoint_is_replaced_everywhere_even_after_an_interruption(cluster: Cluster) -> None:
    old, objects = "10.0.0.99:6443", cluster.api.objects
    variables = [
        {"name": "KUBERNETES_SERVICE_HOST", "value": "10.0.0.99"},
        {"name": "KUBERNETES_SERVICE_PORT", "value": "6443"},
    ]
    cluster.rewind("10.0.0.100", "10.0.0.99")
    objects[CLUSTER_INFO] = config_map(kubeconfig=kubeconfig(old))
    objects[f"{CONFIG_MAPS}/kube-proxy"] = config_map(**{"kubeconfig.conf": kubeconfig(old)})
    objects[FLANNEL] = daemon_set("flannel", env=variables)
    cluster.api.on(f"PATCH {CLUSTER_INFO}", reply(500, {"message": "database space exceeded"}), None)
    with pytest.raises(KubeadmError, match="database space exceeded") as error:
        cluster.reconcile()
    assert alternatives_of(error.value.next_step)[0][-1] == Playbook("reconcile")
    cluster.reconcile()
    assert "10.0.0.99" not in json.dumps(objects)
    assert "10.0.0.100" in cluster.stored()["apiServer"]["certSANs"]


@pytest.mark.parametrize("has_moved", [False, True])
def test_a_snapshot_from_before_the_move_to_local_proxies(cluster: Cluster, has_moved: bool) -> None:
    objects, proxy = cluster.api.objects, "127.0.0.1:7445"
    variables = [{"name": "KUBERNETES_SERVICE_HOST", "value": SERVER[:-5]}]
    objects[CLUSTER_INFO] = config_map(kubeconfig=kubeconfig(SERVER))
    objects[f"{CONFIG_MAPS}/kube-proxy"] = config_map(**{"kubeconfig.conf": kubeconfig(SERVER)})
    objects[FLANNEL] = daemon_set("flannel", env=variables)
    write, admin_conf = node.writer(cluster.host, check_mode=False), "/etc/kubernetes/admin.conf"
    if has_moved:
        write(admin_conf, (cluster.host.read_text(admin_conf) or "").replace(SERVER, proxy))
    documents, endpoint = running_cluster.desired()["documents"], Endpoint("", 6443, "", proxy_port=7445)
    reconcile(Reconciler(cluster.host, write, cluster.api, cluster.generate, documents, endpoint))
    assert cluster.stored()["controlPlaneEndpoint"] == (proxy if has_moved else SERVER)
    for path in (CLUSTER_INFO, f"{CONFIG_MAPS}/kube-proxy", FLANNEL):
        assert ("127.0.0.1" in json.dumps(objects[path])) == has_moved, path


def step(host: FakeHost, *, check_mode: bool = False, **params: Any) -> bool:
    return bool(reconcile_step.run(host, {"timeout": 0, "subnets": [], **params}, check_mode=check_mode)["changed"])


def live(*providers: str, is_second: bool = False, **fields: Any) -> RestoredNode:
    networks = {"versions": dict.fromkeys(providers, ""), "is_second": is_second}
    return RestoredNode(**{"is_started": True, "version": "1.36.3", "networks": networks, **fields})


def refused_step(nodes: dict[str, RestoredNode]) -> tuple[Any, ...]:
    with pytest.raises(KubeadmError) as error:
        plan_reconcile(nodes, ["cp1", "cp2"], "flannel")
    return alternatives_of(error.value.next_step)[0]


def test_the_source_is_the_first_running_control_plane_of_the_newest_version() -> None:
    nodes = {
        "cp2": RestoredNode(is_started=True, version="1.37.3"),
        "cp3": live(version="1.35.4"),
        "cp4": live(),
        "cp5": live(),
    }
    assert plan_reconcile(nodes, ["cp1", *nodes], "flannel").source == "cp4"
    assert plan_reconcile(nodes, ["cp3"], "flannel").source == "cp3"


def test_an_interrupted_restore_is_resumed_with_its_own_options(cluster: Cluster) -> None:
    options = {"snapshot": "/srv/one.db", "confirm": "give-up", "lost_nodes": ""}
    assert step(cluster.host, state="recorded", playbook="restore_etcd", playbook_options=options)
    assert list(read_unfinished(cluster.host)) == ["restore"]
    resume = (Playbook("restore_etcd", confirm="give-up", snapshot="/srv/one.db"),)
    cluster.api.down = True
    assert refused_step({"cp1": RestoredNode(**node.read_node(cluster.host, lambda: cluster.api))}) == resume
    Path(cluster.host.real(MANIFEST)).unlink()
    assert (
        refused_step({"cp1": live(), "cp2": RestoredNode(**node.read_node(cluster.host, lambda: cluster.api))})
        == resume
    )


@pytest.mark.parametrize(
    ("source", "used", "provider", "expected"),
    [
        (live("flannel"), ["flannel", "flannel"], "flannel", ("", False)),
        # The inventory is ready for a migration that has not begun.
        (live("flannel"), ["flannel", "flannel"], "cilium", ("", False)),
        (live("cilium"), ["cilium", "cilium"], "cilium", ("", False)),
        (live("flannel", "cilium", is_second=True), ["cilium", "cilium"], "cilium", ("", False)),
        (live("flannel"), ["cilium", "cilium", ""], "cilium", ("cilium", True)),
        (live("flannel"), ["cilium", "flannel"], "cilium", ("flannel", False)),
        # restore_cluster has applied Cilium, and the first control plane has the file of the snapshot's flannel.
        (
            live("flannel", "cilium", cni="flannel", record={"playbook": "restore_cluster"}),
            [""],
            "cilium",
            ("cilium", False),
        ),
    ],
)
def test_the_pod_network_follows_the_nodes(
    source: RestoredNode, used: list[str], provider: str, expected: tuple[str, bool]
) -> None:
    workers = {f"w{number}": RestoredNode(cni=cni) for number, cni in enumerate(used)}
    plan = plan_reconcile({"cp1": source, **workers}, ["cp1"], provider)
    assert (plan.network, plan.installs) == expected


def test_cilium_cannot_be_installed_again_without_its_variables() -> None:
    assert refused_step({"cp1": live("flannel", cni="cilium")}) == (
        SetVariable("kube_cni", "cilium"),
        Playbook("reconcile"),
    )


def test_the_end_returns_a_migrated_node_to_flannel_and_deletes_the_snapshot(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    for path in (
        migration.CILIUM_FILE,
        migration.RENAMED_FLANNEL_FILE,
        f"{paths.RESTORE_COPIES}/snapshot.db",
        paths.RESTORE_RECORD,
    ):
        host.write(path, path)
    before = tree(tmp_path)
    assert step(host, check_mode=True, state="finished", network="flannel")
    assert tree(tmp_path) == before
    assert step(host, state="finished", network="flannel")
    assert [path for path in tmp_path.rglob("*") if path.is_file()] == [Path(host.real(migration.FLANNEL_FILE))]
    assert host.read_text(migration.FLANNEL_FILE) == migration.RENAMED_FLANNEL_FILE


@pytest.mark.parametrize(
    ("hold", "started", "is_deleted"), [("hold", True, True), ("hold", False, False), ("restart", True, False)]
)
def test_the_end_deletes_only_a_hold_whose_pods_have_started(
    tmp_path: Path, hold: str, started: bool, is_deleted: bool
) -> None:
    host = FakeHost(tmp_path)
    host.write(paths.RESTORE_RECORD, "{}")
    host.write(paths.STATIC_PODS_HOLD, hold)
    host.write(f"{paths.STATIC_PODS_KEPT}/etcd.yaml", "")
    host.write(f"{paths.STATIC_PODS}/{'etcd' if started else 'other'}.yaml", "")
    assert step(host, state="finished", network="")
    assert host.exists(paths.STATIC_PODS_KEPT) != is_deleted
