"""bundle_files: the whole module on a fake host, and its errors as Ansible receives them."""

from __future__ import annotations

import json
import stat
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.file_cache import FileCache
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubernetes import BUNDLE_STATE, VERSION_CACHE
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_files import (
    install_bundle,
    kept_runtime,
)
from tests.unit.plugins.module_utils.bundle_fixture import SOURCE, sha, write_bundle
from tests.unit.plugins.module_utils.fake_host import FakeHost, tree
from tests.unit.plugins.modules.support import run_module

PARAMS: dict[str, Any] = {"source": SOURCE, "kube_version": "1.36.3", "roles": ["control_plane"], "only": None}


def files_of(root: Path) -> dict[str, tuple[int, bytes]]:
    return {name: row for name, row in tree(root).items() if not stat.S_ISDIR(row[0])}


def test_check_predicts_the_real_run_and_the_second_has_nothing_to_do(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    write_bundle(host)
    before = tree(tmp_path)
    predicted = install_bundle(host, PARAMS, check_mode=True)
    assert tree(tmp_path) == before
    real = install_bundle(host, PARAMS, check_mode=False)
    assert predicted == real
    assert real["changed"] is True
    assert "/usr/bin/kubelet" in real["installed"]
    assert real["versions"] == {"kubernetes": "1.36.3", "etcd": "3.6.16"}
    after = tree(tmp_path)
    again = install_bundle(host, PARAMS, check_mode=False)
    assert (again["changed"], again["installed"], again["steps"]) == (False, [], [])
    assert tree(tmp_path) == after


def test_a_bundle_with_another_containerd_than_the_planned_one_is_refused(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    write_bundle(host)
    path = Path(host.real(f"{SOURCE}/manifest.json"))
    path.write_text(json.dumps({**json.loads(path.read_text()), "versions": {"containerd": "2.4.2"}}))
    with pytest.raises(InputError, match=r"kube_containerd_version=2\.3\.7"):
        install_bundle(host, {**PARAMS, "containerd": "2.3.7"}, check_mode=False)
    assert not host.exists("/usr/bin/kubelet")
    assert install_bundle(host, {**PARAMS, "containerd": "2.4.2"}, check_mode=False)["changed"]


def test_a_node_keeps_a_containerd_1_that_a_package_has_installed(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    for path in ("/etc/kubernetes/kubelet.conf", "/usr/bin/containerd"):
        host.write(path, "")
    versions = FileCache(host, VERSION_CACHE)
    versions.put("/usr/bin/containerd", version="1.7.28")
    versions.save()
    assert "containerd" in kept_runtime(host, FileCache(host, BUNDLE_STATE), {"containerd": "2.4.2"})


def test_a_bundle_without_the_chosen_etcd_is_refused(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    write_bundle(host)
    with pytest.raises(InputError, match=r"does not have etcd 3\.6\.18.*-e kube_etcd_version=3\.6\.18"):
        install_bundle(host, {**PARAMS, "only": [], "versions": {"etcd": "v3.6.18", "runc": ""}}, check_mode=True)
    assert install_bundle(host, {**PARAMS, "versions": {"etcd": "v3.6.16", "runc": ""}}, check_mode=False)["changed"]


@pytest.mark.parametrize(
    ("containerd", "runc", "is_joined", "kept"),
    [
        ("2.4.2", "1.5.2", True, ()),
        ("2.4.2", "1.5.1", True, ("runc",)),
        ("2.4.2", "1.5.4", True, ("runc",)),
        ("2.4.3", "1.5.2", True, ("containerd", "containerd-shim-runc-v2", "ctr", "runc")),
        ("2.4.3", "1.5.4", False, ()),
        ("2.4.2", None, True, ()),
    ],
)
def test_site_leaves_another_version_of_the_runtime_to_upgrade_containerd(
    tmp_path: Path, containerd: str, runc: str | None, is_joined: bool, kept: tuple[str, ...]
) -> None:
    host = FakeHost(tmp_path)
    if is_joined:
        host.write("/etc/kubernetes/kubelet.conf", "")
    versions = FileCache(host, VERSION_CACHE)
    for name, version in (("containerd", containerd), ("runc", runc)):
        if version:
            host.write(f"/usr/bin/{name}", "")
            versions.put(f"/usr/bin/{name}", version=version)
    versions.save()
    assert kept_runtime(host, FileCache(host, BUNDLE_STATE), {"containerd": "2.4.2", "runc": "1.5.2"}) == kept


def test_a_worker_gets_no_etcdctl(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    write_bundle(host)
    install_bundle(host, {**PARAMS, "roles": ["worker"]}, check_mode=False)
    assert not host.exists("/usr/bin/etcdctl")
    assert host.exists("/opt/cni/bin/bridge")


def test_an_etcd_machine_gets_kubeadm_and_no_kubelet(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    write_bundle(host)
    real = install_bundle(host, {**PARAMS, "roles": ["etcd"]}, check_mode=False)
    assert set(real["installed"]) == {"/usr/bin/kubeadm", "/usr/bin/etcdctl"}


@pytest.mark.parametrize(("data", "version"), [(True, "3.7.3"), (False, "3.7.3"), (True, "3.6.2"), (True, "3.6.16")])
@pytest.mark.parametrize("only", [None, ["etcdctl", "kubeadm"]], ids=["site", "upgrade_etcd"])
def test_another_etcd_stays_where_it_has_data(tmp_path: Path, data: bool, version: str, only: list[str] | None) -> None:
    host = FakeHost(tmp_path)
    write_bundle(host)
    programs = [Path(host.real(f"/usr/bin/{name}")) for name in ("etcd", "etcdctl", "kubeadm")]
    programs[0].parent.mkdir(parents=True, exist_ok=True)
    for program in programs:
        program.write_text("of another release")
    cache = FileCache(host, BUNDLE_STATE)
    cache.put("/usr/bin/etcd", version=version)
    cache.save()
    if data:
        Path(host.real("/var/lib/etcd/member")).mkdir(parents=True)
    stays = data and version in (("3.7.3",) if only else ("3.7.3", "3.6.2"))
    for check_mode in (True, False):
        done = install_bundle(host, {**PARAMS, "roles": ["etcd"], "only": only}, check_mode=check_mode)
        assert set(done["installed"]) == (set() if stays else {"/usr/bin/etcdctl", "/usr/bin/kubeadm"})
    assert [program.read_text() == "of another release" for program in programs] == [True, stays, stays]


def offer_runtime(host: FakeHost, version: str) -> None:
    """Write the bundle of a collection release that ships this containerd version."""
    manifest = write_bundle(host)
    manifest["versions"]["containerd"] = version
    for name in ("containerd", "runc"):
        content = f"{name} {version}".encode()
        host.write(f"{SOURCE}/bin/{name}", content)
        row = {"path": f"bin/{name}", "sha256": sha(content), "size": len(content), "mode": "0755"}
        manifest["files"].append({**row, "install": f"/usr/bin/{name}", "roles": ["control_plane"]})
    host.write(f"{SOURCE}/manifest.json", json.dumps(manifest))


@pytest.mark.parametrize(
    ("joined", "only", "replaced"), [(True, None, False), (False, None, True), (True, ["containerd", "runc"], True)]
)
def test_a_joined_node_keeps_its_runtime_unless_it_is_named(
    tmp_path: Path, joined: bool, only: list[str] | None, replaced: bool
) -> None:
    host = FakeHost(tmp_path)
    offer_runtime(host, "2.4.2")
    install_bundle(host, PARAMS, check_mode=False)
    if joined:
        host.write("/etc/kubernetes/kubelet.conf", "")
    offer_runtime(host, "2.5.0")
    installed = install_bundle(host, {**PARAMS, "only": only}, check_mode=False)["installed"]
    assert installed == (["/usr/bin/containerd", "/usr/bin/runc"] if replaced else [])


@pytest.mark.parametrize("path", ["bin/kubelet", "images/control-plane.tar"])
@pytest.mark.parametrize("check_mode", [False, True])
def test_a_wrong_checksum_stops_before_anything_is_installed(tmp_path: Path, path: str, check_mode: bool) -> None:
    """The image archives must be checked too, before containerd is started."""
    host = FakeHost(tmp_path)
    write_bundle(host)
    victim = Path(host.real(f"{SOURCE}/{path}"))
    victim.write_bytes(victim.read_bytes()[:-1] + b"X")
    before = files_of(tmp_path)
    with pytest.raises(InputError, match=r"expected SHA-256 .* found"):
        install_bundle(host, PARAMS, check_mode=check_mode)
    assert files_of(tmp_path) == before


def test_a_worker_does_not_care_for_a_control_planes_archive(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    write_bundle(host)
    Path(host.real(f"{SOURCE}/images/control-plane.tar")).unlink()
    assert install_bundle(host, {**PARAMS, "roles": ["worker"]}, check_mode=False)["changed"]


def test_only_some_files(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    write_bundle(host)
    result = install_bundle(host, {**PARAMS, "only": ["kubelet"]}, check_mode=False)
    assert result["installed"] == ["/usr/bin/kubelet"]
    assert not host.exists("/usr/bin/kubeadm")


def test_another_release_in_the_bundle_is_refused(tmp_path: Path) -> None:
    write_bundle(FakeHost(tmp_path))
    arguments = {"source": f"{tmp_path}{SOURCE}", "kube_version": "1.35.4", "roles": ["worker"]}
    result = run_module("bundle_files", arguments)
    assert result["failed"]
    assert "1.36.3 instead of 1.35.4" in result["msg"]
    assert result["error"]["next"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "arguments",
    [
        {"source": "/no/such/bundle"},
        {"source": "../bundle"},
        {"source": "/a\nb"},
        {"roles": ["load_balancer"]},
        {"roles": "; reboot"},
    ],
)
def test_a_bad_input_is_refused(tmp_path: Path, arguments: dict[str, Any]) -> None:
    write_bundle(FakeHost(tmp_path))
    good = {"source": f"{tmp_path}{SOURCE}", "kube_version": "1.36.3", "roles": ["worker"]}
    result = run_module("bundle_files", {**good, **arguments}, check=True)
    assert result["failed"]
    assert "Traceback" not in str(result)
