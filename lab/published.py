# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Download a release's bundle and the add-ons from upstream, which is faster than compiling them."""

from __future__ import annotations

import json
import queue
import shutil
import sys
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from lab.addon_files import Wanted
from lab.cache import cached, content_key, file_sha256, point
from lab.errors import LabError
from lab.extended import ARCHIVE, REFERENCES
from lab.settings import CHECKOUT
from lab.shell import say

# The bundle is built by the same code that the collection uses for air-gapped machines.
sys.path.append(str(CHECKOUT / ".build" / "collections"))
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases import versions
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_list import files_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.downloads import Opener
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.http_fetch import HttpOpener
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.bundle_build import ROLES, BundleBuilder
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.image_copy import Skopeo, name_images, pack_layout

ARCH = "amd64"
UPSTREAM_URLS = ("https://dl.k8s.io/", "https://github.com/", "https://registry.k8s.io/v2/", "https://ghcr.io/v2/")
ANSWER_SECONDS = 4.0
DOWNLOAD_SECONDS = 60.0


def answer(urls: Sequence[str] = UPSTREAM_URLS, seconds: float = ANSWER_SECONDS) -> bool:
    """Return whether all these servers respond in time, with any status. Honors the proxy environment variables."""
    answers: queue.SimpleQueue[bool] = queue.SimpleQueue()
    for url in urls:
        # A DNS lookup can outlast the timeout, so these threads are never joined.
        threading.Thread(target=lambda url=url: answers.put(_answers(url, seconds)), daemon=True).start()
    deadline = time.monotonic() + seconds
    try:
        return all(answers.get(timeout=max(0.01, deadline - time.monotonic())) for _url in urls)
    except queue.Empty:
        return False


def _answers(url: str, seconds: float) -> bool:
    try:
        with urllib.request.urlopen(urllib.request.Request(url, method="HEAD"), timeout=seconds):  # noqa: S310 - https
            return True
    except urllib.error.HTTPError:
        return True
    except OSError:
        return False


def _key(version: str) -> str:
    rows = files_of(version, ARCH, ROLES)
    return content_key([[row["urls"], row["sha256"]] for row in rows], versions.images(version, True))


def exists(cache: Path, version: str) -> bool:
    """Return whether the bundle was already downloaded."""
    return (cache / "bundles" / f"{version}-published-{_key(version)}").is_dir()


def bundle(
    cache: Path, version: str, *, base: str = "", opener: Opener | None = None, skopeo: Skopeo | None = None
) -> Path:
    """Download or reuse a release's bundle, and point `<cache>/bundles/<version>` to it.

    Each file is verified against the collection's checksum table, or against upstream's checksum if it has no entry.
    base: the URL of a mirror.
    """

    def make(work: Path) -> None:
        # The builder has a separate work directory, so that downloads survive an interruption.
        options: dict[str, Any] = {"kube_version": version, "arch": ARCH, "base": base, "checksums": None}
        options |= {"work": str(cache / "published"), "image_repository": versions.REGISTRY}
        builder = BundleBuilder(opener or HttpOpener(), skopeo or Skopeo(ARCH), say, options)
        try:
            manifest = builder.collect()
        except KubeadmError as exc:
            raise LabError(f"The upstream files for Kubernetes {version} cannot be used: {exc}") from exc
        for row in (*manifest["files"], *manifest["images"]):
            target = work / row["path"]
            target.parent.mkdir(parents=True, exist_ok=True)
            Path(builder.work, row["path"]).rename(target)
        (work / "manifest.json").write_text(json.dumps(manifest, indent=1) + "\n")
        shutil.rmtree(builder.work)

    made = cached(cache, "bundles", f"{version}-published", _key(version), make)
    point(cache / "bundles" / version, made)
    return made


def image_archive(cache: Path, name: str, sources: Mapping[str, str], skopeo: Skopeo | None = None) -> Path:
    """Download or reuse one archive of images, like extended.image_archive. sources: by their names in the archive."""

    def make(work: Path) -> None:
        layout = str(work / "layout")
        try:
            for ref, source in sources.items():
                (skopeo or Skopeo(ARCH)).copy(ref, layout, source)
        except KubeadmError as exc:
            raise LabError(f"The images of {name} cannot be downloaded: {exc}") from exc
        refs = [{"ref": ref, "id": digest} for ref, digest in sorted(name_images(layout).items())]
        pack_layout(layout, str(work / ARCHIVE))
        (work / REFERENCES).write_text(json.dumps(refs), encoding="utf-8")

    return cached(cache, "images", f"{name}-published", content_key(dict(sources)), make)


def addon_file(cache: Path, file: Wanted) -> Path:
    """Download or reuse an add-on's manifest or chart, verified against its pinned checksum."""

    def make(work: Path) -> None:
        try:
            with urllib.request.urlopen(file.url, timeout=DOWNLOAD_SECONDS) as response:  # noqa: S310 - a pinned URL
                (work / file.name).write_bytes(response.read())
        except OSError as exc:
            raise LabError(f"{file.url} cannot be downloaded: {exc}") from exc
        if (found := file_sha256(work / file.name)) != file.sha256:
            raise LabError(f"{file.url} has the checksum {found} instead of {file.sha256}.")

    return cached(cache, "addons", f"{file.addon}-published", content_key(file.sha256), make) / file.name
