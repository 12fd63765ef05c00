# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the cluster traffic that a host's firewall blocks, and the rules needed to allow it. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import asdict, dataclass, replace
from typing import Any, Callable

from . import rules as rl
from .firewalld import TRUSTED
from .ports import Need
from .rules import Chain, Decision, Rule, Traffic

# Maps an address to the network that a rule should allow.
NetworkOf = Callable[[str], str]


@dataclass(frozen=True, order=True)
class Opening:
    """The traffic that one rule allows. No ports means all ports; no protocol means all traffic."""

    program: str
    # firewalld's zone, nftables' chain, or ufw's direction.
    place: str
    source: str = ""
    destination: str = ""
    protocol: str = ""
    ports: tuple[tuple[int, int], ...] = ()

    def as_dict(self) -> dict[str, Any]:
        """The format that the host_firewall module accepts."""
        return {**asdict(self), "ports": [list(one) for one in self.ports]}


@dataclass(frozen=True)
class Target:
    """The host whose firewall is being evaluated."""

    address: str
    # The interface that has the address.
    interface: str
    network_of: NetworkOf
    # Pod-to-pod connections that the host must forward, one per IP family.
    pods: tuple[Traffic, ...] = ()


@dataclass(frozen=True)
class Verdict:
    # Rules that are missing.
    openings: tuple[Opening, ...] = ()
    # For messages: the traffic that is blocked, and the traffic whose fate could not be determined.
    closed: tuple[Need, ...] = ()
    unsure: tuple[Need, ...] = ()
    pods_closed: bool = False


class _Finder:
    """Tests connections against all of a host's input chains and collects the missing rules."""

    def __init__(self, chains: Sequence[Chain], target: Target) -> None:
        self._chains = [chain for chain in chains if chain.hook == rl.INPUT]
        self._target = target
        self._ports: dict[Opening, set[tuple[int, int]]] = {}

    def state(self, need: Need) -> str:
        """Whether all sources reach the port."""
        groups: dict[str, list[str]] = {}
        for source in need.sources:
            groups.setdefault(source if need.protocol == rl.VRRP else self._target.network_of(source), []).append(
                source
            )
        return _worst(self._state_of(need, network, sources) for network, sources in groups.items())

    def _state_of(self, need: Need, network: str, sources: Sequence[str]) -> str:
        """Test the whole network first, then each address. The first blocked address triggers a rule."""
        if _worst(found.state for _chain, found in self._ask(need, network)) == rl.OPEN:
            return rl.OPEN
        states = [rl.OPEN]
        for source in sources:
            answers = self._ask(need, source)
            states.append(_worst(found.state for _chain, found in answers))
            if states[-1] == rl.CLOSED:
                for chain, found in answers:
                    if found.state == rl.CLOSED:
                        self._open(chain.program, found.place, need, network)
                break
        return _worst(states)

    def _ask(self, need: Need, source: str) -> list[tuple[Chain, Decision]]:
        target = self._target
        # A dual-stack host has a different address in its second IP family.
        address = target.address if (":" in source) == (":" in target.address) else ""
        return [
            (chain, chain.evaluate(Traffic(source, address, target.interface, need.protocol, port)))
            for chain in self._chains
            for port in sorted(set(need.ports))
        ]

    def _open(self, program: str, place: str, need: Need, network: str) -> None:
        # Older ufw versions do not support VRRP, so allow all traffic from the other load balancer.
        protocol = "" if (program, need.protocol) == (rl.UFW, rl.VRRP) else need.protocol
        key = Opening(program, place, str(rl.network(network)), "", protocol)
        self._ports.setdefault(key, set()).update([need.ports] if need.protocol != rl.VRRP else [])

    def openings(self) -> Iterator[Opening]:
        """Yield the missing rules. firewalld needs one rule per port range."""
        for key, ports in sorted(self._ports.items()):
            merged = _merged(ports)
            single = key.program == rl.FIREWALLD and merged
            yield from [replace(key, ports=(one,)) for one in merged] if single else [replace(key, ports=merged)]


def _worst(states: Iterable[str]) -> str:
    found = set(states)
    return next((state for state in (rl.CLOSED, rl.UNSURE) if state in found), rl.OPEN)


def _merged(ports: Collection[tuple[int, int]]) -> tuple[tuple[int, int], ...]:
    """Sort the ranges and drop those contained in another."""
    return tuple(sorted(one for one in ports if not any(other != one and other[0] <= one[0] and one[1] <= other[1]
                                                        for other in ports)))  # fmt: skip


def evaluate(chains: Sequence[Chain], needs: Iterable[Need], target: Target) -> Verdict:
    through = [opening for pods in target.pods for opening in _for_pods(chains, pods)]
    trusted = {opening.source for opening in through if opening.place == TRUSTED}
    finder = _Finder(chains, target)
    closed: list[Need] = []
    unsure: list[Need] = []
    for need in needs:
        left = replace(need, sources=tuple(source for source in need.sources if source not in trusted))
        state = finder.state(left)
        if state != rl.OPEN:
            (closed if state == rl.CLOSED else unsure).append(need)
    return Verdict((*through, *finder.openings()), tuple(closed), tuple(unsure), bool(through))


def _for_pods(chains: Sequence[Chain], pods: Traffic) -> Iterator[Opening]:
    for chain in chains:
        if chain.hook == rl.FORWARD and chain.evaluate(pods).state == rl.CLOSED:
            if chain.program == rl.FIREWALLD:
                yield Opening(chain.program, TRUSTED, pods.source)
            else:
                yield Opening(chain.program, chain.place, pods.source)
                yield Opening(chain.program, chain.place, "", pods.source)


def owned_openings(chains: Iterable[Chain]) -> dict[Opening, int]:
    """The collection's existing rules, each mapped to its nftables handle."""
    return {_opening_of(chain, rule): rule.handle for chain in chains for rule in chain.rules if rule.owned}


def _opening_of(chain: Chain, rule: Rule) -> Opening:
    conditions = (rule.sources, rule.destinations, rule.protocols)
    source, destination, protocol = (next(iter(values), "") for values in conditions)
    # ufw stores a rule for all sources without any source.
    if chain.program == rl.UFW and not source and not destination:
        source = rl.EVERYWHERE[chain.family]
    ports = tuple(sorted(rule.ports))
    return Opening(chain.program, rule.place or chain.place, source, destination, protocol, ports)


def with_openings(chains: Iterable[Chain], openings: Collection[Opening]) -> tuple[Chain, ...]:
    """The chains as they would be after adding these rules."""

    def added(chain: Chain) -> Iterator[Rule]:
        for one in openings:
            # Both of firewalld's chains have the rules of all zones.
            if one.program == chain.program and (one.place == chain.place or one.program == rl.FIREWALLD):
                given = {"sources": one.source, "destinations": one.destination, "protocols": one.protocol}
                conditions: dict[str, Any] = {name: (value,) for name, value in given.items() if value}
                yield Rule(True, ports=one.ports, **conditions)

    return tuple(replace(chain, rules=(*added(chain), *chain.rules)) for chain in chains)
