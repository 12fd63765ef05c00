# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse IPv4, IPv6 and dual-stack addresses and networks as users write them.

As with the kubelet and kubeadm, a variable holds a single value or a comma-separated IPv4 and IPv6 pair. The API
server, etcd and the load balancers use the IP family of the first value.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterable
from typing import Any, Union

Address = Union[ipaddress.IPv4Address, ipaddress.IPv6Address]
Network = Union[ipaddress.IPv4Network, ipaddress.IPv6Network]
LOOPBACKS = ("127.0.0.1", "::1")
# How a kubeconfig or an endpoint names the machine itself.
LOCAL_HOSTS = (*LOOPBACKS, "localhost")
# Resolver errors for an unknown name or an unresponsive name server, from glibc, musl and macOS.
UNRESOLVED = re.compile("not known|name resolution|No address associated with hostname|Name does not resolve")


def split(value: Any) -> list[str]:
    """Split a comma-separated value."""
    return [part.strip() for part in str(value or "").split(",") if part.strip()]


def first(value: Any) -> str:
    """Return the first value, which is the machine's primary address."""
    return next(iter(split(value)), "")


def parse_address(text: str) -> Address:
    """Parse an address. Accepts brackets, upper case, leading zeros in IPv6, zones and IPv4-mapped IPv6."""
    bare = text.strip()
    bare = bare[1:-1] if bare.startswith("[") and bare.endswith("]") else bare
    found = ipaddress.ip_address(bare.partition("%")[0])
    inner: Address | None = getattr(found, "ipv4_mapped", None)
    return inner or found


def parse_network(text: str) -> Network:
    """Parse a network in CIDR notation. Raises ValueError if host bits are set."""
    if "/" not in text:
        raise ValueError("no prefix length")
    return ipaddress.ip_network(text.strip())


def is_address(text: str) -> bool:
    try:
        ipaddress.ip_address(text)
    except ValueError:
        return False
    return True


def family_name(version: int) -> str:
    return f"IPv{version}"


def overlap(one: Any, other: Any) -> bool:
    """Whether two networks overlap. An IPv4 and an IPv6 network never do."""
    return bool(one.version == other.version and one.overlaps(other))


def is_inside(one: Any, others: Iterable[Any]) -> bool:
    """Whether a network lies within one of the others of the same IP family. True if there are none to compare."""
    same = [other for other in others if other.version == one.version]
    return not same or any(one.subnet_of(other) for other in same)
