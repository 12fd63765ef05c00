# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the Kubernetes version of a backup on the controller."""

from __future__ import annotations

import mmap
import re
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.manifest import MANIFEST, parse_manifest
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, NextStep, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import known_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.running_version import ClusterVersion

# etcd stores a value right after its key. The lookahead keeps a match from running into the next object.
STORED_VERSION = re.compile(
    rb"/registry/configmaps/kube-system/kubeadm-config\x10(?:(?!/registry/).){0,65536}?\nkubernetesVersion: (v\S+)\n",
    re.DOTALL,
)


def from_manifest(snapshot: Path) -> ClusterVersion | None:
    """The manifest has the snapshot's name, with another suffix."""
    path = snapshot.with_suffix(MANIFEST)
    if not path.is_file():
        return None
    manifest = parse_manifest(path.read_text(encoding="utf-8", errors="replace"), f"{path.parent}/")
    version = known_version(manifest.kube_version)
    return ClusterVersion(version, f"the backup's manifest {path}") if version else None


def from_snapshot(snapshot: Path) -> ClusterVersion | None:
    """The version in the ConfigMap kubeadm-config. A snapshot may also contain its revisions from before an upgrade."""
    with snapshot.open("rb") as file:
        if not snapshot.stat().st_size:
            return None
        with mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as data:
            stored = [known_version(text.decode("ascii", "replace")) for text in STORED_VERSION.findall(data)]
    version = max(filter(None, stored), default=None)
    return ClusterVersion(version, f"the snapshot {snapshot}") if version else None


def backup_version(snapshot: Path, *, external_etcd: bool) -> ClusterVersion:
    """An etcd machine has no API server, so its manifests only repeat what kube_version was when it was configured."""
    first, second = (from_snapshot, from_manifest) if external_etcd else (from_manifest, from_snapshot)
    try:
        found = first(snapshot) or second(snapshot)
    except OSError as exc:
        raise InputError(
            "The backup cannot be read. Nothing was changed",
            where=str(exc.filename or snapshot),
            found=exc.strerror or str(exc),
            next_step="Set snapshot to the absolute path of the file on the Ansible host",
        ) from None
    if found is None:
        raise InputError(
            "The backup's Kubernetes version is unknown, and kube_version is not set. Nothing was changed",
            where=str(snapshot),
            found=f"no version in the snapshot or in {snapshot.with_suffix(MANIFEST).name}",
            next_step=NextStep(
                "Copy the backup's manifest next to the snapshot", OR, ", or add ", Rerun(kube_version="VERSION")
            ),
        )
    return found
