# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A directory on a host with a release's binaries, and a manifest in the bundle format.

This way, binaries are installed by the same code regardless of where they come from.
"""

from __future__ import annotations

import json
import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..host.atomic_write import write_file
from ..host.file_cache import FileCache, json_object
from ..host.file_specs import check_path
from ..host.host import Host
from ..host.kubernetes import BUNDLE_STATE
from .bundle import FORMAT
from .downloads import Download, parse_downloads
from .packaged_files import packaged_paths

MANIFEST = "manifest.json"
MODE = 0o755


@dataclass(frozen=True)
class ReleaseFile:
    """One upstream release file and the binaries in it."""

    download: Download
    component: str
    version: str
    roles: tuple[str, ...]
    # Path relative to the directory -> install path.
    programs: Mapping[str, str]
    # Install path -> roles, for binaries that only some of `roles` need.
    narrow: Mapping[str, list[str]]


def parse_release_files(rows: Sequence[Mapping[str, Any]]) -> list[ReleaseFile]:
    """Parse rows from releases/download_list.files_of."""
    files = []
    for row, download in zip(rows, parse_downloads([_as_download(row) for row in rows])):
        install = str(row.get("install") or "")
        members = {target: row["members"][member] for member, target in download.unpack.items()}
        programs = members or {download.path: install}
        narrow = row.get("narrow") or {}
        files.append(
            ReleaseFile(download, str(row["component"]), str(row["version"]), tuple(row["roles"]), programs, narrow)
        )
    return files


def _as_download(row: Mapping[str, Any]) -> dict[str, Any]:
    folder = f"programs/{row['component']}-{row['version']}"
    unpack = {member: f"{folder}/{member.rsplit('/', 1)[-1]}" for member in row.get("members") or {}}
    return {**row, "unpack": unpack}


class ReleaseStore:
    """A directory on the host that holds a release's binaries and their manifest."""

    def __init__(self, host: Host, directory: str) -> None:
        self.host = host
        self.directory = check_path(directory)
        self.cache = FileCache(host, BUNDLE_STATE)

    def missing(self, files: Sequence[ReleaseFile], kube_version: str) -> list[ReleaseFile]:
        """The files to download: those not in the manifest, and those whose binaries are missing or changed."""
        manifest = json_object(self.host.read_text(f"{self.directory}/{MANIFEST}"))
        listed = {row["path"]: row["sha256"] for row in manifest.get("files", [])}
        sources = manifest.get("sources") or {}
        # A different role or source changes the list of files, but existing binaries can be kept.
        return [
            one
            for one in files
            if manifest.get("kube_version") != kube_version
            or not self._same_source(one.download, sources)
            or any(self._sha256(path) != listed.get(path, "-") for path in one.programs)
        ]

    @staticmethod
    def _same_source(download: Download, sources: Mapping[str, str]) -> bool:
        # Published files never change, so without a known checksum the name is enough.
        return download.path in sources and download.sha256 in ("", sources[download.path])

    def manifest(self, files: Sequence[ReleaseFile], kube_version: str, arch: str) -> dict[str, Any]:
        """The manifest of the downloaded binaries, in the bundle format."""
        return {
            "format": FORMAT,
            "kube_version": kube_version,
            "arch": arch,
            "versions": {one.component: one.version for one in files if one.component != "kubernetes"},
            "sources": {one.download.path: one.download.sha256 for one in files},
            "files": [self._entry(one, path, install) for one in files for path, install in one.programs.items()],
            "images": [],
        }

    def write(self, manifest: Mapping[str, Any]) -> None:
        """Write the manifest. This is the last step, so everything in it exists."""
        write_file(self.host.real(f"{self.directory}/{MANIFEST}"), json.dumps(manifest, indent=1), 0o644)
        self.cache.save()

    def _entry(self, one: ReleaseFile, path: str, install: str) -> dict[str, Any]:
        size = os.stat(self.host.real(f"{self.directory}/{path}")).st_size
        return {
            "path": path,
            "sha256": self._sha256(path),
            "size": size,
            "mode": f"{MODE:04o}",
            "install": install,
            "roles": list(one.narrow.get(install, one.roles)),
            "version": one.version,
            "source": one.download.urls[0],
        }

    def _sha256(self, path: str) -> str:
        try:
            return self.cache.sha256(f"{self.directory}/{path}")
        except OSError:
            return ""


def needed_files(host: Host, params: Mapping[str, Any]) -> list[ReleaseFile]:
    """The files of a release_files call, without those whose binaries come from packages."""
    files = parse_release_files(params["files"])
    kept = packaged_paths(host, [path for file in files for path in file.programs.values()], params["kube_version"])
    return [file for file in files if not kept.issuperset(file.programs.values())]
