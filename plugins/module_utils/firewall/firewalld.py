# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read firewalld's zones, from `firewall-cmd --list-all-zones`. Pure."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Callable

from . import rules as rl
from .iptables import port_range
from .rules import Chain, Condition, Rule

# Rich rules cannot have comments, so this priority marks the collection's rules. It sorts after the user's rules.
PRIORITY = 6443
TRUSTED = "trusted"
_MARK = f'rule priority="{PRIORITY}" family="'
_VERDICTS = ("accept", "reject", "drop")

Zone = Mapping[str, Sequence[str]]
# Returns the (protocol, port) pairs of a firewalld service. The port is "" for a protocol-only entry.
Services = Callable[[str], Iterable[tuple[str, str]]]


def parse_zones(text: str) -> dict[str, Zone]:
    """Parse the listing into zone name -> setting name -> values."""
    zones: dict[str, dict[str, list[str]]] = {}
    name = ""
    for line in text.splitlines():
        if line and not line[0].isspace():
            name = line.split()[0]
            zones[name] = {"rich rules": []}
        elif line.strip().startswith("rule "):
            zones[name]["rich rules"].append(line.strip())
        elif name and ":" in line:
            key, _colon, value = line.strip().partition(":")
            zones[name][key] = value.split()
    return dict(zones)


def parse_service(xml: str) -> tuple[list[tuple[str, str]], list[str]]:
    """Return the (protocol, port) pairs in a service file, and the services that it includes."""
    tags = [dict(re.findall(r'(\w+)="([^"]*)"', tag)) for tag in re.findall(r"<(?:port|protocol)\s[^>]*>", xml)]
    ports = [(tag.get("protocol") or tag.get("value", ""), tag.get("port", "")) for tag in tags]
    return ports, re.findall(r'<include\s+service="([^"]+)"', xml)


def parse_chains(text: str, default_zone: str, services: Services, *, has_more: bool = False) -> tuple[Chain, ...]:
    """has_more: whether there are policies or direct rules, which may allow more than the zones do."""
    zones = parse_zones(text)
    hidden = (Rule(True, unsure=True),) if has_more else ()
    chosen = list(_selectors(zones, default_zone))
    to_host = [found for name, outer in chosen for found in _of_zone(_rules(name, zones[name], services), outer)]
    through = [found for name, outer in chosen for found in _of_zone([_target(name, zones[name])], outer)]
    return (
        Chain(rl.FIREWALLD, default_zone, rl.INPUT, False, (*hidden, *to_host)),
        Chain(rl.FIREWALLD, default_zone, rl.FORWARD, False, (*hidden, *through)),
    )


def _selectors(zones: Mapping[str, Zone], default_zone: str) -> Iterator[tuple[str, Rule]]:
    """Yield each zone with a rule matching its traffic, in the order in which firewalld assigns zones."""
    for name, zone in zones.items():
        for source in zone.get("sources", ()):
            if re.fullmatch(r"[\d.]+(/\d+)?|[0-9a-fA-F]*:[0-9a-fA-F:.]*:[0-9a-fA-F:.]*(/\d+)?", source):
                owned = any(_mark_of(source) == text for text in zone["rich rules"])
                yield name, Rule(True, sources=(str(rl.network(source)),), owned=owned)
            elif source.startswith("ipset:"):
                yield name, Rule(True, unsure=True)
    for name, zone in zones.items():
        if zone.get("interfaces"):
            yield name, Rule(True, interfaces=tuple(zone["interfaces"]))
    if default_zone in zones:
        yield default_zone, Rule(True)


def _of_zone(found: Iterable[Rule], outer: Rule) -> Iterator[Rule]:
    """Restrict a zone's rules to the traffic that belongs to the zone."""
    for rule in found:
        both = rl.narrowed(rule, outer)
        if both:
            yield replace(both, owned=both.owned or outer.owned)


def _mark_of(source: str) -> str:
    return f'{_MARK}{"ipv6" if ":" in source else "ipv4"}" source address="{source}" accept'


def _target(name: str, zone: Zone) -> Rule:
    return Rule(list(zone.get("target", ())) == ["ACCEPT"], place=name)


def _rules(name: str, zone: Zone, services: Services) -> Iterator[Rule]:
    """firewalld applies rules that drop before those that accept."""
    found = [rule for text in zone["rich rules"] for rule in _rich_rule(text, services)]
    allowed = [tuple(port.split("/")[::-1]) for port in zone.get("ports", ())]
    allowed += [(protocol, "") for protocol in zone.get("protocols", ())]
    allowed += [entry for service in zone.get("services", ()) for entry in services(service)]
    found += [rule for protocol, port in allowed if (rule := rl.make_rule(_port(protocol, port), accepts=True))]
    for rule in sorted(found, key=lambda rule: rule.accepts):
        yield replace(rule, place=name)
    yield _target(name, zone)


def _port(protocol: str, port: str) -> Iterator[Condition]:
    yield rl.PROTOCOLS, (rl.VRRP if protocol == "112" else protocol,)
    if port:
        yield rl.PORTS, (port_range(port),)


def _rich_rule(text: str, services: Services) -> Iterator[Rule]:
    """Parse a rich rule. A service with several ports yields one rule per port."""
    elements: list[tuple[str, dict[str, str]]] = []
    for word in shlex.split(text):
        key, equals, value = word.partition("=")
        if equals and elements:
            elements[-1][1][key] = value
        else:
            elements.append((word, {}))
    verdict = next((name for name, _given in elements if name in _VERDICTS), "")
    services_named = [given["name"] for name, given in elements if name == "service"]
    ports = [entry for service in services_named for entry in services(service)]
    common = [found for name, given in elements for found in _element(name, given)]
    for extra in [list(_port(*port)) for port in ports] or [[]]:
        rule = rl.make_rule([*common, *extra], accepts=verdict == "accept", owned=text.startswith(_MARK))
        # In the trusted zone, such a rule only marks the source as added by this collection.
        if rule and verdict and not (rule.owned and text == _mark_of(elements[1][1].get("address", ""))):
            yield rule


def _element(name: str, given: Mapping[str, str]) -> Iterator[Condition]:
    if given.get("family"):
        yield rl.FAMILIES, (6 if given["family"] == "ipv6" else 4,)
    elif name in ("source", "destination") and set(given) == {"address"}:
        yield (rl.SOURCES if name == "source" else rl.DESTINATIONS), (str(rl.network(given["address"])),)
    elif name == "port":
        yield from _port(given["protocol"], given["port"])
    elif name == "protocol":
        yield from _port(given["value"], "")
    elif name not in ("rule", "service", "log", "nflog", "audit", *_VERDICTS):
        yield rl.UNKNOWN, ()
