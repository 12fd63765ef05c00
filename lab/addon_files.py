# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The add-ons' manifests, charts and image archives, on a machine that cannot download them."""

from __future__ import annotations

import os
from pathlib import Path
from typing import NamedTuple

from lab import conda, golang
from lab.addon_images import component
from lab.cache import cached, content_key, file_sha256
from lab.components import kubernetes
from lab.errors import LabError
from lab.releases import DEFAULT
from lab.shell import output, say

VARIABLE = "ADDON_FILES"
RAW = "https://raw.githubusercontent.com/"
# These add-ons keep manifests next to the code that the lab builds.
MODULES = {
    "argo-rollouts": "github.com/argoproj/argo-rollouts",
    "gatekeeper": "github.com/open-policy-agent/gatekeeper/v3",
    "kube-network-policies": "sigs.k8s.io/kube-network-policies",
    "local-path": "github.com/rancher/local-path-provisioner",
    "metallb": "go.universe.tf/metallb",
    "metrics-server": "sigs.k8s.io/metrics-server",
    "velero": "github.com/vmware-tanzu/velero",
}


class Wanted(NamedTuple):
    """One manifest or chart of an add-on."""

    addon: str
    version: str
    url: str
    sha256: str

    @property
    def name(self) -> str:
        return self.url.rpartition("/")[2]


def local_copy(cache: Path, file: Wanted) -> Path:
    """Find a file and verify it. Only a chart may differ from upstream's, because packing is not reproducible."""
    path = _from_sources(cache, file) or _given(file)
    if (found := file_sha256(path)) != file.sha256:
        if path.suffix != ".tgz":
            raise LabError(f"{path} has the checksum {found}, but {file.url} has {file.sha256}.", "Replace the file")
        say(f"{path} is not upstream's archive, so the lab uses its checksum instead of the pinned one.")
    return path


def given_images(name: str) -> Path | None:
    """The image archive that the user supplies for an add-on or a pod network, if there is one."""
    folder = os.environ.get(VARIABLE, "")
    path = Path(folder, "images", f"{name}.tar").absolute()
    return path if folder and path.is_file() else None


def _sources(cache: Path, file: Wanted) -> Path:
    return golang.sources(cache, component(file.addon, file.version).module, MODULES[file.addon])


def _from_sources(cache: Path, file: Wanted) -> Path | None:
    if file.addon == "metrics-server":
        return _kustomized(cache, file)
    if file.addon in MODULES and file.url.startswith(RAW):
        return _sources(cache, file) / file.url.partition(f"/v{file.version}/")[2]
    return None


def _kubectl(cache: Path) -> Path:
    """Compile Kubernetes for its kubectl only if conda-forge is not an option."""
    default = kubernetes(DEFAULT)
    if default.is_built(cache) or not conda.available():
        return default.build(cache) / "kubectl"
    return conda.KUBERNETES[conda.NEWEST_KUBERNETES].fetch(cache) / "kubectl"


def _kustomized(cache: Path, file: Wanted) -> Path:
    def make(work: Path) -> None:
        text = output([_kubectl(cache), "kustomize", _sources(cache, file) / "manifests" / "overlays" / "release"])
        (work / file.name).write_text(f"{text}\n", encoding="utf-8")

    return cached(cache, "addons", f"{file.addon}-{file.version}", content_key(file.sha256), make) / file.name


def _given(file: Wanted) -> Path:
    folder = os.environ.get(VARIABLE, "")
    path = Path(folder, file.name).absolute()
    if not folder or not path.is_file():
        raise LabError(
            f"{file.addon} needs {file.url}, which the lab cannot download. "
            + (f"{path} does not exist." if folder else f"{VARIABLE} is not set."),
            f"Copy {file.name} into a directory, and set {VARIABLE} to that directory",
        )
    return path
