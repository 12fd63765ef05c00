# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the kubeadm documents for generating an external etcd's certificates. Pure."""

from __future__ import annotations

import ipaddress
import re

from ..errors import InputError
from .config import API_VERSION, Document, NodeInputs, init_document
from .lifetimes import CA, LEAF

_LABEL = r"[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?"
# A DNS name as Kubernetes accepts it, optionally a wildcard.
SAN = re.compile(rf"(?=.{{1,253}}\Z)(?:\*\.)?{_LABEL}(?:\.{_LABEL})*", re.ASCII)


def etcd_documents(
    node: NodeInputs,
    version: str,
    cert_sans: list[str],
    encryption_algorithm: str = "ECDSA-P256",
    *,
    certificate_days: int = LEAF.default,
    ca_days: int = CA.default,
) -> list[Document]:
    """The documents for the kubeadm phases that generate an external etcd's certificates."""
    wrong = [name for name in cert_sans if not _is_san(name)]
    if wrong:
        # kubeadm would only warn about invalid names and omit them.
        raise InputError(
            "A certificate cannot contain these names",
            where="etcd_cert_sans",
            found=", ".join(map(repr, wrong))[:300],
            next_step="Use IP addresses or lowercase DNS names",
        )
    sans = sorted(set(cert_sans))
    return [
        init_document(node),
        {
            "apiVersion": API_VERSION,
            "kind": "ClusterConfiguration",
            "kubernetesVersion": f"v{version}",
            "encryptionAlgorithm": encryption_algorithm,
            **LEAF.as_field(certificate_days),
            **CA.as_field(ca_days),
            "etcd": {"local": {"dataDir": "/var/lib/etcd", "serverCertSANs": sans, "peerCertSANs": sans}},
        },
    ]


def _is_san(name: str) -> bool:
    try:
        ipaddress.ip_address(name)
    except ValueError:
        return bool(SAN.fullmatch(str(name)))
    return True
