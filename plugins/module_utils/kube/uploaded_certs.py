# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decrypt and check the certificates that kubeadm uploads to the kubeadm-certs Secret. Runs on the controller."""

from __future__ import annotations

import base64
import re
import secrets
from collections.abc import Callable, Mapping, Sequence

from ..common.next_steps import NextStep, Shell
from ..common.x509 import certificates, hash_of
from ..errors import InputError, RefusedError

CERTS_SECRET = "kubeadm-certs"  # noqa: S105 - a Secret's name
KEY_BYTES = 32
NONCE_BYTES = 12
# A joining control plane needs at least these entries.
REQUIRED_ENTRIES = ("ca.crt", "front-proxy-ca.crt", "sa.key", "sa.pub")
UPLOAD_AGAIN = NextStep(
    "Upload the certificates again on a control plane node: ", Shell("kubeadm init phase upload-certs --upload-certs")
)

_KEY = re.compile(r"[0-9a-fA-F]{64}")


def new_key(random_hex: Callable[[int], str] = secrets.token_hex) -> str:
    """A new certificate key: 32 random bytes in hexadecimal."""
    return random_hex(KEY_BYTES)


def key_bytes(key: str) -> bytes:
    if _KEY.fullmatch(key) is None:
        raise InputError(
            "The certificate key is not 64 hexadecimal digits",
            found=f"{len(key)} characters",
            next_step="Create one with the module certificate_key",
        )
    return bytes.fromhex(key)


def decrypt_entries(data: Mapping[str, str], key: bytes) -> dict[str, bytes]:
    """Decrypt the data of the Secret kubeadm-certs. Each entry is a nonce and its AES-256-GCM ciphertext, or empty."""
    from cryptography.exceptions import InvalidTag  # noqa: PLC0415 - hosts import this file but lack the package
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM  # noqa: PLC0415 - as above

    cipher = AESGCM(key)
    plain: dict[str, bytes] = {}
    for name, value in sorted(data.items()):
        try:
            sealed = base64.b64decode(value or "", validate=True)
            plain[name] = cipher.decrypt(sealed[:NONCE_BYTES], sealed[NONCE_BYTES:], None) if sealed else b""
        except (InvalidTag, ValueError):
            raise RefusedError(
                f"The Secret {CERTS_SECRET} cannot be decrypted with this certificate key",
                where=f"entry {name}",
                found="a wrong key or damaged data",
                next_step=UPLOAD_AGAIN,
            ) from None
    return plain


def check_entries(plain: Mapping[str, bytes], cluster_ca: Sequence[bytes]) -> str:
    """Check that the entries are complete and belong to the cluster with this CA. Returns the CA's hash."""
    missing = [name for name in REQUIRED_ENTRIES if not plain.get(name)]
    if missing:
        raise RefusedError(
            f"The Secret {CERTS_SECRET} is incomplete", found=f"no {', '.join(missing)}", next_step=UPLOAD_AGAIN
        )
    stored = certificates(plain["ca.crt"].decode("ascii", "replace"))
    if not stored or stored[0] not in cluster_ca:
        hashes = ", ".join(map(hash_of, cluster_ca)) or "none"
        found = f"in the Secret {hash_of(stored[0]) if stored else 'none'}, in the cluster {hashes}"
        raise RefusedError(f"The Secret {CERTS_SECRET} contains another CA", found=found, next_step=UPLOAD_AGAIN)
    return hash_of(stored[0])
