# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse and check a bundle's manifest (format 1)."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass
from typing import Any

from ..common.next_steps import OR, NextStep, SetVariable
from ..errors import InputError

FORMAT = 1
ROLES = ("control_plane", "worker", "etcd")
MACHINES = {"x86_64": "amd64", "aarch64": "arm64"}
SHA256 = re.compile(r"[0-9a-f]{64}")
MODE = re.compile(r"0?[0-7]{3}")
RELATIVE = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.+-]*(/[A-Za-z0-9_][A-Za-z0-9_.+-]*)*")
INSTALL_PATH = re.compile(r"(/[A-Za-z0-9_][A-Za-z0-9_.+-]*)+")
REF = re.compile(r"[A-Za-z0-9][A-Za-z0-9._:/@-]{2,500}")
# Binaries that share the Kubernetes version. Others have a separate entry in `versions`.
KUBERNETES = ("kubeadm", "kubelet", "kubectl")


@dataclass(frozen=True)
class BundleFile:
    """A binary in the bundle, and its install path."""

    path: str
    sha256: str
    mode: int
    install: str
    roles: frozenset[str]
    size: int = 0


@dataclass(frozen=True)
class ImageArchive:
    """An archive of container images."""

    path: str
    sha256: str
    roles: frozenset[str]
    # The digest of each image's configuration, by reference.
    refs: dict[str, str]
    size: int = 0


@dataclass(frozen=True)
class AddonPart:
    """An add-on's manifest or chart. The controller reads it, and no host gets it."""

    path: str
    sha256: str


@dataclass(frozen=True)
class Bundle:
    """A bundle's manifest: one release for one architecture."""

    layout: int
    kube_version: str
    arch: str
    versions: dict[str, str]
    files: tuple[BundleFile, ...]
    images: tuple[ImageArchive, ...]
    addon_files: tuple[AddonPart, ...] = ()
    # True for a release that the host has downloaded. It does not replace what packages provide.
    keeps_packages: bool = False

    def files_for(self, roles: list[str], only: list[str] | None) -> list[BundleFile]:
        """The binaries that a host with these roles needs. only: restricts the result to these names."""
        needed = [f for f in self.files if f.roles & set(roles)]
        if only is None:
            return needed
        unknown = sorted(set(only) - {_basename(f.install) for f in needed})
        if unknown:
            found = f"no {', '.join(unknown)} for {', '.join(roles)}"
            raise InputError("The bundle does not contain these files", found=found, next_step="Correct `only`")
        return [f for f in needed if _basename(f.install) in only]

    def images_for(self, roles: list[str]) -> list[ImageArchive]:
        return [archive for archive in self.images if archive.roles & set(roles)]

    def parts(self) -> list[BundleFile | ImageArchive]:
        """All binaries and image archives."""
        return [*self.files, *self.images]

    def version_of(self, install: str) -> str | None:
        name = _basename(install)
        return self.kube_version if name in KUBERNETES else self.versions.get(name)


def parse_bundle(text: str | None, where: str) -> Bundle:
    """Parse manifest.json strictly, because it controls which files are written as root."""
    if text is None:
        next_step = NextStep(
            "Copy the bundle to the host", OR, ", or ", SetVariable("kube_bundle_dir").saying("correct kube_bundle_dir")
        )
        raise InputError(
            "No bundle was found at this path", where=where, found="manifest.json cannot be read", next_step=next_step
        )
    try:
        raw = json.loads(text)
        return Bundle(
            layout=_layout(raw["format"]),
            kube_version=str(raw["kube_version"]),
            arch=str(raw["arch"]),
            versions={str(name): str(version) for name, version in raw["versions"].items()},
            files=tuple(_file(row) for row in raw["files"]),
            images=tuple(_archive(row) for row in raw["images"]),
            addon_files=tuple(
                AddonPart(_match(RELATIVE, row["path"]), _match(SHA256, row["sha256"]))
                for row in raw.get("addon_files", ())
            ),
            keeps_packages=raw.get("keeps_packages") is True,
        )
    except (ValueError, KeyError, TypeError, AttributeError) as exc:
        found = f"{type(exc).__name__}: {exc}"[:300]
        raise InputError(
            "The bundle's manifest.json is corrupt", where=where, found=found, next_step="Create the bundle again"
        ) from exc


def check_bundle(bundle: Bundle, where: str, kube_version: str, machine: str) -> None:
    """Refuse a bundle of another release or for another architecture."""
    if bundle.kube_version != kube_version:
        raise InputError(
            "The bundle is for another Kubernetes release",
            where=where,
            found=f"{bundle.kube_version} instead of {kube_version}",
            next_step=NextStep(
                SetVariable("kube_bundle_dir").saying("Correct kube_bundle_dir"),
                OR,
                " or ",
                SetVariable("kube_version").saying("kube_version"),
            ),
        )
    if bundle.arch != MACHINES.get(machine, machine):
        raise InputError(
            "The bundle is for another architecture",
            where=where,
            found=f"{bundle.arch}, but the host is {machine}",
            next_step=NextStep(SetVariable("kube_bundle_file"), " for this host to a bundle for its architecture"),
        )


def _layout(value: Any) -> int:
    if value != FORMAT:
        raise ValueError(f"format {value!r} instead of {FORMAT}")
    return FORMAT


def _basename(path: str) -> str:
    return path.rpartition("/")[2]


def _match(pattern: re.Pattern[str], value: Any) -> str:
    if not isinstance(value, str) or not pattern.fullmatch(value):
        raise ValueError(f"{str(value)[:80]!r} is not valid")
    return value


def _roles(row: dict[str, Any]) -> frozenset[str]:
    roles = frozenset(row["roles"])
    if not roles or not roles <= set(ROLES):
        raise ValueError(f"roles {sorted(map(str, roles))}")
    return roles


def _file(row: dict[str, Any]) -> BundleFile:
    mode = int(_match(MODE, row["mode"]), 8)
    install = _match(INSTALL_PATH, row["install"])
    path, sha256 = _match(RELATIVE, row["path"]), _match(SHA256, row["sha256"])
    return BundleFile(path, sha256, mode, install, _roles(row), int(row.get("size", 0)))


def _archive(row: dict[str, Any]) -> ImageArchive:
    refs = {_match(REF, ref["ref"]): _match(REF, ref["id"]) for ref in row["refs"]}
    path, sha256 = _match(RELATIVE, row["path"]), _match(SHA256, row["sha256"])
    return ImageArchive(path, sha256, _roles(row), refs, int(row.get("size", 0)))
