# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The addresses of a machine that could be its address in the cluster. Pure."""

from __future__ import annotations

import ipaddress
import re
from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common.addresses import Network, parse_address
from ..common.next_steps import NextStep, SetVariable

# Interfaces of container runtimes, hypervisors and pod networks. Their addresses mean nothing to another machine.
LOCAL_INTERFACE = re.compile(
    r"lo|docker.*|br-[0-9a-f]{12}|podman\d+|cni.*|virbr\d+|(?:lxc|lxd|incus|mpqemu)br\d+|vboxnet\d+|vmnet\d+"
    r"|flannel.*|cilium_.*|cali.*|.*\.calico|tunl0|weave|kube-(?:ipvs0|bridge|dummy-if)|nodelocaldns"
)
LINES_SHOWN = 3


@dataclass(frozen=True)
class Candidate:
    interface: str
    address: str
    prefix: int
    # Whether it expires unless DHCP or a router advertisement renews it.
    is_dynamic: bool = False

    @property
    def is_leased(self) -> bool:
        """An IPv6 address with a subnet comes from SLAAC, which derives the same one every time."""
        return self.is_dynamic and (self.network.version == 4 or not self.has_subnet)

    @property
    def network(self) -> Network:
        return ipaddress.ip_network(f"{self.address}/{self.prefix}", strict=False)

    @property
    def has_subnet(self) -> bool:
        return self.network.num_addresses > 1

    def __str__(self) -> str:
        return f"{self.address} ({self.interface})"


def _is_routable(candidate: Candidate) -> bool:
    address = parse_address(candidate.address)
    return not (address.is_loopback or address.is_link_local or LOCAL_INTERFACE.fullmatch(candidate.interface))


def _is_floating(candidate: Candidate, others: Iterable[Candidate]) -> bool:
    """keepalived and kube-vip add a VIP without a subnet. Some clouds assign a machine's only address that way."""
    version = candidate.network.version
    return not (candidate.has_subnet or candidate.is_dynamic) and any(
        other.has_subnet and (other.interface, other.network.version) == (candidate.interface, version)
        for other in others
    )


def candidates(rows: Iterable[Mapping[str, Any]], vips: Collection[str] = ()) -> list[Candidate]:
    """The plausible addresses of both IP families. rows: `addresses` of node_info. vips: never returned."""
    lasting = [row for row in rows if not (row.get("temporary") or row.get("deprecated"))]
    found = [
        Candidate(str(row["interface"]), str(row["address"]), int(row["prefix"]), "dynamic" in row) for row in lasting
    ]
    routable = [candidate for candidate in found if _is_routable(candidate)]
    return [one for one in routable if one.address not in vips and not _is_floating(one, routable)]


def without_duplicates(machines: Mapping[str, Sequence[Candidate]]) -> dict[str, list[Candidate]]:
    """Drop the addresses that several machines have, such as VirtualBox's 10.0.2.15, unless that leaves none."""
    owners = Counter(address for own in machines.values() for address in {one.address for one in own})
    return {name: [one for one in own if owners[one.address] == 1] or list(own) for name, own in machines.items()}


def next_to(own: Sequence[Candidate], others: Collection[str]) -> list[Candidate]:
    """The candidates whose subnet has one of the other machines' cluster addresses, or all if none has."""
    if len(own) == 1:
        return list(own)
    addresses = [parse_address(address) for address in others]
    return [one for one in own if any(address in one.network for address in addresses)] or list(own)


def choose_one(host: str, own: Sequence[Candidate]) -> NextStep:
    """The next step for a host that needs kube_node_ip. own: at least one candidate."""
    setting = SetVariable("kube_node_ip", own[0].address if len(own) == 1 else None, host)
    lines = " or ".join(f"`kube_node_ip: {candidate.address}`" for candidate in own[:LINES_SHOWN])
    return NextStep(
        setting.saying("Set kube_node_ip to the address that the other machines reach"), f": add {lines} to {host}"
    )
