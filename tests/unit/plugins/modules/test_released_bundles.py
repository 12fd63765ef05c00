"""Bundles created by earlier releases (tests/released) can be opened, verified, sent to a machine and installed."""

from __future__ import annotations

import json
import lzma
import tarfile
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_archive import BundleArchive, open_archive
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_files import install_bundle
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_transfer import receive_bundle
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_versions import check_images
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.image_import import import_images
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.bundle_cache import BundleCache, verify
from tests.unit.plugins.module_utils.fake_host import FakeHost, Result, ok

RELEASED = Path(__file__).parents[3] / "released"
DEST = "/srv/bundle"
VERSION = "1.36.3"


class Containerd:
    """A fake `ctr` that reads the images in an archive the way containerd does."""

    def __init__(self) -> None:
        self.images: dict[str, str] = {}

    def __call__(self, argv: list[str]) -> Result:
        if "import" in argv:
            with tarfile.open(argv[-1]) as tar:
                stream = tar.extractfile("index.json")
                assert stream is not None
                for entry in json.load(stream)["manifests"]:
                    self.images[entry["annotations"]["io.containerd.image.name"]] = entry["digest"]
        rows = [f"{ref} type {digest} 1 MiB - io.cri-containerd.pinned=pinned" for ref, digest in self.images.items()]
        return ok("\n".join(["REF TYPE DIGEST SIZE PLATFORMS LABELS", *rows]))


@pytest.fixture(params=sorted(path.name for path in RELEASED.glob("bundle-*")))
def archive(request: pytest.FixtureRequest, tmp_path: Path) -> BundleArchive:
    """Open the bundle and verify its signature."""
    folder = RELEASED / request.param
    (packed,) = folder.glob("*.tar.xz")
    path = tmp_path / packed.stem
    path.write_bytes(lzma.decompress(packed.read_bytes()))
    opened = open_archive(str(path))
    verify(opened, (folder / "bundle.pub").read_text())
    return opened


def test_a_released_bundle_installs_a_control_plane(archive: BundleArchive, tmp_path: Path) -> None:
    containerd = Containerd()
    host = FakeHost(tmp_path / "host", {"/usr/bin/ctr": containerd})
    cache = BundleCache(archive, str(tmp_path / "cache"))
    role = {"kube_version": VERSION, "roles": ["control_plane"]}
    order = {**role, "dest": DEST, "manifest": archive.text, "urls": []}
    missing = receive_bundle(host, {**order, "incoming": {}}, check_mode=False)["missing"]
    sent = {path: cache.part(path) for path in missing}
    assert receive_bundle(host, {**order, "incoming": sent}, check_mode=False)["missing"] == []

    install_bundle(host, {**role, "source": DEST, "only": None}, check_mode=False)
    assert host.read_text("/usr/bin/kubelet") == "kubernetes /usr/bin/kubelet"
    assert host.read_text("/opt/cni/bin/bridge") == "bridge"

    images = {**role, "source": DEST, "namespace": "k8s.io", "unpack": True, "timeout": 60.0, "ctr": "/usr/bin/ctr"}
    assert import_images(host, images, check_mode=False)["imported"] == ["images/node.tar", "images/control-plane.tar"]
    assert f"registry.k8s.io/kube-apiserver:v{VERSION}" in containerd.images
    assert import_images(host, images, check_mode=False)["steps"] == []


@pytest.mark.parametrize(
    ("archive", "flannel"), [("bundle-1", "0.28.4"), ("bundle-a33fa162", "0.28.11")], indirect=["archive"]
)
def test_a_released_bundle_is_accepted_only_for_its_version_of_flannel(
    archive: BundleArchive, flannel: str, tmp_path: Path
) -> None:
    host = FakeHost(tmp_path / "host")
    host.write(f"{DEST}/manifest.json", archive.text)
    params = {"source": DEST, "roles": ["worker"], "images_run": False}
    check_images(host, {**params, "images": {"flannel": flannel}})
    with pytest.raises(InputError) as refusal:
        check_images(host, {**params, "images": {"flannel": "0.29.0"}})
    assert refusal.value.found == f"flannel {flannel}"
