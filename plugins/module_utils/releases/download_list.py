# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files to download for a release, with their checksums. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict
from typing import Any

from ..errors import InputError
from .checksums import CHECKSUMS
from .chosen_versions import Chosen, chosen_release
from .download_sources import ARCHITECTURES, PUBLICATIONS, STATIC_FAMILIES, _row, uses_packages


def files_of(
    kube_version: str,
    arch: str,
    roles: Sequence[str],
    *,
    base: str = "",
    checksums: Mapping[str, str] | None = None,
    packaged: bool = False,
    family: str = "",
    chosen: Chosen | None = None,
) -> list[dict[str, Any]]:
    """The files that hosts with these roles download, in the format of the release_files module.

    base: a mirror's URL, or "" for upstream.
    checksums: SHA-256 sums by upstream URL, which take precedence over the table.
    packaged: skip files that the Kubernetes packages provide.
    family: the hosts' OS family, if they all have the same one.
    chosen: the versions that replace the pinned ones, by component.

    If no checksum is known, sha256 is "" and sums_urls lists where to fetch it.
    """
    if arch not in ARCHITECTURES:
        raise InputError("There are no releases for this architecture", found=arch, next_step="Use amd64 or arm64")
    known = {**CHECKSUMS, **(checksums or {})}
    packaged = packaged and uses_packages(roles)
    needed = [one for one in PUBLICATIONS if set(one.roles) & set(roles) and not (packaged and one.packaged)]
    static = "static-" if family in STATIC_FAMILIES else ""
    versions = {**asdict(chosen_release(kube_version, chosen)), "kubernetes": kube_version}
    rows = [_row(one, versions[one.component], {"arch": arch, "static": static}, base, known) for one in needed]
    for row in rows:
        row["members"] = {
            member: install
            for member, install in row["members"].items()
            if set(row["narrow"].get(install, roles)) & set(roles)
        }
    return rows
