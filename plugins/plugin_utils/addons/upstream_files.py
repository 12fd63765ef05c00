# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Get the add-ons' manifests and charts: from local copies, a bundle, a mirror or upstream."""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Mapping, Sequence
from functools import cached_property
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.configured import ConfiguredAddon
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import VARIABLE
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.namespaces import DEFAULT
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.release import AddonRelease
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.request import AddonRequest, local_copies
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.secret_values import SHORTEST_GUESS, strings_in
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.steps import AddonFile, Step
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, NextStep, SetVariable
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.manifest import load_manifest
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_archive import BundleArchive, open_archive
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.downloads import Opener
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software import helm
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.bundle_cache import BundleCache
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.published_file import (
    PublishedFile,
    given_path,
    local_path,
)

BUNDLE = "bundle"


def published_file(release: AddonRelease, file: AddonFile) -> PublishedFile:
    # Two files of one add-on can have the same base name.
    folder = "addons" if release.original_format else f"addons/{file.sha256[:16]}"
    return PublishedFile(release.title, file.url, file.sha256, f"files in its entry in {VARIABLE}", folder)


class UpstreamFiles:
    """variables: kube_version, kube_source, kube_bundle_file, and those in published_file.SOURCES."""

    def __init__(self, variables: Mapping[str, Any], opener: Opener | None = None) -> None:
        self._opener = opener
        self._variables = variables
        self.bundled = variables.get("kube_source") == BUNDLE

    @cached_property
    def archive(self) -> BundleArchive | None:
        """The bundle, if the controller has it."""
        path = str(self._variables.get("kube_bundle_file") or "")
        return open_archive(os.path.expanduser(path)) if self.bundled and path else None

    def path(self, release: AddonRelease, request: AddonRequest, file: AddonFile) -> str:
        """The path of the verified file on the controller."""
        published = published_file(release, file)
        given = local_copies(release, request).get(file) or (file.url if file.is_local else "")
        sha256 = published.known_sum(self._variables)
        if given:
            return given_path(published, given, sha256) if sha256 else _existing(given, release)
        for part in self.archive.bundle.addon_files if self.archive else ():
            if self.archive and part.sha256 == sha256:
                return BundleCache(self.archive).part(part.path)
        # Older bundles have only the images of add-ons in the original format.
        if self.bundled and not release.original_format:
            rebuild = (
                f"Rebuild the bundle with this {VARIABLE}"
                if self.archive
                else NextStep(SetVariable("kube_bundle_file"))
            )
            raise InputError(
                f"The Ansible host has no bundle with the files of {release.title}",
                where=self.archive.path if self.archive else "kube_bundle_file",
                found=f"kube_source is bundle, so {file.url} is not downloaded",
                next_step=NextStep(rebuild, OR, f", or copy the file to the Ansible host and set {published.variable}"),
            )
        return local_path(published, "", self._variables, self._opener)

    def manifest(self, addon: ConfiguredAddon, file: AddonFile) -> list[Any]:
        path = self.path(addon.release, addon.request, file)
        try:
            return load_manifest(Path(path).read_bytes(), path)
        except OSError as exc:
            what = f"Cannot read the manifest of {addon.release.title}"
            raise InputError(
                what,
                where=path,
                found=exc.strerror or "",
                next_step=SetVariable(VARIABLE).saying(f"Correct {VARIABLE}"),
            ) from exc

    def chart(self, addon: ConfiguredAddon, step: Step, values: Mapping[str, Any], apis: Sequence[str]) -> list[Any]:
        release, version = addon.release, str(self._variables.get("kube_version") or "")
        if not version:
            raise InputError(
                f"Rendering the chart of {release.title} needs kube_version",
                next_step=NextStep(SetVariable("kube_version")),
            )
        chart = helm.Chart(
            self.path(release, addon.request, step.files[0]),
            release.title,
            step.release or release.name,
            release.namespace or DEFAULT,
            version,
            f"{VARIABLE}, {release.name}",
            (*apis, *step.api_versions),
        )
        # A chart's error can quote any value, and any of the user's may be a secret.
        own = [text for text in strings_in(addon.request.values) if len(text) >= SHORTEST_GUESS]
        return helm.without_hooks(chart, helm.template(chart, values, [*addon.secrets, *own]), step.ignored_hooks)


def _existing(given: str, release: AddonRelease) -> str:
    path = os.path.abspath(os.path.expanduser(given))
    if not os.path.exists(path):
        raise InputError(
            f"A file of {release.title} does not exist",
            where=path,
            next_step=SetVariable(VARIABLE).saying(f"Correct {VARIABLE}"),
        )
    return path


def bundle_rows(
    addons: Sequence[tuple[AddonRelease, AddonRequest]], sources: Mapping[str, Any]
) -> list[dict[str, Any]]:
    """The entries of addon_files in a bundle's manifest, without their sizes. Downloads nothing."""
    rows = []
    for release, _request in addons:
        for file in (one for one in release.files if not one.is_local):
            sha256 = published_file(release, file).known_sum(sources)
            path = f"addons/{release.name}/{sha256[:16]}-{re.sub(r'[^A-Za-z0-9_.+-]', '_', file.base_name)}"
            rows.append(
                {"path": path, "sha256": sha256, "addon": release.name, "version": release.version, "source": file.url}
            )
    return rows


def copy_to_bundle(
    addons: Sequence[tuple[AddonRelease, AddonRequest]],
    sources: Mapping[str, Any],
    folder: str,
    opener: Opener | None = None,
) -> list[dict[str, Any]]:
    """Copy the add-ons' manifests and charts into an unpacked bundle. Returns the manifest's addon_files."""
    files, rows = UpstreamFiles(sources, opener), []
    for release, request in addons:
        for file, row in zip(
            (one for one in release.files if not one.is_local), bundle_rows([(release, request)], sources)
        ):
            target = os.path.join(folder, row["path"])
            os.makedirs(os.path.dirname(target), exist_ok=True)
            shutil.copyfile(files.path(release, request, file), target)
            rows.append({**row, "size": os.stat(target).st_size})
    return rows
