# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The versions that the user chooses instead of the pinned ones, so that a patch needs no new collection. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from ..common.next_steps import OR, NextStep, SetVariable, UnsetVariable
from ..common.version import known_version, parse_version
from ..errors import InputError
from .versions import CONTAINERD_STEPS, RELEASES, ComponentVersions, release_for

CONTAINERD, RUNC, ETCD, FLANNEL = "containerd", "runc", "etcd", "flannel"
VARIABLES = {
    CONTAINERD: "kube_containerd_version",
    RUNC: "kube_runc_version",
    ETCD: "kube_etcd_version",
    FLANNEL: "kube_flannel_version",
}
ETCD_TAG = "kube_control_plane_etcd_image_tag"
# The value of each component's variable. An empty or missing one selects the pinned version.
Chosen = Mapping[str, object]


def supported_series(component: str) -> list[str]:
    """The minor versions that the collection can configure, oldest first."""
    versions = [getattr(release, component) for release in RELEASES.values()]
    if component == CONTAINERD:
        versions += CONTAINERD_STEPS.values()
    return list(dict.fromkeys(version.series for version in sorted(map(parse_version, versions))))


def with_containerd(chosen: Chosen | None, containerd: object) -> Chosen:
    """Add the released option `containerd`, unless `chosen` has that component."""
    return {CONTAINERD: containerd, **(chosen or {})}


def parse_chosen(chosen: Chosen | None) -> dict[str, str]:
    """The versions that are set, without `v`."""
    return {component: _parse(component, str(value).strip()) for component, value in (chosen or {}).items() if value}


def _parse(component: str, text: str) -> str:
    if component not in VARIABLES:
        step = f"Use {', '.join(VARIABLES)}"
        raise InputError("This component's version cannot be chosen", found=component, next_step=step)
    variable, supported = VARIABLES[component], supported_series(component)
    version = known_version(text)
    if version is None or version.series not in supported:
        problem = f"The collection does not support this version of {component}"
        step = NextStep(
            SetVariable(variable),
            f" to a patch release of {', '.join(supported)}, such as {supported[-1]}.1",
            OR,
            ", or ",
            UnsetVariable(variable).saying("remove it to install the pinned version"),
        )
        what = problem if version else "The value is not a version"
        raise InputError(what, where=variable, found=text[:60], next_step=step)
    return str(version)


def chosen_release(kube_version: str, chosen: Chosen | None = None) -> ComponentVersions:
    """The component versions to install with this Kubernetes version."""
    release = replace(release_for(kube_version), **parse_chosen(chosen))
    if parse_version(release.etcd) < parse_version(release.etcd_min):
        raise InputError(
            f"This etcd is too old for Kubernetes {kube_version}",
            where=VARIABLES[ETCD],
            found=release.etcd,
            next_step=NextStep(SetVariable(VARIABLES[ETCD]), f" to {release.etcd_min} or newer"),
        )
    return release


def check_etcd_tag(chosen: Chosen | None, tag: str) -> None:
    """The image tag takes precedence, so a version that differs from it would be ignored."""
    version = parse_chosen(chosen).get(ETCD)
    if version and tag and known_version(tag) != parse_version(version):
        raise InputError(
            "Two variables select different versions of etcd",
            where=VARIABLES[ETCD],
            found=f"{version}, but {ETCD_TAG} is {tag}",
            next_step=NextStep(UnsetVariable(ETCD_TAG)),
        )
