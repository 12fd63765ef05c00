# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Download a release's files to a host, unpack them, and write a manifest in the bundle format.

This way, binaries are installed by the same code regardless of where they come from.
"""

from __future__ import annotations

import json
import os
import shutil
import tarfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common.next_steps import NextStep, Rerun
from ..errors import InputError
from ..host.atomic_write import make_folders, new_file, write_file
from ..host.file_cache import FileCache, json_object
from ..host.file_specs import check_path
from ..host.host import Host
from ..host.kubernetes import BUNDLE_STATE
from .bundle import FORMAT
from .downloads import Download, parse_downloads
from .fetch import FetchedFile, Fetcher, Progress
from .http_fetch import Opener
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
    """Parse rows from releases/download_sources.files_of."""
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

    def fetch(self, opener: Opener, missing: Sequence[ReleaseFile], progress: Progress = None) -> list[FetchedFile]:
        """Download the missing files, then unpack them."""
        real = self.host.real(self.directory)
        fetched = Fetcher(opener, real, progress=progress).fetch([one.download for one in missing])
        for one in missing:
            if one.download.unpack:
                unpack(os.path.join(real, one.download.path), real, one.download.unpack)
                os.unlink(os.path.join(real, one.download.path))
            for path in one.programs:
                os.chmod(os.path.join(real, path), MODE)
        return fetched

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


def unpack(archive: str, directory: str, members: Mapping[str, str]) -> None:
    """Extract only these members from an archive. They must be regular files."""
    left = dict(members)
    try:
        with tarfile.open(archive) as tar:
            for entry in tar:
                target = left.get(entry.name.removeprefix("./"))
                # A link in an archive could point to any path.
                stream = tar.extractfile(entry) if target and entry.isreg() else None
                if target and stream:
                    _write(stream, os.path.join(directory, target))
                    del left[entry.name.removeprefix("./")]
    except (tarfile.TarError, EOFError, OSError, ValueError) as exc:
        raise InputError(
            "An archive cannot be read", where=archive, found=str(exc), next_step=NextStep(Rerun())
        ) from exc
    if left:
        raise InputError(
            "An archive is missing files that the release should contain",
            where=archive,
            found=f"no {', '.join(sorted(left))}",
            next_step="Report this as a bug in the collection",
        )


def _write(stream: Any, path: str) -> None:
    make_folders(os.path.dirname(path))
    with new_file(path, MODE) as target:
        shutil.copyfileobj(stream, target, 1 << 20)


def _without_packaged(host: Host, files: Sequence[ReleaseFile], kube_version: str) -> list[ReleaseFile]:
    kept = packaged_paths(host, [path for file in files for path in file.programs.values()], kube_version)
    return [file for file in files if not kept.issuperset(file.programs.values())]


def fetch_release_files(
    host: Host, params: Mapping[str, Any], opener: Opener | None, *, effects: bool
) -> dict[str, Any]:
    """Download and unpack missing files, and write the manifest. Without an opener or effects, only compare."""
    files = _without_packaged(host, parse_release_files(params["files"]), params["kube_version"])
    store = ReleaseStore(host, params["dest"])
    missing = store.missing(files, params["kube_version"])
    fetched = store.fetch(opener, missing) if effects and missing and opener else []
    if fetched:
        store.write({**store.manifest(files, params["kube_version"], params["arch"]), "keeps_packages": True})
    return {
        "changed": bool(missing),
        "steps": [f"fetch {one.download.path}" for one in missing],
        "fetched": [
            {"path": one.path, "url": one.url, "bytes": one.received, "seconds": one.seconds} for one in fetched
        ],
        "bytes": sum(one.received for one in fetched),
    }
