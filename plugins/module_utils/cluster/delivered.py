# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the node_info facts about how a machine was configured before it becomes a node."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any


@dataclass(frozen=True)
class DeliveredFacts:
    """None and empty mean unknown."""

    # The resolv.conf that pods such as CoreDNS get, and the servers in each file that exists.
    resolv_conf: str = ""
    nameservers: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    # The process that uses the package manager, as "name (process ID)".
    package_user: str = ""
    ca_certificates: bool | None = None
    # Additional flags of the kubelet by the path of their file.
    kubelet_args: Mapping[str, str] = field(default_factory=dict)


def parse_delivered(raw: Mapping[str, Any]) -> DeliveredFacts:
    lock, certificates = raw.get("package_lock") or {}, raw.get("ca_certificates")
    servers = {str(path): tuple(map(str, found)) for path, found in (raw.get("nameservers") or {}).items()}
    return DeliveredFacts(
        resolv_conf=str(raw.get("resolv_conf") or ""),
        nameservers=servers,
        package_user=f"{lock.get('process') or 'a process'} (process {lock.get('pid')})" if lock else "",
        ca_certificates=certificates if isinstance(certificates, bool) else None,
        kubelet_args={str(path): str(flags) for path, flags in (raw.get("kubelet_args") or {}).items()},
    )
