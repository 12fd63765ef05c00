"""Real certificates for the model, issued at the model's time. Everything is cached, because signing is slow."""

from __future__ import annotations

import base64
import ipaddress
from datetime import UTC, datetime, timedelta
from functools import cache

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import is_address
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.x509 import expiry_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates import issue
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates.issue import KeyPair

# The time at which every cluster is created.
START = datetime.now(UTC).replace(microsecond=0)


def _issue(name: x509.Name, ca: KeyPair | None, now: datetime, extensions: list[x509.ExtensionType]) -> KeyPair:
    key = ec.generate_private_key(ec.SECP256R1())
    signer = serialization.load_pem_private_key(ca.key.encode(), None) if ca else key
    assert isinstance(signer, ec.EllipticCurvePrivateKey)
    builder = x509.CertificateBuilder(
        issuer_name=issue.load(ca.cert).subject if ca else name,
        subject_name=name,
        public_key=key.public_key(),
        serial_number=x509.random_serial_number(),
        not_valid_before=now - timedelta(days=1),
        not_valid_after=now + (issue.LEAF_LIFETIME if ca else issue.CA_LIFETIME),
    )
    key_id = (
        x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key())
        if ca
        else x509.SubjectKeyIdentifier.from_public_key(key.public_key())
    )
    for extension in (x509.BasicConstraints(ca is None, None), key_id, *extensions):
        builder = builder.add_extension(extension, critical=isinstance(extension, x509.BasicConstraints))
    private = key.private_bytes(issue.PEM, serialization.PrivateFormat.TraditionalOpenSSL, serialization.NoEncryption())
    return KeyPair(builder.sign(signer, hashes.SHA256()).public_bytes(issue.PEM).decode(), private.decode())


@cache
def authority(name: str, now: datetime) -> KeyPair:
    return _issue(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)]), None, now, [issue.CA_USAGE])


@cache
def signing_key(now: datetime) -> KeyPair:
    return issue.new_signing_key(authority("ca", now).key)


@cache
def leaf(user: str, ca: KeyPair, now: datetime, names: tuple[str, ...] = (), group: str = "") -> KeyPair:
    """A client certificate. With `names`, it is also a serving certificate."""
    groups = [x509.NameAttribute(NameOID.ORGANIZATION_NAME, group)] if group else []
    usages = [ExtendedKeyUsageOID.CLIENT_AUTH, *([ExtendedKeyUsageOID.SERVER_AUTH] if names else [])]
    extensions: list[x509.ExtensionType] = [x509.ExtendedKeyUsage(usages)]
    if names:
        entries = [x509.IPAddress(ipaddress.ip_address(n)) if is_address(n) else x509.DNSName(n) for n in names]
        extensions.append(x509.SubjectAlternativeName(entries))
    return _issue(x509.Name([*groups, x509.NameAttribute(NameOID.COMMON_NAME, user)]), ca, now, extensions)


@cache
def is_trusted(chain: str, bundle: str, now: datetime) -> bool:
    """Whether a TLS peer with this CA bundle accepts the certificate, which may be followed by cross-signed CAs."""
    for certificate in pem.certificates(chain):
        if expiry_of(certificate) <= now.timestamp():
            return False
        signers = (ca for ca in pem.certificates(bundle) if issue.is_issued_by(certificate, ca))
        if any(expiry_of(ca) > now.timestamp() for ca in signers):
            return True
    return False


def kubeconfig(server: str, ca: str, client: KeyPair | None = None) -> str:
    def encoded(text: str) -> str:
        return base64.b64encode(text.encode()).decode()

    text = f"clusters:\n- cluster:\n    certificate-authority-data: {encoded(ca)}\n    server: https://{server}\n"
    if client:
        text += f"users:\n- user:\n    client-certificate-data: {encoded(client.cert)}\n"
        text += f"    client-key-data: {encoded(client.key)}\n"
    return text
