# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a snapshot and a PKI archive on the controller. Nothing is unpacked or written."""

from __future__ import annotations

import os
from collections.abc import Mapping
from datetime import UTC, datetime
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.memory_file import has_memory_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Manual, NextStep, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.x509 import expiry_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore import pki_archive
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.cluster_plan import BackupFiles
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.keys import HostKeys
from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot.cluster_ca import fingerprint, fingerprints
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.restore.snapshot_file import read_snapshot_file
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.backup_version import backup_version


def require_file(option: str, path: str) -> str:
    if not os.path.isfile(path) or not os.access(path, os.R_OK):
        raise InputError(
            f"{option} is not a readable file on the Ansible host",
            where=option,
            found=path or "no value",
            next_step=NextStep(
                Manual("Copy the file to the Ansible host"), ", and give its absolute path: ", Rerun(**{option: "PATH"})
            ),
        )
    return path


def read_pki(path: str, *, etcd_ca: bool) -> dict[str, str]:
    """The archive's files, after the checks that need no host."""
    files = pki_archive.read_archive(require_file("pki_archive", path), etcd_ca=etcd_ca)
    # Key pairs are compared in anonymous memory. A controller without it (macOS) leaves that to pki_restore.
    is_pair = KubeadmHost().is_key_pair if has_memory_files() else lambda _cert, _key: True
    pki_archive.check_files(files, is_pair, path, etcd_ca=etcd_ca)
    return files


def _kube_version(snapshot: str, *, external_etcd: bool) -> str:
    """Empty if it is unknown: an explicit kube_version is the way to restore such a backup."""
    try:
        return str(backup_version(Path(snapshot), external_etcd=external_etcd).version)
    except KubeadmError:
        return ""


def extended_cas(pki: Mapping[str, str], now: datetime) -> dict[str, str]:
    """The archive's expired CAs, reissued. rotate_ca cannot do that first, because it needs a control plane."""
    # ansible-test imports plugins where the cryptography package is not installed.
    from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates import issue  # noqa: PLC0415 - see above

    files = pki_archive.without_rotation(pki)
    return {
        name: issue.self_signed(issue.KeyPair(certificate, files[key]), now).cert
        for name, key in pki_archive.KEY_PAIRS
        for certificate in pem.certificates(files.get(name, ""))[:1]
        if expiry_of(certificate) <= now.timestamp()
    }


def read_backup(
    snapshot: str, pki: Mapping[str, str], *, custom_encryption: bool, external_etcd: bool = False
) -> BackupFiles:
    """custom_encryption: the API servers get an encryption configuration that the user provides."""
    file = read_snapshot_file(require_file("snapshot", snapshot))
    restored = pki_archive.without_rotation(pki)
    former = fingerprints(restored.get(pki_archive.FORMER_CAS, "").encode())
    own = {fingerprint(restored[pki_archive.CLUSTER_CA].encode()), *former}
    return BackupFiles(
        sha256=file.sha256,
        revision=file.revision,
        etcd_version=file.version,
        needed_keys=file.encryption_keys,
        keys=HostKeys(None) if custom_encryption else pki_archive.archive_keys(pki),
        is_same_ca=not file.authorities or not own.isdisjoint(file.authorities),
        is_rotated=bool(former),
        is_rotating=pki_archive.ROTATION_KEYS in pki,
        admin_group=file.admin_group,
        extended_cas=extended_cas(pki, datetime.now(UTC)),
        kube_version=_kube_version(snapshot, external_etcd=external_etcd),
    )
