# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the PEM data read from a host into certificate statuses. Requires the cryptography package."""

from __future__ import annotations

import ipaddress
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any

# The import is optional because ansible-test imports plugins without the package. Real use fails with a clear message.
IMPORT_ERROR: ImportError | None = None
try:
    from cryptography import x509
    from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
    from cryptography.hazmat.primitives import hashes
    from cryptography.hazmat.primitives.asymmetric import ec, rsa

    # Errors that a damaged certificate can cause, when it is loaded or when one of its fields is read.
    PARSE_ERRORS = (ValueError, TypeError, UnsupportedAlgorithm, x509.InvalidVersion, x509.DuplicateExtension)
    ALGORITHMS = ((rsa.RSAPublicKey, "RSA"), (ec.EllipticCurvePublicKey, "ECDSA"))
except ImportError as exc:
    IMPORT_ERROR = exc

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.certificate import (
    ABSENT,
    DAMAGED,
    FROM_MEMORY,
    NO,
    NO_CERTIFICATE,
    OTHER,
    PRESENT,
    SAME,
    SILENT,
    UNKNOWN,
    YES,
    CertificateStatus,
    metrics,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import (
    CA,
    KUBECONFIG,
    LEAF,
    MEMORY,
    CertificateLocation,
    certificate_locations,
    reported_roles,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_time

NEEDS_HOST_NAMES = ("apiserver", "etcd-server", "etcd-peer", "kubelet-serving")


@dataclass
class CertificateParser:
    """Parses the certificates of one host. CAs have to come first, as in the table of locations."""

    host: str
    host_names: Sequence[str]
    api_names: Sequence[str]
    now: datetime
    cas: dict[str, list[x509.Certificate]] = field(default_factory=dict)

    def __post_init__(self) -> None:
        if IMPORT_ERROR:
            raise IMPORT_ERROR

    def read(
        self, locations: Sequence[CertificateLocation], result: Sequence[Mapping[str, Any]]
    ) -> list[CertificateStatus]:
        """Optional certificates that do not exist are left out."""
        by_name = {str(one["name"]): one for one in result}
        existing = {name for name, one in by_name.items() if one["state"] != ABSENT}
        paths = {location.path: location.name for location in locations if location.path}
        expected = [location for location in locations if location.name in existing or not location.optional]
        found = [
            self._parse(location, by_name[location.name]) for location in expected if location.unless not in existing
        ]
        # A kubeconfig that references another location's file has no separate certificate to report.
        return [_without_dates(one) if paths.get(one.uses) else one for one in found]

    def _parse(self, location: CertificateLocation, result: Mapping[str, Any]) -> CertificateStatus:
        key = result["key"]
        base = CertificateStatus(
            host=self.host,
            name=location.name,
            kind=location.kind,
            path=location.path,
            uses=result["uses"],
            state=result["state"],
            found=result["found"],
            signer=location.signer,
            key_path=location.key,
            key_mode=key["mode"],
            key_state=key["state"],
            key_found=key["found"],
            key_mode_allowed=f"{location.key_mode:04o}",
            served_port=location.port,
            renewed_by=location.renewed_by,
            restarts=location.restarts,
            rereads=location.rereads,
        )
        served = result["served"] or {"state": "", "pem": "", "found": ""}
        pem = served["pem"] if location.kind == MEMORY else result["pem"]
        try:
            chain = x509.load_pem_x509_certificates(pem.encode()) if pem else []
            read = self._read_fields(base, location, chain, result["ca_pem"]) if chain else _without_certificate(base)
        except PARSE_ERRORS as exc:
            return replace(base, state=DAMAGED, found=" ".join(str(exc).split())[:200], **_served(location, served, ""))
        return replace(read, **_served(location, served, read.sha256))

    def _read_fields(
        self, base: CertificateStatus, location: CertificateLocation, chain: list[x509.Certificate], ca_pem: str
    ) -> CertificateStatus:
        # During a CA rotation the file holds two CAs. The one that expires later is the signer.
        first = max(chain, key=lambda one: one.not_valid_after_utc) if location.kind == CA else chain[0]
        sans = alternative_names(first)
        end = first.not_valid_after_utc
        read = replace(
            base,
            subject=first.subject.rfc4514_string(),
            issuer=first.issuer.rfc4514_string(),
            serial=serial_number(first),
            not_before=format_time(first.not_valid_before_utc),
            not_after=format_time(end),
            seconds_left=int((end - self.now).total_seconds()),
            sans=sans,
            lacks=tuple(name for name in self._required_names(location) if name not in sans),
            key_algorithm=key_algorithm(first),
            key_size=getattr(first.public_key(), "key_size", 256),
            sha256=fingerprint(first),
        )
        if location.kind == CA:
            self.cas[location.name] = chain
            return replace(read, bundle=tuple(fingerprint(one) for one in chain))
        return replace(read, **self._signer_fields(location, chain, ca_pem)) if location.kind != MEMORY else read

    def _required_names(self, location: CertificateLocation) -> list[str]:
        if location.name not in NEEDS_HOST_NAMES:
            return []
        more = self.api_names if location.name == "apiserver" else ()
        return [normalized_name(name) for name in dict.fromkeys((*self.host_names, *more)) if name]

    def _signer_fields(
        self, location: CertificateLocation, chain: list[x509.Certificate], ca_pem: str
    ) -> dict[str, Any]:
        """Check the signature. The kubelet's self-signed certificate is its own CA, or has its CA in the same file."""
        cas = self.cas.get(location.signer, []) if location.signer else [*chain[1:], chain[0]]
        signers = [one for one in cas if _is_signed_by(one, chain[0])]
        result: dict[str, Any] = {"signed": (YES if signers else NO) if cas else UNKNOWN}
        if signers and location.signer:
            result["signer_not_after"] = format_time(max(one.not_valid_after_utc for one in signers))
        if location.kind == KUBECONFIG:
            result["trusts"] = _trust(cas, ca_pem)
        return result


def _is_signed_by(authority: x509.Certificate, certificate: x509.Certificate) -> bool:
    """Verify the signature, because a matching issuer name proves nothing."""
    try:
        certificate.verify_directly_issued_by(authority)
    except (InvalidSignature, *PARSE_ERRORS):
        return False
    return True


def _trust(cas: Sequence[x509.Certificate], ca_pem: str) -> str:
    if not cas:
        return UNKNOWN
    try:
        trusted = x509.load_pem_x509_certificates(ca_pem.encode()) if ca_pem else []
    except PARSE_ERRORS:
        return NO
    return YES if set(map(fingerprint, trusted)) & set(map(fingerprint, cas)) else NO


def _without_certificate(base: CertificateStatus) -> CertificateStatus:
    """Mark a file that has no certificate as damaged, unless it is a kubeconfig."""
    if base.state == PRESENT and base.kind in (CA, LEAF):
        return replace(base, state=DAMAGED, found="it contains no complete PEM certificate")
    return base


def _without_dates(one: CertificateStatus) -> CertificateStatus:
    return replace(one, not_before="", not_after="", seconds_left=0, signed="", signer_not_after="", sha256="")


def _served(location: CertificateLocation, served: Mapping[str, Any], sha256: str) -> dict[str, Any]:
    """Compare the served certificate with the file by fingerprint, not just by serial number."""
    if not location.port:
        return {}
    if not served["pem"]:
        return {"served": SILENT if served["state"] == "silent" else NO_CERTIFICATE, "served_found": served["found"]}
    try:
        certificate = x509.load_pem_x509_certificate(served["pem"].encode())
    except PARSE_ERRORS as exc:
        return {"served": NO_CERTIFICATE, "served_found": str(exc)}
    state = FROM_MEMORY if location.kind == MEMORY else SAME if fingerprint(certificate) == sha256 else OTHER
    return {"served": state, "served_serial": serial_number(certificate)}


def serial_number(certificate: x509.Certificate) -> str:
    return f"{certificate.serial_number:x}"


def fingerprint(certificate: x509.Certificate) -> str:
    return certificate.fingerprint(hashes.SHA256()).hex()


def key_algorithm(certificate: x509.Certificate) -> str:
    key = certificate.public_key()
    known = [name for kind, name in ALGORITHMS if isinstance(key, kind)]
    return known[0] if known else type(key).__name__.removesuffix("PublicKey").lstrip("_")


def alternative_names(certificate: x509.Certificate) -> tuple[str, ...]:
    try:
        extension = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except x509.ExtensionNotFound:
        return ()
    addresses = [str(address) for address in extension.get_values_for_type(x509.IPAddress)]
    return (*extension.get_values_for_type(x509.DNSName), *addresses)


def normalized_name(name: str) -> str:
    """Format IP addresses the way cryptography does."""
    try:
        return str(ipaddress.ip_address(name))
    except ValueError:
        return name


def parse_files(options: Mapping[str, Any], files: list[dict[str, Any]], now: datetime) -> dict[str, Any]:
    """The result of certificate_info, from its options and from what the host has read."""
    parser = CertificateParser(options["name"], (options["name"], options["address"]), options["api_names"], now)
    roles = reported_roles(options["roles"], [file["name"] for file in files])
    certificates = parser.read(certificate_locations(roles, options["api_port"]), files)
    return {"certificates": [certificate.result() for certificate in certificates], "metrics": metrics(certificates)}
