# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out which of a release's binaries the installed packages provide.

Packages and release binaries use the same paths. A node that changes from one to the other keeps what it has until its
next upgrade. That upgrade overwrites the packages' files, because removing the kubelet's package would stop it.
"""

from __future__ import annotations

from collections.abc import Iterable

from ..host.facts import read_packages
from ..host.file_cache import FileCache
from ..host.host import Host
from ..host.kubernetes import BUNDLE_STATE
from ..releases.download_sources import PACKAGES, PUBLICATIONS
from .binaries import damaged_binaries

CNI_PACKAGE = "kubernetes-cni"
BINARIES = {name: f"/usr/bin/{name}" for name in PACKAGES}
# Package names by install path.
OWNERS = {
    **{path: name for name, path in BINARIES.items()},
    **{path: CNI_PACKAGE for archive in PUBLICATIONS if archive.packaged for path in archive.members.values()},
}


def installed_version(text: str | None) -> str:
    """The version without the package's revision: 1.36.3 for 1.36.3-1.1; "" when it is not installed."""
    return (text or "").split("-")[0]


def overwritten_packages(host: Host, names: Iterable[str], version: str) -> tuple[str, ...]:
    """The packages whose binary was replaced by that of another release, which the package manager does not notice."""
    cache = FileCache(host, BUNDLE_STATE)
    return tuple(
        name for name in names if name in BINARIES and cache.get(BINARIES[name], "version") not in (None, version)
    )


def packaged_paths(host: Host, paths: Iterable[str], kube_version: str) -> set[str]:
    """Those of the paths that a package provides for this release. The CNI plugins may have any version."""
    owners = {path: OWNERS[path] for path in paths if path in OWNERS and _has_content(host, path)}
    if not owners:
        return set()
    installed = read_packages(host, sorted(set(owners.values())))
    usable = {
        name
        for name, version in installed.items()
        if version and (name == CNI_PACKAGE or installed_version(version) == kube_version)
    }
    usable -= set(overwritten_packages(host, usable, kube_version))
    return {path for path, name in owners.items() if name in usable}


def damaged_packages(host: Host, names: Iterable[str]) -> tuple[str, ...]:
    """Those of these packages and the CNI plugins' package that are installed, but have a damaged binary."""
    owners = {OWNERS[path] for path in damaged_binaries(host, OWNERS)} & {*names, CNI_PACKAGE}
    return tuple(name for name, version in read_packages(host, sorted(owners)).items() if version)


def _has_content(host: Host, path: str) -> bool:
    return host.exists(path) and not damaged_binaries(host, [path])
