# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write a CA that the user supplies to a host. A file that exists is never replaced."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Protocol

from ..common.next_steps import NextStep, SetVariable
from ..common.pem import only_certificates
from ..common.x509 import same_ca
from ..errors import RefusedError
from .inventory import CA_CHAIN
from .own_ca_variables import VARIABLES


class CaHost(Protocol):
    def exists(self, path: str) -> bool: ...

    def read(self, path: str) -> str: ...

    def is_key_pair(self, cert: str, key: str) -> bool: ...


@dataclass(frozen=True)
class CaFile:
    path: str
    text: str = field(repr=False)
    mode: int = 0o644


def installed_cas(host: CaHost, purposes: Iterable[str]) -> dict[str, str]:
    """The certificates of the CAs that this host has together with their keys."""
    paths = {purpose: VARIABLES[purpose].path for purpose in purposes}
    return {
        purpose: only_certificates(host.read(f"{path}.crt"))
        for purpose, path in paths.items()
        if host.exists(f"{path}.crt") and host.exists(f"{path}.key")
    }


def different_ca(purpose: str) -> RefusedError:
    names = VARIABLES[purpose]
    return RefusedError(
        f"This host already has a different {names.title}; nothing was changed",
        where=f"{names.path}.crt, {names.path}.key",
        found=f"it differs from {names.cert}",
        next_step=NextStep(
            SetVariable(names.cert), f" and {names.key} to the values that the cluster was created with"
        ),
    )


def missing_files(host: CaHost, purpose: str, cert: str, key: str, chain: str) -> list[CaFile]:
    """The certificate comes last, because `site` and kubeadm take it as proof that the CA is complete."""
    cert_path, key_path = (f"{VARIABLES[purpose].path}.{end}" for end in ("crt", "key"))
    if host.exists(cert_path) and not same_ca(host.read(cert_path), cert):
        raise different_ca(purpose)
    if host.exists(key_path) and not host.is_key_pair(cert, host.read(key_path)):
        raise different_ca(purpose)
    files = [CaFile(key_path, key, 0o600), CaFile(CA_CHAIN, chain if purpose == "ca" else ""), CaFile(cert_path, cert)]
    return [file for file in files if file.text and not host.exists(file.path)]
