# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Split, join and compare PEM texts. Pure.

Text outside the blocks is ignored, and so is a block without its END line.
"""

from __future__ import annotations

import base64
import hashlib
import re
from collections.abc import Iterable

from ..errors import InputError

CERTIFICATE, PUBLIC_KEY, PRIVATE_KEY = "CERTIFICATE", "PUBLIC KEY", "PRIVATE KEY"
# A body has no dashes, so a truncated block cannot swallow a private key that follows it.
_BLOCK = re.compile(r"-----BEGIN ([A-Z0-9 ]+)-----[^-]+-----END \1-----")


def all_blocks(text: str | None) -> list[str]:
    """Every block, including private keys. Each ends with a newline."""
    return [match[0] + "\n" for match in _BLOCK.finditer(text or "")]


def blocks(text: str | None) -> list[str]:
    """The certificates and public keys, and never a private key."""
    return [block for block in all_blocks(text) if _label(block) in (CERTIFICATE, PUBLIC_KEY)]


def certificates(text: str | None) -> list[str]:
    return [block for block in all_blocks(text) if _label(block) == CERTIFICATE]


def only_certificates(text: str | None) -> str:
    """The text without anything but its certificates, because the same file may hold a private key."""
    return "".join(certificates(text))


def private_key(text: str | None) -> str:
    """The first private key, or "" if there is none."""
    return next((block for block in all_blocks(text) if _label(block).endswith(PRIVATE_KEY)), "")


def body(block: str) -> str:
    """The block's base64 text, without whitespace."""
    return "".join(block.split("-----")[2].split())


def certificate_bodies(text: str | None) -> set[str]:
    """For comparing two bundles, regardless of their order and line lengths."""
    return set(map(body, certificates(text)))


def der(block: str) -> bytes:
    try:
        return base64.b64decode(body(block), validate=True)
    except (ValueError, IndexError):
        raise InputError("A PEM block is damaged", found="invalid base64") from None


def fingerprint(block: str) -> str:
    """The block's SHA-256, like `openssl x509 -fingerprint -sha256`. Line lengths do not affect it."""
    return hashlib.sha256(der(block)).hexdigest()


def fingerprints(text: str | None) -> list[str]:
    """The fingerprint of each certificate and public key."""
    return [fingerprint(block) for block in blocks(text)]


def joined(texts: Iterable[str | None]) -> str:
    """One bundle of the certificates and public keys in these texts, without duplicates."""
    return "".join({der(block): block for text in texts for block in blocks(text)}.values())


def _label(block: str) -> str:
    return block.split("-----")[1].removeprefix("BEGIN ")
