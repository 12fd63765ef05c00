# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Import a bundle's images into containerd, if they are missing or different, and pin them."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Any

from ..errors import CommandError, InputError
from ..host.file_cache import json_object, write_json
from ..host.file_specs import check_path
from ..host.host import Host
from .bundle import ImageArchive, parse_bundle
from .containerd import NAMESPACE, Containerd, ContainerdImage

STATE = "/var/lib/quorum-kubeadm/images.json"
RECORDED_ARCHIVES = 20


@dataclass(frozen=True)
class ImagePlan:
    """Archives to import, and existing images to pin."""

    imports: tuple[ImageArchive, ...]
    pins: tuple[str, ...]
    # The digests of the images that need no import, by reference.
    present: dict[str, str]

    def steps(self) -> list[str]:
        return [f"import {a.path} ({', '.join(a.refs)})" for a in self.imports] + [f"pin {ref}" for ref in self.pins]


class ImageImporter:
    """Imports archives. Records the digests of imported images, so a second run needs only one call."""

    def __init__(self, host: Host, containerd: Containerd) -> None:
        self.host = host
        self.containerd = containerd
        archives = json_object(host.read_text(STATE)).get("archives")
        self.recorded: dict[str, Any] = archives if isinstance(archives, dict) else {}

    def plan(self, archives: list[ImageArchive]) -> ImagePlan:
        images = self.containerd.images()
        imports = [a for a in archives if not all(self._is_current(a, ref, images.get(ref)) for ref in a.refs)]
        imported = {ref for archive in imports for ref in archive.refs}
        refs = [ref for archive in archives for ref in archive.refs if ref not in imported]
        present = {ref: images[ref].digest for ref in refs}
        return ImagePlan(tuple(imports), tuple(ref for ref in refs if not images[ref].pinned), present)

    def _is_current(self, archive: ImageArchive, ref: str, image: ContainerdImage | None) -> bool:
        if image is None:
            return False
        known = self.recorded.get(archive.sha256)
        if isinstance(known, dict) and ref in known:
            return bool(known[ref] == image.digest)
        return self.containerd.config_digest(image.digest) == archive.refs[ref]

    def apply(self, plan: ImagePlan, source: str, archives: list[ImageArchive], *, unpack: bool) -> dict[str, str]:
        """Returns the digests of all the archives' images, by reference."""
        for archive in plan.imports:
            self.containerd.load(self.host.real(f"{source}/{archive.path}"), unpack=unpack)
        images = self.containerd.images() if plan.imports or self._is_unrecorded(archives) else {}
        for ref in [*plan.pins, *self._unpinned(plan.imports, images)]:
            self.containerd.pin(ref)
        if images:
            self._record(archives, images)
        return plan.present | {ref: images[ref].digest for archive in plan.imports for ref in archive.refs}

    def _unpinned(self, archives: tuple[ImageArchive, ...], images: dict[str, ContainerdImage]) -> list[str]:
        refs = [ref for archive in archives for ref in archive.refs]
        missing = [ref for ref in refs if ref not in images]
        if missing:
            raise CommandError(
                "An archive does not contain all the images listed in the bundle's manifest",
                where=", ".join(archive.path for archive in archives),
                found=f"missing in containerd after the import: {', '.join(missing)}",
                next_step="Create the bundle again",
            )
        return [ref for ref in refs if not images[ref].pinned]

    def _is_unrecorded(self, archives: list[ImageArchive]) -> bool:
        return any(set(self.recorded.get(archive.sha256, {})) != set(archive.refs) for archive in archives)

    def _record(self, archives: list[ImageArchive], images: dict[str, ContainerdImage]) -> None:
        for archive in archives:
            self.recorded.pop(archive.sha256, None)
            self.recorded[archive.sha256] = {ref: images[ref].digest for ref in archive.refs}
        kept = dict(list(self.recorded.items())[-RECORDED_ARCHIVES:])
        write_json(self.host, STATE, {"archives": kept})


def plan_import(
    host: Host, params: dict[str, Any], *, check_mode: bool
) -> tuple[ImageImporter, list[ImageArchive], ImagePlan]:
    """Check the arguments, and compare the bundle with containerd's list of images."""
    source = check_path(params["source"])
    if not re.fullmatch(NAMESPACE, params["namespace"]):
        found = repr(params["namespace"][:80])
        raise InputError("Invalid containerd namespace", found=found, next_step="Correct `namespace`")
    archives = parse_bundle(host.read_text(f"{source}/manifest.json"), source).images_for(params["roles"])
    ctr = check_path(params["ctr"])
    store = ImageImporter(
        host, Containerd(host, ctr, params["namespace"], params["timeout"], absent_is_empty=check_mode)
    )
    return store, archives, store.plan(archives)
