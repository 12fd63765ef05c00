# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Images in a real containerd are synced, and repaired after the damage that a power cut leaves."""

from __future__ import annotations

import gzip
import hashlib
import json
import os
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import receipts
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.software import image_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.damage import read_damaged_software
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.image_import import import_images
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.image_records import STATE
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.receipt_checks import PLANNERS
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.release_images import pull_images
from lab.cache import file_sha256
from lab.images import Image, config, program_layer, write_archive
from tests.integration.containerd import Daemon, running_containerd
from tests.unit.doubles.syncs import record_syncs

ETCD, PROXY = "registry.k8s.io/etcd:3.7.3-0", "registry.k8s.io/kube-proxy:v1.37.3"
CONTENT = b"a binary" * 1000


@dataclass
class Node:
    """A host with a bundle. etcd's image has one layer, and kube-proxy's has a base layer with iptables as well."""

    host: Host
    daemon: Daemon
    place: Path

    @property
    def params(self) -> dict[str, Any]:
        given = {"source": "/bundle", "roles": ["worker"], "namespace": "k8s.io", "unpack": True, "timeout": 60.0}
        return {**given, "ctr": str(self.daemon.ctr)}

    def load(self, *, check_mode: bool = False, **given: Any) -> list[str]:
        result = import_images(self.host, self.params | given, check_mode=check_mode)
        receipt = {"receipt": {"name": "kube_bundle_images", "digest": "d"}}
        receipts.store(self.host, "bundle_images", self.params | receipt, check_mode=check_mode)
        return list(result["steps"])

    def unpacked(self, name: str) -> Path:
        (path,) = self.place.glob(f"root/*.overlayfs/snapshots/*/fs/bin/{name}")
        return path

    def forget(self) -> None:
        """Like a host of the previous release, or one that lost power before the sync."""
        Path(self.host.real(STATE)).unlink()

    def damage(self) -> dict[str, str]:
        return read_damaged_software(self.host, images=True)


@pytest.fixture
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    place = tmp_path_factory.mktemp("images")
    binary, bundle = place / "binary", place / "host/bundle"
    binary.write_bytes(CONTENT)
    bundle.mkdir(parents=True)
    base = program_layer(Image("base", {"bin/iptables": binary}), place / "base.tar")
    images = [Image(ETCD, {"bin/etcdutl": binary}), Image(PROXY, {"bin/kube-proxy": binary}, on_debian=True)]
    refs = write_archive(images, base, bundle / "images.tar")
    archive = {"path": "images.tar", "sha256": file_sha256(bundle / "images.tar"), "roles": ["worker"], "refs": refs}
    manifest = {"format": 1, "kube_version": "1.37.3", "arch": "amd64", "versions": {}, "files": []}
    (bundle / "manifest.json").write_text(json.dumps({**manifest, "images": [archive]}))
    with running_containerd(place) as daemon:
        yield Node(Host(str(place / "host")), daemon, place)


@contextmanager
def registry(place: Path) -> Iterator[str]:
    """Serves etcd:1 as upstream does: an index for several architectures, and compressed layers."""
    served: dict[str, tuple[str, bytes]] = {}

    def add(kind: str, content: bytes | dict[str, Any]) -> dict[str, Any]:
        kind = f"application/vnd.oci.image.{kind}"
        if isinstance(content, dict):
            content = json.dumps({"schemaVersion": 2, "mediaType": kind, **content}).encode()
        digest = f"sha256:{hashlib.sha256(content).hexdigest()}"
        served[digest] = kind, content
        return {"mediaType": kind, "digest": digest, "size": len(content)}

    image = Image("etcd", {"bin/etcdutl": place / "binary"})
    layer = program_layer(image, place / "layer.tar")
    layers = [add("layer.v1.tar+gzip", gzip.compress(layer.path.read_bytes()))]
    manifest = {"config": add("config.v1+json", config(image, [layer])), "layers": layers}
    manifests = [
        add("manifest.v1+json", manifest | other) | {"platform": {"os": "linux", "architecture": name}}
        for name, other in (("arm64", {"layers": []}), ("amd64", {}))
    ]
    served["1"] = served[add("index.v1+json", {"manifests": manifests})["digest"]]

    class Handler(BaseHTTPRequestHandler):
        def do_HEAD(self) -> None:
            kind, self.content = served[self.path.partition("?")[0].rpartition("/")[2]]
            self.send_response(200)
            self.send_header("Content-Type", kind)
            self.send_header("Content-Length", str(len(self.content)))
            self.end_headers()

        def do_GET(self) -> None:
            self.do_HEAD()
            self.wfile.write(self.content)

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()


def test_imported_files_are_synced_and_never_read_again(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    synced = record_syncs(monkeypatch)
    monkeypatch.setattr(image_files, "damaged_entries", lambda *_paths: pytest.fail("compared a new layer"))
    node.load()
    for path in map(node.unpacked, ("etcdutl", "iptables", "kube-proxy")):
        assert {path, *path.parents[:4]} <= set(synced)
    assert "quorum-kubeadm" not in node.daemon.must("snapshots", "ls")
    synced.clear()
    assert (node.load(), PLANNERS["bundle_images"](node.host, node.params), node.damage()) == ([], [], {})
    assert not [path for path in synced if "overlayfs" in str(path)]


@pytest.mark.parametrize("recorded", [False, True])
def test_damage_is_named_and_repaired_while_a_container_holds_the_snapshot(node: Node, recorded: bool) -> None:
    node.load()
    node.daemon.must(
        "snapshots", "prepare", "container", node.daemon.must("snapshots", "ls").splitlines()[1].split()[0]
    )
    if not recorded:
        node.forget()
    files = [node.unpacked(name) for name in ("etcdutl", "iptables", "kube-proxy")]
    files[0].write_bytes(b"")
    files[1].write_bytes(bytes(len(CONTENT)))
    files[2].unlink()
    assert node.damage() == {ETCD: "damaged in /bin/etcdutl", PROXY: "damaged in /bin/iptables, /bin/kube-proxy"}
    assert PLANNERS["bundle_images"](node.host, node.params)
    assert node.load(check_mode=True) == node.load() == [f"repair {ETCD}", f"repair {PROXY}"]
    assert [(path.read_bytes(), path.stat().st_mode & 0o777) for path in files] == [(CONTENT, 0o755)] * 3
    assert (node.load(), node.damage()) == ([], {})


def test_intact_images_without_a_record_are_checked_once_without_a_change(node: Node) -> None:
    node.load()
    node.forget()
    assert node.damage() == {}
    assert PLANNERS["bundle_images"](node.host, node.params) == [f"check {ETCD}", f"check {PROXY}"]
    assert node.load() == []
    assert PLANNERS["bundle_images"](node.host, node.params) == []


def test_a_damaged_snapshot_that_a_new_import_reuses_is_repaired(node: Node) -> None:
    node.load()
    for line in node.daemon.must("snapshots", "ls").splitlines()[1:]:
        node.daemon.must("snapshots", "label", line.split()[0], "containerd.io/gc.root=lease")
    node.daemon.must("images", "rm", "--sync", *node.daemon.must("images", "ls", "-q").split())
    node.unpacked("etcdutl").write_bytes(b"")
    assert node.load()[1:] == [f"repair {ETCD}"]
    assert node.unpacked("etcdutl").read_bytes() == CONTENT


def test_an_import_that_stopped_before_unpacking_is_finished(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    node.load(unpack=False)
    synced = record_syncs(monkeypatch)
    node.load()
    assert node.unpacked("kube-proxy") in synced


def test_nothing_is_unpacked_from_a_damaged_archive(node: Node) -> None:
    node.load()
    node.forget()
    for blob in node.place.glob("root/*.content/blobs/sha256/*"):
        blob.write_bytes(blob.read_bytes().replace(CONTENT, CONTENT.upper()))
    with pytest.raises(CommandError, match="wrong checksum"):
        node.load()
    assert node.unpacked("etcdutl").read_bytes() == CONTENT


def test_a_pulled_image_is_synced_and_repaired_without_the_registry(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    with registry(node.place) as url:
        hosts = node.place / "certs.d/registry.test"
        hosts.mkdir(parents=True)
        (hosts / "hosts.toml").write_text(f'server = "{url}"\n')
        params = node.params | {"refs": ["registry.test/etcd:1"], "hosts_dir": str(hosts.parent)}
        synced = record_syncs(monkeypatch)
        assert pull_images(node.host, params, check_mode=False)["steps"] == ["pull registry.test/etcd:1"]
    assert node.unpacked("etcdutl") in synced
    os.truncate(node.unpacked("etcdutl"), 100)
    assert pull_images(node.host, params, check_mode=False)["steps"] == ["repair registry.test/etcd:1"]
    assert node.unpacked("etcdutl").read_bytes() == CONTENT
    assert PLANNERS["release_images"](node.host, params) == []
