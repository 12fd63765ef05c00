# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""flannel's settings for a cluster. Pure."""

from __future__ import annotations

import json
from typing import Any

from ..common.addresses import split

# The manifest template explains why --iface is set.
ARGUMENTS = ("--ip-masq", "--kube-subnet-mgr", "--iface=$(NODE_ADDRESS)")
# flannel leaves the port to the kernel unless its configuration names one.
DEFAULT_PORT = 8472
VXLAN, WIREGUARD = "vxlan", "wireguard"
# The backends between which a running cluster can switch, with their devices for IPv4 and IPv6.
DEVICES = {VXLAN: ("flannel.1", "flannel-v6.1"), WIREGUARD: ("flannel-wg", "flannel-wg-v6")}


def network_config(pod_cidr: str, backend: str, port: int = DEFAULT_PORT) -> str:
    """The text of net-conf.json. It omits the default port, so that running clusters keep their configuration."""
    networks = {"IPv6Network" if ":" in one else "Network": one for one in split(pod_cidr)}
    config: dict[str, Any] = {}
    if "IPv6Network" in networks:
        config |= {"EnableIPv4": "Network" in networks, "EnableIPv6": True}
    custom = {"Port": port} if backend == VXLAN and port != DEFAULT_PORT else {}
    return json.dumps({**config, **networks, "EnableNFTables": False, "Backend": {"Type": backend, **custom}})


def arguments(pod_cidr: str) -> list[str]:
    """On dual-stack clusters, flannel finds an interface by its IPv6 address only if --public-ipv6 is also set."""
    networks = split(pod_cidr)
    ipv6_first = len(networks) > 1 and ":" in networks[0]
    return [*ARGUMENTS, *(["--public-ipv6=$(NODE_ADDRESS)"] if ipv6_first else [])]
