# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kubernetes' own conformance suite, built from source, and the images that its tests start.

The images have the names and versions that the suite expects. They contain the lab's builds and Debian's packages,
whose versions may differ.
"""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from lab import golang
from lab.cache import cached, content_key, file_sha256
from lab.components import Component, components, kubernetes
from lab.debian import debootstrap, slim
from lab.errors import LabError
from lab.images import SUITE, Image, Layer, write_archive
from lab.releases import release
from lab.settings import LAB_DIR
from lab.shell import output

NAME = "conformance"
PROGRAM = "e2e.test"
PACKAGE = "k8s.io/kubernetes/test/e2e"
# The suite checks that an old aggregated API server still works.
SAMPLE_APISERVER = "0.29.2"
# Files in Kubernetes' source that pods serve: name in the image -> path.
NAUTILUS = {name: f"test/images/nautilus/html/{name}" for name in ("data.json", "nautilus.jpg")}
CERTIFICATE = {name: f"test/images/agnhost/porter/{name}" for name in ("localhost.crt", "localhost.key")}

PACKAGES = (
    "bash", "bind9-dnsutils", "busybox", "curl", "iperf", "iproute2", "netcat-openbsd", "nginx", "util-linux",
)  # fmt: skip
FILES = LAB_DIR / "test-images"
SETUP = "/usr/local/sbin/lab-test-images"
NGINX = ("nginx", "-e", "/dev/stderr", "-g", "daemon off;")
# Debian's busybox shell drops variables such as data-1. The upstream image's shell keeps them, and so does bash.
BUSYBOX = r"""
chroot "$1" /usr/bin/busybox --install -s /usr/bin
ln -sf bash-static "$1/usr/bin/sh"
printf 'root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n' >"$1/etc/passwd"
printf 'root:x:0:\nnogroup:x:65534:\n' >"$1/etc/group"
"""
# The suite's other images are not used by conformance tests.
PUBLISHED = re.compile(r"registry\.k8s\.io/(?:e2e-test-images/)?([^/:]+):\S+")


@dataclass(frozen=True)
class Suite:
    """The built suite. images: a directory of archives that every node can read."""

    programs: Path
    images: Path

    def print(self, what: str) -> str:
        """Return the test binary's output for one of its --list options."""
        return output([self.programs / PROGRAM, what])


def build(cache: Path, version: str) -> Suite:
    """Build or reuse the suite of a Kubernetes version, and its images."""
    wanted = release(version)
    if not (_module(version) / "go.sum").is_file():
        raise LabError(
            f"The lab cannot build the conformance suite of Kubernetes {version} yet.",
            f"python3 -m maintenance.release {version} --lab",
        )
    parts = {name: components(wanted)[name].build(cache) for name in ("kubernetes", "coredns", "etcd")}
    parts["sample-apiserver"] = Component("sample-apiserver", SAMPLE_APISERVER).build(cache)
    programs = _programs(cache, version)
    key = content_key({name: path.name for name, path in parts.items()}, programs.name, FILES, Path(__file__))

    def make(work: Path) -> None:
        listed = Suite(programs, work).print("--list-images").split()
        write_archive(images(references(listed), parts, programs), _tree(work, parts, programs), work / "images.tar")
        busybox = [Image(ref, {}, (), ("sh",), on_debian=True) for ref in references(listed)["busybox"]]
        write_archive(busybox, _busybox(work), work / "busybox.tar")
        for layer in work.glob("*.layer.tar"):
            layer.unlink()

    # The images are stored with the bundles, because the nodes mount that directory.
    return Suite(programs, cached(cache, "bundles", f"{NAME}-{version}", key, make))


def _module(version: str) -> Path:
    return LAB_DIR / "go" / f"{NAME}-{version}"


def _programs(cache: Path, version: str) -> Path:
    """Build or reuse the test binary, its parallel runner, and the source files that the test images need."""
    module = _module(version)
    flags = kubernetes(version).flags
    files = {**NAUTILUS, **CERTIFICATE}

    def make(work: Path) -> None:
        golang.build(cache, module, work, name="conformance", packages=["tool"], flags=flags, cgo=False)
        golang.build_tests(cache, module, work / PROGRAM, package=PACKAGE, flags=flags)
        source = golang.sources(cache, module, "k8s.io/kubernetes")
        for name, path in files.items():
            shutil.copyfile(source / path, work / name)

    key = content_key(golang.GO_VERSION, golang.BUILD_FLAGS, flags, files, module)
    return cached(cache, "components", f"{NAME}-{version}", key, make)


def references(listed: Iterable[str]) -> dict[str, list[str]]:
    """Group the upstream images in the suite's list by name. Some have several versions."""
    found: dict[str, list[str]] = {}
    for ref in sorted(listed):
        if match := PUBLISHED.fullmatch(ref):
            found.setdefault(match[1], []).append(ref)
    return found


def images(refs: Mapping[str, Sequence[str]], parts: Mapping[str, Path], programs: Path) -> list[Image]:
    """The images that conformance tests start, except busybox. Nodes have pause already."""
    sample = "sample-apiserver"
    recipes = {
        "agnhost": Image("", {}, ("/agnhost",), ("pause",), on_debian=True),
        "nautilus": Image(
            "", {name: programs / name for name in NAUTILUS}, ("/agnhost",), ("test-webserver",), on_debian=True
        ),
        "glibc-dns-testing": Image("", {}, (), ("bash",), on_debian=True),
        "nginx": Image("", {}, (), NGINX, on_debian=True),
        "nonewprivs": Image("", {}, (), ("nonewprivs",), on_debian=True),
        sample: Image("", {sample: parts[sample] / sample}, (f"/{sample}",)),
        "etcd": Image("", {"usr/local/bin/etcd": parts["etcd"] / "etcd"}),
    }
    return [replace(recipe, ref=ref) for name, recipe in recipes.items() for ref in refs[name]]


def _tree(work: Path, parts: Mapping[str, Path], programs: Path) -> Layer:
    """Return the base layer of most test images: Debian's packages of upstream's tools, and the test binaries."""
    files = {
        "agnhost": parts["kubernetes"] / "agnhost",
        "coredns": parts["coredns"] / "coredns",
        "usr/local/bin/nonewprivs": programs / "nonewprivs",
        **{name: programs / name for name in CERTIFICATE},
    }
    added = work / "added"
    for name, source in files.items():
        (added / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, added / name)
    hooks = [f"--customize-hook=sync-in {directory} /" for directory in (FILES, added)]
    hooks += [f'--customize-hook=chroot "$1" {SETUP}', f'--customize-hook=rm "$1{SETUP}"']
    layer = _layer(work, "tree", "essential", PACKAGES, hooks)
    shutil.rmtree(added)
    return layer


def _busybox(work: Path) -> Layer:
    return _layer(
        work, "busybox", "extract", ["base-files", "bash-static", "busybox-static"], [f"--extract-hook={BUSYBOX}"]
    )


def _layer(work: Path, name: str, variant: str, packages: Sequence[str], hooks: Sequence[str]) -> Layer:
    full, path = work / f"{name}.full.tar", work / f"{name}.layer.tar"
    debootstrap(SUITE, variant, packages, full, hooks)
    slim(full, path, {})
    full.unlink()
    return Layer(path, file_sha256(path))
