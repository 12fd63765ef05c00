# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Issue CAs and certificates on the controller with the cryptography package. Keys exist only in memory."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any, cast

# ansible-core depends on cryptography, but ansible-test imports every plugin file without it.
with suppress(ImportError):
    from cryptography import x509
    from cryptography.exceptions import InvalidSignature
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric import ec, rsa
    from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

    PrivateKey = rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey
    PEM = serialization.Encoding.PEM
    # These describe the subject. Other extensions, such as revocation URLs, belong to the issuer and are not copied.
    COPIED = (
        x509.BasicConstraints,
        x509.KeyUsage,
        x509.ExtendedKeyUsage,
        x509.SubjectAlternativeName,
        x509.NameConstraints,
    )
    CA_USAGE = x509.KeyUsage(True, False, False, False, False, True, False, False, False)

# kubeadm's defaults.
CA_LIFETIME, LEAF_LIFETIME = timedelta(days=3650), timedelta(days=365)
# New certificates are backdated, so that a host whose clock is behind accepts them.
CLOCK_SKEW = timedelta(minutes=5)
PROBE_LIFETIME = timedelta(hours=1)


@dataclass(frozen=True)
class KeyPair:
    """PEM texts. For the service account key, `cert` is the public key."""

    cert: str
    key: str = field(repr=False)


def load(pem: str) -> x509.Certificate:
    return x509.load_pem_x509_certificate(pem.encode())


def _load_key(pem: str) -> PrivateKey:
    return cast("PrivateKey", serialization.load_pem_private_key(pem.encode(), None))


def _pair(certificate: x509.Certificate, key: PrivateKey) -> KeyPair:
    return KeyPair(certificate.public_bytes(PEM).decode(), _key_pem(key))


def _key_pem(key: PrivateKey) -> str:
    return key.private_bytes(PEM, serialization.PrivateFormat.TraditionalOpenSSL, serialization.NoEncryption()).decode()


def _key_like(public: Any) -> PrivateKey:
    if isinstance(public, rsa.RSAPublicKey):
        return rsa.generate_private_key(65537, max(public.key_size, 2048))
    return ec.generate_private_key(public.curve if isinstance(public, ec.EllipticCurvePublicKey) else ec.SECP256R1())


def _key_identifier(certificate: x509.Certificate) -> x509.SubjectKeyIdentifier:
    try:
        return certificate.extensions.get_extension_for_class(x509.SubjectKeyIdentifier).value
    except x509.ExtensionNotFound:
        return x509.SubjectKeyIdentifier.from_public_key(certificate.public_key())


def _builder(subject: x509.Name, public: Any, start: datetime, end: datetime) -> x509.CertificateBuilder:
    builder = x509.CertificateBuilder().subject_name(subject).public_key(public)
    return builder.serial_number(x509.random_serial_number()).not_valid_before(start).not_valid_after(end)


def _with_copied(builder: x509.CertificateBuilder, extensions: Iterable[Any]) -> x509.CertificateBuilder:
    for extension in extensions:
        if isinstance(extension.value, COPIED):
            builder = builder.add_extension(extension.value, extension.critical)
    return builder


def _signed(builder: x509.CertificateBuilder, ca: KeyPair) -> x509.Certificate:
    """OpenSSL needs the authority key identifier to choose between CAs with the same name."""
    issuer = load(ca.cert)
    authority = x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(_key_identifier(issuer))
    builder = builder.issuer_name(issuer.subject).add_extension(authority, critical=False)
    return builder.sign(_load_key(ca.key), hashes.SHA256())


def _copy_of_ca(ca: x509.Certificate, start: datetime, end: datetime) -> x509.CertificateBuilder:
    """The copy has no path length limit, which would keep it from cross-signing its successor."""
    others = [one for one in ca.extensions if not isinstance(one.value, x509.BasicConstraints)]
    builder = _with_copied(_builder(ca.subject, ca.public_key(), start, end), others)
    builder = builder.add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
    return builder.add_extension(_key_identifier(ca), critical=False)


def new_ca(previous: str, now: datetime, lifetime: timedelta = CA_LIFETIME) -> KeyPair:
    """A CA with a new key of the same type. The time in its subject tells it from its predecessor."""
    old = load(previous)
    key = _key_like(old.public_key())
    stamp = x509.NameAttribute(NameOID.SERIAL_NUMBER, f"{now:%Y%m%d%H%M%S}")
    name = x509.Name([*old.subject.get_attributes_for_oid(NameOID.COMMON_NAME), stamp])
    builder = _builder(name, key.public_key(), now - CLOCK_SKEW, now + lifetime).issuer_name(name)
    builder = builder.add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
    builder = builder.add_extension(CA_USAGE, critical=True)
    builder = builder.add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
    return _pair(builder.sign(key, hashes.SHA256()), key)


def self_signed(ca: KeyPair, now: datetime | None = None, lifetime: timedelta = CA_LIFETIME) -> KeyPair:
    """A root with this CA's name, key and constraints, so it verifies the same certificates.

    With `now`, it is valid for `lifetime` from then. Otherwise it keeps the CA's validity.
    """
    old = load(ca.cert)
    start, end = (now - CLOCK_SKEW, now + lifetime) if now else (old.not_valid_before_utc, old.not_valid_after_utc)
    return _pair(_signed(_copy_of_ca(old, start, end), ca), _load_key(ca.key))


def identity_change(current: str, renewed: str) -> str:
    """How a renewed CA differs in what certificates name as their issuer, or "". Go compares the encoded subjects."""
    old, new = load(current), load(renewed)
    if old.subject.public_bytes() != new.subject.public_bytes():
        before, after = old.subject.rfc4514_string(), new.subject.rfc4514_string()
        return f"the subject {after} instead of {before}" if before != after else "its subject in another encoding"
    before, after = (_key_identifier(certificate).digest.hex(":") for certificate in (old, new))
    return f"the subject key identifier {after} instead of {before}" if before != after else ""


def cross_signed(new: str, old: KeyPair) -> str:
    """The new CA, signed by the old one. A server that sends it is accepted by clients that trust only the old CA."""
    ca = load(new)
    end = min(ca.not_valid_after_utc, load(old.cert).not_valid_after_utc)
    return _signed(_copy_of_ca(ca, ca.not_valid_before_utc, end), old).public_bytes(PEM).decode()


def new_signing_key(previous: str) -> KeyPair:
    """A service account key of the same type as this private key."""
    key = _key_like(_load_key(previous).public_key())
    public = key.public_key().public_bytes(PEM, serialization.PublicFormat.SubjectPublicKeyInfo)
    return KeyPair(public.decode(), _key_pem(key))


def is_pair(pair: KeyPair) -> bool:
    try:
        is_key = "PUBLIC KEY-----" in pair.cert
        public = serialization.load_pem_public_key(pair.cert.encode()) if is_key else load(pair.cert).public_key()
        return bool(public == _load_key(pair.key).public_key())
    except (ValueError, TypeError):
        return False


def reissued(
    pem: str, ca: KeyPair, now: datetime, groups: Sequence[str] | None = None, lifetime: timedelta = LEAF_LIFETIME
) -> KeyPair:
    """A certificate with the same subject, names and usages, and a new key. It is valid for at least `lifetime`."""
    old = load(pem)
    key, subject = _key_like(old.public_key()), old.subject
    if groups is not None:
        others = [one for one in subject if one.oid != NameOID.ORGANIZATION_NAME]
        subject = x509.Name([*(x509.NameAttribute(NameOID.ORGANIZATION_NAME, name) for name in groups), *others])
    end = min(max(now + lifetime, old.not_valid_after_utc), load(ca.cert).not_valid_after_utc)
    builder = _with_copied(_builder(subject, key.public_key(), now - CLOCK_SKEW, end), old.extensions)
    return _pair(_signed(builder, ca), key)


def probe_certificate(user: str, ca: KeyPair, now: datetime) -> str:
    """A short-lived client certificate without groups, followed by its key."""
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, user)])
    builder = _builder(name, key.public_key(), now - PROBE_LIFETIME, now + PROBE_LIFETIME)
    builder = builder.add_extension(x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CLIENT_AUTH]), critical=False)
    pair = _pair(_signed(builder, ca), key)
    return pair.cert + pair.key


def groups_of(pem: str) -> list[str]:
    """The Kubernetes groups of a client certificate."""
    return [str(one.value) for one in load(pem).subject.get_attributes_for_oid(NameOID.ORGANIZATION_NAME)]


def is_issued_by(pem: str, ca: str) -> bool:
    try:
        load(pem).verify_directly_issued_by(load(ca))
    except (ValueError, TypeError, InvalidSignature):
        return False
    return True


def is_server(pem: str) -> bool:
    usages = [one.value for one in load(pem).extensions if isinstance(one.value, x509.ExtendedKeyUsage)]
    return any(ExtendedKeyUsageOID.SERVER_AUTH in usage for usage in usages)


def can_cross_sign(ca: str) -> bool:
    """A CA with a path length of zero may not sign another CA."""
    constraints = [one.value for one in load(ca).extensions if isinstance(one.value, x509.BasicConstraints)]
    return all(one.path_length != 0 for one in constraints)
