# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize an API endpoint that is one control plane's own name or address. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from ..common.addresses import is_address, parse_address
from ..common.next_steps import NextStep, Playbook
from .facts import NodeInfo

MOVE_ENDPOINT = NextStep("Move the cluster to a VIP or a load balancer: ", Playbook("change_endpoint"))


def endpoint_host(endpoint: str, addresses: Mapping[str, str], resolved: Iterable[str]) -> str:
    """The control plane without which the endpoint does not work, or "".

    endpoint: a name or an address. addresses: by control plane. resolved: what the control planes resolve the name to.
    """
    # Debian resolves a machine's own name to 127.0.1.1.
    targets = {endpoint} if is_address(endpoint) else {one for one in resolved if not parse_address(one).is_loopback}
    owners = [name for name, address in addresses.items() if address in targets]
    if not targets:
        owners = [name for name in addresses if endpoint in (name, name.partition(".")[0])]
        owners = owners or [name for name in addresses if endpoint.startswith(f"{name}.")]
    return owners[0] if len(owners) == 1 else ""


def resolved_on(nodes: Iterable[NodeInfo | None]) -> list[str]:
    return [address for node in nodes if node for address in node.kubernetes.endpoint_addresses]
