"""A company's PKI in memory: a root, intermediate CAs, client certificates, and the variables of docs/own-ca.md."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

CA_USAGE = x509.KeyUsage(True, False, False, False, False, True, True, False, False)
CA_EXTENSIONS: tuple[x509.ExtensionType, ...] = (x509.BasicConstraints(ca=True, path_length=None), CA_USAGE)


@dataclass(frozen=True)
class Issued:
    certificate: x509.Certificate
    private: Any = field(repr=False)

    @property
    def cert(self) -> str:
        return self.certificate.public_bytes(serialization.Encoding.PEM).decode()

    @property
    def key(self) -> str:
        return self._key(serialization.PrivateFormat.PKCS8)

    @property
    def traditional_key(self) -> str:
        return self._key(serialization.PrivateFormat.TraditionalOpenSSL)

    def _key(self, form: serialization.PrivateFormat) -> str:
        return str(self.private.private_bytes(serialization.Encoding.PEM, form, serialization.NoEncryption()).decode())

    @classmethod
    def from_pem(cls, cert: str, key: str) -> Issued:
        return cls(
            x509.load_pem_x509_certificate(cert.encode()), serialization.load_pem_private_key(key.encode(), None)
        )


def issued(
    name: str,
    issuer: Issued | None = None,
    *,
    extensions: Sequence[x509.ExtensionType] = CA_EXTENSIONS,
    days: tuple[int, int] = (-1, 1825),
    key: Any = None,
    group: str = "Example Corp",
) -> Issued:
    """A CA, unless `extensions` say otherwise. Without an issuer, it is a root. `days` count from now."""
    key = key or ec.generate_private_key(ec.SECP256R1())
    signer = issuer.private if issuer else key
    subject = x509.Name(
        [x509.NameAttribute(NameOID.ORGANIZATION_NAME, group), x509.NameAttribute(NameOID.COMMON_NAME, name)]
    )
    start, end = (datetime.now(timezone.utc) + timedelta(days=one) for one in days)
    builder = x509.CertificateBuilder(
        issuer.certificate.subject if issuer else subject, subject, key.public_key(), x509.random_serial_number()
    )
    builder = builder.not_valid_before(start).not_valid_after(end)
    builder = builder.add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
    builder = builder.add_extension(
        x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key()), critical=False
    )
    for extension in extensions:
        builder = builder.add_extension(extension, critical=not isinstance(extension, x509.ExtendedKeyUsage))
    return Issued(builder.sign(signer, None if isinstance(signer, ed25519.Ed25519PrivateKey) else hashes.SHA256()), key)


def administrator(issuer: Issued) -> Issued:
    """A client certificate in system:masters."""
    usage = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CLIENT_AUTH])
    return issued("administrator", issuer, extensions=[usage], days=(-1, 1), group="system:masters")


class Company:
    """A root, a department's CA under it, and under that the cluster's three CAs and a sibling of them."""

    def __init__(self) -> None:
        self.root = issued("Example Root", days=(-1, 7300))
        self.department = issued("Example Platform", self.root, days=(-1, 3650))
        last = (x509.BasicConstraints(ca=True, path_length=0), CA_USAGE)
        self.cluster, self.front_proxy, self.etcd, self.sibling = (
            issued(f"Example {name}", self.department, extensions=last)
            for name in ("Kubernetes", "Front Proxy", "etcd", "Laptops")
        )

    def variables(self) -> dict[str, str]:
        return {
            "kube_ca_cert": self.cluster.cert,
            "kube_ca_key": self.cluster.key,
            "kube_ca_chain": self.department.cert + self.root.cert,
            "kube_front_proxy_ca_cert": self.front_proxy.cert,
            "kube_front_proxy_ca_key": self.front_proxy.key,
            "etcd_ca_cert": self.etcd.cert,
            "etcd_ca_key": self.etcd.key,
        }
