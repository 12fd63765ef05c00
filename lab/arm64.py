# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an emulated arm64 worker needs from this machine: a cross-compiled bundle, and a way to run arm64 programs."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from lab import bundle, deps
from lab.cache import cached, content_key
from lab.components import KUBERNETES_CLIENTS, Component, Guest, build_queues, components, small_agnhost
from lab.debian import ARM64, SUITES, debootstrap
from lab.releases import Release
from lab.shell import run

SUFFIX = f"-{ARM64}"
TRIPLET = "aarch64-linux-gnu"
HOST_PACKAGES = (f"gcc-{TRIPLET}", "libc6-dev-arm64-cross", "qemu-user-static")
WORKER_BINARIES = ("kubeadm", "kubectl", "kubelet", "kube-proxy")
BINFMT = Path("/proc/sys/fs/binfmt_misc")
HANDLER = Path("/usr/lib/binfmt.d/qemu-aarch64.conf")


def allow_programs() -> None:
    """Let the kernel run arm64 programs with QEMU. On a machine with systemd, the package has already done that."""
    deps.install(HOST_PACKAGES)
    if not (BINFMT / "register").exists():
        run(["mount", "-t", "binfmt_misc", "binfmt_misc", BINFMT])
    if not (BINFMT / HANDLER.stem).exists():
        (BINFMT / "register").write_text(HANDLER.read_text("ascii").strip(), "ascii")


def _c_toolchain(cache: Path) -> dict[str, str]:
    """runc links libseccomp statically. That of the oldest suite works with every cross-compiler's C library."""
    suite, wanted = SUITES[-1], ("libseccomp-dev",)

    def extract(work: Path) -> None:
        debootstrap(suite, "extract", wanted, work / "root", arch=ARM64)

    root = cached(cache, "layers", "libseccomp-arm64", content_key(suite, wanted), extract) / "root"
    return {
        "CC": f"{TRIPLET}-gcc",
        "PKG_CONFIG_LIBDIR": f"{root}/usr/lib/{TRIPLET}/pkgconfig",
        "PKG_CONFIG_SYSROOT_DIR": str(root),
    }


def worker_components(release: Release) -> dict[str, Component]:
    """The components of a release, without those of a control plane node."""
    parts = {**components(release), "agnhost": small_agnhost()}
    del parts["etcd"]
    whole = parts["kubernetes"]
    sources = tuple(f"k8s.io/kubernetes/cmd/{name}" for name in WORKER_BINARIES)
    parts["kubernetes"] = Guest(
        whole.name, whole.version, whole.tags, whole.stamps, host=whole.module.name, sources=sources
    )
    return parts


def make_bundle(cache: Path, release: Release) -> Path:
    """Build or reuse a bundle for workers, and point `<cache>/bundles/<version>-arm64` to it."""
    deps.install(HOST_PACKAGES)
    parts = {
        name: replace(part, cross={"GOARCH": ARM64, **(_c_toolchain(cache) if part.cgo else {})})
        for name, part in worker_components(release).items()
    }
    # pause goes first, so that the two queues do not both compile the standard library.
    built = build_queues(cache, parts, [["pause"]])
    clients = ("kubernetes", "agnhost", *KUBERNETES_CLIENTS)
    built |= build_queues(cache, parts, (clients, [name for name in parts if name not in clients]))
    return bundle.assemble(cache, release, built, {"node": bundle.node_images(release, built)}, SUFFIX, arch=ARM64)
