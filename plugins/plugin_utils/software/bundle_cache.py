# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Verify a bundle's signature on the controller, and unpack its parts once for all hosts and runs."""

from __future__ import annotations

import fcntl
import hashlib
import os
from collections.abc import Iterator
from contextlib import contextmanager

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, NextStep, SetVariable, Shell
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.user_text import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_archive import BundleArchive, extract_part


def verify(archive: BundleArchive, public_key: str) -> None:
    """Verify that the manifest is signed with this key. Without a key, nothing is checked."""
    if not public_key:
        return
    # Imported here because ansible-test imports plugins in environments without this package.
    from cryptography.exceptions import InvalidSignature  # noqa: PLC0415 - see above
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey  # noqa: PLC0415 - see above
    from cryptography.hazmat.primitives.serialization import load_pem_public_key  # noqa: PLC0415 - see above

    try:
        key = load_pem_public_key(pem(public_key, "kube_bundle_key").encode())
    except ValueError as exc:
        raise _key_error("kube_bundle_key", "not a public key in PEM format") from exc
    if not isinstance(key, Ed25519PublicKey):
        raise _key_error("kube_bundle_key", f"a key of type {type(key).__name__}")
    try:
        key.verify(archive.signature, archive.text.encode())
    except InvalidSignature as exc:
        raise InputError(
            "The bundle is not signed with the given key. No host was changed",
            where=archive.path,
            found="signed with a different key" if archive.signature else "no signature",
            next_step=NextStep(
                "Get the bundle from the key's owner",
                OR,
                ", or ",
                SetVariable("kube_bundle_key").saying("correct kube_bundle_key"),
            ),
        ) from exc


def sign(manifest: bytes, private_key: bytes, where: str) -> bytes:
    """Sign a manifest with an Ed25519 key."""
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey  # noqa: PLC0415 - as in verify
    from cryptography.hazmat.primitives.serialization import load_pem_private_key  # noqa: PLC0415 - as in verify

    try:
        key = load_pem_private_key(pem(private_key, where).encode(), password=None)
    except (ValueError, TypeError) as exc:
        raise _key_error(where, "not an unencrypted private key in PEM format") from exc
    if not isinstance(key, Ed25519PrivateKey):
        raise _key_error(where, f"a key of type {type(key).__name__}")
    return key.sign(manifest)


def _key_error(where: str, found: str) -> InputError:
    return InputError(
        "The key is not valid",
        where=where,
        found=found,
        next_step=NextStep("Create an Ed25519 key: ", Shell("openssl genpkey -algorithm ed25519")),
    )


def cache_directory() -> str:
    """The controller's directory for unpacked bundles."""
    base = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    return os.path.join(base, "quorum-kubeadm", "unpacked")


class BundleCache:
    """The parts of a bundle as files on the controller. They are unpacked when they are needed."""

    def __init__(self, archive: BundleArchive, directory: str | None = None) -> None:
        self.archive = archive
        name = hashlib.sha256(archive.text.encode()).hexdigest()[:20]
        self.directory = os.path.join(directory or cache_directory(), name)

    def part(self, path: str) -> str:
        """The path of a file with this part's content. It was verified when it was unpacked."""
        target = os.path.join(self.directory, self.archive.sums()[path])
        with self._lock():
            if not os.path.exists(target):
                extract_part(self.archive, path, target)
        return target

    @contextmanager
    def _lock(self) -> Iterator[None]:
        # Ansible forks a process for each host, and all of them share this cache.
        os.makedirs(self.directory, mode=0o700, exist_ok=True)
        with open(os.path.join(self.directory, ".lock"), "a", encoding="utf-8") as stream:
            fcntl.flock(stream, fcntl.LOCK_EX)
            yield
