# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the files of add-ons come from, and that add-ons in the original format render as they always did."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.filter.addons import FilterModule as AddonFilters
from ansible_collections.quorum.kubeadm.plugins.filter.deprecated import addon_apis
from ansible_collections.quorum.kubeadm.plugins.filter.release import FilterModule as ReleaseFilters
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.objects import ClusterSize
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import REMOVING, AddonRecord
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_archive import pack
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog, plan_inputs, upstream_files
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import published as subject
from tests.unit.addon_world import (
    DIGEST,
    IMAGE,
    SECRET,
    addon_file,
    by_kind,
    render,
    sha256,
    thing,
    variables,
    workload,
)
from tests.unit.file_server import FileServer, serving
from tests.unit.plugins.module_utils.preflight.test_preflight_addons import no_api

NAME = "metrics-server"
# rendered.json is what the release with the original format made of components.yaml.
ORIGINAL = Path(__file__).parent / "original_addon"
MANIFEST = json.dumps(workload()).encode()


def metrics_server(*args: str) -> tuple[dict[str, Any], dict[str, Any]]:
    """The entry and the variables of a user who supplies the manifest as a local file."""
    path = ORIGINAL / "components.yaml"
    sums = {catalog.load(NAME).files[0].url: sha256(path.read_bytes())}
    return {"name": NAME, "manifest": str(path), "args": list(args)}, {"kube_source_checksums": sums}


def for_plan(*entries: Any, **more: Any) -> dict[str, Any]:
    return plan_inputs.read_for_plan(lambda: variables(*entries, **more), ["w0", "w1"], no_api)


def test_metrics_server_renders_the_same_objects_as_in_the_original_format() -> None:
    entry, sums = metrics_server("--secure-port=4443")
    (addon,) = render(entry, workers=150, **sums)
    assert addon.objects == json.loads((ORIGINAL / "rendered.json").read_text())
    assert (addon.apis, addon.rules.health) == (("/apis/metrics.k8s.io/v1beta1/nodes",), ())
    assert "@sha256:" not in json.dumps(by_kind(entry, kube_source="bundle", **sums))


def test_preflight_names_the_images_that_the_original_format_leaves_unpinned() -> None:
    entry, sums = metrics_server()
    assert [one["unlisted_images"] for one in for_plan(entry, **sums)["addons"]] == [["busybox:1.37"]]


def test_a_local_copy_is_verified() -> None:
    with pytest.raises(InputError, match=r"not the upstream release file for metrics-server.*again from https://"):
        render(metrics_server()[0])


@pytest.fixture
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[FileServer]:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    with serving() as running:
        running.files["/web.yaml"] = MANIFEST
        yield running


def remote(server: FileServer, folder: Path, **fields: Any) -> str:
    """The file of an add-on whose manifest is on the server."""
    return addon_file(folder, **{"manifest": server.url("/web.yaml"), "sha256": sha256(MANIFEST), **fields})


def test_files_are_downloaded_once_even_if_they_share_a_name(server: FileServer, tmp_path: Path) -> None:
    server.files["/other/web.yaml"] = json.dumps(thing("Service")).encode()
    files = [{"url": server.url(path), "sha256": sha256(content)} for path, content in server.files.items()]
    path = addon_file(tmp_path, manifest=files)
    assert list(by_kind(path)) == list(by_kind(path)) == ["Deployment", "Service"]
    assert [request[0] for request in server.requests] == list(server.files)
    with pytest.raises(InputError, match=r"web\.yaml matches 2 files"):
        render({"name": path, "files": {"web.yaml": "/srv/web.yaml"}})


def test_a_changed_download_is_refused(server: FileServer, tmp_path: Path) -> None:
    server.files["/web.yaml"] += b"\n"
    with pytest.raises(UnreachableError, match=r"cannot download web 1\.2\.3.*expected SHA-256"):
        render(remote(server, tmp_path))


def test_a_mirror_has_the_upstream_host_and_path(server: FileServer, tmp_path: Path) -> None:
    server.files["/mirror/upstream.invalid/web.yaml"] = MANIFEST
    path = remote(server, tmp_path, manifest="https://upstream.invalid/web.yaml")
    assert list(by_kind(path, kube_source="mirror", kube_source_files=server.url("/mirror"))) == ["Deployment"]


def test_describing_and_local_copies_need_no_download(server: FileServer, tmp_path: Path) -> None:
    path, copy = remote(server, tmp_path, images={IMAGE: None}), tmp_path / "copy.yaml"
    copy.write_bytes(MANIFEST)
    (described,) = (addon.describe() for addon in subject.configure_addons(variables(path), nodes=[]))
    assert (described.steps, described.unpinned) == ((), (IMAGE,))
    assert list(by_kind({"name": path, "files": {"web.yaml": str(copy)}}, kube_source="bundle")) == ["Deployment"]
    assert not server.requests


def bundle(folder: Path, entries: list[Any], *refs: str) -> dict[str, Any]:
    """Pack a bundle with the add-ons' files and these images. Returns the variables that select it."""
    work = folder / "work"
    work.mkdir(exist_ok=True)
    rows = upstream_files.copy_to_bundle(catalog.chosen(entries), {}, str(work))
    archive = {"path": "images.tar", "sha256": sha256(""), "roles": ["worker"]}
    images = [{**archive, "refs": [{"ref": ref, "id": DIGEST} for ref in refs]}]
    manifest = {"format": 1, "kube_version": "1.37.3", "arch": "amd64", "versions": {}, "files": [], "images": images}
    (work / "manifest.json").write_text(json.dumps({**manifest, **({"addon_files": rows} if rows else {})}))
    (work / "images.tar").touch()
    names = ["manifest.json", "images.tar", *(row["path"] for row in rows)]
    pack({name: str(work / name) for name in names}, str(folder / "bundle.tar"))
    return {"kube_source": "bundle", "kube_bundle_file": str(folder / "bundle.tar")}


def test_a_damaged_file_in_a_bundle_is_refused(server: FileServer, tmp_path: Path) -> None:
    path = remote(server, tmp_path)
    given = bundle(tmp_path, [path], IMAGE)
    tar = Path(given["kube_bundle_file"])
    tar.write_bytes(tar.read_bytes().replace(b'"Deployment"', b'"Deploymend"'))
    with pytest.raises(InputError, match=r"The bundle cannot be used.*expected sha256"):
        render(path, **given)


def test_nothing_is_downloaded_for_a_bundle_without_the_files(server: FileServer, tmp_path: Path) -> None:
    path = remote(server, tmp_path)
    assert for_plan(path, **bundle(tmp_path, [], IMAGE))["problem"]["next"].startswith("Rebuild the bundle")
    assert for_plan(path, kube_source="bundle")["problem"]["next"].startswith("Set kube_bundle_file")
    assert not server.requests


def test_an_older_bundle_works_with_the_original_format(server: FileServer, tmp_path: Path) -> None:
    assert "problem" not in for_plan(remote(server, tmp_path, kubernetes="1.34.0"), **bundle(tmp_path, [], IMAGE))
    assert len(server.requests) == 1


def test_a_bundle_without_the_images_is_refused(tmp_path: Path) -> None:
    entry, sums = metrics_server()
    given = {**bundle(tmp_path, []), **sums}
    problem = for_plan(entry, **given)["problem"]
    assert problem["what"] == "The bundle has no images for metrics-server"
    assert problem["next"] == "Rebuild it with -e kube_addons=metrics-server"
    assert "problem" not in for_plan(entry, **{**given, "kube_source": "public"})
    assert for_plan({"name": "inline", "objects": [workload()]}, **given)["problem"]["found"] == IMAGE


def test_only_the_original_format_is_pulled_on_every_node(tmp_path: Path) -> None:
    images, own = ReleaseFilters().filters()["release_images"], addon_file(tmp_path, objects=[workload()])
    more = set(images("1.36.3", ["worker"], addons=[NAME, own])) - set(images("1.36.3", ["worker"]))
    assert more == {catalog.load(NAME).images[0].by_digest}
    assert images("1.36.3", ["etcd"], addons=[NAME]) == []


def test_a_bundle_has_all_images_and_needs_no_settings(tmp_path: Path) -> None:
    path = addon_file(tmp_path, objects=[], settings={"key": {"required": True}})
    assert catalog.images_to_bundle([{"name": path, "images": ["busybox:1.37"]}]) == {
        IMAGE: f"example.com/web@{DIGEST}",
        "docker.io/library/busybox:1.37": "docker.io/library/busybox:1.37",
    }
    for source in ({"chart": "/srv/chart"}, {"objects": [workload()]}):
        with pytest.raises(InputError, match="A bundle needs the images of inline"):
            catalog.images_to_bundle([{"name": "inline", **source}])


def test_hosts_store_no_hash_of_settings(tmp_path: Path) -> None:
    path = addon_file(tmp_path, objects=[], kernel_modules=["rbd"], settings={"key": {"secret": True}})
    assert plan_inputs.host_inputs([{"name": path, "settings": {"key": SECRET}}]) == ["rbd"]


def test_the_filters_read_the_definitions() -> None:
    filters = AddonFilters().filters()
    assert addon_apis([NAME]) == {NAME: ["/apis/metrics.k8s.io/v1beta1/nodes"]}
    assert addon_apis([]) == {}
    assert filters["addon_kernel_modules"]([NAME, "rook-ceph"]) == ["ceph", "rbd"]
    assert filters["addon_kernel_modules"](["misspelled"]) == []


@pytest.mark.parametrize(("fuse", "modules"), [(True, []), (False, ["ceph", "rbd"]), (None, ["ceph", "rbd"])])
def test_kernel_modules_follow_the_settings(fuse: bool | None, modules: list[str]) -> None:
    assert catalog.kernel_modules([{"name": "rook-ceph", "settings": {"fuse": fuse}}]) == modules


@pytest.mark.parametrize(
    ("module", "error"),
    [
        ("rbd; reboot", "kernel module names"),
        ({"when": "six"}, "kernel module names"),
        ({"name": "rbd", "if": "six"}, "unknown: if"),
        ({"name": "rbd", "when": "!sixx"}, "unknown name"),
        ({"name": "rbd", "when": "!six"}, "Give six a fixed default"),
    ],
)
def test_an_invalid_kernel_module_is_refused(tmp_path: Path, module: Any, error: str) -> None:
    settings = {"six": {"type": "boolean", "default": {"$cluster": "ipv6"}}}
    with pytest.raises(InputError, match=error):
        catalog.load(addon_file(tmp_path, objects=[], kernel_modules=[module], settings=settings))


GROUPS = {"kube_control_plane": ["cp1", "cp2"], "kube_node": ["w1", "w2", "w3"]}
TAINT = {"kube_node_taints": [{"key": "gpu", "effect": "NoSchedule"}]}


@pytest.mark.parametrize(
    ("hostvars", "schedulable"),
    [
        ({}, 3),
        ({"w1": TAINT, "w2": TAINT}, 1),
        ({"w1": TAINT, "w2": TAINT, "w3": TAINT}, 0),
        ({"w1": TAINT, "w2": TAINT, "cp1": {"kube_control_plane_schedulable": "true"}}, 2),
    ],
)
def test_nodes_that_take_pods_are_counted(hostvars: dict[str, Any], schedulable: int) -> None:
    names = [name for members in GROUPS.values() for name in members]
    known = {name: hostvars.get(name, {}) for name in names}
    assert subject.cluster_size(names, known, GROUPS) == ClusterSize(5, schedulable)


def test_traefik_keeps_its_gateway_while_gateway_api_is_installed() -> None:
    given = variables("traefik", {"name": "cloud", "provides": ["load-balancer"], "objects": []})

    def kinds(*records: AddonRecord) -> set[str]:
        addons = subject.render_addons(given, nodes=[], installed=lambda: {record.name: record for record in records})
        return {obj["kind"] for addon in addons for obj in addon.objects}

    assert kinds(AddonRecord("gateway-api", "1.5.1")) - kinds() == {"Gateway", "GatewayClass"}
    assert kinds(AddonRecord("gateway-api", "1.5.1", state=REMOVING)) == kinds()


def test_the_namespace_of_an_unlisted_addon_stays_exempt_from_policies() -> None:
    records = {
        "rook-ceph": AddonRecord("rook-ceph", "1.20.6", namespace="rook-ceph"),
        "wiki": AddonRecord("wiki", "1.0.0", namespace="default"),
    }
    (gatekeeper,) = subject.configure_addons(variables("gatekeeper"), nodes=[], installed=lambda: records)
    exempt = gatekeeper.scope.cluster["system_namespaces"]
    assert exempt == ["gatekeeper-system", "kube-flannel", "kube-system", "rook-ceph"]
