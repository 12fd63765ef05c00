# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make sure that images are intact and on disk.

containerd syncs an image's archives and its own database, but not the files that it unpacks. After a power cut, it
therefore lists images whose binaries are empty. Its own option to sync them flushes the whole file system, which would
stall etcd.

An image is recorded here once its files are on disk. One without a valid record is compared with its archives.
"""

from __future__ import annotations

import hashlib
import os
import tarfile
import zlib
from collections.abc import Collection, Mapping

from ..common.next_steps import THEN_RERUN, NextStep, Shell
from ..errors import CommandError
from ..host.atomic_write import sync_files, sync_trees
from ..host.file_cache import file_sha256
from ..host.host import Host
from .bundle import MACHINES
from .containerd import Containerd
from .image_layers import damaged_entries, is_readable, repair_entries
from .image_records import ImageRecords, UnpackedLayer

# A read-only check's results. The files may not be on disk yet, so these are valid only until the next boot.
CHECKED = "/run/quorum-kubeadm/checked-images.json"
UNREADABLE = (OSError, EOFError, tarfile.TarError, zlib.error)


def chain_ids(diff_ids: list[str]) -> list[str]:
    """The names of the layers' snapshots, as the OCI image specification defines them."""
    chains = diff_ids[:1]
    for diff_id in diff_ids[1:]:
        chains.append("sha256:" + hashlib.sha256(f"{chains[-1]} {diff_id}".encode()).hexdigest())
    return chains


def read_layers(containerd: Containerd, digest: str, *, unpack: bool) -> list[UnpackedLayer]:
    """An image's layers, lowest first, or none if it is not unpacked. unpack: finish an interrupted unpacking."""
    manifest = containerd.document(digest)
    machine = MACHINES.get(os.uname().machine)
    for row in manifest.get("manifests", ()):
        if [row.get("platform", {}).get(key) for key in ("os", "architecture")] == ["linux", machine]:
            manifest = containerd.document(row["digest"])
            break
    blobs = [row["digest"] for row in manifest.get("layers", ())]
    config = containerd.document(manifest["config"]["digest"]) if blobs else {}
    chains = chain_ids(config.get("rootfs", {}).get("diff_ids", []))
    if not chains:
        return []
    folders = containerd.snapshot_folders(chains[-1])
    if not folders and unpack:
        containerd.unpack(digest)
        folders = containerd.snapshot_folders(chains[-1])
    return [UnpackedLayer(*row) for row in zip(chains, blobs, folders)]


class ImageKeeper:
    """Checks, repairs and syncs images. Each method takes their digests by reference."""

    def __init__(self, host: Host, containerd: Containerd) -> None:
        self.containerd = containerd
        self.synced, self.checked = ImageRecords(host), ImageRecords(host, CHECKED)
        self._older: Collection[str] | None = None
        self._damage: dict[UnpackedLayer, list[str]] = {}
        self._on_disk: set[UnpackedLayer] = set()

    def unsynced(self, images: Mapping[str, str]) -> list[str]:
        return [ref for ref, digest in images.items() if not self.synced.has(digest)]

    def before_unpacking(self) -> None:
        """Note the existing layers. Those that follow have not been through a power cut, and need no comparison."""
        self._older = self.containerd.snapshots()

    def damaged(self, images: Mapping[str, str], *, remember: bool = False) -> dict[str, list[str]]:
        """The damaged paths by reference. remember: skip the intact images from now on, until the next boot."""
        found = {}
        for ref in self.unsynced(images):
            if self.checked.has(images[ref]):
                continue
            layers = read_layers(self.containerd, images[ref], unpack=False)
            if names := [name for layer in layers for name in self._compare(ref, layer)]:
                found[ref] = names
            elif remember and layers:
                self.checked.add(images[ref], layers)
        return found

    def secure(self, images: Mapping[str, str]) -> list[str]:
        """Repair the images, and wait until they are on disk. Returns those that were damaged."""
        repaired = []
        for ref in self.unsynced(images):
            layers = read_layers(self.containerd, images[ref], unpack=True)
            if [layer for layer in layers if self._compare(ref, layer)]:
                repaired.append(ref)
            for layer in layers:
                self._secure_layer(ref, layer)
            self.synced.add(images[ref], layers)
        return repaired

    def _compare(self, ref: str, layer: UnpackedLayer) -> list[str]:
        if layer not in self._damage:
            is_new = self._older is not None and layer.chain not in self._older
            try:
                skip = is_new or not is_readable(layer.blob)
                self._damage[layer] = [] if skip else damaged_entries(layer.blob, layer.folder)
            except UNREADABLE as exc:
                raise _beyond_repair(ref, f"{layer.blob}: {exc}") from exc
        return self._damage[layer]

    def _secure_layer(self, ref: str, layer: UnpackedLayer) -> None:
        if layer in self._on_disk:
            return
        if self._damage[layer] and f"sha256:{file_sha256(layer.blob)}" != layer.digest:
            raise _beyond_repair(ref, f"{layer.blob} has the wrong checksum")
        try:
            if self._damage[layer]:
                repair_entries(layer.blob, layer.folder, self._damage[layer])
            sync_trees(layer.folder)
            sync_files([os.path.dirname(layer.folder), os.path.dirname(layer.blob)])
        except OSError as exc:
            raise CommandError(
                f"The files of the image {ref} could not be written to disk",
                where=layer.folder,
                found=str(exc),
                next_step=NextStep("Check the disk and its free space, ", THEN_RERUN),
            ) from exc
        self._on_disk.add(layer)


def keep_images(keeper: ImageKeeper, images: Mapping[str, str], *, check_mode: bool) -> list[str]:
    """Secure the images, or only compare them. Returns the steps."""
    return [f"repair {ref}" for ref in (keeper.damaged(images) if check_mode else keeper.secure(images))]


def _beyond_repair(ref: str, found: str) -> CommandError:
    return CommandError(
        f"containerd's archive of the image {ref} is damaged",
        where="containerd",
        found=found,
        next_step=NextStep(
            "A power cut cannot cause this, so check the disk. Remove the image with ",
            Shell(f"ctr -n k8s.io images rm --sync {ref}"),
            " and its other names in the same way, ",
            THEN_RERUN,
        ),
    )
