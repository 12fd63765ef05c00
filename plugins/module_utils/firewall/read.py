# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the rules of a host's firewalls."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from ..host.host import Host
from . import firewalld, iptables, nftables, ufw
from .firewalls import Firewalls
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
    """Read firewalld's zones and policies. Direct rules are detected but not parsed."""

    def services(name: str) -> Iterator[tuple[str, str]]:
        paths = [f"{folder}/services/{name}.xml" for folder in ("/etc/firewalld", "/usr/lib/firewalld")]
        ports, included = firewalld.parse_service(next(filter(None, map(host.read_text, paths)), ""))
        yield from ports
        for other in included:
            yield from services(other)

    default, settings = firewalld.parse_settings(host.read_text("/etc/firewalld/firewalld.conf") or "")
    direct = host.read_text("/etc/firewalld/direct.xml") or ""
    zones, policies = (host.run(["firewall-cmd", f"--list-all-{kind}"]) for kind in ("zones", "policies"))
    has_more = bool(zones.code or policies.code or "<rule" in direct)
    chains = firewalld.parse_chains(zones.out, default, services, policies=policies.out, has_more=has_more)
    return tuple(replace(chain, settings=settings) for chain in chains)
