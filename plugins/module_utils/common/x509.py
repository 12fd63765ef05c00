# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read fields of X.509 certificates with the standard library only. Nothing here verifies a signature."""

from __future__ import annotations

import base64
import hashlib
import ipaddress
import re
from datetime import datetime, timezone

from ..errors import InputError
from . import pem
from .der import Element, children, element

_BASE64 = re.compile(r"[A-Za-z0-9+/=]+")
_SEQUENCE, _VERSION, _EXTENSIONS = 0x30, 0xA0, 0xA3
_ALTERNATIVE_NAMES = bytes.fromhex("0603551d11")
_DNS_NAME, _IP_ADDRESS = 0x82, 0x87
_KEY_IDENTIFIER = 0x80
_BASIC_CONSTRAINTS, _TRUE = bytes.fromhex("0603551d13"), bytes.fromhex("0101ff")
_OWN_KEY, _AUTHORITY_KEY = bytes.fromhex("0603551d0e"), bytes.fromhex("0603551d23")
_COMMON_NAME = bytes.fromhex("0603550403")
_UTC_TIME = 0x17


def certificates(text: str) -> list[bytes]:
    """The certificates in a PEM text, in DER. A block that holds other text, such as a placeholder, is none."""
    return [pem.der(block) for block in pem.certificates(text) if _BASE64.fullmatch(pem.body(block))]


def expiry_of(block: str) -> float:
    """When a PEM certificate expires, in seconds since the epoch."""
    return validity(pem.der(block))[1].timestamp()


def is_issued_by(chain: str, ca: str) -> bool:
    """Whether a PEM chain starts with a certificate that names this CA's key as its signer."""
    own = key_identifiers(pem.der(ca))[0]
    return any(key_identifiers(pem.der(block))[1] == own for block in pem.blocks(chain)[:1])


def _issuer_and_subject(encoded: str) -> tuple[bytes, bytes]:
    """Both are empty for a damaged certificate."""
    try:
        der = base64.b64decode(encoded, validate=True)
        _serial, _algorithm, issuer, _validity, subject = _fields(der, 5)[0]
    except (ValueError, InputError):
        return b"", b""
    return der[issuer.start : issuer.end], der[subject.start : subject.end]


def _public_key(encoded: str) -> bytes:
    """A damaged certificate stands for itself."""
    try:
        return public_key_info(base64.b64decode(encoded, validate=True))
    except (ValueError, InputError):
        return encoded.encode("utf-8", "replace")


def _signers(text: str) -> frozenset[bytes]:
    """The public keys of a bundle's certificates, except for those that are higher up in the chain of another one."""
    names = {encoded: _issuer_and_subject(encoded) for encoded in pem.certificate_bodies(text)}
    parents = {issuer for issuer, subject in names.values() if issuer != subject}
    return frozenset(_public_key(encoded) for encoded, (_issuer, subject) in names.items() if subject not in parents)


def same_ca(one: str, other: str) -> bool:
    """Whether two CA bundles have a CA in common. During a CA rotation a bundle has two.

    Public keys are compared, so a CA that was reissued with its key is the same CA. The root of an intermediate CA does
    not count, because a company's clusters all share it.
    """
    mine, theirs = _signers(one), _signers(other)
    return bool(mine & theirs) if mine and theirs else one.split() == other.split()


def has_several_cas(text: str) -> bool:
    """Whether a bundle has CAs with different keys, as during a rotation. An intermediate's chain does not count."""
    return len(_signers(text)) > 1


def has_intermediate(text: str) -> bool:
    """Whether a certificate in this bundle was issued by a CA with another name."""
    return any(issuer != subject for issuer, subject in map(_issuer_and_subject, pem.certificate_bodies(text)))


def ca_hash(text: str) -> str:
    """The first certificate's hash for kubeadm's --discovery-token-ca-cert-hash."""
    found = certificates(text)
    if not found:
        raise InputError("There is no certificate in the PEM text", next_step="Use the cluster's ca.crt")
    return hash_of(found[0])


def hash_of(der: bytes) -> str:
    """kubeadm's hash of a certificate: SHA-256 of its SubjectPublicKeyInfo."""
    return "sha256:" + hashlib.sha256(public_key_info(der)).hexdigest()


def public_key_info(der: bytes) -> bytes:
    """The SubjectPublicKeyInfo of a certificate, in DER."""
    fields, signed = _fields(der, 5)
    return der[fields[-1].end : element(der, fields[-1].end, signed.end, _SEQUENCE).end]


def validity(der: bytes) -> tuple[datetime, datetime]:
    """Start and end of a certificate's validity."""
    fields, _signed = _fields(der, 4)
    times = [_time(der, one) for one in children(der, fields[-1])]
    if len(times) != 2:
        raise InputError("The certificate is damaged", found=f"{len(times)} instead of 2 validity dates")
    return times[0], times[1]


def serial(der: bytes) -> str:
    """The serial number of a certificate, as openssl prints it."""
    fields, _signed = _fields(der, 1)
    return der[fields[0].start : fields[0].end].hex().upper().removeprefix("00")


def common_name(der: bytes) -> str:
    """The common name of a certificate's subject, "" if it has none."""
    fields, _signed = _fields(der, 5)
    for part in children(der, fields[-1]):
        for attribute in children(der, part):
            if der[attribute.start : attribute.end].startswith(_COMMON_NAME):
                value = children(der, attribute)[-1]
                return der[value.start : value.end].decode("utf-8", "replace")
    return ""


def is_authority(der: bytes) -> bool:
    """Whether this is a CA certificate."""
    outer = element(der, 0, len(der), _SEQUENCE)
    signed = element(der, outer.start, outer.end, _SEQUENCE)
    for extension in _extensions(der, signed):
        if der[extension.start : extension.end].startswith(_BASIC_CONSTRAINTS):
            octets = children(der, extension)[-1]
            constraints = element(der, octets.start, octets.end, _SEQUENCE)
            return der[constraints.start : constraints.end].startswith(_TRUE)
    return False


def key_identifiers(der: bytes) -> tuple[bytes, bytes]:
    """Return the subject and authority key identifiers, or b"" if absent.

    They tell CAs apart, since every kubeadm cluster CA has the same name.
    """
    outer = element(der, 0, len(der), _SEQUENCE)
    own = authority = b""
    for extension in _extensions(der, element(der, outer.start, outer.end, _SEQUENCE)):
        octets = children(der, extension)[-1]
        if der[extension.start : extension.end].startswith(_OWN_KEY):
            own = der[octets.start + 2 : octets.end]
        elif der[extension.start : extension.end].startswith(_AUTHORITY_KEY):
            parts = children(der, element(der, octets.start, octets.end, _SEQUENCE))
            authority = b"".join(der[one.start : one.end] for one in parts if der[one.head] == _KEY_IDENTIFIER)
    return own, authority


def _fields(der: bytes, count: int) -> tuple[list[Element], Element]:
    """The first fields of a certificate's signed part: serial number, algorithm, issuer, validity, subject."""
    outer = element(der, 0, len(der), _SEQUENCE)
    signed = element(der, outer.start, outer.end, _SEQUENCE)
    at = signed.start
    if der[at : at + 1] == bytes([_VERSION]):
        at = element(der, at, signed.end).end
    found: list[Element] = []
    for _field in range(count):
        found.append(element(der, at, signed.end))
        at = found[-1].end
    return found, signed


def _time(der: bytes, element: Element) -> datetime:
    text = der[element.start : element.end].decode("ascii", "replace")
    if der[element.head] == _UTC_TIME:
        # RFC 5280: two-digit years from 50 on belong to the 20th century.
        text = ("19" if text[:2] >= "50" else "20") + text
    try:
        return datetime.strptime(text, "%Y%m%d%H%M%SZ").replace(tzinfo=timezone.utc)
    except ValueError:
        raise InputError("The certificate is damaged", found=f"no valid time at byte {element.start}") from None


def _extensions(der: bytes, signed: Element) -> list[Element]:
    holders = [one for one in children(der, signed) if der[one.head] == _EXTENSIONS]
    lists = [inner for holder in holders for inner in children(der, holder)[:1]]
    return [extension for inner in lists for extension in children(der, inner)]


def comparable_name(text: str) -> str:
    """Normalize a DNS name or IP address for comparison with the result of names_of."""
    try:
        return str(ipaddress.ip_address(text.strip()))
    except ValueError:
        return text.strip().lower()


def names_of(text: str) -> frozenset[str]:
    """The DNS names and IP addresses that the first certificate is valid for."""
    found = certificates(text)
    if not found:
        return frozenset()
    der = found[0]
    outer = element(der, 0, len(der), _SEQUENCE)
    signed = element(der, outer.start, outer.end, _SEQUENCE)
    names: set[str] = set()
    for extension in _extensions(der, signed):
        if der[extension.start : extension.end].startswith(_ALTERNATIVE_NAMES):
            names |= _alternative_names(der, children(der, extension)[-1])
    return frozenset(names)


def _alternative_names(der: bytes, octets: Element) -> set[str]:
    names = set()
    for name in children(der, element(der, octets.start, octets.end, _SEQUENCE)):
        value = der[name.start : name.end]
        if der[name.head] == _DNS_NAME:
            names.add(value.decode("ascii", "replace"))
        elif der[name.head] == _IP_ADDRESS and len(value) in (4, 16):
            names.add(str(ipaddress.ip_address(value)))
    return names
