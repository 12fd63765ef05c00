# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restore a cluster's PKI from an archive: which files are needed, and which hosts may get them.

Only CAs and shared keys are restored. kubeadm issues new host and component certificates from these CAs.
"""

from __future__ import annotations

import base64
import re
import tarfile
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Protocol

from ..common import pem
from ..common.next_steps import OR, OWN_NAME, Manual, NextStep, Playbook, Shell
from ..common.x509 import same_ca
from ..common.yaml_source import load_yaml
from ..encryption.config import parse
from ..errors import InputError, RefusedError
from ..kubeadm.host_files import HostFile
from ..kubeadm.mounted_files import PER_HOST
from ..kubeadm.patches import KEPT_FILE
from .keys import EncryptionFile, HostKeys

KUBERNETES_DIR = "/etc/kubernetes"
KEY_PAIRS = tuple((f"pki/{name}.crt", f"pki/{name}.key") for name in ("ca", "front-proxy-ca", "etcd/ca"))
CLUSTER_CA, ETCD_CA = KEY_PAIRS[0][0], KEY_PAIRS[2]
SERVICE_ACCOUNT_KEYS = ("pki/sa.pub", "pki/sa.key")
REQUIRED_FILES = (*(name for pair in KEY_PAIRS for name in pair), *SERVICE_ACCOUNT_KEYS)
CA_CHAIN, FORMER_CAS = "pki/ca-chain.crt", "pki/ca-former.crt"
# Only an archive that was taken during a CA rotation has this file. It is never restored.
ROTATION_KEYS = "pki/rotation.json"
OPTIONAL_FILES = (CA_CHAIN, FORMER_CAS, ROTATION_KEYS, KEPT_FILE.removeprefix(f"{KUBERNETES_DIR}/"))
ENCRYPTION_CONFIG = "encryption/config.yaml"
RETIRED_KEYS = re.compile(r"encryption/retired-[-\w.]+\.yaml", re.ASCII)
# Far more than any of these files needs; protects against a manipulated archive.
MAX_FILE_BYTES = 1 << 20
USE_MATCHING_ARCHIVE = "Use the archive that was made together with the snapshot"
USE_CONTROL_PLANE_ARCHIVE = (
    "Use the archive of a control plane node, pki-CLUSTER-HOST-TIME.pki.tar.gz. With an external etcd, the archive "
    "next to the snapshot has only etcd's PKI"
)


class PkiHost(Protocol):
    """The host that the PKI is written to."""

    def exists(self, path: str) -> bool: ...

    def read(self, path: str) -> str: ...

    def write(self, path: str, text: str, mode: int) -> None: ...

    def is_key_pair(self, cert: str, key: str) -> bool: ...


def _relevant_path(name: str) -> str:
    """The path below /etc/kubernetes of a file that is needed; empty for all others."""
    path = "/" + name.removeprefix("./").lstrip("/")
    below = next(
        (path.removeprefix(top) for top in (KUBERNETES_DIR, "/kubernetes") if path.startswith(f"{top}/")), path
    )
    names = (*REQUIRED_FILES, *OPTIONAL_FILES, ENCRYPTION_CONFIG)
    return below[1:] if below[1:] in names or RETIRED_KEYS.fullmatch(below[1:]) else ""


def read_archive(path: str, *, etcd_ca: bool = True) -> dict[str, str]:
    """The needed files, by path below /etc/kubernetes. Nothing is unpacked to the disk.

    etcd_ca: false with an external etcd, whose CA key is not on the control planes.
    """
    files: dict[str, str] = {}
    try:
        with tarfile.open(path, "r:*") as archive:
            for member in archive:
                name, stream = _relevant_path(member.name), archive.extractfile(member) if member.isfile() else None
                if name and stream and member.size <= MAX_FILE_BYTES:
                    files[name] = stream.read(MAX_FILE_BYTES).decode("ascii")
    except (OSError, EOFError, tarfile.TarError, UnicodeDecodeError) as exc:
        raise InputError(
            "This is not an archive of a cluster's PKI",
            where=path,
            found=str(exc) or type(exc).__name__,
            next_step=NextStep(
                Manual(f"{USE_MATCHING_ARCHIVE}"),
                ". Decrypt it first if needed: ",
                Shell("openssl cms -decrypt -binary -inform DER"),
            ),
        ) from exc
    return {name: text for name, text in files.items() if etcd_ca or name not in ETCD_CA}


def listed_files(path: str, listed: Sequence[str]) -> list[HostFile]:
    """The files of a readable archive that etcd_backup_pki_paths names one by one, such as a custom audit policy."""
    files = []
    with tarfile.open(path, "r:*") as archive:
        for member in archive:
            name = "/" + member.name.removeprefix("./").lstrip("/")
            is_wanted = name in listed and not _relevant_path(name) and not PER_HOST.fullmatch(name)
            if is_wanted and member.isfile() and (stream := archive.extractfile(member)):
                files.append(HostFile(name, base64.b64encode(stream.read()).decode(), member.mode & 0o777))
    return files


def without_rotation(files: Mapping[str, str]) -> dict[str, str]:
    """End the CA rotation that the archive was taken in: only the keys that were signing stay trusted."""
    if ROTATION_KEYS not in files:
        return dict(files)
    bundles = [name for name in (*(cert for cert, _key in KEY_PAIRS), SERVICE_ACCOUNT_KEYS[0]) if name in files]
    blocks = {name: pem.all_blocks(files[name]) for name in bundles}
    dropped = [block for cert, _key in KEY_PAIRS[:2] for block in blocks.get(cert, [])[1:]]
    former = "".join([*pem.all_blocks(files.get(FORMER_CAS)), *dropped])
    kept = {name: text for name, text in files.items() if name != ROTATION_KEYS}
    signers = {name: found[0] for name, found in blocks.items() if found}
    return {**kept, **signers, **({FORMER_CAS: former} if former else {})}


def _document(files: Mapping[str, str], name: str) -> Any:
    try:
        return load_yaml(files.get(name, "{}"))
    except ValueError:
        return None


def archive_keys(files: Mapping[str, str]) -> HostKeys:
    """The archive's encryption keys, without their secrets."""
    names = [ENCRYPTION_CONFIG, *sorted(filter(RETIRED_KEYS.fullmatch, files))]
    config, *retired = (EncryptionFile.from_document(name, _document(files, name)) for name in names)
    return HostKeys(config, tuple(retired))


def with_retired_keys(files: Mapping[str, str], names: Sequence[str], where: str) -> dict[str, str]:
    """The files, with these retired keys after the current ones in the encryption configuration."""
    if not names:
        return dict(files)
    config = parse(_document(files, ENCRYPTION_CONFIG), where)
    secrets: dict[str, str] = {}
    for file in archive_keys(files).retired:
        if set(file.order) & set(names):
            secrets.update(parse(_document(files, file.path), where).secrets)
    missing = [name for name in names if name not in {**secrets, **config.secrets}]
    if missing:
        raise InputError(
            "An encryption key is missing from the archive",
            where=where,
            found=f"missing: {', '.join(missing)}",
            next_step=USE_MATCHING_ARCHIVE,
        )
    return {**files, ENCRYPTION_CONFIG: config.text(list(dict.fromkeys([*config.secrets, *names])), secrets)}


def check_files(
    files: Mapping[str, str], is_key_pair: Callable[[str, str], bool], where: str, *, etcd_ca: bool = True
) -> None:
    """Raises if the archive is not usable."""
    missing = [name for name in REQUIRED_FILES if name not in files and (etcd_ca or name not in ETCD_CA)]
    if missing:
        raise InputError(
            "Files that are needed to restore the cluster are missing from the archive",
            where=where,
            found=f"missing: {', '.join(missing)}",
            next_step=USE_MATCHING_ARCHIVE if etcd_ca else USE_CONTROL_PLANE_ARCHIVE,
        )
    mismatched = [cert for cert, key in KEY_PAIRS if cert in files and not is_key_pair(files[cert], files[key])]
    if mismatched:
        raise InputError(
            "A certificate and its key do not match",
            where=where,
            found=", ".join(mismatched),
            next_step=USE_MATCHING_ARCHIVE,
        )


def _is_same(name: str, current: str, archived: str) -> bool:
    """An interrupted run may have written a CA that it had extended."""
    return current == archived or (name in dict(KEY_PAIRS) and same_ca(current, archived))


def check_archive(files: Mapping[str, str], host: PkiHost, where: str, *, etcd_ca: bool = True) -> None:
    """Raises before anything is written when the archive is not usable, or the host belongs to another cluster."""
    check_files(files, host.is_key_pair, where, etcd_ca=etcd_ca)
    different = [
        name
        for name in files
        if host.exists(f"{KUBERNETES_DIR}/{name}")
        and not _is_same(name, host.read(f"{KUBERNETES_DIR}/{name}"), files[name])
    ]
    if different:
        raise RefusedError(
            "This host already has the PKI of another cluster",
            where=KUBERNETES_DIR,
            found=", ".join(sorted(different)),
            next_step=NextStep(
                "Use the archive of this host's own cluster",
                OR,
                ". If the host can be wiped, reset it: ",
                Playbook("reset", nodes=OWN_NAME, confirm="KUBE_CLUSTER_NAME"),
            ),
        )


def missing_files(files: Mapping[str, str], host: PkiHost) -> list[str]:
    """The cluster's CA comes last: its presence means that the PKI is complete."""
    names = [name for name in files if not host.exists(f"{KUBERNETES_DIR}/{name}")]
    return sorted(names, key=lambda name: (name in KEY_PAIRS[0], name))


def write_files(files: Mapping[str, str], host: PkiHost, names: list[str]) -> None:
    """Keys are created with mode 0600, so that they are never readable by other users."""
    for name in names:
        host.write(f"{KUBERNETES_DIR}/{name}", files[name], 0o644 if name.endswith(".crt") else 0o600)
