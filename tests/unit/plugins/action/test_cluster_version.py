# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which Kubernetes version a run uses if kube_version is not set."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.manifest import BackupManifest, ManifestFile
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import given_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import parse_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import DEFAULT_VERSION
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.running_version import (
    ClusterVersion,
    from_control_planes,
    missing_target,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import served_version
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.common import cluster_version

STEM = "etcd-kubernetes-r7-20260131T060000Z"
DOWN = {"unreachable": True}
GROUPS = {"kube_lb": ["lb1"], "kube_control_plane": ["cp1"], "kube_node": ["cp1", "w1", "w2"]}


def host(**kubernetes: Any) -> dict[str, Any]:
    return {"node": {"kubernetes": kubernetes}}


def control_plane(api: str, kubelet: str = "") -> dict[str, Any]:
    return host(
        manifests={"kube-apiserver": f"registry.example.com:5000/kube-apiserver:v{api}"},
        kubelet_version=kubelet or api,
        kubelet_conf={"server": "https://192.0.2.10:6443"},
    )


def version_of(*control_planes: dict[str, Any], **options: Any) -> str:
    hosts = {f"cp{number}": result for number, result in enumerate(control_planes, 1)}
    defaults = {"etcd_machines": {}, "kubeconfig": "", "endpoints": [], "snapshot": ""}
    found = cluster_version.find_version({**defaults, "control_planes": hosts, **options})
    return str(found.version) if found else ""


def snapshot_of(folder: Path, *versions: str) -> Path:
    """Write a file with kubeadm-config revisions in etcd's format, followed by another cluster's configuration."""
    key = b"\n\x2f/registry/configmaps/kube-system/kubeadm-config\x10\x07\x18\x07 \x01*\x90\x02k8s\x00"
    stored = [key + f"kind: ClusterConfiguration\nkubernetesVersion: v{one}\n".encode() for one in versions]
    other = key + b"\n\x20/registry/configmaps/team/other\x10\x09\nkubernetesVersion: v1.99.0\n"
    path = folder / f"{STEM}.db"
    path.write_bytes(b"".join([*stored, other]))
    return path


def write_manifest(snapshot: Path, version: str) -> None:
    files = {snapshot.name: ManifestFile(1, "0" * 64)}
    taken = ("2026-01-31T06:00:00Z", "cp1")
    manifest = BackupManifest("etcd", "kubernetes", "c1", 7, 1, "ab", *taken, "3.6.16", version, files, size=1)
    snapshot.with_suffix(".json").write_text(manifest.text())


@pytest.mark.parametrize(
    ("hosts", "expected"),
    [
        pytest.param([host(), host()], "", id="new machines"),
        pytest.param([host(kubelet_version="1.35.4")], "", id="binaries that reset has left"),
        pytest.param([DOWN, host(), control_plane("1.36.3")], "1.36.3", id="one down, one replaced"),
        pytest.param([control_plane("1.36.9"), control_plane("1.36.10", "1.36.9")], "1.36.10", id="during an upgrade"),
        pytest.param([host(kubelet_version="1.36.3", marker={"action": "init"})], "1.36.3", id="interrupted init"),
        pytest.param([host(kubelet_version="1.36.3", admin_conf=True)], "1.36.3", id="static pods stopped"),
        pytest.param([control_plane("1.38.0-rc.0")], "1.38.0-rc.0", id="pre-release"),
    ],
)
def test_the_version_comes_from_the_control_planes(hosts: list[dict[str, Any]], expected: str) -> None:
    assert version_of(*hosts) == expected


def test_etcd_machines_count_only_without_a_control_plane() -> None:
    """etcd machines are upgraded before Kubernetes."""
    machines = {"etcd1": host(kubeadm_version="1.37.3", etcd_data="present")}
    assert version_of(control_plane("1.36.3"), etcd_machines=machines) == "1.36.3"
    assert version_of(host(), etcd_machines=machines) == "1.37.3"


def test_the_api_is_asked_only_if_a_control_plane_has_not_responded(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cluster_version, "from_api", lambda *_: ClusterVersion(parse_version("1.36.3"), "the API"))
    assert version_of(host(), DOWN, kubeconfig="config") == "1.36.3"
    assert version_of(host(), host(), kubeconfig="config") == ""


@pytest.mark.parametrize(
    ("responses", "expected"),
    [
        pytest.param(["v1.36.3", "v1.36.3"], "1.36.3", id="all agree"),
        pytest.param(["v1.36.3", "v1.37.3"], "", id="during an upgrade"),
        pytest.param(["v1.36.3", "refused"], "", id="one is down and may be newer"),
        pytest.param(["v1.36.3", "untrusted"], "", id="one belongs to another cluster"),
        pytest.param(["v1.36.3-custom.1"], "", id="a custom build"),
        pytest.param([], "", id="no control plane"),
    ],
)
def test_the_api_servers_settle_the_version_only_if_all_agree(
    monkeypatch: pytest.MonkeyPatch, responses: list[str], expected: str
) -> None:
    def open_api(parameters: dict[str, Any], dry_run: bool) -> SimpleNamespace:
        (response,) = parameters["endpoints"]
        if response == "untrusted":
            raise UnreachableError("No API server responds")
        return SimpleNamespace(get=lambda _path: {"gitVersion": response}, dry_run=dry_run)

    monkeypatch.setattr(served_version, "open_api", open_api)
    monkeypatch.setattr(served_version, "reaches_any", lambda urls, *_: urls != ["refused"])
    urls = {f"cp{number}": response for number, response in enumerate(responses)}
    assert str(served_version.served_version("config", urls) or "") == expected


def test_a_missing_kubeconfig_is_not_an_error(tmp_path: Path) -> None:
    assert served_version.served_version(str(tmp_path / "missing"), {"cp1": "https://127.0.0.1:1"}) is None
    assert version_of(DOWN, kubeconfig=str(tmp_path / "missing")) == ""


def test_an_incomplete_upgrade_is_reported_with_its_target() -> None:
    hosts = cluster_version.facts_of({"cp1": control_plane("1.37.3", "1.36.3")})
    error = missing_target("upgrade", from_control_planes(hosts), hosts.values())
    assert error.found == "an incomplete upgrade from 1.36.3 to 1.37.3"
    assert error.next_step.endswith("quorum.kubeadm.upgrade -i INVENTORY -e kube_version=1.37.3")


def test_a_backup_has_the_version_of_its_manifest(tmp_path: Path) -> None:
    snapshot = snapshot_of(tmp_path, "1.35.4")
    write_manifest(snapshot, "1.36.3")
    assert version_of(control_plane("1.37.3"), snapshot=str(snapshot)) == "1.36.3"


def test_the_manifest_of_an_etcd_machine_may_be_outdated(tmp_path: Path) -> None:
    snapshot = snapshot_of(tmp_path, "1.36.3")
    write_manifest(snapshot, "1.35.4")
    assert version_of(host(), snapshot=str(snapshot), etcd_machines={"etcd1": host()}) == "1.36.3"


def test_a_snapshot_without_a_manifest_has_its_newest_stored_version(tmp_path: Path) -> None:
    assert version_of(host(), snapshot=str(snapshot_of(tmp_path, "1.35.4", "1.36.3", "1.35.4"))) == "1.36.3"


def test_a_backup_without_a_version_is_refused(tmp_path: Path) -> None:
    snapshot = snapshot_of(tmp_path)
    with pytest.raises(InputError, match="-e kube_version=VERSION"):
        version_of(host(), snapshot=str(snapshot))
    snapshot.write_bytes(b"")
    with pytest.raises(InputError, match="version is unknown"):
        version_of(host(), snapshot=str(snapshot))
    with pytest.raises(InputError, match="cannot be read"):
        version_of(host(), snapshot=str(tmp_path / "missing.db"))


@pytest.mark.parametrize(
    ("pinned", "play", "expected"),
    [
        pytest.param("lb1 cp1 w1 w2", {"version": "1.36.3"}, ("1.36.3", []), id="all hosts"),
        pytest.param("", {"version": DEFAULT_VERSION}, ("", ["lb1", "cp1", "w1", "w2"]), id="the role's default"),
        pytest.param("cp1", {"version": DEFAULT_VERSION}, ("1.36.3", ["lb1", "w1", "w2"]), id="one group"),
        pytest.param("lb1 cp1", {"version": "1.36.3"}, ("1.36.3", ["w1", "w2"]), id="all but the workers"),
        pytest.param("", {"version": "1.35.4"}, ("1.35.4", ["lb1", "cp1", "w1", "w2"]), id="a play variable"),
    ],
)
def test_a_version_that_the_user_has_set_applies_to_all_hosts(
    pinned: str, play: dict[str, Any], expected: tuple[str, list[str]]
) -> None:
    variables = {name: {"kube_version": "1.36.3"} for name in pinned.split()}
    assert given_version(GROUPS, lambda name: variables.get(name, {}), play) == expected
