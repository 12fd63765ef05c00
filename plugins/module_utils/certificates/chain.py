# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the CA's chain after the API server's certificate. kubeadm writes only the certificate itself.

kubeadm keeps an existing apiserver.crt with a chain, so the file is completed before an API server can read it.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any, Protocol

from ..common import pem
from ..common.x509 import certificates, public_key_info
from ..errors import InputError
from ..kubeadm.run import KubeadmCommand, KubeadmPlan, is_control_plane
from .inventory import CA_CHAIN, CLUSTER_CA, PKI

API_CERTIFICATE = f"{PKI}/apiserver.crt"
# The phases that end with apiserver.crt and start nothing. The full command repeats them without changing the file.
CERTIFICATE_PHASES = {
    "init": (KubeadmCommand(("init", "phase", "certs", "apiserver"), "generate the API server certificate"),),
    "join": (
        KubeadmCommand(("join", "phase", "preflight"), "check the host"),
        KubeadmCommand(("join", "phase", "control-plane-prepare", "download-certs"), "download the CAs"),
        KubeadmCommand(("join", "phase", "control-plane-prepare", "certs"), "generate the certificates"),
    ),
}


class ChainHost(Protocol):
    def exists(self, path: str) -> bool: ...

    def read(self, path: str) -> str: ...

    def write(self, path: str, text: str, mode: int) -> None: ...


def read_chain(host: ChainHost) -> str:
    """The chain, or "" unless it starts with the key of the CA that kubeadm signs with: the first one in ca.crt."""
    if not (host.exists(CA_CHAIN) and host.exists(CLUSTER_CA.path)):
        return ""
    chain = pem.only_certificates(host.read(CA_CHAIN))
    signer = [public_key_info(der) for der in certificates(host.read(CLUSTER_CA.path))[:1]]
    try:
        keys = [public_key_info(der) for der in certificates(chain)]
    except InputError as exc:
        raise InputError(
            "The CA's chain is damaged", where=CA_CHAIN, found=exc.found, next_step="Copy it from another control plane"
        ) from exc
    return chain if keys[:1] == signer else ""


def append_chain(host: ChainHost, path: str = API_CERTIFICATE) -> None:
    """Complete a certificate that kubeadm has issued on this host."""
    chain = read_chain(host)
    if chain and host.exists(path):
        current = host.read(path)
        complete = "".join(pem.certificates(current)[:1]) + chain
        if complete != current:
            host.write(path, complete, 0o644)


def with_certificate_phases(host: ChainHost, plan: KubeadmPlan, documents: list[dict[str, Any]]) -> KubeadmPlan:
    """On a control plane with a chain, issue the API server's certificate ahead of an init or a join."""
    if plan.action in CERTIFICATE_PHASES and plan.commands and is_control_plane(documents) and host.exists(CA_CHAIN):
        return replace(plan, commands=(*CERTIFICATE_PHASES[plan.action], *plan.commands))
    return plan
