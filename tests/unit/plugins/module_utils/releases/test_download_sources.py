"""Download URLs exist for every release and architecture, both upstream and on a mirror."""

from __future__ import annotations

import re

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases import download_sources as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.checksums import CHECKSUMS
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_list import files_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import RELEASES

VERSIONS = [release.newest_patch for release in RELEASES.values()]


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("arch", subject.ARCHITECTURES)
def test_every_release_has_every_program(version: str, arch: str) -> None:
    rows = files_of(version, arch, ("control_plane",))
    programs = {install for row in rows for install in (*row["members"].values(), row["install"]) if install}
    assert {"/usr/bin/kubeadm", "/usr/bin/kubelet", "/usr/bin/containerd", "/usr/bin/runc", "/usr/bin/ctr"} <= programs
    assert {"/opt/cni/bin/bridge", "/opt/cni/bin/flannel", "/usr/bin/etcdctl", "/usr/bin/etcdutl"} <= programs
    for row in rows:
        assert len({arch, *subject.ARCHITECTURES} & set(re.split(r"[^a-z0-9]", row["urls"][0]))) == 1
        assert "{" not in "".join([row["path"], *row["urls"], *row["sums_urls"], *row["members"]])


def test_a_worker_fetches_no_etcd_and_packages_leave_out_what_they_bring() -> None:
    worker = {row["component"] for row in files_of("1.36.3", "amd64", ("worker",), packaged=True)}
    assert worker == {"containerd", "runc", "flannel_cni"}
    plane = {row["component"] for row in files_of("1.36.3", "amd64", ("control_plane",), packaged=True)}
    assert plane == {"containerd", "runc", "flannel_cni", "etcd"}


@pytest.mark.parametrize("packaged", [True, False])
def test_an_etcd_machine_fetches_etcd_and_kubeadm_alone(packaged: bool) -> None:
    rows = files_of("1.36.3", "amd64", ("etcd",), packaged=packaged)
    programs = {install for row in rows for install in (*row["members"].values(), row["install"]) if install}
    assert programs == {f"/usr/bin/{name}" for name in ("kubeadm", "etcd", "etcdctl", "etcdutl")}
    assert all("etcd" in row["roles"] for row in rows)


def test_a_control_plane_with_packages_gets_kubeadm_from_them_also_beside_etcd() -> None:
    rows = files_of("1.36.3", "amd64", ("control_plane", "etcd"), packaged=True)
    assert "/usr/bin/kubeadm" not in {row["install"] for row in rows}
    assert subject.uses_packages(["control_plane", "etcd"])
    assert not subject.uses_packages(["etcd"])


def test_urls_as_published() -> None:
    rows = {row["component"]: row for row in files_of("1.36.3", "arm64", ("control_plane",), packaged=True)}
    assert rows["flannel_cni"]["urls"] == [
        "https://github.com/flannel-io/cni-plugin/releases/download/v1.9.1-flannel1/"
        "cni-plugin-flannel-linux-arm64-v1.9.1.tgz"
    ]
    assert rows["flannel_cni"]["members"] == {"flannel-arm64": "/opt/cni/bin/flannel"}
    assert rows["etcd"]["sums_urls"] == ["https://github.com/etcd-io/etcd/releases/download/v3.6.16/SHA256SUMS"]


def test_an_older_c_library_gets_the_static_build_of_containerd() -> None:
    def urls(family: str) -> set[str]:
        return {row["urls"][0] for row in files_of("1.36.3", "amd64", ("worker",), family=family)}

    assert urls("Debian") == urls("")
    (static,) = urls("RedHat") - urls("Debian")
    (normal,) = urls("Debian") - urls("RedHat")
    assert static.endswith("/v2.4.2/containerd-static-2.4.2-linux-amd64.tar.gz")
    assert normal == static.replace("-static-", "-")


def test_a_mirror_keeps_host_and_path() -> None:
    rows = files_of("1.36.3", "amd64", ("worker",), base="https://files.example.com/k8s/")
    assert all(row["urls"][0].startswith("https://files.example.com/k8s/") for row in rows)
    assert "https://files.example.com/k8s/dl.k8s.io/release/v1.36.3/bin/linux/amd64/kubeadm" in rows[0]["urls"]


def test_given_checksums_come_before_the_table() -> None:
    url = "https://dl.k8s.io/release/v1.34.4/bin/linux/amd64/kubeadm"
    assert files_of("1.34.4", "amd64", ("worker",))[0]["sha256"] == CHECKSUMS[url]
    assert files_of("1.34.4", "amd64", ("worker",), checksums={url: "a" * 64})[0]["sha256"] == "a" * 64


def test_checksums_are_of_files_that_are_published() -> None:
    published = {
        url
        for version in (*VERSIONS, "1.34.4")  # an older patch that is still pinned
        for arch in subject.ARCHITECTURES
        for family in ("", *subject.STATIC_FAMILIES)
        for etcd in ("", "3.5.32", "3.6.5")  # earlier pins, which running clusters keep
        for row in files_of(version, arch, subject.NODES, family=family, chosen={"etcd": etcd})
        for url in row["urls"]
    }
    assert set(CHECKSUMS) <= published, "the table tells of files that no release needs"
    assert all(re.fullmatch(r"[0-9a-f]{64}", sha) for sha in CHECKSUMS.values())
    other = {"amd64": "arm64", "arm64": "amd64"}
    for url in CHECKSUMS:
        arch = "amd64" if "amd64" in url else "arm64"
        assert url.replace(arch, other[arch]) in CHECKSUMS, "both architectures, or none"


def test_repositories() -> None:
    public = subject.repository_of("1.36.3", "deb")
    assert public["url"] == "https://pkgs.k8s.io/core:/stable:/v1.36/deb/"
    assert public["key_urls"][0] == "https://pkgs.k8s.io/core:/stable:/v1.36/deb/Release.key"
    mirror = subject.repository_of("1.35.4", "rpm", "https://m.example.com/{kind}/v{series}")
    assert mirror["url"] == "https://m.example.com/rpm/v1.35/"
    assert mirror["key_urls"][0] == "https://m.example.com/rpm/v1.35/repodata/repomd.xml.key"


def test_newer_releases_have_the_renewed_key() -> None:
    """This includes releases that are newer than the collection."""
    urls = subject.repository_of("1.34.4", "deb")["key_urls"]
    assert [url.split("/")[5] for url in urls] == ["v1.34", "v1.35", "v1.36", "v1.37", "v1.38"]
    one_folder = subject.repository_of("1.34.4", "deb", "https://m.example.com/kubernetes")
    assert one_folder["key_urls"] == ["https://m.example.com/kubernetes/Release.key"]


def test_a_pre_release_has_programs_but_no_packages() -> None:
    rows = files_of("1.37.0-rc.1", "amd64", ("worker",))
    assert rows[0]["urls"] == ["https://dl.k8s.io/release/v1.37.0-rc.1/bin/linux/amd64/kubeadm"]
    with pytest.raises(InputError, match=r"no pre-releases.*kube_source: bundle"):
        subject.repository_of("1.37.0-rc.1", "deb")


def test_what_is_not_published() -> None:
    with pytest.raises(InputError, match="architecture"):
        files_of("1.36.3", "s390x", ("worker",))
    with pytest.raises(InputError, match="not supported"):
        files_of("1.20.0", "amd64", ("worker",))
