# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse PKCS#10 certificate requests with the cryptography package. Runs on the controller."""

from __future__ import annotations

import base64
import binascii
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from . import kubelet_csr
from .kubelet_csr import MAX_REQUEST_BYTES, KubeletCsr, Pkcs10Request

if TYPE_CHECKING:
    from cryptography import x509

PEM_HEADER = b"-----BEGIN CERTIFICATE REQUEST-----"


def parse_csr(csr: Mapping[str, Any]) -> KubeletCsr:
    """Parse a CertificateSigningRequest, and verify its signature."""
    return kubelet_csr.parse_csr(csr, parse_request)


def parse_request(request_b64: str) -> Pkcs10Request | None:
    """Parse a base64-encoded PEM request. Returns None if it is malformed or holds more than one."""
    try:
        pem = base64.b64decode(request_b64, validate=True).strip()
    except (binascii.Error, ValueError):
        return None
    if len(pem) > MAX_REQUEST_BYTES or pem.count(b"-----BEGIN") != 1 or not pem.startswith(PEM_HEADER):
        return None
    from cryptography import x509  # noqa: PLC0415 - hosts import this file but lack the package

    try:
        return _request(x509.load_pem_x509_csr(pem))
    except (ValueError, TypeError, x509.DuplicateExtension, x509.UnsupportedGeneralNameType):
        return None


def _request(csr: x509.CertificateSigningRequest) -> Pkcs10Request:
    from cryptography import x509  # noqa: PLC0415 - as above
    from cryptography.hazmat.primitives.asymmetric import ec, rsa  # noqa: PLC0415 - as above

    names: list[str] = []
    addresses: list[bytes] = []
    others: list[str] = []
    extensions: list[str] = []
    for extension in csr.extensions:
        if not isinstance(extension.value, x509.SubjectAlternativeName):
            extensions.append(extension.oid.dotted_string)
            continue
        for name in extension.value:
            if isinstance(name, x509.DNSName):
                names.append(name.value)
            elif isinstance(name, x509.IPAddress) and hasattr(name.value, "packed"):
                addresses.append(name.value.packed)
            else:
                others.append(type(name).__name__)
    key = csr.public_key()
    kind, bits = type(key).__name__, 0
    if isinstance(key, ec.EllipticCurvePublicKey):
        kind, bits = key.curve.name, key.key_size
    elif isinstance(key, rsa.RSAPublicKey):
        kind, bits = "rsa", key.key_size
    return Pkcs10Request(
        subject=tuple((one.rfc4514_attribute_name, str(one.value)) for one in csr.subject),
        dns_names=tuple(names),
        addresses=tuple(addresses),
        other_names=tuple(others),
        extensions=tuple(extensions),
        key_type=kind,
        key_bits=bits,
        signature_valid=csr.is_signature_valid,
    )
