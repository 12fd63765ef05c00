# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that the mock upstream server publishes for several releases, built from tiny stand-ins for binaries."""

from __future__ import annotations

import hashlib
import json
import tarfile
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_list import files_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_sources import PACKAGES
from lab import images, publications, registry
from lab.debs import Deb
from lab.kube_packages import KubePackages

VERSIONS = ("1.36.3", "1.37.2", "1.37.3")


@pytest.fixture
def releases(tmp_path: Path) -> list[KubePackages]:
    """Every binary of a release contains its version."""
    rows = files_of("1.37.3", "amd64", ("control_plane", "etcd"))
    paths = {path for row in rows for path in row["members"].values() or [row["install"]]}
    for name in (*VERSIONS, "stub"):
        (tmp_path / name).write_text(name)
    return [KubePackages(one, "1.9.1", dict.fromkeys(paths, tmp_path / one), tmp_path / "stub") for one in VERSIONS]


def test_each_series_offers_its_releases_and_a_newer_patch(
    releases: list[KubePackages], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    built: dict[tuple[str, str, str], Deb] = {}
    monkeypatch.setattr(Deb, "build", lambda deb, to: built.update({(to.parent.name, deb.name, deb.version): deb}))
    publications.write_packages(tmp_path, releases)
    for series, versions in {"v1.36": {"1.36.3", "1.36.99"}, "v1.37": {"1.37.2", "1.37.3", "1.37.99"}}.items():
        for name in PACKAGES:
            assert {key[2] for key in built if key[:2] == (series, name)} == versions
            assert len(list((tmp_path / "specs" / series).glob(f"*-{name}.spec"))) == len(versions)
        assert "/opt/cni/bin/bridge" in built[series, "kubernetes-cni", "1.9.1"].programs
    assert built["v1.37", "kubelet", "1.37.2"].programs == {"/usr/bin/kubelet": tmp_path / "1.37.2"}


def test_only_the_debian_packages_have_hidden_files(releases: list[KubePackages]) -> None:
    assert {path for deb in releases[0].debs() for path in deb.texts if "/." in path} == {
        "/etc/cni/net.d/.kubernetes-cni-keep",
        "/etc/kubernetes/manifests/.kubelet-keep",
        "/var/lib/kubelet/.kubelet-keep",
    }
    specs = {rpm.name: rpm.spec() for rpm in releases[0].rpms()}
    assert "-keep" not in "".join(specs.values())
    assert "%dir /etc/kubernetes/manifests\n" in specs["kubelet"]
    assert "%config(noreplace) /etc/sysconfig/kubelet\n" in specs["kubelet"]


def test_a_file_that_releases_share_is_listed_once(releases: list[KubePackages], tmp_path: Path) -> None:
    publications.write_files(tmp_path, releases[1:])
    checksums = publications.all_checksums(tmp_path)
    for version in VERSIONS[1:]:
        assert (tmp_path / f"www/dl.k8s.io/release/v{version}/bin/linux/amd64/kubeadm").read_text() == version
        for row in files_of(version, "amd64", ("control_plane",)):
            (url,), (sums,) = row["urls"], row["sums_urls"]
            content = (tmp_path / "www" / url.removeprefix("https://")).read_bytes()
            assert checksums[url] == hashlib.sha256(content).hexdigest()
            assert (tmp_path / "www" / sums.removeprefix("https://")).read_text().count(checksums[url]) == 1
    assert set() < publications.own_checksums(tmp_path).keys() < checksums.keys()


def test_a_tag_leads_to_the_configuration_and_the_layers_of_its_image(tmp_path: Path) -> None:
    program, archive = tmp_path / "program", tmp_path / "images.tar"
    program.write_text("binary")
    image = images.Image("registry.k8s.io/coredns/coredns:v1", {"coredns": program})
    (ref,) = images.write_archive([image], images.Layer(program, ""), archive)
    registry.add_archive(tmp_path, archive)
    root = tmp_path / "docker" / "registry" / "v2"

    def blob(digest: str) -> Path:
        digest = digest.removeprefix("sha256:")
        path = root / "blobs" / "sha256" / digest[:2] / digest / "data"
        assert hashlib.sha256(path.read_bytes()).hexdigest() == digest
        return path

    link = root / "repositories/coredns/coredns/_manifests/tags/v1/current/link"
    manifest = json.loads(blob(link.read_text()).read_text())
    assert blob(manifest["config"]["digest"]) == blob(ref["id"])
    with tarfile.open(blob(manifest["layers"][0]["digest"])) as layer:
        assert "coredns" in layer.getnames()
