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
# The place of a firewalld rule that needs a new policy, which only the user can add.
NEW_POLICY = "new policy"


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
    # The connections to and from pods that the host must forward.
    pods: tuple[Traffic, ...] = ()


@dataclass(frozen=True)
class Verdict:
    # Rules that are missing.
    openings: tuple[Opening, ...] = ()
    # Missing rules that would have no effect where the collection adds rules, and the user's rules that precede them.
    overruled: tuple[Opening, ...] = ()
    blockers: tuple[Rule, ...] = ()
    # For messages: the traffic that is blocked, and the traffic whose fate could not be determined.
    closed: tuple[Need, ...] = ()
    unsure: tuple[Need, ...] = ()
    pods_closed: tuple[Traffic, ...] = ()
    pods_unsure: tuple[Traffic, ...] = ()


class _Finder:
    """Tests connections against a host's chains and collects the missing rules."""

    def __init__(self, chains: Sequence[Chain], target: Target, *, thorough: bool) -> None:
        self._chains = chains
        self._target = target
        self._thorough = thorough
        self._ports: dict[bool, dict[Opening, set[tuple[int, int]]]] = {True: {}, False: {}}
        self.blockers: dict[Rule, None] = {}

    def forwards(self, traffic: Traffic) -> str:
        """Whether the host forwards the connection."""
        answers = [(chain, chain.evaluate(traffic)) for chain in self._chains if chain.hook == rl.FORWARD]
        for chain, found in answers:
            if not self._needs_rule(found):
                continue
            pods = traffic.destination
            both_ways = [Opening(chain.program, chain.place, pods), Opening(chain.program, chain.place, "", pods)]
            if chain.program == rl.FIREWALLD:
                # A zone cannot allow forwarding by destination, and a new policy would need a reload.
                trust = [Opening(chain.program, TRUSTED, str(rl.network(traffic.source)))]
                works = self._works(chain, found, trust, traffic)
                added = trust if works else [replace(one, place=NEW_POLICY) for one in both_ways]
            else:
                works, added = self._works(chain, found, both_ways, traffic), both_ways
            self._ports[works].update({one: set() for one in added if works or found.state == rl.CLOSED})
        return _worst(found.state for _chain, found in answers)

    def assume_forwarding(self) -> None:
        """Continue as if the rules found so far existed, because a trusted source needs no rules for ports."""
        self._chains = with_openings(self._chains, list(self.openings()))

    def state(self, need: Need) -> str:
        """Whether all sources reach the port."""
        chains = [chain for chain in self._chains if chain.hook == rl.INPUT and _sees(chain, need)]
        groups: dict[str, list[str]] = {}
        for source in need.sources:
            allowed = source if need.protocol in rl.IP_PROTOCOLS else self._target.network_of(source)
            groups.setdefault(allowed, []).append(source)
        return _worst(
            self._reaches(chain, need, network, traffic)
            for network, sources in groups.items()
            for chain in chains
            for traffic in self._samples(chain, need, network, sources)
        )

    def _samples(self, chain: Chain, need: Need, network: str, sources: Sequence[str]) -> Iterator[Traffic]:
        """One connection for each combination of addresses and ports that the chain's rules can tell apart."""
        target = self._target
        named = {one for rule in chain.rules for one in rule.sources if rl.is_within(one, network)}
        kinds = {frozenset(one for one in named if rl.is_within(source, one)): source for source in sources}
        edges = {edge for rule in chain.rules for low, high in rule.ports for edge in (low, high + 1)}
        ports = sorted({need.ports[0], *(edge for edge in edges if need.ports[0] <= edge <= need.ports[1])})
        for source in kinds.values():
            # A dual-stack host has a different address in its second IP family.
            is_own = (":" in source) == (":" in target.address) and need.protocol != rl.PROXY
            address, interface = target.address if is_own else "", "" if need.protocol == rl.PROXY else target.interface
            yield from (Traffic(source, address, interface, need.protocol, port) for port in ports)

    def _reaches(self, chain: Chain, need: Need, network: str, traffic: Traffic) -> str:
        found = chain.evaluate(traffic)
        if self._needs_rule(found):
            # Older ufw versions do not support VRRP, so allow all traffic from the other load balancer.
            protocol = "" if (chain.program, need.protocol) == (rl.UFW, rl.VRRP) else need.protocol
            key = Opening(chain.program, found.place, str(rl.network(network)), "", protocol)
            ports = (need.ports,) if need.ports[0] else ()
            works = self._works(chain, found, [replace(key, ports=ports)], traffic)
            if works or found.state == rl.CLOSED:
                self._ports[works].setdefault(key, set()).update(ports)
        return found.state

    def _needs_rule(self, found: Decision) -> bool:
        return not found.accepts and (self._thorough or found.state == rl.CLOSED)

    def _works(self, chain: Chain, before: Decision, openings: Sequence[Opening], traffic: Traffic) -> bool:
        """Whether these rules would allow the connection. If not, record the rule that comes first."""
        after = with_openings([chain], openings)[0].evaluate(traffic)
        if not after.accepts and after.rule and before.state == rl.CLOSED:
            self.blockers[after.rule] = None
        return after.accepts

    def openings(self, *, works: bool = True) -> Iterator[Opening]:
        """Yield the missing rules. firewalld needs one rule per port range."""
        for key, ports in sorted(self._ports[works].items()):
            merged = _merged(ports)
            single = key.program == rl.FIREWALLD and merged
            yield from [replace(key, ports=(one,)) for one in merged] if single else [replace(key, ports=merged)]


def _sees(chain: Chain, need: Need) -> bool:
    """Cilium accepts its proxy's traffic in iptables itself. firewalld accepts it from the pods, which it trusts."""
    return need.protocol != rl.PROXY or chain.program == rl.NFTABLES


def _worst(states: Iterable[str]) -> str:
    found = set(states)
    return next((state for state in (rl.CLOSED, rl.UNSURE) if state in found), rl.OPEN)


def _merged(ports: Collection[tuple[int, int]]) -> tuple[tuple[int, int], ...]:
    """Sort the ranges and drop those contained in another."""
    return tuple(sorted(one for one in ports if not any(other != one and other[0] <= one[0] and one[1] <= other[1]
                                                        for other in ports)))  # fmt: skip


def evaluate(chains: Sequence[Chain], needs: Iterable[Need], target: Target, *, thorough: bool = False) -> Verdict:
    """thorough: also find rules for the traffic that passes only if a rule that is not understood accepts it."""
    finder = _Finder(chains, target, thorough=thorough)
    pods = [(traffic, finder.forwards(traffic)) for traffic in target.pods]
    finder.assume_forwarding()
    ports = [(need, finder.state(need)) for need in needs]
    return Verdict(
        openings=tuple(finder.openings()),
        overruled=tuple(finder.openings(works=False)),
        blockers=tuple(finder.blockers),
        closed=tuple(need for need, state in ports if state == rl.CLOSED),
        unsure=tuple(need for need, state in ports if state == rl.UNSURE),
        pods_closed=tuple(traffic for traffic, state in pods if state == rl.CLOSED),
        pods_unsure=tuple(traffic for traffic, state in pods if state == rl.UNSURE),
    )


def owned_openings(chains: Iterable[Chain]) -> dict[Opening, int]:
    """The collection's existing rules, each mapped to its nftables handle."""
    return {
        _opening_of(chain, rule): rule.handle
        for chain in chains
        for rule in chain.rules
        if rule.owned and (chain.program != rl.FIREWALLD or rule.placeholder == rl.RECORD)
    }


def _opening_of(chain: Chain, rule: Rule) -> Opening:
    conditions = (rule.sources, rule.destinations, rule.protocols)
    source, destination, protocol = (next(iter(values), "") for values in conditions)
    # ufw stores a rule for all sources without any source.
    if chain.program == rl.UFW and not source and not destination:
        source = rl.EVERYWHERE[chain.family]
    ports = tuple(sorted(rule.ports))
    return Opening(chain.program, rule.place or chain.place, source, destination, protocol, ports)


def with_openings(chains: Iterable[Chain], openings: Collection[Opening]) -> tuple[Chain, ...]:
    """The chains as they would be after adding these rules, each at the position that its firewall gives it."""
    return tuple(
        replace(chain, rules=tuple(_extended(chain, [one for one in openings if one.program == chain.program])))
        for chain in chains
    )


def _rule_of(one: Opening) -> Rule:
    given = {"sources": one.source, "destinations": one.destination, "protocols": one.protocol}
    conditions: dict[str, Any] = {name: (value,) for name, value in given.items() if value}
    return Rule(True, ports=one.ports, **conditions)


def _extended(chain: Chain, openings: Sequence[Opening]) -> Iterable[Rule]:
    if chain.program == rl.FIREWALLD:
        return _in_zones(chain, openings)
    added = [_rule_of(one) for one in openings if one.place == chain.place]
    return (*chain.rules, *added) if chain.program == rl.UFW else (*added, *chain.rules)


def _in_zones(chain: Chain, openings: Sequence[Opening]) -> Iterator[Rule]:
    # firewalld refuses a source that another zone already has.
    taken = {rule.sources for rule in chain.rules if rule.placeholder == rl.RULE_SLOT}
    sources = [one for one in openings if one.place == TRUSTED and not one.protocol and (one.source,) not in taken]
    rich = [one for one in openings if one.protocol and chain.hook == rl.INPUT]
    for rule in chain.rules:
        if rule.placeholder == rl.SOURCE_SLOT:
            yield from map(_rule_of, sources)
        elif rule.placeholder == rl.RULE_SLOT:
            yield from filter(None, (rl.narrowed(_rule_of(one), rule) for one in rich if one.place == rule.place))
        yield rule
