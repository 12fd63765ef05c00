# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The bundles whose Kubernetes comes from conda-forge."""

from __future__ import annotations

from pathlib import Path

import pytest

from lab import conda
from lab.components import components
from lab.prebuilt import prebuilt_images
from lab.releases import release


@pytest.mark.parametrize("version", conda.KUBERNETES)
def test_every_other_component_has_a_pinned_module(version: str) -> None:
    for name, part in components(release(version)).items():
        if name not in ("kubernetes", "pause"):
            assert f" v{part.version}" in (part.module / "go.mod").read_text(), name


def test_the_kubernetes_images_have_glibc_and_agnhost_comes_from_another_build() -> None:
    wanted, agnhost = release("1.33.4"), Path("/default/agnhost")
    built = {name: Path("/cache", name) for name in components(wanted)}
    images = {image.ref: image for group in prebuilt_images(wanted, built, agnhost).values() for image in group}
    assert all(image.on_debian for ref, image in images.items() if ref.endswith(":v1.33.4"))
    assert not images["registry.k8s.io/etcd:3.5.32-0"].on_debian
    assert images[wanted.test_image].files == {"agnhost": agnhost}
