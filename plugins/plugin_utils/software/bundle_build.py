# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build a bundle on a machine with internet access: binaries, images, add-on files, manifest, SBOM and signature."""

from __future__ import annotations

import hashlib
import json
import os
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, NextStep, SetVariable
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.file_cache import file_sha256
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.software import HOST_PACKAGES, LB_PACKAGES
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases import download_sources, pod_networks, versions
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.chosen_versions import (
    chosen_release,
    with_containerd,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_list import files_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_archive import (
    MANIFEST,
    SBOM,
    SIGNATURE,
    pack,
    sbom,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.download_answers import UnusableAnswerError
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.downloads import Download, Opener
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.fetch import published_sum, size_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.release_fetch import download
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.release_files import (
    ReleaseFile,
    ReleaseStore,
    parse_release_files,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog, upstream_files
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.bundle_cache import sign
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.image_copy import Skopeo, name_images, pack_layout

ROLES = ("control_plane", "worker", "etcd")
NODES = ["control_plane", "worker"]
PROGRESS_SECONDS = 5.0
Display = Callable[[str], None]


@dataclass(frozen=True)
class BundleItem:
    """A file or image in the bundle. size is 0, and sha256 is "", when they are unknown."""

    name: str
    source: str
    size: int
    sha256: str


@dataclass
class DownloadProgress:
    """Shows the progress of the downloads every few seconds."""

    display: Display
    total: int
    received: dict[str, int] = field(default_factory=dict)
    last: float = field(default_factory=time.monotonic)

    def __call__(self, item: Download, received: int) -> None:
        self.received[item.path] = received
        if time.monotonic() - self.last >= PROGRESS_SECONDS:
            self.last = time.monotonic()
            of = f" of {self.total >> 20}" if self.total else ""
            self.display(f"bundle: fetched {sum(self.received.values()) >> 20}{of} MiB of {len(self.received)} files")


class BundleBuilder:
    """Builds the bundle of one release for one architecture. Downloads are kept in `work`, so a run can be resumed."""

    def __init__(self, opener: Opener, skopeo: Skopeo, display: Display, params: Mapping[str, Any]) -> None:
        self.opener = opener
        self.skopeo = skopeo
        self.display = display
        self.version, self.arch = str(params["kube_version"]), str(params["arch"])
        self.work = os.path.join(str(params["work"]), f"{self.version}-{self.arch}")
        chosen = with_containerd(params.get("chosen"), params.get("containerd"))
        release = chosen_release(self.version, chosen)
        rows = files_of(
            self.version, self.arch, ROLES, base=params["base"], checksums=params["checksums"], chosen=chosen
        )
        self.wanted: list[ReleaseFile] = parse_release_files(rows)
        repository = str(params["image_repository"])
        cni = str(params.get("cni") or "flannel")
        # Copy by digest, so that these tags cannot resolve to different images.
        self.pinned = {**pod_networks.images_to_bundle(cni), **catalog.images_to_bundle(params.get("addons"))}
        node = versions.images(self.version, False, repository, flannel=cni == "flannel", release=release)
        plane = versions.images(self.version, True, repository, flannel=cni == "flannel", release=release)
        plane, node = [ref for ref in plane if ref not in node], [*node, *self.pinned]
        # The manifest takes the other versions from the files.
        self.image_versions = {"flannel": release.flannel} if cni == "flannel" else {}
        self.addons = catalog.chosen(params.get("addons"), for_bundle=True)
        self.sources = {"kube_source_files": params["base"], "kube_source_checksums": params["checksums"]}
        self.images = {"node": (node, NODES), "control-plane": (plane, ["control_plane"])}

    def items(self) -> list[BundleItem]:
        """List the bundle's content without downloading it."""
        found = []
        for one in self.wanted:
            item = one.download
            sha256 = item.sha256 or self._published(item)
            found.append(BundleItem(item.path.rsplit("/", 1)[1], item.urls[0], size_of(self.opener, item), sha256))
        for row in upstream_files.bundle_rows(self.addons, self.sources):
            url = download_sources.mirrored(row["source"], self.sources["kube_source_files"])
            size = size_of(self.opener, Download(row["path"], (url,), row["sha256"]))
            found.append(BundleItem(row["path"], url, size, row["sha256"]))
        for refs, _roles in self.images.values():
            found += [BundleItem(ref, f"docker://{ref}", *self.skopeo.inspect(ref)) for ref in refs]
        return found

    def _published(self, item: Download) -> str:
        try:
            return published_sum(self.opener, item)
        except UnusableAnswerError as exc:
            raise UnreachableError(
                "A file's checksum cannot be downloaded",
                where=item.path,
                found=str(exc),
                next_step=NextStep("Correct kube_source_files", OR, ", or ", SetVariable("kube_source_checksums")),
            ) from exc

    def make(self, target: str, signing_key: bytes | None, key_path: str) -> dict[str, Any]:
        """Collect everything, then sign the manifest and pack the bundle. Returns the manifest."""
        manifest = self.collect()
        self._pack(manifest, json.dumps(manifest, indent=1).encode(), target, signing_key, key_path)
        return manifest

    def collect(self) -> dict[str, Any]:
        """Download everything to the work directory, and write the manifest there. Returns the manifest."""
        store = ReleaseStore(Host(), os.path.abspath(self.work))
        os.makedirs(self.work, exist_ok=True)
        missing = store.missing(self.wanted, self.version)
        if missing:
            sizes = sum(size_of(self.opener, one.download) for one in missing)
            self.display(f"bundle: {len(missing)} files to fetch, {sizes >> 20} MiB")
            download(store, self.opener, missing, DownloadProgress(self.display, sizes))
        manifest = store.manifest(self.wanted, self.version, self.arch)
        store.write(manifest)
        manifest = {**manifest, "versions": {**manifest["versions"], **self.image_versions}}
        addon_files = upstream_files.copy_to_bundle(self.addons, self.sources, self._path(""), self.opener)
        manifest = {**manifest, "addon_files": addon_files} if addon_files else manifest
        manifest = {**manifest, "images": [self._archive(name) for name in self.images], "packages": packages()}
        text = json.dumps(manifest, indent=1).encode()
        self._write(
            SBOM,
            json.dumps(sbom(manifest, f"urn:quorum.kubeadm:{hashlib.sha256(text).hexdigest()}"), indent=1).encode(),
        )
        manifest["sbom"] = {"path": SBOM, "sha256": file_sha256(self._path(SBOM))}
        self._write(f"packed/{MANIFEST}", json.dumps(manifest, indent=1).encode())
        return manifest

    def _pack(
        self, manifest: Mapping[str, Any], text: bytes, target: str, signing_key: bytes | None, key_path: str
    ) -> None:
        names = {MANIFEST: self._path(f"packed/{MANIFEST}"), SBOM: self._path(SBOM)}
        if signing_key is not None:
            self._write(SIGNATURE, sign(text, signing_key, key_path))
            names[SIGNATURE] = self._path(SIGNATURE)
        for row in (*manifest["files"], *manifest["images"], *manifest.get("addon_files", ())):
            names[row["path"]] = self._path(row["path"])
        self.display(f"bundle: packing {target}")
        pack(names, target)

    def _archive(self, name: str) -> dict[str, Any]:
        """Create an archive of images, unless it exists with the same images."""
        refs, roles = self.images[name]
        path, record = f"images/{name}.tar", self._path(f"images/{name}.json")
        os.makedirs(self._path("images"), exist_ok=True)
        entry = _load(record)
        if [row["ref"] for row in entry.get("refs", [])] != sorted(refs) or not os.path.exists(self._path(path)):
            layout = self._path(f"images/{name}.layout")
            for number, ref in enumerate(refs, 1):
                self.display(f"bundle: image {number} of {len(refs)} for {name}: {ref}")
                self.skopeo.copy(ref, layout, self.pinned.get(ref, ref))
            ids = name_images(layout)
            pack_layout(layout, self._path(path))
            entry = {
                "path": path,
                "sha256": file_sha256(self._path(path)),
                "size": os.stat(self._path(path)).st_size,
                "roles": roles,
                "refs": [{"ref": ref, "id": ids[ref]} for ref in sorted(refs)],
            }
            self._write(f"images/{name}.json", json.dumps(entry).encode())
        return entry

    def _path(self, name: str) -> str:
        return os.path.join(os.path.abspath(self.work), name)

    def _write(self, name: str, content: bytes) -> None:
        os.makedirs(os.path.dirname(self._path(name)), exist_ok=True)
        with open(self._path(name), "wb") as stream:
            stream.write(content)


def _load(path: str) -> dict[str, Any]:
    try:
        with open(path, encoding="utf-8") as stream:
            found: dict[str, Any] = json.load(stream)
            return found
    except (OSError, ValueError):
        return {}


def packages() -> dict[str, list[str]]:
    """The distribution packages that hosts need, by OS family."""
    return {family: sorted([*names, *LB_PACKAGES]) for family, names in HOST_PACKAGES.items()}


def items_table(items: list[BundleItem]) -> str:
    """Format the bundle's content as a table."""
    lines = [f"{'MIB':>7}  {'SHA256':<16}  WHAT"]
    for item in items:
        size = f"{item.size / (1 << 20):7.1f}" if item.size else f"{'?':>7}"
        lines.append(f"{size}  {item.sha256[:16] or '-':<16}  {item.name}  {item.source}")
    lines.append(f"{sum(item.size for item in items) / (1 << 20):7.1f}  total")
    return "\n".join(lines)
