# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare PEM bundles, read the key ID of a token, and edit kubeconfigs and manifests as text. Pure."""

from __future__ import annotations

import base64
import hashlib
import json
import os
import re
from collections.abc import Iterable
from typing import Any

from ..common import x509
from ..errors import InputError, RefusedError
from ..host.etcd_manifest import flag

SIGNING_FLAG = "cluster-signing-cert-file"
# The fields of a kubeconfig, by the name that a change has for them.
FIELDS = {"trust": "certificate-authority-data", "cert": "client-certificate-data", "key": "client-key-data"}
_PUBLIC = re.compile(r"-----BEGIN (CERTIFICATE|PUBLIC KEY)-----[^-]+-----END \1-----")
_PRIVATE = re.compile(r"-----BEGIN ((?:\w+ )?PRIVATE KEY)-----[^-]+-----END \1-----")


def blocks(pem: str | None) -> list[str]:
    """The certificates and public keys in a text, and never a private key."""
    return [found[0] + "\n" for found in _PUBLIC.finditer(pem or "")]


def private_key(pem: str | None) -> str:
    found = _PRIVATE.search(pem or "")
    return found[0] + "\n" if found else ""


def der(block: str) -> bytes:
    try:
        return base64.b64decode("".join(block.split("-----")[2].split()), validate=True)
    except (ValueError, IndexError):
        raise InputError("A PEM block is damaged", found="invalid base64") from None


def fingerprints(pem: str | None) -> list[str]:
    """The SHA-256 of each block, which does not depend on line lengths or comments."""
    return [hashlib.sha256(der(block)).hexdigest() for block in blocks(pem)]


def joined(texts: Iterable[str | None]) -> str:
    """A bundle without duplicates."""
    return "".join({der(block): block for text in texts for block in blocks(text)}.values())


def expires(pem: str) -> float:
    return x509.validity(der(pem))[1].timestamp()


def is_crossed(chain: str, old_ca: str) -> bool:
    """Whether a chain starts with a certificate that this CA has signed."""
    own = x509.key_identifiers(der(old_ca))[0]
    return any(x509.key_identifiers(der(block))[1] == own for block in blocks(chain)[:1])


def key_id(public_key: str) -> str:
    """The `kid` of the tokens that this service account key signs."""
    return base64.urlsafe_b64encode(hashlib.sha256(der(public_key)).digest()).decode().rstrip("=")


def token_part(token: str, index: int) -> dict[str, Any]:
    """A JWT's header (0) or claims (1), unverified. Empty for any other text."""
    try:
        return dict(json.loads(base64.urlsafe_b64decode(token.split(".")[index] + "==")))
    except (ValueError, TypeError, IndexError):
        return {}


def decoded(value: object) -> str:
    try:
        return base64.b64decode(str(value or "")).decode()
    except ValueError:
        return ""


def _field(name: str) -> re.Pattern[str]:
    return re.compile(rf"""^([ \t-]*["']?{FIELDS[name]}["']?:[ \t]+["']?)([A-Za-z0-9+/=]+)""", re.MULTILINE)


def kubeconfig_field(text: str, name: str, where: str) -> str:
    """Empty if the kubeconfig refers to a file instead."""
    found = _field(name).findall(text)
    if len(found) > 1:
        raise RefusedError(
            "The kubeconfig cannot be edited safely",
            where=where,
            found=f"{FIELDS[name]} occurs {len(found)} times",
            next_step="Remove the clusters and users that kubeadm did not write",
        )
    return decoded(found[0][1]) if found else ""


def with_kubeconfig_field(text: str, name: str, pem: str) -> str:
    return _field(name).sub(lambda found: found[1] + base64.b64encode(pem.encode()).decode(), text)


def with_signing_file(manifest: str, name: str) -> str:
    """kube-controller-manager's manifest, with this file of the same directory as its signing certificate."""
    current = flag(manifest, SIGNING_FLAG)
    path = os.path.join(os.path.dirname(current), name)
    return manifest.replace(f"--{SIGNING_FLAG}={current}", f"--{SIGNING_FLAG}={path}") if current else manifest
