# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate a kubelet's serving certificate request against the inventory.

A compromised node can use its credentials to request any name. Nothing that a node reports about itself is therefore
trusted, not even the addresses in its Node object. Only the inventory decides which names and addresses a node has.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from typing import Any

from ..errors import InputError

SIGNER = "kubernetes.io/kubelet-serving"
PATH = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
USER = "system:node:"
ORGANIZATION = "system:nodes"
GROUPS = frozenset({ORGANIZATION, "system:authenticated"})
# With an RSA key a kubelet also requests "key encipherment".
USAGES = (
    frozenset({"digital signature", "server auth"}),
    frozenset({"digital signature", "key encipherment", "server auth"}),
)
CURVES = frozenset({"secp256r1", "secp384r1", "secp521r1"})
MIN_RSA_BITS = 2048
# A real kubelet's request is smaller than 2 KiB.
MAX_REQUEST_BYTES = 16 * 1024
SHOWN = 80
DECIDED = ("Approved", "Denied", "Failed")
Object = Mapping[str, Any]


@dataclass(frozen=True)
class Pkcs10Request:
    """A parsed PKCS#10 certificate request."""

    # (attribute, value), in order.
    subject: tuple[tuple[str, str], ...]
    dns_names: tuple[str, ...] = ()
    # Packed, 4 or 16 bytes, as in the request.
    addresses: tuple[bytes, ...] = ()
    # Types of names that are neither DNS names nor IP addresses.
    other_names: tuple[str, ...] = ()
    # Object identifiers of all extensions except the names.
    extensions: tuple[str, ...] = ()
    key_type: str = ""
    key_bits: int = 0
    signature_valid: bool = False


@dataclass(frozen=True)
class KubeletCsr:
    """A CertificateSigningRequest. The API server has authenticated `user` and `groups`."""

    name: str
    user: str
    groups: tuple[str, ...]
    usages: tuple[str, ...]
    # None when it cannot be read.
    request: Pkcs10Request | None

    @property
    def node(self) -> str:
        """The node whose kubelet made the request, or "" if the requester is not a kubelet."""
        return self.user[len(USER) :] if self.user.startswith(USER) else ""


@dataclass(frozen=True)
class AllowedNames:
    """The names and addresses that the inventory gives a node."""

    dns_names: frozenset[str]
    addresses: frozenset[bytes]


def parse_csr(csr: Object, parse: Callable[[str], Pkcs10Request | None]) -> KubeletCsr:
    """Parse a CertificateSigningRequest. If `parse` cannot read its PEM, `request` is None and it is never approved."""
    spec = csr["spec"]
    return KubeletCsr(
        name=str(csr["metadata"]["name"]),
        user=str(spec.get("username") or ""),
        groups=tuple(map(str, spec.get("groups") or [])),
        usages=tuple(map(str, spec.get("usages") or [])),
        request=parse(str(spec.get("request") or "")),
    )


def parse_allowed_names(given: Mapping[str, Collection[str]]) -> dict[str, AllowedNames]:
    """Names and addresses by node, including the node's own name. Refuses a name or address that two nodes share."""
    found: dict[str, AllowedNames] = {}
    owners: dict[str | bytes, str] = {}
    for node, values in sorted(given.items()):
        names: set[str] = {node}
        addresses: set[bytes] = set()
        # A kubelet whose node name is an IP address requests it as one.
        for value in (node, *values):
            try:
                addresses.add(ipaddress.ip_address(value).packed)
            except ValueError:
                names.add(str(value))
        every: list[str | bytes] = [*names, *addresses]
        for one in every:
            if owners.setdefault(one, node) != node:
                raise InputError(
                    "Two nodes would have the same name or address in their certificates",
                    where=f"{owners[one]} and {node}",
                    found=str(one) if isinstance(one, str) else str(ipaddress.ip_address(one)),
                    next_step="Make sure that no two nodes share a name or address",
                )
        found[node] = AllowedNames(frozenset(names), frozenset(addresses))
    return found


def is_pending(csr: Object) -> bool:
    """Whether this is a request for a kubelet's serving certificate that is neither approved nor denied."""
    status = csr.get("status") or {}
    decided = any(one.get("type") in DECIDED for one in status.get("conditions") or [])
    return csr["spec"].get("signerName") == SIGNER and not decided and not status.get("certificate")


def problems(csr: KubeletCsr, known: Mapping[str, AllowedNames], nodes: Collection[str]) -> list[str]:
    """List the reasons not to approve the request. `nodes` holds the names of the cluster's Node objects."""
    allowed = known.get(csr.node)
    if allowed is None:
        return [f"the requester {_printable(csr.user)} is not the kubelet of a node in the inventory"]
    found = []
    if csr.node not in nodes:
        found.append(f"the cluster has no node {csr.node}")
    if set(csr.groups) != GROUPS:
        found.append(f"the requester's groups are {_listed(csr.groups)}")
    if frozenset(csr.usages) not in USAGES or len(set(csr.usages)) != len(csr.usages):
        found.append(f"usages {_listed(csr.usages)}")
    if csr.request is None:
        return [*found, "the request cannot be read, or there is more than one"]
    return found + _request_problems(csr.request, csr.user, allowed)


def _request_problems(request: Pkcs10Request, user: str, allowed: AllowedNames) -> list[str]:
    found = []
    if sorted(request.subject) != [("CN", user), ("O", ORGANIZATION)]:
        found.append(f"subject {_listed(f'{kind}={value}' for kind, value in request.subject)}")
    if not request.dns_names and not request.addresses:
        found.append("no DNS name and no IP address")
    foreign = [_printable(name) for name in request.dns_names if name not in allowed.dns_names]
    foreign += [_address(packed) for packed in request.addresses if packed not in allowed.addresses]
    if foreign:
        found.append(f"names or addresses that are not the node's: {_listed(foreign)}")
    if request.other_names:
        found.append(f"names of other types: {_listed(request.other_names)}")
    if request.extensions:
        found.append(f"extensions {_listed(request.extensions)}")
    if not (request.key_type in CURVES or (request.key_type == "rsa" and request.key_bits >= MIN_RSA_BITS)):
        found.append(f"a key of {request.key_bits} bits ({_printable(request.key_type)})")
    if not request.signature_valid:
        found.append("the request's signature does not match its key")
    return found


def _address(packed: bytes) -> str:
    return str(ipaddress.ip_address(packed)) if len(packed) in (4, 16) else f"an address of {len(packed)} bytes"


def _printable(value: str) -> str:
    """Untrusted text, escaped and on one line."""
    return ascii(value)[:SHOWN]


def _listed(values: Any) -> str:
    listed = [str(value) for value in values]
    more = f" and {len(listed) - 5} more" if len(listed) > 5 else ""
    return (", ".join(ascii(value)[1:-1][:SHOWN] for value in listed[:5]) or "none") + more


def approval(csr: Object, by: str) -> dict[str, Any]:
    """The patch that approves this request, only if it is unchanged since it was read."""
    return _decision(csr, "Approved", "MatchesInventory", f"{by}: requester and names match the inventory")


def denial(csr: Object, why: list[str], by: str) -> dict[str, Any]:
    return _decision(csr, "Denied", "NotTheInventory", f"{by}: {'; '.join(why)}"[:500])


def _decision(csr: Object, kind: str, reason: str, message: str) -> dict[str, Any]:
    metadata = csr["metadata"]
    conditions = [*((csr.get("status") or {}).get("conditions") or [])]
    decided = {"type": kind, "status": "True", "reason": reason, "message": message}
    return {
        "metadata": {"uid": metadata["uid"], "resourceVersion": metadata["resourceVersion"]},
        "status": {"conditions": [*conditions, decided]},
    }
