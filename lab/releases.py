# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The component versions for each Kubernetes version in the lab.

Each component's version is also pinned, with checksums, in go/<component>-<version>/go.mod and go.sum. The
exception is Kubernetes itself, for the versions in conda.KUBERNETES.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from lab.errors import LabError


@dataclass(frozen=True)
class Release:
    """A Kubernetes version and its component versions."""

    kubernetes: str
    etcd: str
    coredns: str
    pause: str
    agnhost: str
    containerd: str = "2.4.2"
    flannel: str = "0.28.11"
    flannel_cni: str = "0.9.1"
    cni_plugins: str = "1.9.1"
    runc: str = "1.5.2"
    sandbox: str = "3.10.1"

    @property
    def test_image(self) -> str:
        """The image for test pods. It is present on every node."""
        return f"registry.k8s.io/e2e-test-images/agnhost:{self.agnhost}"


RELEASES: dict[str, Release] = {
    "1.37.3": Release("1.37.3", etcd="3.7.3", coredns="1.14.6", pause="3.10.2", agnhost="2.66.1"),
    "1.36.3": Release("1.36.3", etcd="3.6.16", coredns="1.14.2", pause="3.10.2", agnhost="2.63.0"),
    "1.35.4": Release("1.35.4", etcd="3.6.14", coredns="1.13.1", pause="3.10.1", agnhost="2.59"),
    "1.34.3": Release("1.34.3", etcd="3.6.14", coredns="1.12.1", pause="3.10.1", agnhost="2.59"),
    "1.34.0": Release("1.34.0", etcd="3.6.14", coredns="1.12.1", pause="3.10.1", agnhost="2.59"),
    "1.33.4": Release("1.33.4", etcd="3.5.33", coredns="1.12.0", pause="3.10", agnhost="2.53", containerd="2.3.7"),
    "1.32.3": Release("1.32.3", etcd="3.5.33", coredns="1.11.3", pause="3.10", agnhost="2.53", containerd="2.3.7"),
    "1.38.0-rc.0": Release("1.38.0-rc.0", etcd="3.7.3", coredns="1.15.0", pause="3.10.2", agnhost="2.67.0"),
}
# The version that the lab runs by default.
DEFAULT = next(iter(RELEASES))
# A stand-in for the previous patch release, so that an upgrade can be tested without compiling Kubernetes twice. It is
# not in RELEASES, because a result with it says nothing about the real release.
RELINKED = "1.37.2"
RELINKED_FROM = "1.37.3"


def label(version: str) -> str:
    """Name a version in messages and reports."""
    return f"{version} (the code of {RELINKED_FROM}, relinked with this version)" if version == RELINKED else version


def release(version: str) -> Release:
    """Look up a Kubernetes version."""
    if version == RELINKED:
        return replace(RELEASES[RELINKED_FROM], kubernetes=RELINKED)
    try:
        return RELEASES[version]
    except KeyError:
        known = ", ".join(map(label, (*RELEASES, RELINKED)))
        raise LabError(f"The lab does not know Kubernetes {version!r}.", f"Use one of {known}") from None
