# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Predict how a host's firewalls handle a new connection. Pure.

The rules of all supported firewalls are parsed into one format, in evaluation order.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass, replace
from fnmatch import fnmatchcase
from functools import lru_cache
from typing import Any, Callable

from ..common.addresses import Network, is_inside

FIREWALLD, UFW, NFTABLES, IPTABLES, IP6TABLES = "firewalld", "ufw", "nftables", "iptables", "ip6tables"
INPUT, FORWARD = "input", "forward"
OPEN, CLOSED, UNSURE = "open", "closed", "unsure"
VRRP, ESP = "vrrp", "esp"
# The numbers of the IP protocols that have no ports.
IP_PROTOCOLS = {VRRP: 112, ESP: 50}
# A pseudo-protocol: the packets that Cilium has marked for its L7 proxy, whatever their destination.
PROXY = "cilium-proxy"
PROXY_MASK, PROXY_MARK = 0xF00, 0x200
# Placeholders among firewalld's rules, which match no traffic: where a zone's new rich rule takes effect, where a new
# source of the trusted zone takes effect, and one of the collection's rules as it was written.
RULE_SLOT, SOURCE_SLOT, RECORD = "rule slot", "source slot", "record"
# The network of all addresses, by IP family.
EVERYWHERE = {4: "0.0.0.0/0", 6: "::/0"}
# The comment of every rule that this collection adds.
OWNER = "quorum.kubeadm"

# Condition types that the parsers emit. The last three are not fields of Rule.
PROTOCOLS, PORTS, SOURCES, DESTINATIONS, INTERFACES = "protocols", "ports", "sources", "destinations", "interfaces"
FAMILIES = "families"
STATES, UNKNOWN, LONG_LIST = "states", "unknown", "long list"
Condition = tuple[str, tuple[Any, ...]]


@lru_cache(maxsize=10000)
def network(text: str) -> Network:
    return ipaddress.ip_network(text, strict=False)


def protocol_name(value: object) -> str:
    return next((name for name, number in IP_PROTOCOLS.items() if str(number) == str(value)), str(value))


@lru_cache(maxsize=100000)
def is_within(one: str, other: str) -> bool:
    """Whether `one` is a subnet of `other`. False if their IP families differ."""
    inner, outer = network(one), network(other)
    return inner.version == outer.version and is_inside(inner, [outer])


@dataclass(frozen=True)
class Traffic:
    """A new connection from another machine, or between pods. An empty field means unknown."""

    source: str
    destination: str = ""
    interface: str = ""
    protocol: str = ""
    port: int = 0

    @property
    def family(self) -> int:
        """4 or 6."""
        return network(self.source).version


@dataclass(frozen=True)
class Rule:
    """Accepts or drops traffic that matches all conditions. An empty condition matches everything."""

    accepts: bool
    protocols: tuple[str, ...] = ()
    ports: tuple[tuple[int, int], ...] = ()
    sources: tuple[str, ...] = ()
    destinations: tuple[str, ...] = ()
    interfaces: tuple[str, ...] = ()
    # 4 or 6.
    families: tuple[int, ...] = ()
    # Whether the rule has further conditions that the parser does not understand.
    unsure: bool = False
    # Whether the collection added the rule, and its nftables handle.
    owned: bool = False
    handle: int = 0
    # firewalld's zone, and the priority of a rich rule.
    place: str = ""
    priority: int = 0
    # For messages: how the user knows a rule that drops.
    text: str = ""
    placeholder: str = ""


@dataclass(frozen=True)
class Decision:
    state: str
    # The zone or chain that made the decision.
    place: str
    # The outcome if none of the rules that are not understood matches, and the rule that decides it, if any.
    accepts: bool = True
    rule: Rule | None = None


@dataclass(frozen=True)
class Chain:
    """The rules for connections to a host, or through it. A connection must pass all chains."""

    program: str
    # nftables' family, table and chain.
    place: str
    hook: str
    # The policy for connections that match no rule.
    accepts: bool
    rules: tuple[Rule, ...] = ()
    # Whether rules that this collection adds can survive a reboot.
    lasting: bool = True
    # 4 or 6 if the chain only sees that IP family, otherwise 0.
    family: int = 0
    # Global settings that drop traffic regardless of the rules, as NAME=VALUE.
    settings: tuple[str, ...] = ()

    @property
    def matters(self) -> bool:
        """Whether the chain blocks any traffic or contains the collection's rules."""
        return not self.accepts or any(rule.owned or not rule.accepts for rule in self.rules)

    def evaluate(self, connection: Traffic) -> Decision:
        if self.family not in (0, connection.family):
            return Decision(OPEN, self.place)
        possible: set[bool] = set()
        last = None
        for rule in self.rules:
            fits = _fits(rule, connection)
            if fits == OPEN:
                last = rule
                break
            if fits == UNSURE:
                possible.add(rule.accepts)
        accepts = last.accepts if last else self.accepts
        state = UNSURE if possible - {accepts} else OPEN if accepts else CLOSED
        return Decision(state, last.place if last and last.place else self.place, accepts, last)

    def without_owned(self) -> Chain:
        return replace(self, rules=tuple(rule for rule in self.rules if not rule.owned))

    def as_dict(self) -> dict[str, Any]:
        """Serialize for JSON, omitting empty conditions."""
        rules = [
            {key: value for key, value in asdict(rule).items() if value or key == "accepts"} for rule in self.rules
        ]
        return {**asdict(self), "rules": rules}


def parse_chains(rows: Iterable[Mapping[str, Any]]) -> tuple[Chain, ...]:
    """The inverse of Chain.as_dict."""
    return tuple(
        Chain(**{**row, "settings": tuple(row.get("settings", ())), "rules": tuple(map(_parse_rule, row["rules"]))})
        for row in rows
    )


def _parse_rule(row: Mapping[str, Any]) -> Rule:
    return Rule(**{key: _frozen(value) for key, value in row.items()})


def _frozen(value: Any) -> Any:
    return tuple(map(_frozen, value)) if isinstance(value, (list, tuple)) else value


def _fits(rule: Rule, connection: Traffic) -> str:
    """OPEN if the rule definitely matches, CLOSED if it definitely does not, otherwise UNSURE."""
    # Most rules of a large cluster are for other sources, so that is tested first.
    if rule.placeholder or (rule.sources and not any(is_within(connection.source, one) for one in rule.sources)):
        return CLOSED
    checks: tuple[tuple[Any, Any, Callable[[Any, Any], bool]], ...] = (
        (rule.protocols, connection.protocol, lambda one, given: bool(one == given)),
        (rule.ports, connection.port, lambda one, given: bool(one[0] <= given <= one[1])),
        (rule.destinations, connection.destination, lambda one, given: is_within(given, one)),
        (rule.families, connection.family, lambda one, given: bool(one == given)),
        (rule.interfaces, connection.interface, lambda one, given: fnmatchcase(given, one)),
    )
    unsure = rule.unsure
    for values, given, fits in checks:
        if values and not given:
            unsure = True
        elif values and not any(fits(value, given) for value in values):
            return CLOSED
    return UNSURE if unsure else OPEN


def _same(one: Any, other: Any) -> Any:
    return one if one == other else None


def _overlap(one: tuple[int, int], other: tuple[int, int]) -> tuple[int, int] | None:
    low, high = max(one[0], other[0]), min(one[1], other[1])
    return (low, high) if low <= high else None


def _inner(first: str, second: str) -> str | None:
    if is_within(first, second):
        return first
    return second if is_within(second, first) else None


_MEETS: dict[str, Callable[[Any, Any], Any]] = {
    PROTOCOLS: _same,
    PORTS: _overlap,
    SOURCES: _inner,
    DESTINATIONS: _inner,
    INTERFACES: _same,
    FAMILIES: _same,
}


def narrowed(rule: Rule, outer: Rule) -> Rule | None:
    """Combine a rule with the conditions of an outer rule, such as a jump. None if no traffic can match both."""
    fields: dict[str, Any] = {}
    for name, meet in _MEETS.items():
        own, others = getattr(rule, name), getattr(outer, name)
        common = tuple(found for one in own for other in others if (found := meet(one, other)) is not None)
        if own and others and not common:
            return None
        fields[name] = common or own or others
    return replace(rule, **fields, unsure=rule.unsure or outer.unsure)


def make_rule(conditions: Iterable[Condition], **given: Any) -> Rule | None:
    """Build a rule, or return None if no new connection from another machine can match it.

    A long list of dropped addresses is assumed to be a blocklist that contains no cluster hosts.
    """
    rule: Rule | None = Rule(**given)
    for name, values in conditions:
        others = tuple(value for value in values if value != "lo")
        if rule is None or (name == STATES and "new" not in values) or (name == INTERFACES and not others):
            return None
        if name == LONG_LIST and not rule.accepts:
            return None
        if name in (UNKNOWN, LONG_LIST):
            rule = replace(rule, unsure=True)
        elif name != STATES:
            condition: dict[str, Any] = {name: others}
            rule = narrowed(rule, Rule(True, **condition))
    return rule


def undecided(rule: Rule) -> list[Rule]:
    """Stand-ins for a rule whose effect is unknown: it might accept or drop."""
    return [replace(rule, accepts=accepts, unsure=True) for accepts in (True, False)]
