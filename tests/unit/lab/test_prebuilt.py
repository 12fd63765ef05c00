# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The bundles whose Kubernetes comes from conda-forge."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from lab import conda, golang
from lab.components import NOT_ALIGNED, SHARING, components, small_agnhost
from lab.prebuilt import compiled, prebuilt_images
from lab.releases import release
from lab.settings import CHECKOUT


@pytest.mark.parametrize("version", conda.KUBERNETES)
def test_every_other_component_has_a_pinned_module(version: str) -> None:
    for name, part in components(release(version)).items():
        if name not in ("kubernetes", "pause"):
            assert f" v{part.version}" in (part.module / "go.mod").read_text(), name


def test_the_kubernetes_images_have_glibc_and_agnhost_comes_from_another_build() -> None:
    wanted, agnhost = release("1.33.4"), Path("/default/agnhost")
    built = {name: Path("/cache", name) for name in components(wanted)} | {"agnhost": agnhost.parent}
    images = {image.ref: image for group in prebuilt_images(wanted, built).values() for image in group}
    assert all(image.on_debian for ref, image in images.items() if ref.endswith(":v1.33.4"))
    assert not images["registry.k8s.io/etcd:3.5.33-0"].on_debian
    assert images[wanted.test_image].files == {"agnhost": agnhost}


@pytest.mark.parametrize("version", conda.KUBERNETES)
def test_kubernetes_is_not_compiled(version: str) -> None:
    parts = compiled(release(version))
    assert "kubernetes" not in parts
    assert parts["agnhost"].targets != ["tool"]


def test_the_release_of_a_first_lab_compiles_each_library_once() -> None:
    wanted = release(conda.NEWEST_KUBERNETES)
    parts = components(wanted)
    (module,) = {parts[name].module for name in SHARING}
    own, reference = golang.requirements(module), golang.requirements(parts["containerd"].module)
    different = {name for name in own.keys() & reference.keys() if own[name] != reference[name]}
    # Go selects the versions that flannel requires, even if only its tests import the library. flannel's own
    # module lists each of them, as a requirement or as an exclusion.
    flannel = golang.REQUIREMENT.findall((module.parent / f"flannel-{wanted.flannel}" / "go.mod").read_text())
    different = {name for name in different if (name, own[name]) not in flannel}
    different -= {name for name in different if name.endswith(("/go-grpc-middleware/v2", "/otelgrpc"))}
    assert different <= set(NOT_ALIGNED), f"Run: python3 -m lab align --kube-version {wanted.kubernetes}"
    assert f"=> go.etcd.io/etcd/server/v3 v{wanted.etcd}\n" in (module / "go.mod").read_text()


def test_the_shared_module_has_a_client_go_with_which_coredns_compiles() -> None:
    """CoreDNS 1.12 sets RetryOnError, which client-go 0.33 has dropped. flannel asks for a newer one."""
    coredns = components(release(conda.NEWEST_KUBERNETES))["coredns"]
    assert coredns.version.startswith("1.12."), "drop the exclusions from go.mod, and this test"
    assert {golang.requirements(coredns.module)[name][:6] for name in NOT_ALIGNED} == {"v0.32."}


def test_the_small_agnhost_has_the_subcommands_of_the_collection_and_its_examples() -> None:
    upstream = re.compile(r"""(?:args\W+|\.pod\([^\[\n]+)\["?([a-z-]+)""")
    files = [*CHECKOUT.glob("docs/examples/*.yml"), *CHECKOUT.glob("plugins/module_utils/verify/proof_*.py")]
    files.append(CHECKOUT / "plugins/module_utils/kube/agnhost.py")
    used = {name for path in files for name in upstream.findall(path.read_text())}
    assert {"netexec", "mounttest", "serve-hostname", "test-webserver"} <= used
    source = Path(small_agnhost().targets[0]).read_text()
    assert [name for name in used if f'/agnhost/{name}"' not in source] == []
