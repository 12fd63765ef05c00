# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bundles of older releases, whose Kubernetes binaries come from conda-forge instead of being compiled."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

from lab import conda
from lab.bundle import assemble, images, make_bundle
from lab.components import KUBERNETES_CLIENTS, Component, build_queues, components, small_agnhost
from lab.images import Image, base_layer
from lab.releases import Release

# These are built before the others, which then reuse the standard library and gRPC. Two Go commands that run at the
# same time would both compile them.
FIRST = ("pause", "containerd")


def bundle_of(cache: Path, release: Release) -> Path:
    """Build or reuse a release's bundle, and point `<cache>/bundles/<version>` to it."""
    prebuilt = release.kubernetes in conda.KUBERNETES
    return make_prebuilt_bundle(cache, release) if prebuilt else make_bundle(cache, release)


def compiled(release: Release) -> dict[str, Component]:
    """Return the components that a release's bundle needs from source."""
    parts = components(release)
    if release.kubernetes in conda.KUBERNETES:
        del parts["kubernetes"]
        parts["agnhost"] = small_agnhost()
    return parts


def prebuilt_images(release: Release, built: dict[str, Path]) -> dict[str, list[Image]]:
    """The images of a release by archive. conda-forge's binaries need Debian's glibc."""

    def adapted(image: Image) -> Image:
        needs_glibc = any(path.parent == built["kubernetes"] for path in image.files.values())
        return replace(image, on_debian=True) if needs_glibc else image

    return {name: [adapted(image) for image in group] for name, group in images(release, built).items()}


def _gather(cache: Path, release: Release) -> dict[str, Path]:
    """Build or reuse everything for the bundle. The downloads and the base layer overlap with the first builds."""
    parts = compiled(release)
    others = [name for name in parts if name not in (*FIRST, *KUBERNETES_CLIENTS)]

    def download() -> None:
        for name in (*FIRST[1:], *KUBERNETES_CLIENTS, *others):
            parts[name].download(cache)

    with ThreadPoolExecutor() as pool:
        binaries = pool.submit(conda.KUBERNETES[release.kubernetes].fetch, cache)
        # A failure in the background is reported when the same step is repeated in the foreground.
        pool.submit(base_layer, cache)
        pool.submit(download)
        built = build_queues(cache, parts, [FIRST])
        built["kubernetes"] = binaries.result()
        return built | build_queues(cache, parts, [KUBERNETES_CLIENTS, others])


def make_prebuilt_bundle(cache: Path, release: Release) -> Path:
    built = _gather(cache, release)
    return assemble(cache, release, built, prebuilt_images(release, built))
