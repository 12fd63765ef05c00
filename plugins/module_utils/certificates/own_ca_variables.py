# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables in which the user can supply each CA, and where a control plane stores it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from .inventory import PKI


@dataclass(frozen=True)
class CaVariables:
    title: str
    path: str  # without .crt or .key
    cert: str
    key: str
    chain: str = ""

    def is_set(self, variables: Mapping[str, object]) -> bool:
        return any(variables.get(name) for name in (self.cert, self.key, self.chain))


VARIABLES = {
    "ca": CaVariables("cluster CA", f"{PKI}/ca", "kube_ca_cert", "kube_ca_key", "kube_ca_chain"),
    "front-proxy": CaVariables(
        "front-proxy CA", f"{PKI}/front-proxy-ca", "kube_front_proxy_ca_cert", "kube_front_proxy_ca_key"
    ),
    "etcd": CaVariables("etcd CA", f"{PKI}/etcd/ca", "etcd_ca_cert", "etcd_ca_key"),
}
NAMES = tuple(name for ca in VARIABLES.values() for name in (ca.cert, ca.key, ca.chain) if name)
