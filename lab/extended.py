# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Extend a release's bundle with more images. Shared files are hard-linked."""

from __future__ import annotations

import io
import json
import os
import shutil
import tarfile
from collections.abc import Mapping, Sequence
from pathlib import Path

from lab.bundle import MANIFEST, NODES
from lab.cache import cached, content_key, file_sha256, point
from lab.errors import LabError
from lab.images import Image, Layer, write_archive
from lab.prebuilt import bundle_of
from lab.releases import Release
from lab.settings import LAB_DIR

ARCHIVE, REFERENCES = "images.tar", "references.json"


def image_archive(cache: Path, name: str, images: Sequence[Image], base: Layer) -> Path:
    """Write or reuse one archive of images. Returns its directory, which also has their references."""

    def make(work: Path) -> None:
        refs = write_archive(images, base, work / ARCHIVE)
        (work / REFERENCES).write_text(json.dumps(refs), encoding="utf-8")

    # The paths of the binaries already contain their cache keys.
    key = content_key([repr(image) for image in images], base.digest, LAB_DIR / "images.py")
    return cached(cache, "images", name, key, make)


def given_archive(cache: Path, name: str, source: Path) -> Path:
    """Copy or reuse an archive in the format of `docker save`. Returns its directory, like image_archive."""

    def make(work: Path) -> None:
        (work / REFERENCES).write_text(json.dumps(_references(source)), encoding="utf-8")
        # A hard link would let a later write to the source change the cached bundles.
        shutil.copyfile(source, work / ARCHIVE)

    return cached(cache, "images", f"{name}-given", content_key(source), make)


def _references(source: Path) -> list[dict[str, str]]:
    """Each tag in the archive with its image ID, which is the name of the image's configuration file."""
    how = f"Write it with: podman save --multi-image-archive --output {source} IMAGE:TAG ..."
    try:
        with tarfile.open(source, "r:") as archive:
            images = json.load(archive.extractfile("manifest.json") or io.BytesIO())
        refs = [
            {"ref": ref, "id": f"sha256:{Path(image['Config']).stem}"}
            for image in images
            for ref in image["RepoTags"] or ()
        ]
    except (tarfile.TarError, KeyError, TypeError, ValueError) as exc:
        raise LabError(f"{source} is not an uncompressed image archive: {exc}", how) from exc
    if not refs:
        raise LabError(f"{source} has no tagged image.", how)
    return refs


def bundle_name(release: Release, name: str) -> str:
    return f"{release.kubernetes}-{name}"


def make_extended_bundle(cache: Path, release: Release, name: str, archives: Sequence[Path]) -> Path:
    """Build or reuse the release's bundle with these archives. `<cache>/bundles/<version>-<name>` points to it."""
    return extend(cache, bundle_of(cache, release), bundle_name(release, name), archives)


def extend(
    cache: Path,
    plain: Path,
    name: str,
    archives: Sequence[Path],
    addon_files: Sequence[tuple[Mapping[str, str], Path]] = (),
) -> Path:
    """Build or reuse a copy of the bundle `plain` that also has these archives.

    addon_files: manifests and charts, each with its entry in the bundle's manifest.
    """

    def make(work: Path) -> None:
        manifest = json.loads((plain / MANIFEST).read_text(encoding="utf-8"))
        for row in (*manifest["files"], *manifest["images"]):
            target = work / row["path"]
            target.parent.mkdir(parents=True, exist_ok=True)
            os.link(plain / row["path"], target)
        for archive in archives:
            path = work / "images" / f"{archive.name}.tar"
            os.link(archive / ARCHIVE, path)
            refs = json.loads((archive / REFERENCES).read_text(encoding="utf-8"))
            facts = {"path": f"images/{path.name}", "sha256": file_sha256(path), "size": path.stat().st_size}
            manifest["images"].append({**facts, "roles": list(NODES), "refs": refs})
        for entry, source in addon_files:
            path = work / entry["path"]
            path.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(source, path)
            facts = {**entry, "sha256": file_sha256(path), "size": path.stat().st_size}
            manifest.setdefault("addon_files", []).append(facts)
        (work / MANIFEST).write_text(json.dumps(manifest, indent=1) + "\n", encoding="utf-8")

    files = [part for entry, source in addon_files for part in (dict(entry), source)]
    key = content_key(plain.name, [archive.name for archive in archives], Path(__file__), *files)
    made = cached(cache, "bundles", name, key, make)
    point(cache / "bundles" / name, made)
    return made
