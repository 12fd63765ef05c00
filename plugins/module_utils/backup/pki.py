# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Archive a host's PKI, either readable only by root or encrypted to a certificate."""

from __future__ import annotations

import hashlib
import os
import tarfile
from collections.abc import Sequence

from ..common.next_steps import OR, NextStep, SetVariable
from ..errors import CommandError, RefusedError
from ..host.host import Host
from ..host.key_pairs import SWITCH, is_switch_link
from .destinations import private_file

OPENSSL = "/usr/bin/openssl"
# GCM is authenticated, so a tampered archive fails to decrypt.
CIPHER = "-aes-256-gcm"


def archive(paths: Sequence[str], target: str) -> list[str]:
    """Archive the paths, compare the archive with the disk, and return the names in it. Symbolic links stay links."""
    descriptor = os.open(target, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, 0o600)
    try:
        with os.fdopen(descriptor, "wb") as stream, tarfile.open(fileobj=stream, mode="w:gz") as tar:
            for path in paths:
                if os.path.lexists(path):
                    tar.add(path, arcname=path.lstrip("/"), filter=_without_switch)
            names = tar.getnames()
        _compare(target)
    except OSError as exc:
        next_step = "Check the free disk space"
        raise CommandError("The PKI cannot be archived", where=target, found=str(exc), next_step=next_step) from exc
    if not any(name.endswith("/ca.crt") for name in names):
        raise RefusedError(
            "The files to archive do not include a CA certificate",
            where=", ".join(paths),
            found=f"{len(names)} files",
            next_step=NextStep(
                "Run this on a control plane or an etcd machine",
                OR,
                ", or ",
                SetVariable("etcd_backup_pki_paths").saying("correct `etcd_backup_pki_paths`"),
            ),
        )
    return names


def _without_switch(member: tarfile.TarInfo) -> tarfile.TarInfo | None:
    """An interrupted replacement of certificates leaves links, and a restore reads only regular files."""
    if os.path.basename(member.name) == SWITCH:
        return None
    if member.issym() and is_switch_link(member.linkname):
        if not os.path.exists(f"/{member.name}"):
            return None
        info = os.stat(f"/{member.name}")
        member.type, member.linkname, member.size, member.mode = tarfile.REGTYPE, "", info.st_size, info.st_mode
    return member


def _compare(target: str) -> None:
    """Compare the archive with the disk, in case a file changed while it was being archived."""
    with tarfile.open(target, "r:gz") as tar:
        for member in tar:
            content = tar.extractfile(member) if member.isreg() else None
            if content is None:
                continue
            with open(f"/{member.name}", "rb") as current:
                if hashlib.sha256(content.read()).digest() != hashlib.sha256(current.read()).digest():
                    raise OSError(f"/{member.name} changed while it was being archived")


def encrypt(host: Host, source: str, recipient: str, target: str, work: str) -> None:
    """Encrypt as CMS with openssl. To decrypt: openssl cms -decrypt -binary -inform DER -in ARCHIVE -inkey KEY."""
    certificate = private_file(os.path.join(work, "recipient.pem"), recipient.encode())
    _openssl(host, ["x509", "-in", certificate, "-noout", "-checkend", "0"], "The recipient's certificate has expired")
    private_file(target, b"")
    argv = ["cms", "-encrypt", "-binary", CIPHER, "-outform", "DER", "-in", source, "-out", target, certificate]
    _openssl(host, argv, "openssl could not encrypt the PKI")
    _openssl(host, ["cms", "-cmsout", "-noout", "-inform", "DER", "-in", target], "openssl cannot read its own archive")


def _openssl(host: Host, arguments: Sequence[str], message: str) -> None:
    result = host.run([OPENSSL, *arguments])
    if result.code:
        raise CommandError(
            message,
            where=OPENSSL,
            found=f"exit status {result.code}: {result.text[-500:]}",
            next_step=SetVariable("etcd_backup_recipient").saying(
                "Set `etcd_backup_recipient` to a valid certificate (PEM). openssl 3.0 or newer is needed"
            ),
        )
