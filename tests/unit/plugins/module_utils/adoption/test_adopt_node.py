# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's files are saved before its adoption, and a rollback restores exactly those."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import record
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.steps import NodeSteps
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.file_cache import FileCache
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubernetes import BUNDLE_STATE
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_files import kept_runtime
from tests.unit.doubles.api import FakeApi
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok, tree

UNIT, CONFIG = "/etc/systemd/system/kubelet.service", "/etc/containerd/config.toml"
SOURCE = "/etc/apt/sources.list.d/kubernetes.list"
DPKG = "".join(
    f"Package: {name}\nStatus: {status} ok installed\nVersion: 1\n\n"
    for name, status in (("containerd.io", "install"), ("kubelet", "hold"))
)


CONFIG_MAPS = "/api/v1/namespaces/kube-system/configmaps"
STORED = {
    f"{CONFIG_MAPS}/kubeadm-config": {"data": {"ClusterConfiguration": "old"}},
    f"{CONFIG_MAPS}/kubelet-config": {"data": {"kubelet": "old"}},
}


def files(host: FakeHost) -> dict[str, tuple[int, bytes]]:
    return {path: entry for path, entry in tree(Path(host.root)).items() if entry[1] and not path.startswith("run")}


@pytest.fixture
def node(tmp_path: Path) -> Any:
    host = FakeHost(tmp_path, {"apt-mark": ok(), "systemctl": ok()})
    api = FakeApi(STORED)
    for path in ("/etc/kubernetes/kubelet.conf", CONFIG, "/etc/default/kubelet", "/opt/cni/bin/bridge"):
        host.write(path, "old")
    host.write(SOURCE, "deb https://pkgs.k8s.io/core:/stable:/v1.36/deb/ /\n")
    host.write("/var/lib/dpkg/status", DPKG)
    host.write("/usr/bin/containerd", "#!/bin/sh\necho containerd v2.1.5\n").chmod(0o755)
    return NodeSteps(host, lambda: api, ["containerd", "containerd.io", "kubelet"])


def test_each_state_follows_the_last_and_is_reached_once(node: Any) -> None:
    before = files(node.host)
    assert node.reach("started", check_mode=True)
    assert files(node.host) == before
    for target, state in (("started", "started"), ("taken", "taken"), ("finished", "adopted")):
        assert node.reach(target, check_mode=False)
        assert record.read_state(node.host) == state
    assert node.reach("taken", check_mode=False) == node.reach("finished", check_mode=False) == []


def test_containerd_keeps_its_version_and_its_package_is_held(node: Any) -> None:
    node.reach("started", check_mode=False)
    assert "containerd" in kept_runtime(node.host, FileCache(node.host, BUNDLE_STATE), {"containerd": "2.4.2"})
    assert "apt-mark hold containerd.io" in node.host.commands()


def test_a_rollback_restores_the_originals_even_after_a_resumed_run(node: Any) -> None:
    host, before = node.host, files(node.host)
    node.reach("started", check_mode=False)
    for path in (UNIT, CONFIG, SOURCE, "/opt/cni/bin/bridge", "/opt/cni/bin/tap", "/usr/bin/etcdutl"):
        host.write(path, "# Kept by quorum.kubeadm.\n")
    node.connect().objects[f"{CONFIG_MAPS}/kubeadm-config"] = {"data": {"ClusterConfiguration": "new"}}
    node.connect().objects[f"{CONFIG_MAPS}/quorum-kubeadm-core-addons"] = {"data": {"kube-proxy": "{}"}}
    for target in ("started", "taken", "finished", "reverting", "stored", "restored", "restored", "absent"):
        node.reach(target, check_mode=False)
    assert files(host) == before
    assert node.connect().objects == STORED
    assert record.read_state(host) == "foreign"
    assert {"apt-mark unhold containerd.io", "systemctl restart kubelet.service"} <= set(host.commands())


def test_a_rollback_without_all_copies_changes_nothing(node: Any) -> None:
    node.reach("started", check_mode=False)
    Path(node.host.real(record.COPIES + CONFIG)).unlink()
    before = files(node.host)
    with pytest.raises(RefusedError, match=CONFIG):
        node.reach("restored", check_mode=False)
    assert files(node.host) == before


POLICY, API_MANIFEST = "/etc/kubernetes/audit/policy.yaml", "/etc/kubernetes/manifests/kube-apiserver.yaml"


def roll_back_after(node: Any, written: dict[str, str]) -> None:
    for target in ("started", "taken", "finished"):
        node.reach(target, check_mode=False)
    for path, text in written.items():
        node.host.write(path, text)
    for target in ("reverting", "restored", "absent"):
        node.reach(target, check_mode=False)


def test_a_rollback_stops_and_removes_the_eviction_guard(node: Any) -> None:
    unit = "quorum-kubeadm-eviction-guard.service"
    paths = (f"/etc/systemd/system/{unit}", "/usr/local/lib/quorum-kubeadm/eviction-guard.pyz")
    roll_back_after(node, dict.fromkeys(paths, "# Kept by quorum.kubeadm.\n"))
    assert f"systemctl disable --now {unit}" in node.host.commands()
    assert not any(map(node.host.exists, paths))


@pytest.mark.parametrize(
    ("manifest", "stays"),
    [
        (f"hostPath:\n  path: {POLICY}\n  type: File\n", True),
        ("- --audit-policy-file=/etc/audit/policy.yaml\nhostPath:\n  path: /etc/kubernetes/audit/\n", True),
        ("hostPath:\n  path: /etc/kubernetes/pki\n", False),
    ],
)
def test_a_rollback_keeps_a_file_that_a_manifest_mounts(node: Any, manifest: str, stays: bool) -> None:
    roll_back_after(node, {POLICY: "rules: []", API_MANIFEST: manifest})
    assert node.host.exists(POLICY) is stays


def test_a_rollback_deletes_only_what_the_collection_wrote(node: Any) -> None:
    node.host.write("/opt/cni/bin/calico", "old")
    mark = "# Kept by quorum.kubeadm.\n"
    theirs = {
        "/opt/cni/bin/calico": "upgraded",
        "/opt/cni/bin/cilium-cni": "new",
        "/etc/containerd/certs.d/a.example/hosts.toml": "server = 'a'",
        "/etc/containerd/certs.d/a.example/ca-1.pem": "theirs",
        "/etc/containerd/conf.d/gpu.toml": "version = 3",
        "/var/lib/kubelet/config.d/90-own.conf": "maxPods: 200",
    }
    ours = {
        "/opt/cni/bin/tap": "new",
        "/etc/containerd/certs.d/b.example/hosts.toml": mark,
        "/etc/containerd/certs.d/b.example/ca-1.pem": "ours",
        "/etc/containerd/conf.d/runtime-kata.toml": f"# Moved here from {CONFIG} by quorum.kubeadm.",
        "/var/lib/kubelet/config.d/50-inventory.conf": mark,
        "/var/lib/quorum-kubeadm/receipts/containerd.json": "{}",
    }
    roll_back_after(node, theirs | ours)
    assert {path: node.host.read_text(path) for path in theirs} == theirs
    assert [path for path in ours if node.host.exists(path)] == []


def test_a_rollback_keeps_the_plugins_of_a_newer_pod_network(node: Any) -> None:
    plugins = {"/opt/cni/bin/flannel": "new", "/opt/cni/bin/host-local": "new"}
    roll_back_after(node, {**plugins, "/etc/cni/net.d/10-flannel.conflist": '{"plugins": [{"type": "flannel"}]}'})
    assert all(map(node.host.exists, plugins))


def test_a_rollback_sets_aside_a_drop_in_that_the_old_configuration_cannot_import(node: Any) -> None:
    node.host.write(CONFIG, "version = 2\n")
    roll_back_after(node, {CONFIG: "version = 3\n", "/etc/containerd/conf.d/gpu.toml": "version = 3\n"})
    assert node.host.names("/etc/containerd/conf.d") == ["gpu.toml.rolled-back"]
