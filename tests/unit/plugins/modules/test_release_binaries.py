"""The release binaries replace packages that cannot be verified, and a node can change between the two."""

from __future__ import annotations

import hashlib
import io
import tarfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    Rerun,
    SetVariable,
    alternatives_of,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.source_files import APT_PREFERENCES
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_list import files_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_sources import PACKAGES
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.origin import read_origin
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_files import install_bundle
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.http_fetch import HttpOpener
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.packaged_files import OWNERS
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.release_fetch import fetch_release_files
from tests.unit.file_server import FileServer, serving
from tests.unit.plugins.module_utils.bundle_fixture import MACHINE
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok
from tests.unit.plugins.module_utils.software.test_openpgp import EXPIRED
from tests.unit.plugins.modules.test_release_packages import (
    INSTALL,
    UPDATE,
    bring,
    debian,
    own_files,  # noqa: F401 - an autouse fixture
    status,
)
from tests.unit.preflight_world import blank

OLD, NEW = "1.36.3", "1.37.3"
KUBELET, BRIDGE = "/usr/bin/kubelet", "/opt/cni/bin/bridge"
USE_BINARIES = (SetVariable("kube_source_packages", False), Rerun())


@dataclass
class Node:
    """A worker, with the calls that the playbooks make for it."""

    host: FakeHost
    server: FileServer

    def publish(self, row: dict[str, Any]) -> dict[str, Any]:
        content = f"release {row['version']}".encode()
        if row["members"]:
            packed = io.BytesIO()
            with tarfile.open(fileobj=packed, mode="w") as archive:
                for member in row["members"]:
                    entry = tarfile.TarInfo(member)
                    entry.size = len(content)
                    archive.addfile(entry, io.BytesIO(content))
            content = packed.getvalue()
        self.server.files[urlsplit(row["urls"][0]).path] = content
        self.server.files[urlsplit(row["sums_urls"][0]).path] = hashlib.sha256(content).hexdigest().encode()
        return row | {"sha256": ""}

    def stage(self, version: str, *, packages: bool = False, pinned: str = "") -> bool:
        rows = files_of(version, MACHINE, ["worker"], base=self.server.url("/"), packaged=packages)
        files = [self.publish(row) | {"sha256": pinned} for row in rows]
        params = {"dest": f"/srv/bundles/{version}", "kube_version": version, "arch": MACHINE, "files": files}
        return bool(fetch_release_files(self.host, params, HttpOpener(), check_mode=False)["changed"])

    def install(self, version: str, *only: str) -> list[str]:
        params = {"source": f"/srv/bundles/{version}", "kube_version": version, "roles": ["worker"]}
        return list(install_bundle(self.host, params | {"only": list(only) or None}, check_mode=False)["installed"])

    def install_packages(self, version: str) -> None:
        status(self.host, **dict.fromkeys(PACKAGES, f"{version}-1.1"), **{"kubernetes-cni": "1.8.0-1.1"})
        for path in OWNERS:
            self.host.write(path, f"the package of {version}")


@pytest.fixture
def node(tmp_path: Path) -> Iterator[Node]:
    with serving() as server:
        yield Node(debian(tmp_path), server)


@pytest.fixture
def packaged(node: Node) -> Node:
    node.stage(OLD, packages=True)
    node.install_packages(OLD)
    node.install(OLD)
    return node


def test_a_new_node_gets_everything_that_the_packages_have(node: Node) -> None:
    # The run that stopped at the packages has already downloaded the rest.
    node.stage(OLD, packages=True)
    assert node.stage(OLD)
    assert set(node.install(OLD)) > set(OWNERS) > {KUBELET, BRIDGE}
    assert (node.stage(OLD), node.install(OLD)) == (False, [])


def test_a_binary_with_another_checksum_is_refused(node: Node) -> None:
    with pytest.raises(UnreachableError, match="expected SHA-256"):
        node.stage(OLD, pinned="0" * 64)


def test_a_node_with_packages_keeps_them_and_downloads_nothing(packaged: Node) -> None:
    assert (packaged.stage(OLD), packaged.install(OLD)) == (False, [])
    # An upgrade that stopped after the packages were installed resumes like this.
    assert packaged.install(OLD, "kubelet", "kubectl") == []


def test_upgrade_cni_leaves_the_plugins_of_a_package_alone(packaged: Node) -> None:
    packaged.host.write("/opt/cni/bin/flannel", "an older plugin")
    assert packaged.install(OLD, "bridge", "flannel", "portmap") == ["/opt/cni/bin/flannel"]


@pytest.mark.parametrize("path", [KUBELET, BRIDGE])
def test_an_empty_file_of_a_package_is_replaced(packaged: Node, path: str) -> None:
    packaged.host.write(path, "")
    assert packaged.stage(OLD)
    assert packaged.install(OLD) == [path]


def upgrade(node: Node) -> None:
    node.stage(NEW)
    assert node.host.read_text(KUBELET) == f"the package of {OLD}"
    assert node.install(NEW, "kubeadm") == ["/usr/bin/kubeadm"]
    assert node.install(NEW, "kubelet", "kubectl") == [KUBELET, "/usr/bin/kubectl"]


def test_an_upgrade_overwrites_the_binaries_of_the_packages(packaged: Node) -> None:
    upgrade(packaged)
    assert packaged.host.read_text(KUBELET) == f"release {NEW}"
    assert not packaged.stage(NEW)
    assert not set(packaged.install(NEW)) & set(OWNERS)


def test_a_package_that_was_overwritten_does_not_count_for_its_version(packaged: Node) -> None:
    """The machine is reset after the upgrade, and joins a cluster with the old version."""
    upgrade(packaged)
    assert bring(packaged.host)["steps"][-2:] == ["install kubeadm", "install kubelet"]
    assert any(line.endswith("kubelet=1.36.3-* --reinstall") for line in packaged.host.commands())
    packaged.stage(OLD)
    packaged.install(OLD)
    assert packaged.host.read_text(KUBELET) == f"release {OLD}"


def test_after_the_return_to_packages_the_downloads_do_not_replace_them(node: Node) -> None:
    node.stage(OLD)
    node.install(OLD)
    node.install_packages(OLD)
    assert (node.stage(OLD, packages=True), node.install(OLD)) == (False, [])


@pytest.mark.parametrize(
    "given", [{"key": EXPIRED, "fingerprint": ""}, {"fingerprint": "0" * 40}, {"key": "no key"}, {"key": ""}]
)
def test_every_unusable_key_offers_the_binaries(tmp_path: Path, given: dict[str, str]) -> None:
    with pytest.raises(KubeadmError) as caught:
        bring(debian(tmp_path), **given)
    assert USE_BINARIES in alternatives_of(caught.value.next_step)
    assert "`kube_source_packages: false`" in str(caught.value)


@pytest.mark.parametrize(
    ("manager", "output", "is_unverified"),
    [
        (
            "apt",
            "W: GPG error: https://pkgs.k8s.io InRelease: The following signatures were invalid: EXPKEYSIG 2",
            True,
        ),
        ("apt", "W: OpenPGP signature verification failed: https://pkgs.k8s.io InRelease: Missing key 2", True),
        ("dnf", "Error: GPG check FAILED", True),
        ("apt", "E: Failed to fetch https://pkgs.k8s.io/InRelease  503  Service Unavailable", False),
    ],
)
def test_the_binaries_are_recommended_for_a_bad_signature(
    tmp_path: Path, manager: str, output: str, is_unverified: bool
) -> None:
    host = debian(tmp_path)
    for folder in ("/etc/yum.repos.d", "/etc/pki"):
        Path(host.real(folder)).mkdir()
    del host.programs[UPDATE], host.programs[INSTALL]
    host.programs |= {"rpm": ok(), "env": lambda argv: ok() if "makecache" in argv else Result(1, "", output)}
    with pytest.raises(KubeadmError) as caught:
        bring(host, manager=manager)
    assert ("cannot be verified" in caught.value.what) == is_unverified
    assert alternatives_of(caught.value.next_step)[0 if is_unverified else 1] == USE_BINARIES


def test_preflight_needs_no_repository_and_names_the_unpinned_binaries() -> None:
    world = blank()
    world.cluster |= {"kube_source": "mirror", "kube_source_files": "https://mirror.example.com/files"}
    world.cluster["kube_source_packages"] = "false"
    assert "kubeadm, kubelet" in world.only_finding("source", "warning").found


def test_packages_that_the_collection_installed_count_as_held(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    host.write("/usr/lib/systemd/system/kubelet.service", "")
    assert read_origin(host)["held_packages"] == []
    host.write(APT_PREFERENCES, "")
    assert set(read_origin(host)["held_packages"]) == set(PACKAGES)
