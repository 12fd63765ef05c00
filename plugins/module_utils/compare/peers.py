# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The hosts of a comparison, and which of them can serve as a reference for each other. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..cluster.facts import NodeInfo
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, WORKER
from ..host import config_catalog as catalog

# Many hosts that fail at once share a cause, so a few of them are enough.
MAX_FAILING, HEALTHY_PER_ROLE = 8, 3
_ROLES = {
    **dict.fromkeys((catalog.API_SERVER, catalog.CONTROLLERS, catalog.SCHEDULER), (CONTROL_PLANE,)),
    **dict.fromkeys((catalog.HAPROXY, catalog.KEEPALIVED), (LOAD_BALANCER,)),
    catalog.ETCD: (ETCD,),
}
_NODES = (CONTROL_PLANE, WORKER)


@dataclass(frozen=True)
class ComparedHost:
    facts: NodeInfo
    roles: tuple[str, ...]
    # The result of host_profile.read_profile.
    profile: Mapping[str, Any] = field(hash=False)
    is_healthy: bool = True
    # Whether its API server and its etcd member pass their checks.
    is_serving: bool = True

    @property
    def platform(self) -> tuple[str, ...]:
        return self.facts.os_id, self.facts.os_version, self.facts.arch

    @property
    def name(self) -> str:
        return self.facts.name

    @property
    def address(self) -> str:
        return str(self.profile["address"])

    @property
    def is_node(self) -> bool:
        return any(role in _NODES for role in self.roles)

    def lines(self, path: str) -> list[str]:
        """Empty if the file is missing."""
        return list(self.profile["files"].get(path, {}).get("lines", ()))

    def translated(self, text: str, peer: ComparedHost) -> str:
        """A peer's text as this host would have it."""
        own = {peer.name: self.name, peer.address: self.address}
        return re.sub(rf"(?<![\w.])({'|'.join(map(re.escape, own))})(?![\w-])", lambda match: own[match[1]], text)


def choose_hosts(roles: Mapping[str, Sequence[str]], failing: Sequence[str], preferred: Collection[str]) -> list[str]:
    """roles: of the hosts that respond. preferred: those that are known to work, because their probe pod does."""
    chosen = [name for name in failing if name in roles][:MAX_FAILING]
    healthy = sorted(set(roles) - set(failing), key=lambda name: (name not in preferred, name))
    chosen += [name for name in healthy if WORKER in roles[name]][:HEALTHY_PER_ROLE]
    # Every request passes through these, so a failure anywhere can have its cause there.
    chosen += [name for name in roles if {CONTROL_PLANE, ETCD, LOAD_BALANCER}.intersection(roles[name])]
    return list(dict.fromkeys(chosen))


def peers_of(host: ComparedHost, hosts: Sequence[ComparedHost], component: str) -> list[ComparedHost]:
    """The other hosts that run the component: the healthy ones, if there are any."""
    roles = set(_ROLES.get(component, _NODES))
    if component in (catalog.NETWORK, catalog.RESOLVER, catalog.MACHINE) and not host.is_node:
        others = [peer for peer in hosts if not peer.is_node and peer.roles[0] == host.roles[0]]
    else:
        others = [peer for peer in hosts if roles.intersection(peer.roles) and roles.intersection(host.roles)]
    others = [peer for peer in others if peer.name != host.name]
    healthy = [peer for peer in others if peer.is_healthy]
    # One failing host is no reference for a host that works.
    return healthy or ([] if host.is_healthy and len(others) < 2 else others)
