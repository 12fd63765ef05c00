# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a PKCS#10 request with the standard library, for hosts. Accepts only the structure that a kubelet produces.

The signature is not verified here. The API server refuses to store a request whose signature is wrong, and
kube-controller-manager verifies it again before it signs.
"""

from __future__ import annotations

import base64
import re

from ..common.der import Element, children
from ..errors import InputError
from .kubelet_csr import MAX_REQUEST_BYTES, Pkcs10Request

_PEM = re.compile(rb"-----BEGIN CERTIFICATE REQUEST-----\n([A-Za-z0-9+/=\n]+)\n-----END CERTIFICATE REQUEST-----")
_BOOLEAN, _INTEGER, _BITS, _OCTETS, _OID, _SEQUENCE, _SET, _ATTRIBUTES = 0x01, 0x02, 0x03, 0x04, 0x06, 0x30, 0x31, 0xA0
# UTF8String and PrintableString.
_TEXTS = (0x0C, 0x13)
_DNS_NAME, _IP_ADDRESS = 0x82, 0x87
# Object identifiers, as the hexadecimal form of their encoding.
_EXTENSION_REQUEST, _ALTERNATIVE_NAMES = "2a864886f70d01090e", "551d11"
_RSA, _ELLIPTIC_CURVE = "2a864886f70d010101", "2a8648ce3d0201"
_SUBJECT_ATTRIBUTES = {"550403": "CN", "55040a": "O"}
_CURVES = {"2a8648ce3d030107": ("secp256r1", 256), "2b81040022": ("secp384r1", 384), "2b81040023": ("secp521r1", 521)}


def read_stored_request(request_b64: str) -> Pkcs10Request | None:
    """Read `spec.request` of an object from the API server. Returns None if it is malformed or holds more than one."""
    try:
        pem = base64.b64decode(request_b64, validate=True).strip()
        block = _PEM.fullmatch(pem) if len(pem) <= MAX_REQUEST_BYTES else None
        return _request(base64.b64decode(block[1].replace(b"\n", b""), validate=True)) if block else None
    except (ValueError, InputError):
        return None


def _parts(der: bytes, parent: Element, *tags: int) -> list[Element]:
    """The children of an element, which must have exactly these tags."""
    parts = children(der, parent)
    if tuple(der[part.head] for part in parts) != tags:
        raise ValueError("unexpected structure")
    return parts


def _each(der: bytes, parent: Element, tag: int) -> list[Element]:
    """Any number of children, which must all have this tag."""
    return _parts(der, parent, *[tag] * len(children(der, parent)))


def _content(der: bytes, part: Element) -> bytes:
    return der[part.start : part.end]


def _request(der: bytes) -> Pkcs10Request:
    (outer,) = _parts(der, Element(0, 0, len(der)), _SEQUENCE)
    signed, _algorithm, _signature = _parts(der, outer, _SEQUENCE, _SEQUENCE, _BITS)
    _version, subject, key, attributes = _parts(der, signed, _INTEGER, _SEQUENCE, _SEQUENCE, _ATTRIBUTES)
    extensions = _extensions(der, attributes)
    names: list[Element] = []
    if _ALTERNATIVE_NAMES in extensions:
        (name_list,) = _parts(der, extensions.pop(_ALTERNATIVE_NAMES), _SEQUENCE)
        names = children(der, name_list)
    key_type, key_bits = _key(der, key)
    return Pkcs10Request(
        subject=tuple(_subject_attribute(der, part) for part in _each(der, subject, _SET)),
        dns_names=tuple(_content(der, name).decode("ascii") for name in names if der[name.head] == _DNS_NAME),
        addresses=tuple(_content(der, name) for name in names if der[name.head] == _IP_ADDRESS),
        other_names=tuple(
            f"tag {der[name.head]:#x}" for name in names if der[name.head] not in (_DNS_NAME, _IP_ADDRESS)
        ),
        extensions=tuple(extensions),
        key_type=key_type,
        key_bits=key_bits,
        signature_valid=True,
    )


def _subject_attribute(der: bytes, part: Element) -> tuple[str, str]:
    (attribute,) = _parts(der, part, _SEQUENCE)
    kind, value = children(der, attribute)
    if der[kind.head] != _OID or der[value.head] not in _TEXTS:
        raise ValueError("unexpected subject")
    identifier = _content(der, kind).hex()
    return _SUBJECT_ATTRIBUTES.get(identifier, identifier), _content(der, value).decode("utf-8")


def _extensions(der: bytes, attributes: Element) -> dict[str, Element]:
    """The value of each requested extension. A repetition is refused, because the signer might read the other one."""
    if attributes.start == attributes.end:
        return {}
    (attribute,) = _parts(der, attributes, _SEQUENCE)
    kind, values = _parts(der, attribute, _OID, _SET)
    if _content(der, kind).hex() != _EXTENSION_REQUEST:
        raise ValueError("unexpected attribute")
    (requested,) = _parts(der, values, _SEQUENCE)
    extensions: dict[str, Element] = {}
    for extension in _each(der, requested, _SEQUENCE):
        critical = [_BOOLEAN] if len(children(der, extension)) == 3 else []
        parts = _parts(der, extension, _OID, *critical, _OCTETS)
        identifier = _content(der, parts[0]).hex()
        if identifier in extensions:
            raise ValueError("repeated extension")
        extensions[identifier] = parts[-1]
    return extensions


def _key(der: bytes, key: Element) -> tuple[str, int]:
    """The type and size of the public key."""
    algorithm, bits = _parts(der, key, _SEQUENCE, _BITS)
    kind, *parameters = (_content(der, part).hex() for part in children(der, algorithm))
    if kind == _ELLIPTIC_CURVE:
        (curve,) = parameters
        return _CURVES.get(curve, ("another curve", 0))
    if kind != _RSA:
        return "another algorithm", 0
    # A bit string starts with the number of its unused bits.
    (numbers,) = _parts(der, Element(bits.head, bits.start + 1, bits.end), _SEQUENCE)
    modulus, _exponent = _parts(der, numbers, _INTEGER, _INTEGER)
    return "rsa", int.from_bytes(_content(der, modulus), "big").bit_length()
