# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Name the files of a backup set, and compare them with its manifest."""

from __future__ import annotations

from collections.abc import Mapping

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.manifest import DB, BackupManifest, ManifestFile
from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot.file import check_cluster, file_name


def etcd_stem(cluster: str, revision: int, now: float) -> str:
    """The stem of an etcd backup, matching the file name that etcd_snapshot uses."""
    return file_name(check_cluster(cluster), revision, now).removesuffix(DB)


def defects(manifest: BackupManifest, files: Mapping[str, ManifestFile | None]) -> list[str]:
    """List the problems with a set's files. A file that is None or absent from `files` is missing."""
    problems = []
    for name, expected in sorted(manifest.files.items()):
        actual = files.get(name)
        if actual is None:
            problems.append(f"{name} is missing")
        elif actual.size != expected.size:
            problems.append(f"{name} has {actual.size} bytes, not {expected.size}")
        elif actual.sha256 != expected.sha256:
            problems.append(f"{name} has the SHA-256 {actual.sha256}, not {expected.sha256}")
    return problems
