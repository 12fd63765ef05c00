# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a control plane gets beyond kubeadm's own files: patches, mounted files, additional static pods and keys."""

from __future__ import annotations

import json
import tarfile
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption import config as encryption
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.host import require_in_use, take_over
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.plan import ApiServerKeys, plan_rotation
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import components, config, host_files, patches
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.mounted_files import copied_paths
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.run import format_documents
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.pki_archive import listed_files
from tests.unit.hand_built import API, as_yaml

MANIFESTS, ENCRYPTION = "/etc/kubernetes/manifests", "/srv/keys/enc.yaml"
KEEPALIVED = "state MASTER\nunicast_src_ip 10.0.0.2\nunicast_peer {\n10.0.0.22\n10.0.0.23\n}\n"


def manifest(name: str, mounts: dict[str, str], *flags: str, **more: Any) -> str:
    """mounts: host paths by mount path."""
    used = [{"name": f"v{number}", "mountPath": path} for number, path in enumerate(mounts)]
    volumes = [{"name": f"v{number}", "hostPath": {"path": path}} for number, path in enumerate(mounts.values())]
    container = {"name": name, "command": [name, *flags], "volumeMounts": used, **more}
    metadata = {"name": name, "namespace": "kube-system"}
    return as_yaml({"kind": "Pod", "metadata": metadata, "spec": {"containers": [container], "volumes": volumes}})


def machine(root: Path, files: dict[str, str]) -> Host:
    for path, text in files.items():
        (root / path[1:]).parent.mkdir(parents=True, exist_ok=True)
        (root / path[1:]).write_text(text)
    return Host(str(root))


def test_a_joining_control_plane_gets_what_the_static_pods_use(tmp_path: Path) -> None:
    mounts = {"/keys": "/srv/keys", "/etc/kubernetes/pki": "/etc/kubernetes/pki", "/audit": "/data/audit"}
    flags = (
        *("--advertise-address=10.0.0.2", "--encryption-provider-config=/keys/enc.yaml"),
        *("--admission-control-config-file=/etc/kubernetes/pki/admission.yaml", "--audit-log-path=/audit/events"),
        "--tls-private-key-file=/etc/kubernetes/pki/apiserver.key",
    )
    same = {
        f"{MANIFESTS}/haproxy.yaml": manifest("haproxy", {"/a": "/etc/haproxy", "/b": "/etc/keepalived/conf"}),
        ENCRYPTION: "name: 10.0.0.2",
        "/etc/kubernetes/pki/admission.yaml": "kubeConfigFile: /etc/kubernetes/pki/webhook.conf",
        "/etc/kubernetes/pki/webhook.conf": "token",
        "/etc/haproxy/haproxy.cfg": "  server cp1 10.0.0.2:6443\n",
    }
    own = {
        f"{MANIFESTS}/{API}.yaml": manifest(API, mounts, *flags),
        f"{MANIFESTS}/{API}.yaml.bak": "",
        f"{MANIFESTS}/{API}-new.yaml": manifest(API, {}),
        f"{MANIFESTS}/haproxy.yaml.orig": manifest("haproxy", {}),
        f"{MANIFESTS}/kube-vip.yaml": manifest("kube-vip", {"/c": "/etc/kubernetes/super-admin.conf"}),
        "/etc/keepalived/conf": KEEPALIVED,
        **dict.fromkeys(("/etc/kubernetes/super-admin.conf", "/etc/kubernetes/pki/apiserver.key"), "key"),
        **dict.fromkeys(("/data/audit/events", "/data/audit/events-1", "/etc/kubernetes/pki/other"), "log"),
    }
    seed, new = machine(tmp_path / "seed", same | own), Host(str(tmp_path / "new"))
    Path(seed.real(ENCRYPTION)).chmod(0o400)
    volumes = ["/data/audit/", "/data/audit/events", "/srv/keys"]
    assert copied_paths(seed, volumes) == ["/data/audit/", "/srv/keys"]
    files = host_files.unpack(host_files.pack(host_files.read_host_files(seed)))
    planned = host_files.write_host_files(new, files, ("cp3", "10.0.0.23"), check_mode=True)
    assert host_files.write_host_files(new, files, ("cp3", "10.0.0.23"), check_mode=False) == planned
    written = {str(path)[len(new.root) :]: path.read_text() for path in Path(new.root).rglob("*") if path.is_file()}
    assert written == same | {
        f"{MANIFESTS}/kube-vip.yaml": manifest("kube-vip", {"/c": "/etc/kubernetes/admin.conf"}),
        "/etc/keepalived/conf": "state BACKUP\nunicast_src_ip 10.0.0.23\nunicast_peer {\n10.0.0.22\n10.0.0.2\n}\n",
    }
    assert (Path(new.real(ENCRYPTION)).stat().st_mode & 0o777, new.exists("/data/audit")) == (0o400, True)
    Path(new.real("/etc/keepalived/conf")).write_text("priority 90")
    assert host_files.write_host_files(new, files, ("cp3", "10.0.0.23"), check_mode=False) == []


@pytest.mark.parametrize("directory", ["/etc/ssl/etcd/ssl", "/etc/etcd/pki"])
def test_a_joining_control_plane_gets_nothing_from_the_directory_of_an_adopted_etcd(
    tmp_path: Path, directory: str
) -> None:
    api = manifest(API, {directory: directory}, f"--etcd-cafile={directory}/ca.pem").replace("v0", "etcd-certs-0")
    files = {f"{MANIFESTS}/{API}.yaml": api, f"{directory}/ca.pem": "CA", f"{directory}/ca-key.pem": "key"}
    assert host_files.read_host_files(machine(tmp_path, files)) == []


@pytest.mark.parametrize("path", [f"{MANIFESTS}/etcd.yaml", "/etc/kubernetes/pki/ca.key", "/etc/a/../b", "relative"])
def test_the_inventory_cannot_replace_kubeadms_files(path: str) -> None:
    with pytest.raises(InputError, match=components.HOST_FILES):
        components.build({"host_files": [{"path": path, "content": "a"}]})


@pytest.mark.parametrize("given", [{"api": []}, {API: {"spec": {}}}, {API: [{"env": []}]}, {API: [{"op": "add"}]}])
def test_a_malformed_patch_is_refused(given: dict[str, Any]) -> None:
    with pytest.raises(InputError, match=patches.VARIABLE):
        patches.patch_files(given, "cp1", "10.0.0.21")


def test_a_kept_value_comes_from_the_manifest_and_then_from_its_file(tmp_path: Path) -> None:
    given = {API: [patches.added_flag(f"--a={patches.kept(API, 'TOKEN')}@{patches.NODE_ADDRESS}")]}
    documents = config.join_documents(
        "a:1", "sha256:a", config.NodeInputs("a", "10.0.0.9", patches=given), control_plane=True
    )
    assert json.loads(format_documents(documents))["patches"] == {"directory": patches.DIRECTORY}
    host = machine(tmp_path, {f"{patches.DIRECTORY}/old.json": "{}"})
    with pytest.raises(InputError, match=f"{API}:TOKEN"):
        patches.Patches(host, documents, {})
    assert patches.Patches(host, documents, {API: manifest(API, {}, env=[{"name": "TOKEN", "value": 'x"y'}])}).store()
    (name,) = host.names(patches.DIRECTORY)
    assert json.loads(host.read_text(f"{patches.DIRECTORY}/{name}") or "")[0]["value"] == '--a=x"y@10.0.0.9'
    without_manifests = patches.Patches(host, documents, {})
    assert (without_manifests.store(), without_manifests.hide('x"y')) == (False, "(hidden)")


def test_a_restore_writes_only_the_listed_files(tmp_path: Path) -> None:
    paths = [ENCRYPTION, "/etc/kubernetes/admin.conf", "/srv/other"]
    host = machine(tmp_path / "old", dict.fromkeys(paths, "a"))
    with tarfile.open(tmp_path / "pki", "w:gz") as archive:
        archive.add(host.root, arcname=".")
    assert [file.path for file in listed_files(str(tmp_path / "pki"), [*paths[:2], "/srv"])] == [ENCRYPTION]


def test_a_custom_encryption_configuration_is_copied_before_it_is_managed(tmp_path: Path) -> None:
    custom = manifest(API, {"/keys": "/srv/keys"}, "--encryption-provider-config=/keys/enc.yaml")
    ours = manifest(API, {}, f"--encryption-provider-config={config.ENCRYPTION_CONFIG}")
    with pytest.raises(RefusedError, match="rolling_restart"):
        require_in_use(config.ENCRYPTION_CONFIG, custom)
    host = machine(tmp_path, {ENCRYPTION: "keys"})
    assert take_over(host, custom, custom, check_mode=False) == []
    assert take_over(host, custom, ours, check_mode=True) == take_over(host, custom, ours, check_mode=False) != []
    assert host.read_text(config.ENCRYPTION_CONFIG) == "keys"
    machine(tmp_path, {config.ENCRYPTION_CONFIG: "other keys"})
    with pytest.raises(RefusedError, match="other content"):
        take_over(host, custom, ours, check_mode=False)


@pytest.mark.parametrize("names", [["key1"], ["key2", "key1"]])
def test_a_rotation_replaces_aes_keys_and_reads_them_until_the_end(names: list[str]) -> None:
    aes = {"aescbc": {"keys": [{"name": name, "secret": name} for name in names]}}
    entry = {"resources": ["secrets"], "providers": [aes, {"identity": {}}]}
    before = encryption.parse({"kind": "EncryptionConfiguration", "resources": [entry]}, "")
    plan = plan_rotation([ApiServerKeys("cp1", before.keys, before.keys)])
    secretbox = {"secretbox": {"keys": [{"name": "key1", "secret": "new"}]}}
    stages = {plan.keys["cp1"]: [aes, secretbox], plan.promoted["cp1"]: [secretbox, aes], (plan.new,): [secretbox]}
    for order, providers in stages.items():
        document = json.loads(before.text(order, {plan.new: "new"}))
        assert document["resources"] == [{**entry, "providers": [*providers, {"identity": {}}]}]
        after = encryption.parse(document, "")
        assert after.other_settings == before.other_settings
        if len(order) > 1:
            assert not plan_rotation([ApiServerKeys("cp1", after.keys, after.keys)]).makes
