# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Download a release's files to a host, unpack them, and write their manifest."""

from __future__ import annotations

import os
import shutil
import tarfile
from collections.abc import Mapping, Sequence
from typing import Any

from ..common.next_steps import NextStep, Rerun
from ..errors import InputError
from ..host.atomic_write import make_folders, new_file
from ..host.host import Host
from .downloads import Opener
from .fetch import FetchedFile, Fetcher, Progress
from .release_files import MODE, ReleaseFile, ReleaseStore, needed_files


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


def download(
    store: ReleaseStore, opener: Opener, missing: Sequence[ReleaseFile], progress: Progress = None
) -> list[FetchedFile]:
    """Download the missing files, then unpack them."""
    real = store.host.real(store.directory)
    fetched = Fetcher(opener, real, progress=progress).fetch([file.download for file in missing])
    for file in missing:
        if file.download.unpack:
            unpack(os.path.join(real, file.download.path), real, file.download.unpack)
            os.unlink(os.path.join(real, file.download.path))
        for path in file.programs:
            os.chmod(os.path.join(real, path), MODE)
    return fetched


def fetch_release_files(
    host: Host, params: Mapping[str, Any], opener: Opener | None, *, check_mode: bool
) -> dict[str, Any]:
    """Download and unpack missing files, and write the manifest. In check mode or without an opener, only compare."""
    files = needed_files(host, params)
    store = ReleaseStore(host, params["dest"])
    missing = store.missing(files, params["kube_version"])
    fetched = download(store, opener, missing) if not check_mode and missing and opener else []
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
