# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The only table of versions: the components that belong to each Kubernetes minor version.

Kubernetes' own images have kube_version as their tag. All other versions are defined here.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, fields

from ..common.version import Version, known_version, parse_version
from ..errors import InputError


@dataclass(frozen=True)
class ComponentVersions:
    """Versions without "v". `*_min`: the oldest version that works with this Kubernetes."""

    etcd: str
    etcd_min: str
    coredns: str
    pause: str
    sandbox: str
    containerd: str
    containerd_min: str
    runc: str
    flannel: str
    flannel_cni: str
    cni_plugins: str
    agnhost: str
    newest_patch: str


_COMMON = {
    "containerd": "2.4.2",
    # The oldest version, from 1.7 on, that containerd's RELEASES.md lists for the Kubernetes release.
    "containerd_min": "2.3.0",
    "runc": "1.5.2",
    # The same for all releases, so that a Kubernetes upgrade does not reconfigure and restart containerd.
    "sandbox": "3.10.1",
    "flannel": "0.28.11",
    "flannel_cni": "1.9.1-flannel1",
    "cni_plugins": "1.9.1",
}
# The containerd release to install for each minor version that an upgrade has to pass through.
CONTAINERD_STEPS = {"2.1": "2.1.9", "2.2": "2.2.10", "2.3": "2.3.7"}
# Clusters of older releases can be operated, restored and upgraded, but not created.
OLDEST_NEW_CLUSTER = "1.34"
# Such clusters usually run containerd 1.7, which can be upgraded to 2.3 but not to 2.4.
_STARTING_POINT = {**_COMMON, "containerd": CONTAINERD_STEPS["2.3"], "containerd_min": "1.7.24"}

# The default kube_version: the newest release tested in the lab. Newer releases in the table are supported, and
# pre-releases are for evaluation.
DEFAULT_VERSION = "1.37.3"
# etcd 3.6.11 and newer can add a member while another one is down. Tested with 3.6.14 and 3.6.16.
# `python3 -m maintenance.release VERSION` adds and updates releases.
RELEASES = {
    "1.38": ComponentVersions(
        etcd="3.7.3",
        etcd_min="3.5.24",
        coredns="1.15.0",
        pause="3.10.2",
        agnhost="2.67.0",
        newest_patch="1.38.0-rc.0",
        **_COMMON,
    ),
    "1.37": ComponentVersions(
        etcd="3.7.3",
        etcd_min="3.5.24",
        coredns="1.14.6",
        pause="3.10.2",
        agnhost="2.66.1",
        newest_patch="1.37.3",
        **_COMMON,
    ),
    "1.36": ComponentVersions(
        etcd="3.6.16",
        etcd_min="3.5.24",
        coredns="1.14.2",
        pause="3.10.2",
        agnhost="2.63.0",
        newest_patch="1.36.8",
        **{**_COMMON, "containerd_min": "2.2.0"},
    ),
    "1.35": ComponentVersions(
        etcd="3.6.14",
        etcd_min="3.5.24",
        coredns="1.13.1",
        pause="3.10.1",
        agnhost="2.59",
        newest_patch="1.35.12",
        **{**_COMMON, "containerd_min": "1.7.28"},
    ),
    "1.34": ComponentVersions(
        etcd="3.6.14",
        # This is the minimum for the latest patch; 1.34.0 accepted 3.5.21.
        etcd_min="3.5.24",
        coredns="1.12.1",
        pause="3.10.1",
        agnhost="2.59",
        newest_patch="1.34.13",
        **{**_COMMON, "containerd_min": "1.7.28"},
    ),
    # Both have an etcd that can be upgraded to 3.6, which kubeadm's default cannot. etcd_min is that of kubeadm 1.32.2,
    # so that a cluster can still get nodes while it runs the etcd that it was created with.
    "1.33": ComponentVersions(
        etcd="3.5.33",
        etcd_min="3.5.11",
        coredns="1.12.0",
        pause="3.10",
        agnhost="2.53",
        newest_patch="1.33.13",
        **_STARTING_POINT,
    ),
    "1.32": ComponentVersions(
        etcd="3.5.33",
        etcd_min="3.5.11",
        coredns="1.11.3",
        pause="3.10",
        agnhost="2.53",
        newest_patch="1.32.13",
        **_STARTING_POINT,
    ),
}
REGISTRY = "registry.k8s.io"
FLANNEL_IMAGE = "ghcr.io/flannel-io/flannel:v"
COMPONENTS = tuple(item.name for item in fields(ComponentVersions))


def supported() -> list[str]:
    """The Kubernetes minor versions in the table, oldest first."""
    return sorted(RELEASES, key=lambda series: [int(part) for part in series.split(".")])


def for_new_clusters() -> list[str]:
    """The Kubernetes minor versions that a new cluster can have, oldest first."""
    known = supported()
    return known[known.index(OLDEST_NEW_CLUSTER) :]


def newest_version() -> str:
    """The newest Kubernetes version in the table that is not a pre-release."""
    known = [parse_version(release.newest_patch) for release in RELEASES.values()]
    return str(max(version for version in known if not version.is_preview))


def suggested_version(given: object) -> str:
    """What to write instead of an invalid kube_version.

    A minor version is not completed automatically, because an update of the collection would then change its meaning.
    """
    numbers = re.match(r"\s*[vV]?(\d+\.\d+)(\.\d{1,3}\b)?", str(given), re.ASCII)
    if not numbers or numbers[1] not in RELEASES:
        return f"three numbers, like {DEFAULT_VERSION}"
    newest = RELEASES[numbers[1]].newest_patch
    if numbers[2]:
        return numbers[1] + numbers[2]
    return f"three numbers, like {numbers[1]}.0" if parse_version(newest).is_preview else newest


def unsupported_version_step(version: Version) -> str:
    """The next step for a Kubernetes version whose minor version is not in the table."""
    if version.minors_after(parse_version(f"{supported()[-1]}.0")) > 0:
        return f"Update the collection. This release supports Kubernetes up to {newest_version()}"
    return f"Use {DEFAULT_VERSION} for a new cluster. A running cluster needs {supported()[0]} or newer"


def parse_kube_version(text: str) -> Version:
    version = known_version(str(text))
    if version is None:
        found, step = repr(str(text)[:60]), f"Use {suggested_version(text)}"
        raise InputError("The value is not a version", where="kube_version", found=found, next_step=step)
    return version


def release_for(kube_version: str | Version) -> ComponentVersions:
    """The component versions for a Kubernetes version."""
    version = kube_version if isinstance(kube_version, Version) else parse_kube_version(kube_version)
    if version.series not in RELEASES:
        raise InputError(
            f"Kubernetes {version} is not supported by this release of the collection",
            where="kube_version",
            found=str(version),
            next_step=unsupported_version_step(version),
        )
    return RELEASES[version.series]


def release_series(kube_version: str) -> str:
    """The minor version, for example 1.36 for 1.36.3. Refuses versions that are not in the table."""
    release_for(kube_version)
    return parse_kube_version(kube_version).series


def component(kube_version: str, name: str) -> str:
    """One component's version, for example etcd for 1.36.3."""
    release = release_for(kube_version)
    if name not in COMPONENTS:
        raise InputError(
            f"There is no component {name!r} in the table",
            where="versions",
            found=name,
            next_step=f"Use {', '.join(COMPONENTS)}",
        )
    return str(getattr(release, name))


def etcd_image_tag(kube_version: str) -> str:
    """kubeadm's tag of the etcd image."""
    return component(kube_version, "etcd") + "-0"


def images(
    kube_version: str,
    control_plane: bool,
    repository: str = REGISTRY,
    *,
    flannel: bool = True,
    release: ComponentVersions | None = None,
) -> list[str]:
    """The images that a node needs, with exactly the references that the kubelet uses.

    release: the versions, if not the pinned ones. The images of pod networks other than flannel are in pod_networks.py.
    """
    release = release or release_for(kube_version)
    tag = "v" + kube_version.lstrip("v")
    refs = [
        f"{repository}/kube-proxy:{tag}",
        *(f"{repository}/pause:{tag}" for tag in dict.fromkeys((release.pause, release.sandbox))),
        # kubeadm adds the extra path segment only for the upstream registry.
        f"{repository}/coredns{'/coredns' if repository == REGISTRY else ''}:v{release.coredns}",
        # For the probe pods of verify.
        f"{repository}/e2e-test-images/agnhost:{release.agnhost}",
        *([FLANNEL_IMAGE + release.flannel] if flannel else []),
    ]
    if control_plane:
        servers = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
        refs += [f"{repository}/{name}:{tag}" for name in servers] + [f"{repository}/etcd:{release.etcd}-0"]
    return refs
