# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and validate the CAs that the user supplies in variables. Errors never quote a variable's text.

An intermediate CA is installed as its self-signed twin. The company root is then in no trust file, so the clients of
its other CAs cannot authenticate, and OpenSSL can still verify a server with ca.crt alone.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import combinations
from typing import Any, TypeVar

from ansible.module_utils.parsing.convert_bool import boolean

from ...module_utils.certificates.own_ca_variables import VARIABLES, CaVariables
from ...module_utils.common import addresses
from ...module_utils.common.input_types import as_names
from ...module_utils.common.next_steps import NextStep, SetVariable, Shell
from ...module_utils.common.times import format_minute
from ...module_utils.common.user_text import pem
from ...module_utils.common.x509 import public_key_info, same_ca
from ...module_utils.errors import InputError
from ...module_utils.load_balancer import local_proxy
from . import issue
from .issue import KeyPair

# ansible-core depends on cryptography, but ansible-test imports every plugin file without it.
with suppress(ImportError):
    from cryptography import x509
    from cryptography.exceptions import UnsupportedAlgorithm
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric import ec, rsa
    from cryptography.x509.oid import ExtendedKeyUsageOID

    CURVES = (ec.SECP256R1, ec.SECP384R1, ec.SECP521R1)
    SERVER, CLIENT = ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH
    USAGE_NAMES = {SERVER: "serverAuth", CLIENT: "clientAuth"}
    USAGES = {"ca": (SERVER, CLIENT), "front-proxy": (CLIENT,), "etcd": (SERVER, CLIENT)}
    # Go rejects name constraints of other types, and OpenSSL would apply them to subjects that Kubernetes dictates.
    CONSTRAINT_TYPES = (x509.DNSName, x509.IPAddress, x509.RFC822Name, x509.UniformResourceIdentifier)
    Extension = TypeVar("Extension", bound=x509.ExtensionType)

# kubeadm's certificates are valid for a year, and it does not shorten them to the validity of their CA.
MINIMUM_LIFETIME = timedelta(days=365)
MINIMUM_RSA_BITS = 2048


@dataclass(frozen=True)
class OwnCa:
    """`pair` is self-signed. `chain` is what servers send after their certificate, and "" for a self-signed CA."""

    pair: KeyPair
    chain: str


@dataclass(frozen=True)
class SuppliedCa:
    """A CA as the user supplied it. `path` is its certificate, followed by its issuers in order."""

    purpose: str
    path: tuple[x509.Certificate, ...]
    pair: KeyPair

    def installed(self) -> OwnCa:
        if _is_root(self.path[0]):
            return OwnCa(self.pair, "")
        return OwnCa(issue.self_signed(self.pair), "".join(_pem(one) for one in self.path if not _is_root(one)))


def own_cas(
    variables: Mapping[str, Any], now: datetime, names: Mapping[str, Collection[str]] | None = None
) -> dict[str, OwnCa]:
    """The CAs in a host's templated variables, by purpose. Raises InputError if one is unsuitable as a new CA.

    names: by purpose, the DNS names and addresses that the CA must permit. By default, those of this host.
    """
    supplied = {purpose: ca for purpose in VARIABLES if (ca := read_ca(purpose, variables))}
    check_distinct(supplied.values())
    for ca in supplied.values():
        check_suitable(ca, now, required_names(ca.purpose, variables) if names is None else names[ca.purpose])
    return {purpose: ca.installed() for purpose, ca in supplied.items()}


def read_ca(purpose: str, variables: Mapping[str, Any]) -> SuppliedCa | None:
    """Parse one CA's variables and match the certificate, the key and the chain. None if they are all empty."""
    names = VARIABLES[purpose]
    cert, key, chain = (_text(variables, name) for name in (names.cert, names.key, names.chain))
    if not (cert or key or chain):
        return None
    if not (cert and key):
        raise InputError(
            f"The {names.title} needs both its certificate and its private key",
            where=f"{names.cert}, {names.key}",
            found=f"{names.key if cert else names.cert} is empty",
            next_step="Set both variables. The cluster signs its own certificates, so it needs the key",
        )
    private = _private_key(key, names.key)
    listed = _certificates(cert, names.cert)
    matching = [one for one in listed if _has_key(one, private)]
    if not matching:
        raise InputError(
            f"The private key does not belong to the {names.title}",
            where=names.key,
            found=f"{names.cert} has {_subjects(listed)}, with another public key",
            next_step=NextStep(SetVariable(names.cert), f" and {names.key} to the certificate and key of the same CA"),
        )
    own = max(matching, key=lambda one: one.not_valid_after_utc)
    others = [*listed, *(_certificates(chain, names.chain) if chain else ())]
    path = _path(own, [one for one in others if not _has_key(one, private)], names)
    key = private.private_bytes(
        issue.PEM, serialization.PrivateFormat.TraditionalOpenSSL, serialization.NoEncryption()
    ).decode()
    return SuppliedCa(purpose, path, KeyPair(_pem(own), key))


def is_supplied(purpose: str, variables: Mapping[str, Any], installed: str) -> bool:
    """Whether the variables name this installed CA. If the certificate alone shows it, the key is not read."""
    if same_ca(_text(variables, VARIABLES[purpose].cert), installed):
        return True
    ca = read_ca(purpose, variables)
    return bool(ca and same_ca(ca.pair.cert, installed))


def check_distinct(cas: Iterable[SuppliedCa]) -> None:
    for one, other in combinations(cas, 2):
        if same_ca(one.pair.cert, other.pair.cert):
            raise InputError(
                "One CA cannot serve two purposes, because the clients of one would be accepted by the other",
                where=f"{VARIABLES[one.purpose].cert}, {VARIABLES[other.purpose].cert}",
                found=f"both have the key of {_subjects(one.path[:1])}",
                next_step="Use a separate CA for each, or leave one empty so that it is generated",
            )


def check_suitable(ca: SuppliedCa, now: datetime, names: Collection[str]) -> None:
    """Refuse a CA that cannot issue the cluster's certificates. `names` are the DNS names and addresses in them."""
    for depth, certificate in enumerate(ca.path):
        problem = (
            _authority_problem(certificate, depth, needs_key_usage=ca.purpose == "ca" and depth == 0)
            or _validity_problem(certificate, now, MINIMUM_LIFETIME if depth == 0 else timedelta(0))
            or _usage_problem(certificate, USAGES[ca.purpose])
            or _encoding_problem(certificate, depth)
        )
        if problem:
            raise _unsuitable(ca, depth, *problem)
    check_names(ca, names)


def check_names(ca: SuppliedCa, names: Collection[str]) -> None:
    """Refuse name constraints that exclude one of these DNS names or addresses."""
    for depth, certificate in enumerate(ca.path):
        if problem := _constraint_problem(certificate, names):
            raise _unsuitable(ca, depth, *problem)


def _unsuitable(ca: SuppliedCa, depth: int, found: str, next_step: str) -> InputError:
    variables = VARIABLES[ca.purpose]
    return InputError(
        f"The {variables.title} cannot be used",
        where=f"the issuers of {variables.cert}" if depth else variables.cert,
        found=f"{_subjects([ca.path[depth]])} {found}",
        next_step=next_step,
    )


def required_names(purpose: str, variables: Mapping[str, Any]) -> list[str]:
    """The names and addresses in the certificates that this CA issues for the host with these variables."""
    if purpose == "front-proxy":
        return []
    host = [variables.get("inventory_hostname"), addresses.first(variables.get("kube_node_ip") or "")]
    # kubeadm lists the node's name among the DNS names even if it is an address. No permitted domain contains it.
    if addresses.is_address(str(host[0])):
        host[0] = f"{host[0]} as a DNS name"
    if purpose == "etcd":
        return [str(name) for name in ("localhost", "127.0.0.1", "::1", *host) if name]
    service = "kubernetes.default.svc"
    names = [
        "kubernetes",
        "kubernetes.default",
        service,
        f"{service}.{variables.get('kube_dns_domain', 'cluster.local')}",
    ]
    names += [
        str(addresses.parse_network(one)[1]) for one in addresses.split(variables.get("kube_service_cidr") or "")[:1]
    ]
    endpoint = str(variables.get("kube_control_plane_endpoint") or variables.get("kube_vip") or "")
    if not addresses.is_address(endpoint):
        endpoint = (endpoint.rpartition(":")[0] or endpoint).strip("[]")
    extra = as_names(variables.get("kube_control_plane_cert_sans"))
    if boolean(variables.get("kube_local_proxy"), strict=False):
        names += ["localhost", local_proxy.ADDRESS]
    return [str(name) for name in (*names, endpoint, *extra, *host) if name]


def _text(variables: Mapping[str, Any], name: str) -> str:
    value = (variables.get(name) if name else "") or ""
    if not isinstance(value, (str, bytes)):
        raise InputError(
            f"{name} must be text in PEM format",
            where=name,
            found="a value of another type",
            next_step="Use a YAML block (|), or lookup('ansible.builtin.file', PATH)",
        )
    return pem(value, name)


def _private_key(text: str, name: str) -> issue.PrivateKey:
    try:
        key = serialization.load_pem_private_key(text.encode(), None)
    except TypeError:
        raise InputError(
            "The CA's private key has a passphrase",
            where=name,
            found="an encrypted PEM key",
            next_step=NextStep(
                "Use Ansible Vault instead: ", Shell("openssl pkey -in ca.key | ansible-vault encrypt_string")
            ),
        ) from None
    except (ValueError, UnsupportedAlgorithm):
        raise _not_pem("private key", name, text) from None
    if isinstance(key, rsa.RSAPrivateKey) and key.key_size >= MINIMUM_RSA_BITS:
        return key
    if isinstance(key, ec.EllipticCurvePrivateKey) and isinstance(key.curve, CURVES):
        return key
    if isinstance(key, rsa.RSAPrivateKey):
        kind = f"RSA with {key.key_size} bits"
    else:
        kind = key.curve.name if isinstance(key, ec.EllipticCurvePrivateKey) else type(key).__name__
    raise InputError(
        "kubeadm cannot use a CA with this type of key",
        where=name,
        found=kind.removesuffix("PrivateKey"),
        next_step=f"Use RSA with at least {MINIMUM_RSA_BITS} bits, or ECDSA with P-256, P-384 or P-521",
    )


def _certificates(text: str, name: str) -> list[x509.Certificate]:
    if "PRIVATE KEY-----" in text:
        raise InputError(
            f"{name} must contain only certificates, because it is not treated as a secret",
            where=name,
            found="a private key",
            next_step="Remove the key from this variable",
        )
    try:
        found = x509.load_pem_x509_certificates(text.encode())
        # cryptography parses these parts only on first use.
        for one in found:
            _parts = (one.subject, one.issuer, one.extensions, one.public_key())
    except (
        ValueError,
        UnsupportedAlgorithm,
        x509.InvalidVersion,
        x509.DuplicateExtension,
        x509.UnsupportedGeneralNameType,
    ):
        raise _not_pem("certificate", name, text) from None
    return found


def _not_pem(kind: str, name: str, text: str) -> InputError:
    if text.startswith("$ANSIBLE_VAULT"):
        found, step = "Vault text that was not decrypted", "Put the tag !vault before the value"
    elif "-----BEGIN" in text:
        found, step = (
            "damaged PEM, or PEM of another kind",
            "Copy the whole file, and keep its line breaks with a YAML block (|)",
        )
    else:
        found, step = (
            "no BEGIN line",
            "Set the variable to the file's content, such as lookup('ansible.builtin.file', PATH)",
        )
    return InputError(f"{name} is not a {kind} in PEM format", where=name, found=found, next_step=step)


def _path(
    own: x509.Certificate, others: Sequence[x509.Certificate], names: CaVariables
) -> tuple[x509.Certificate, ...]:
    """Order the issuers. The root may be missing, but every certificate must be part of the chain."""
    path, left = [own], list(dict.fromkeys(others))
    while not _is_root(path[-1]) and (
        issuers := [one for one in left if issue.is_issued_by(_pem(path[-1]), _pem(one))]
    ):
        path.append(max(issuers, key=lambda one: one.not_valid_after_utc))
        left = [one for one in left if one not in issuers]
    if left:
        raise InputError(
            f"The chain does not lead to the {names.title}",
            where=", ".join(filter(None, (names.cert, names.chain))),
            found=f'{_subjects(path[-1:])} has the issuer "{path[-1].issuer.rfc4514_string()}", '
            f"and is not signed by {_subjects(left)}",
            next_step="Supply every issuer up to the root, and no other certificate. SHA-1 is not accepted",
        )
    return tuple(path)


def _authority_problem(certificate: x509.Certificate, depth: int, *, needs_key_usage: bool) -> tuple[str, str] | None:
    """Like the other problem functions, returns what was found and the next step."""
    request = "Request a CA certificate with basicConstraints=critical,CA:TRUE and keyUsage=critical,keyCertSign"
    constraints, usage = _extension(certificate, x509.BasicConstraints), _extension(certificate, x509.KeyUsage)
    if not (constraints and constraints.ca):
        return "is not a CA certificate", request
    # Python 3.13 and later reject a CA without key usages, and pods verify the API with the cluster CA.
    if not (usage.key_cert_sign if usage else not needs_key_usage):
        return "lacks the key usage keyCertSign", request
    if constraints.path_length is not None and constraints.path_length < depth:
        return f"allows only {constraints.path_length} CAs below it", "Request the CA from an issuer that may sign CAs"
    return None


def _validity_problem(certificate: x509.Certificate, now: datetime, lifetime: timedelta) -> tuple[str, str] | None:
    start, end = certificate.not_valid_before_utc, certificate.not_valid_after_utc
    if start > now:
        return f"is not valid before {format_minute(start)}", "Check the Ansible host's clock, or wait until then"
    if end < now + lifetime:
        found = f"expired on {end:%Y-%m-%d}" if end < now else f"expires on {end:%Y-%m-%d}, in less than a year"
        return found, "Request a certificate that is valid for several years"
    return None


def _usage_problem(certificate: x509.Certificate, needed: Sequence[x509.ObjectIdentifier]) -> tuple[str, str] | None:
    # anyExtendedKeyUsage is not enough, because OpenSSL ignores it in a CA.
    usages = _extension(certificate, x509.ExtendedKeyUsage)
    missing = " and ".join(USAGE_NAMES[one] for one in needed if usages is not None and one not in usages)
    if missing:
        return (
            f"has extended key usages without {missing}",
            f"Request a CA with {missing}, or without extended key usages",
        )
    return None


def _encoding_problem(certificate: x509.Certificate, depth: int) -> tuple[str, str] | None:
    """Features that Go rejects. The root above an intermediate CA is never installed, so it may have these."""
    is_root = _is_root(certificate)
    if depth and is_root:
        return None
    der = certificate.public_bytes(serialization.Encoding.DER)
    usual = certificate.public_key().public_bytes(
        serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo
    )
    if public_key_info(der) != usual:
        return "has an RSA-PSS key or explicit curve parameters", "Request a CA with a plain RSA key or a named curve"
    if certificate.serial_number < 0:
        return "has a negative serial number", "Have its issuer reissue it with a positive one"
    if not is_root and isinstance(certificate.signature_hash_algorithm, (hashes.SHA1, hashes.MD5)):
        return "is signed with SHA-1 or MD5", "Have its issuer reissue it with SHA-256"
    return None


def _constraint_problem(certificate: x509.Certificate, names: Collection[str]) -> tuple[str, str] | None:
    constraints = _extension(certificate, x509.NameConstraints)
    if constraints is None:
        return None
    permitted, excluded = constraints.permitted_subtrees or [], constraints.excluded_subtrees or []
    if unsupported := sorted(
        {type(one).__name__ for one in (*permitted, *excluded) if not isinstance(one, CONSTRAINT_TYPES)}
    ):
        return (
            f"has name constraints of the type {', '.join(unsupported)}",
            "Request a CA that constrains only DNS names and addresses",
        )
    refused = [name for name in dict.fromkeys(names) if not _is_allowed(name, permitted, excluded)]
    if refused:
        return f"has name constraints that exclude {', '.join(refused)}", "Request a CA that permits these names"
    return None


def _is_allowed(name: str, permitted: Sequence[x509.GeneralName], excluded: Sequence[x509.GeneralName]) -> bool:
    """RFC 5280: a type of name without permitted subtrees is unrestricted."""
    kind = x509.IPAddress if addresses.is_address(name) else x509.DNSName
    inside, outside = (
        [_is_in(name, one.value) for one in trees if isinstance(one, kind)] for trees in (permitted, excluded)
    )
    return (not inside or any(inside)) and not any(outside)


def _is_in(name: str, subtree: Any) -> bool:
    if not isinstance(subtree, str):
        return ipaddress.ip_address(name) in subtree
    name, domain = name.lower(), subtree.lower()
    return not domain or name == domain or name.endswith(domain if domain.startswith(".") else f".{domain}")


def _extension(certificate: x509.Certificate, kind: type[Extension]) -> Extension | None:
    return next((one.value for one in certificate.extensions if isinstance(one.value, kind)), None)


def _has_key(certificate: x509.Certificate, key: issue.PrivateKey) -> bool:
    return certificate.public_key() == key.public_key()


def _is_root(certificate: x509.Certificate) -> bool:
    """Key identifiers decide if the signature cannot be verified, as with the SHA-1 of an old root."""
    if issue.is_issued_by(_pem(certificate), _pem(certificate)):
        return True
    own = _extension(certificate, x509.SubjectKeyIdentifier)
    authority = _extension(certificate, x509.AuthorityKeyIdentifier)
    return certificate.subject == certificate.issuer and (
        not (own and authority) or own.digest == authority.key_identifier
    )


def _pem(certificate: x509.Certificate) -> str:
    return certificate.public_bytes(issue.PEM).decode()


def _subjects(certificates: Iterable[x509.Certificate]) -> str:
    return " and ".join(f'"{one.subject.rfc4514_string()}"' for one in certificates)
