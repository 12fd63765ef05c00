# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The upstream releases of Cilium and Calico: files and images, with checksums. Pure.

The same releases work with all Kubernetes versions in versions.py. The collection does not include their files; the
controller downloads them.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass


@dataclass(frozen=True)
class PinnedImage:
    name: str
    tag: str
    # The digest of the multi-architecture manifest list.
    digest: str

    @property
    def by_tag(self) -> str:
        return f"{self.name}:{self.tag}"

    @property
    def by_digest(self) -> str:
        """The name that containerd uses when a pod specifies both a tag and a digest."""
        return f"{self.name}@{self.digest}"


@dataclass(frozen=True)
class ProviderRelease:
    version: str
    # URL and SHA-256 of the upstream chart or manifest, by routing mode.
    files: Mapping[str, tuple[str, str]]
    images: tuple[PinnedImage, ...]
    # Images that only some settings need. Nodes pull them on demand, and bundles include them.
    optional: tuple[PinnedImage, ...] = ()
    # The oldest release from which upstream supports upgrading to this one.
    upgrades_from: str = ""
    # The x86-64 microarchitecture level that its images are built for.
    cpu_level: int = 1


_CILIUM_CHART = (
    "https://helm.cilium.io/cilium-1.20.5.tgz",
    "0c7592eb75179ecf46dd3ec22145916f0164c4401214ea15afb5b230b1d11a21",
)
_CALICO = "https://raw.githubusercontent.com/projectcalico/calico/v3.32.1/manifests/"
RELEASES = {
    "cilium": ProviderRelease(
        "1.20.5",
        {"vxlan": _CILIUM_CHART, "native": _CILIUM_CHART},
        (
            PinnedImage(
                "quay.io/cilium/cilium",
                "v1.20.5",
                "sha256:aa72499f075ad729947ea91b026218aceba24f1a8e4534bf36b8368c7c561526",
            ),
            PinnedImage(
                "quay.io/cilium/operator-generic",
                "v1.20.5",
                "sha256:c6e7de6665aa9701db86c4fe46828a75a0d167afe084a9ffb5bce34b2c4fa8c4",
            ),
        ),
        (
            PinnedImage(
                "quay.io/cilium/cilium-envoy",
                "v1.39.6-1794557904-dee711ff0e84b106edd0abcdd71961af1b870359",
                "sha256:bdef13043ebaa7b9dcd8e3a86be41080bb5369e017cd759a12daf89e2b8fafe7",
            ),
        ),
        # One minor version at a time.
        upgrades_from="1.19.0",
    ),
    "calico": ProviderRelease(
        "3.32.1",
        {
            "vxlan": (
                _CALICO + "calico-vxlan.yaml",
                "c2ab4f9a4ecde01d66e6f040d6745cd7f174d5ded573164c809ffb9f40a9d566",
            ),
            "bgp": (_CALICO + "calico.yaml", "a1df919d9721cf667accdc3e72848911b0cb25cfab7d2478ad0c996302c95744"),
        },
        (
            PinnedImage(
                "quay.io/calico/cni",
                "v3.32.1",
                "sha256:bb1567e3ed81e2e8414e9a68f186e1f7ffd4067a4871a9ae90896793af0190dd",
            ),
            PinnedImage(
                "quay.io/calico/node",
                "v3.32.1",
                "sha256:7f874b3f0b540c2b523aea9961ef5e2f43b0af9056a47874c916d6cf348168d3",
            ),
            PinnedImage(
                "quay.io/calico/kube-controllers",
                "v3.32.1",
                "sha256:18008f781c869376dbbc4dfb1ffe3afb46f7897887d4f20e080c420ac44a6612",
            ),
        ),
        upgrades_from="3.15.0",
        cpu_level=2,
    ),
}


def images_to_pull(provider: str) -> list[str]:
    """The images that every node needs for this pod network. Empty for providers that are not in the table."""
    return [image.by_digest for image in RELEASES[provider].images] if provider in RELEASES else []


def images_to_bundle(provider: str) -> dict[str, str]:
    """Map each image's name in a bundle (by tag) to the source that it is copied from (by digest)."""
    release = RELEASES.get(provider)
    return {image.by_tag: image.by_digest for image in (*release.images, *release.optional)} if release else {}
