# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the rules of a host's firewalls."""

from __future__ import annotations

import re
from collections.abc import Iterator

from ..host.host import Host
from . import firewalld, iptables, nftables, ufw
from .detect import Firewalls
from .rules import IP6TABLES, Chain


def read_chains(host: Host, firewalls: Firewalls) -> tuple[Chain, ...]:
    """The chains that block some traffic or contain the collection's rules."""
    chains = [*iptables.parse_chains(firewalls.iptables), *iptables.parse_chains(firewalls.ip6tables, IP6TABLES)]
    chains += _ufw(host) if firewalls.ufw else ()
    chains += _firewalld(host) if firewalls.firewalld else ()
    for family, name in firewalls.tables:
        listing = host.run(["nft", "--json", "list", "table", family, name]).out
        chains += nftables.Table(listing).chains(lasting=firewalls.lasting)
    return tuple(chain for chain in chains if chain.matters)


def _ufw(host: Host) -> tuple[Chain, ...]:
    rules = ("before.rules", "user.rules", "before6.rules", "user6.rules")
    paths = ("/etc/default/ufw", *(f"/etc/ufw/{name}" for name in rules))
    return ufw.parse_chains(ufw.UfwFiles(*(host.read_text(path) or "" for path in paths)))


def _firewalld(host: Host) -> tuple[Chain, ...]:
    """Read firewalld's zones. Policies and direct rules are detected but not parsed."""

    def services(name: str) -> Iterator[tuple[str, str]]:
        paths = [f"{folder}/services/{name}.xml" for folder in ("/etc/firewalld", "/usr/lib/firewalld")]
        ports, included = firewalld.parse_service(next(filter(None, map(host.read_text, paths)), ""))
        yield from ports
        for other in included:
            yield from services(other)

    settings = host.read_text("/etc/firewalld/firewalld.conf") or ""
    default = re.search(r"^DefaultZone=(\S+)", settings, re.MULTILINE)
    direct = host.read_text("/etc/firewalld/direct.xml") or ""
    listing = host.run(["firewall-cmd", "--list-all-zones"])
    has_more = bool(listing.code or host.names("/etc/firewalld/policies") or "<rule" in direct)
    return firewalld.parse_chains(listing.out, default.group(1) if default else "public", services, has_more=has_more)
