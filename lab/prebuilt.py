# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bundles of older releases, whose Kubernetes binaries come from conda-forge instead of being compiled."""

from __future__ import annotations

import json
from dataclasses import asdict, replace
from pathlib import Path

from lab import conda
from lab.bundle import FORMAT, MANIFEST, _archives, _binaries, _cni_plugins, images, make_bundle
from lab.cache import cached, content_key, point
from lab.components import components, kubernetes
from lab.images import Image, base_layer
from lab.releases import DEFAULT, Release
from lab.settings import LAB_DIR


def bundle_of(cache: Path, release: Release) -> Path:
    """Build or reuse a release's bundle, and point `<cache>/bundles/<version>` to it."""
    prebuilt = release.kubernetes in conda.KUBERNETES
    return make_prebuilt_bundle(cache, release) if prebuilt else make_bundle(cache, release)


def prebuilt_images(release: Release, built: dict[str, Path], agnhost: Path) -> dict[str, list[Image]]:
    """The images of a release by archive. conda-forge's binaries need Debian's glibc, and do not include agnhost."""

    def adapted(image: Image) -> Image:
        if image.ref == release.test_image:
            return replace(image, files={"agnhost": agnhost})
        needs_glibc = any(path.parent == built["kubernetes"] for path in image.files.values())
        return replace(image, on_debian=True) if needs_glibc else image

    return {name: [adapted(image) for image in group] for name, group in images(release, built).items()}


def make_prebuilt_bundle(cache: Path, release: Release) -> Path:
    built = {name: part.build(cache) for name, part in components(release).items() if name != "kubernetes"}
    built["kubernetes"] = conda.KUBERNETES[release.kubernetes].fetch(cache)
    agnhost = kubernetes(DEFAULT).build(cache) / "agnhost"
    sources = [path.name for path in (*built.values(), agnhost.parent)]
    recipe = [LAB_DIR / name for name in ("bundle.py", "images.py", "prebuilt.py")]
    key = content_key(asdict(release), sources, base_layer(cache).digest, *recipe)

    def make(work: Path) -> None:
        manifest = {
            "format": FORMAT,
            "kube_version": release.kubernetes,
            "arch": "amd64",
            "versions": {name: version for name, version in asdict(release).items() if name != "kubernetes"},
            "files": _binaries(work, built) + _cni_plugins(work, built),
            "images": _archives(work, prebuilt_images(release, built, agnhost), base_path=cache),
        }
        (work / MANIFEST).write_text(json.dumps(manifest, indent=1) + "\n")

    bundle = cached(cache, "bundles", release.kubernetes, key, make)
    point(cache / "bundles" / release.kubernetes, bundle)
    return bundle
