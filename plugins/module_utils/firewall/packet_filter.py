# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nftables table that drops outside traffic to the cluster's ports and networks. Pure.

A comment in its file has the configuration as JSON, so one atomic write changes both.
"""

from __future__ import annotations

import hashlib
import ipaddress
import json
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import Any

from ..common.paths import PACKET_FILTER_TABLE

# A release that renders the same configuration differently must raise this, so that site rewrites the file.
FORMAT = 1
PROTOCOLS = {4: "ip", 6: "ip6"}
# Where flannel's pods send from. Cilium's interfaces are for a migration.
POD_INTERFACES = ("cni0", "flannel*", "cilium_*", "lxc*")
Machines = Mapping[str, Sequence[str]]


@dataclass(frozen=True)
class PacketFilter:
    # The addresses from which each machine may send, by inventory name.
    machines: Machines
    tcp: Sequence[int] = ()
    udp: Sequence[int] = ()
    # Other networks that are not filtered.
    trusted: Sequence[str] = ()
    pods: Sequence[str] = ()
    # The networks to which nothing from outside is forwarded.
    closed: Sequence[str] = ()
    # Whether pod traffic crosses the nodes' network without a tunnel.
    is_routed: bool = False
    format: int = FORMAT

    def as_json(self) -> str:
        return json.dumps(vars(self), sort_keys=True, separators=(",", ":"))

    def with_machines(self, admitted: Machines, forgotten: Collection[str]) -> PacketFilter:
        kept = {name: addresses for name, addresses in self.machines.items() if name not in forgotten}
        return replace(self, machines={**kept, **admitted}, format=FORMAT)


@lru_cache(maxsize=16)
def parse_filter(text: str) -> PacketFilter | None:
    """None if the configuration is missing or damaged. Most hosts have the same text."""
    try:
        parsed = PacketFilter(**json.loads(text))
        render(parsed)
    except (AttributeError, TypeError, ValueError):
        return None
    return parsed


def _in_family(networks: Iterable[str], family: int) -> str:
    """nftables refuses overlapping intervals."""
    parsed: list[Any] = [ipaddress.ip_network(one, strict=False) for one in networks]
    merged = ipaddress.collapse_addresses([network for network in parsed if network.version == family])
    return ", ".join(map(str, merged))


def _matching(field: str, networks: Iterable[str], action: str) -> Iterator[str]:
    for family, protocol in PROTOCOLS.items():
        if listed := _in_family(networks, family):
            yield f"{protocol} {field} {{ {listed} }} {action}"


def _to_ports(protocol: str, ports: Sequence[int]) -> list[str]:
    return [f"{protocol} dport {{ {', '.join(str(int(port)) for port in ports)} }} jump strangers"] if ports else []


def _from_pods(config: PacketFilter) -> Iterator[str]:
    """Unlike a source address, an interface cannot be forged. Only flannel's are known."""
    if config.closed:
        yield from (f'iifname "{name}" accept' for name in POD_INTERFACES)
    if config.is_routed or not config.closed:
        yield from _matching("saddr", config.pods, "accept")


def render(config: PacketFilter) -> str:
    text, machines = config.as_json(), [address for own in config.machines.values() for address in own]
    chains = {
        "strangers": [
            "iif lo accept",
            "ct state established,related accept",
            *_matching("saddr", [*machines, *config.trusted], "accept"),
            f'counter drop comment "digest {hashlib.sha256(text.encode()).hexdigest()[:16]}"',
        ],
        "input": [
            "type filter hook input priority -10",
            # Pods may scrape the kubelet, but have no reason to send to a tunnel's port.
            *(f"meta l4proto tcp {rule}" for rule in _from_pods(config)),
            *_to_ports("tcp", config.tcp),
            *_to_ports("udp", config.udp),
        ],
    }
    if config.closed:
        chains["prerouting"] = [
            # Before DNAT, so NodePorts, host ports and load balancers still have the address that the client used.
            "type filter hook prerouting priority -150",
            *_from_pods(config),
            # An adopted cluster's networks may overlap that of the machines.
            *_matching("daddr", machines, "accept"),
            *_matching("daddr", config.closed, "jump strangers"),
        ]
    if config.closed and not config.is_routed:
        # flannel deletes its WireGuard device when it stops. The default route would then get the pods' traffic.
        between_pods = (
            f"{protocol} saddr {{ {pods} }} {protocol} daddr {{ {pods} }} counter drop"
            for family, protocol in PROTOCOLS.items()
            if (pods := _in_family(config.pods, family))
        )
        chains["forward"] = [
            "type filter hook forward priority -10",
            *(f'oifname "{name}" accept' for name in POD_INTERFACES),
            *between_pods,
        ]
    table = f"table {PACKET_FILTER_TABLE}"
    # Declaring the table first lets one transaction replace it, whether or not it exists.
    lines = ["# Kept by quorum.kubeadm. Changes are overwritten.", f"# {text}", table, f"delete {table}", f"{table} {{"]
    for name, rules in chains.items():
        lines += [f"    chain {name} {{", *(f"        {rule}" for rule in rules), "    }"]
    return "\n".join([*lines, "}", ""])
