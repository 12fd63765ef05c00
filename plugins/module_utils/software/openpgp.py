# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the keys in a public OpenPGP file and their expiry (RFC 9580). Signatures are verified by the package manager.

A minimal Debian does not have gpg, and apt's message about an expired key is hard to understand.
"""

from __future__ import annotations

import base64
import binascii
import hashlib
import math
import re
import struct
from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from ..common.next_steps import Manual, NextStep, SetVariable
from ..common.user_text import pem
from ..errors import InputError

ARMOR = re.compile(r"-----BEGIN PGP PUBLIC KEY BLOCK-----(.*?)-----END PGP PUBLIC KEY BLOCK-----", re.DOTALL)
SIGNATURE, PUBLIC_KEY = 2, 6
# Types of self-signatures that may contain the key's expiry.
SELF_SIGNATURES = (0x10, 0x11, 0x12, 0x13, 0x1F)
CREATED, KEY_EXPIRES = 2, 9
LINE_LENGTH = 64


@dataclass(frozen=True)
class OpenPgpKey:
    """A primary key. Times are seconds since 1970. `expires` is 0 when it never expires."""

    fingerprint: str
    created: int
    expires: int
    # The key with its user IDs, signatures and subkeys.
    packets: bytes = field(default=b"", compare=False, repr=False)

    @property
    def valid_until(self) -> float:
        return self.expires or math.inf


def read_keys(text: str, where: str) -> list[OpenPgpKey]:
    """The primary keys in an armored file."""
    try:
        keys = [key for block in ARMOR.findall(pem(text, where)) for key in _keys(_dearmor(block))]
    except (ValueError, IndexError, struct.error, binascii.Error) as exc:
        raise _unusable(where, f"it is corrupt: {exc}") from exc
    if not keys:
        raise _unusable(where, f"no public key in {text[:60]!r}")
    return keys


def select_keys(text: str, where: str, fingerprint: str) -> list[OpenPgpKey]:
    """The copies of the key with this fingerprint, or all keys without a fingerprint. Raises if there is none."""
    keys = read_keys(text, where)
    expected = normal_fingerprint(fingerprint)
    found = [key for key in keys if not expected or key.fingerprint == expected]
    if not found:
        fingerprints = ", ".join(key.fingerprint for key in keys)
        raise InputError(
            "The package repository's key does not have the expected fingerprint",
            where=where,
            found=f"{fingerprints} instead of {expected}",
            next_step=NextStep(
                Manual("Find out why the key has changed"),
                SetVariable("kube_source_key_fingerprint").saying(" before you set kube_source_key_fingerprint"),
            ),
        )
    return found


def normal_fingerprint(fingerprint: str) -> str:
    return fingerprint.replace(" ", "").upper()


def armor(key: OpenPgpKey, comment: str = "") -> str:
    """An armored block that contains only this key."""
    body = base64.b64encode(key.packets).decode()
    lines = [
        "-----BEGIN PGP PUBLIC KEY BLOCK-----",
        *([f"Comment: {comment}"] if comment else []),
        "",
        *(body[at : at + LINE_LENGTH] for at in range(0, len(body), LINE_LENGTH)),
        "=" + base64.b64encode(_crc24(key.packets)).decode(),
        "-----END PGP PUBLIC KEY BLOCK-----",
    ]
    return "\n".join(lines) + "\n"


def _crc24(data: bytes) -> bytes:
    """The armor's checksum. It is optional in RFC 9580, but the rpm of RHEL 9 requires it."""
    crc = 0xB704CE
    for byte in data:
        crc ^= byte << 16
        for _bit in range(8):
            crc = crc << 1 ^ (0x1864CFB if crc & 0x800000 else 0)
    return crc.to_bytes(3, "big")


def _unusable(where: str, found: str) -> InputError:
    return InputError(
        "The package repository's key is not valid",
        where=where,
        found=found,
        next_step="Use an armored public OpenPGP key",
    )


def _dearmor(block: str) -> bytes:
    """Decode an armored block, without its headers and checksum."""
    _headers, _empty, body = block.partition("\n\n") if "\n\n" in block else ("", "", block)
    lines = [line.strip() for line in body.splitlines()]
    return base64.b64decode("".join(line for line in lines if line and not line.startswith("=")), validate=True)


def _packets(data: bytes) -> Iterator[tuple[int, bytes, bytes]]:
    """The tag, the body and the complete bytes of each packet."""
    at = 0
    while at < len(data):
        start, head = at, data[at]
        if not head & 0x80:
            raise ValueError("invalid packet header")
        if head & 0x40:
            tag, (length, at) = head & 0x3F, _new_length(data, at + 1)
        else:
            tag, width = head >> 2 & 0x0F, 1 << (head & 3)
            if width == 8:
                raise ValueError("a packet has no length")
            length, at = int.from_bytes(data[at + 1 : at + 1 + width], "big"), at + 1 + width
        if at + length > len(data):
            raise ValueError("a packet is truncated")
        yield tag, data[at : at + length], data[start : at + length]
        at += length


def _new_length(data: bytes, at: int) -> tuple[int, int]:
    first = data[at]
    if first < 192:
        return first, at + 1
    if first < 224:
        return ((first - 192) << 8) + data[at + 1] + 192, at + 2
    if first == 255:
        return int(struct.unpack(">I", data[at + 1 : at + 5])[0]), at + 5
    raise ValueError("a packet is split into parts")


def _keys(data: bytes) -> Iterator[OpenPgpKey]:
    key: OpenPgpKey | None = None
    newest, packets = -1, bytearray()
    for tag, body, packet in _packets(data):
        if tag == PUBLIC_KEY:
            if key:
                yield replace(key, packets=bytes(packets))
            key, newest, packets = _key(body), -1, bytearray()
        elif tag == SIGNATURE and key:
            created, lifetime = _validity(body)
            # A key is renewed by signing it again, so the newest self-signature applies.
            if created > newest:
                newest, key = created, replace(key, expires=key.created + lifetime if lifetime else 0)
        packets += packet
    if key:
        yield replace(key, packets=bytes(packets))


def _key(body: bytes) -> OpenPgpKey:
    version, created = body[0], int(struct.unpack(">I", body[1:5])[0])
    if version == 4:
        fingerprint = hashlib.sha1(b"\x99" + struct.pack(">H", len(body)) + body).hexdigest()  # noqa: S324 - RFC 9580
    elif version == 6:
        fingerprint = hashlib.sha256(b"\x9b" + struct.pack(">I", len(body)) + body).hexdigest()
    else:
        raise ValueError(f"key version {version} is not supported")
    return OpenPgpKey(fingerprint.upper(), created, 0)


def _validity(body: bytes) -> tuple[int, int]:
    """Creation time of a self-signature, and the key's lifetime in it; (-1, 0) for other signatures."""
    if body[0] not in (4, 6) or body[1] not in SELF_SIGNATURES:
        return -1, 0
    width = 2 if body[0] == 4 else 4
    length = int.from_bytes(body[4 : 4 + width], "big")
    created, lifetime = -1, 0
    area, at = body[4 + width : 4 + width + length], 0
    while at < len(area):
        size, at = _subpacket_length(area, at)
        kind, value = area[at] & 0x7F, area[at + 1 : at + size]
        if kind == CREATED:
            created = int.from_bytes(value, "big")
        elif kind == KEY_EXPIRES:
            lifetime = int.from_bytes(value, "big")
        at += size
    return created, lifetime


def _subpacket_length(area: bytes, at: int) -> tuple[int, int]:
    first = area[at]
    if first < 192:
        return first, at + 1
    if first < 255:
        return ((first - 192) << 8) + area[at + 1] + 192, at + 2
    return int(struct.unpack(">I", area[at + 1 : at + 5])[0]), at + 5
