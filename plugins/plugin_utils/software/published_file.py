# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Get a verified upstream release file on the controller, from the user's copy or a cached download."""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ansible.utils.display import Display

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_dict
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.file_cache import file_sha256
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_sources import mirrored
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.cleartext import cleartext_logins
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.downloads import Download, Opener
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.fetch import Fetcher
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.http_fetch import HttpOpener
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.bundle_cache import cache_directory

# The variables that configure download locations and credentials.
SOURCES = ("kube_source_files", "kube_source_checksums", "kube_source_ca", "kube_source_logins")


@dataclass(frozen=True)
class PublishedFile:
    """title: the product and its version. variable: where the user can provide a local copy."""

    title: str
    url: str
    sha256: str
    variable: str
    # A subdirectory of the controller's cache.
    folder: str

    @property
    def cache_name(self) -> str:
        """Its path in `folder`."""
        return f"{self.title.replace(' ', '-')}/{self.url.rsplit('/', 1)[1]}"

    def known_sum(self, sources: Mapping[str, Any]) -> str:
        return str(as_dict(sources.get("kube_source_checksums")).get(self.url, self.sha256))


def given_path(published: PublishedFile, given: str, sha256: str) -> str:
    """Verify the user's local copy and return its path."""
    path = os.path.expanduser(given)
    try:
        found = file_sha256(path)
    except OSError as exc:
        raise InputError(
            f"Cannot read the release file for {published.title}",
            where=path,
            found=exc.strerror or str(exc),
            next_step=f"Correct {published.variable}",
        ) from exc
    if found != sha256:
        raise InputError(
            f"This is not the upstream release file for {published.title}",
            where=path,
            found=f"SHA-256 {found} instead of {sha256}",
            next_step=f"Download it again from {published.url}",
        )
    return path


def _opener(url: str, sources: Mapping[str, Any]) -> Opener:
    logins = as_dict(sources.get("kube_source_logins"))
    users = {str(host): (str(login["username"]), str(login["password"])) for host, login in logins.items()}
    for warning in cleartext_logins([url], users):
        Display().warning(warning)
    return HttpOpener(str(sources.get("kube_source_ca") or ""), users)


def local_path(published: PublishedFile, given: str, sources: Mapping[str, Any], opener: Opener | None = None) -> str:
    """The path of the verified file on the controller. given: the user's copy, or "". sources: see SOURCES."""
    sha256 = published.known_sum(sources)
    if given:
        return given_path(published, given, sha256)
    folder = os.path.join(os.path.dirname(cache_directory()), published.folder)
    url = mirrored(published.url, str(sources.get("kube_source_files") or ""))
    item = Download(published.cache_name, (url,), sha256)
    try:
        Fetcher(opener or _opener(url, sources), folder).fetch([item])
    except UnreachableError as exc:
        raise UnreachableError(
            f"The Ansible host cannot download {published.title}",
            where=url,
            found=exc.found,
            next_step="Allow the Ansible host to reach this URL, or copy the file to the Ansible host and set "
            f"{published.variable}",
        ) from exc
    return os.path.join(folder, item.path)
