# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the add-ons' images, with the paths and entry points of upstream's images."""

from __future__ import annotations

import tarfile
from collections.abc import Callable
from pathlib import Path

from lab import conda
from lab.cache import cached, content_key
from lab.components import Component
from lab.debian import debootstrap
from lab.images import SUITE, Image

# Kubernetes is built with this tag, so Go reuses the packages that both import.
TAGS = "grpcnotrace"
# The commands that local-path's helper and the manual's first application run.
BUSYBOX_COMMANDS = ("sh", "mkdir", "rm", "httpd")
# The variable that holds the version, by component.
VERSION_VARIABLES = {
    "argo-rollouts": "github.com/argoproj/argo-rollouts/utils/version.version",
    "gatekeeper": "github.com/open-policy-agent/gatekeeper/v3/pkg/version.Version",
    "local-path": "main.VERSION",
    "metrics-server": "k8s.io/client-go/pkg/version.gitVersion",
    "velero": "github.com/vmware-tanzu/velero/pkg/buildinfo.Version",
}


def component(name: str, version: str) -> Component:
    stamps = (f"{VERSION_VARIABLES[name]}=v{version}",) if name in VERSION_VARIABLES else ()
    return Component(name, version, tags=TAGS, stamps=stamps)


def _built(cache: Path, name: str, ref: str) -> Path:
    return component(name, ref.rpartition(":v")[2]).build(cache)


def _single(name: str, binary: str, path: str, user: str = "") -> Callable[[Path, str], Image]:
    """The recipe of an image whose only file is its entry point."""
    return lambda cache, ref: Image(ref, {path: _built(cache, name, ref) / binary}, (f"/{path}",), user=user)


def _velero(cache: Path, ref: str) -> Image:
    return Image(ref, {path.name: path for path in sorted(_built(cache, "velero", ref).iterdir())})


def _velero_plugin(cache: Path, ref: str) -> Image:
    name = "velero-plugin-for-aws"
    built = _built(cache, name, ref)
    files = {f"plugins/{name}": built / name, "bin/cp-plugin": built / "cp-plugin"}
    return Image(ref, files, ("cp-plugin", f"/plugins/{name}", f"/target/{name}"), user="65532:65532")


def _network_policies(cache: Path, ref: str) -> Image:
    # The manifest's arguments begin with the binary, so the image has no entry point.
    return Image(
        ref, {"bin/netpol": _built(cache, "kube-network-policies", ref) / "standard"}, command=("/bin/netpol",)
    )


def _traefik(cache: Path, ref: str) -> Image:
    # conda-forge's binary needs glibc's loader.
    files = {"usr/local/bin/traefik": conda.TRAEFIK.fetch(cache)}
    return Image(ref, files, ("/usr/local/bin/traefik",), on_debian=True)


def _busybox(cache: Path, ref: str) -> Image:
    def make(work: Path) -> None:
        debootstrap(SUITE, "extract", ["busybox-static"], work / "root.tar")
        with tarfile.open(work / "root.tar") as archive:
            binary = archive.extractfile("./usr/bin/busybox")
            assert binary is not None
            (work / "busybox").write_bytes(binary.read())
        (work / "root.tar").unlink()

    path = cached(cache, "components", "busybox", content_key(SUITE), make) / "busybox"
    return Image(ref, {f"bin/{command}": path for command in BUSYBOX_COMMANDS}, command=("sh",))


RECIPES: dict[str, Callable[[Path, str], Image]] = {
    "docker.io/library/busybox": _busybox,
    "docker.io/library/traefik": _traefik,
    "docker.io/openpolicyagent/gatekeeper": _single("gatekeeper", "gatekeeper", "manager", "65532:65532"),
    "docker.io/rancher/local-path-provisioner": _single(
        "local-path", "local-path-provisioner", "usr/bin/local-path-provisioner"
    ),
    "docker.io/velero/velero": _velero,
    "docker.io/velero/velero-plugin-for-aws": _velero_plugin,
    "quay.io/argoproj/argo-rollouts": _single("argo-rollouts", "rollouts-controller", "bin/rollouts-controller", "999"),
    "quay.io/metallb/controller": _single("metallb", "controller", "controller"),
    "quay.io/metallb/speaker": _single("metallb", "speaker", "speaker"),
    "registry.k8s.io/metrics-server/metrics-server": _single("metrics-server", "metrics-server", "metrics-server"),
    "registry.k8s.io/networking/kube-network-policies": _network_policies,
}


def image(cache: Path, ref: str) -> Image:
    """Build or reuse the binaries of the image with this name and tag."""
    return RECIPES[ref.rpartition(":")[0]](cache, ref)
