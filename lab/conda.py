# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Binaries from conda-forge: programs that cannot be built as a dependency of a Go module, and older Kubernetes."""

from __future__ import annotations

import hashlib
import shutil
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from lab.cache import cached, content_key, file_sha256
from lab.errors import LabError
from lab.shell import run

CHANNEL = "conda-forge"
KUBERNETES_PACKAGES = ("kubernetes-server", "kubernetes-node", "kubernetes-client")
KUBERNETES_BINARIES = (
    *("kubeadm", "kubelet", "kubectl"),
    *("kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy"),
)


def available() -> bool:
    return shutil.which("micromamba") is not None


def install(packages: Sequence[str], prefix: Path, *options: str) -> None:
    """Install packages into a new directory. options: more arguments for micromamba."""
    if not available():
        raise LabError(
            f"The lab takes {', '.join(packages)} from {CHANNEL}, which needs micromamba, and it is not in PATH.",
            "Install micromamba, and run the command again",
        )
    channel = ("--override-channels", "--channel", CHANNEL)
    run(["micromamba", "create", "--quiet", "--yes", *options, *channel, "--prefix", prefix, *packages])


def install_python(version: str, prefix: Path, final: Path) -> None:
    """Install a Python series into `prefix`, to be run from `final`. Paths such as OpenSSL's are built in."""
    install([f"python={version}"], prefix, "--no-pyc", "--relocate-prefix", str(final))


def _extract(packages: Sequence[str], binaries: Sequence[str], work: Path) -> None:
    """Download packages without their dependencies, and keep only these binaries."""
    prefix = work / "prefix"
    install(packages, prefix, "--no-deps")
    for binary in binaries:
        (prefix / "bin" / binary).rename(work / binary)
    shutil.rmtree(prefix)


@dataclass(frozen=True)
class CondaBinary:
    """One static binary of a package. `sha256` is the checksum of the binary."""

    package: str
    version: str
    build: str
    binary: str
    sha256: str

    def fetch(self, cache: Path) -> Path:
        """Download or reuse the binary, and return its path."""
        name = f"{self.package}-{self.version}"
        return cached(cache, "components", name, content_key(self.sha256), self._make) / self.binary

    def _make(self, work: Path) -> None:
        wanted = f"{self.package}={self.version}={self.build}"
        _extract([wanted], [self.binary], work)
        if (found := file_sha256(work / self.binary)) != self.sha256:
            raise LabError(f"{self.binary} from {wanted} has the checksum {found} instead of {self.sha256}.")


@dataclass(frozen=True)
class CondaKubernetes:
    """The binaries of a Kubernetes release, which may need glibc. `sha256` is the checksum of their checksums."""

    version: str
    build: str
    sha256: str

    def fetch(self, cache: Path) -> Path:
        """Download or reuse the binaries, and return their directory."""
        return cached(cache, "components", f"kubernetes-{self.version}", content_key(self.sha256), self._make)

    def _make(self, work: Path) -> None:
        _extract([f"{name}={self.version}={self.build}" for name in KUBERNETES_PACKAGES], KUBERNETES_BINARIES, work)
        sums = "".join(file_sha256(work / binary) for binary in KUBERNETES_BINARIES)
        if (found := hashlib.sha256(sums.encode()).hexdigest()) != self.sha256:
            raise LabError(
                f"Kubernetes {self.version} from {CHANNEL} has the checksum {found} instead of {self.sha256}."
            )


KUBERNETES = {
    "1.34.3": CondaKubernetes(
        "1.34.3", "h6950dcc_0", "46938b3d2af0bdfc5d728039dc07bbff1751b9e5ce77948947dec74609275d39"
    ),
    "1.34.0": CondaKubernetes(
        "1.34.0", "h6950dcc_0", "5e57296b3d56db56f46c9a803f6edc03d326e2a7ee2eb6e4988eeeea9b32839c"
    ),
    "1.33.4": CondaKubernetes(
        "1.33.4", "hc050d84_0", "42c22be15c050c9d180016aee8a724a71807be1f4d01ef9ba35682f98b4914b0"
    ),
    "1.32.3": CondaKubernetes(
        "1.32.3", "h6d84b8b_0", "f7bff4a60d964926d2bbf1e20bb8c8fb25e01df5af43b511cb93d5a79681b7a5"
    ),
}
NEWEST_KUBERNETES = max(KUBERNETES, key=lambda version: [int(part) for part in version.split(".")])
TRAEFIK = CondaBinary(
    "traefik", "3.7.1", "h1266ff2_0", "traefik", "d7c2a9516e14603c86653449dbca21a8cdad7169c6a434d2178be9d36f81f158"
)
SEAWEEDFS = CondaBinary(
    "seaweedfs", "4.18", "hfc2019e_0", "weed", "a2493e2560472d9ff5db5b1f46f6ce1ebbd3ac6fd9341a4e541b5da903ca4817"
)
