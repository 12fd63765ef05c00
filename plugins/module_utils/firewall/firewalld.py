# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read firewalld's zones and policies, from `firewall-cmd --list-all-zones` and `--list-all-policies`. Pure."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Callable

from . import rules as rl
from .iptables import port_range
from .rules import Chain, Condition, Rule

# Rich rules cannot have comments, so this priority marks the collection's rules. It sorts after unprioritized ones.
PRIORITY = 6443
TRUSTED = "trusted"
# How the text of a policy's rule begins.
POLICY = "the policy "
REVERSE_PATH, STRICT_FORWARD = "IPv6_rpfilter", "StrictForwardPorts"
_MARK = f'rule priority="{PRIORITY}" family="'
# Interfaces behind which there are pods.
_POD_INTERFACES = re.compile(r"cni|flannel|cali|vxlan|tunl|lxc|cilium|veth|[+*]")
_ADDRESS = re.compile(r"[\d.]+(/\d+)?|[0-9a-fA-F]*:[0-9a-fA-F:.]*:[0-9a-fA-F:.]*(/\d+)?")
_VERDICTS = ("accept", "reject", "drop")

Zone = Mapping[str, Sequence[str]]
# Returns the (protocol, port) pairs of a firewalld service. The port is "" for a protocol-only entry.
Services = Callable[[str], Iterable[tuple[str, str]]]


def parse_zones(text: str) -> dict[str, Zone]:
    """Parse a listing of zones or policies into name -> setting name -> values."""
    zones: dict[str, dict[str, list[str]]] = {}
    name = ""
    for line in text.splitlines():
        if line and not line[0].isspace():
            name = line.split()[0]
            zones[name] = {"rich rules": [], "flags": re.findall(r"\w+", line[len(name) :])}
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


def parse_settings(text: str) -> tuple[str, tuple[str, ...]]:
    """The default zone in firewalld.conf, and the settings that drop pod traffic before any zone sees it."""
    given = dict(re.findall(r"^\s*(\w+)\s*=\s*(\S+)", text, re.MULTILINE))
    harmful = {REVERSE_PATH: ("yes", "true", "strict", "strict-forward"), STRICT_FORWARD: ("yes", "true")}
    values = {REVERSE_PATH: "yes", STRICT_FORWARD: "no", **given}
    settings = tuple(f"{name}={values[name]}" for name in harmful if values[name].lower() in harmful[name])
    return given.get("DefaultZone", "public"), settings


def parse_chains(
    text: str, default_zone: str, services: Services, *, policies: str = "", has_more: bool = False
) -> tuple[Chain, ...]:
    """has_more: whether there are direct rules, which may allow more than the zones do."""
    active = {name: policy for name, policy in parse_zones(policies).items() if "active" in policy["flags"]}
    listing = _Listing(parse_zones(text), default_zone, active, services)
    hidden = (Rule(True, unsure=True),) if has_more else ()
    return (
        Chain(rl.FIREWALLD, default_zone, rl.INPUT, False, (*hidden, *listing.rules(rl.INPUT), *listing.records())),
        Chain(rl.FIREWALLD, default_zone, rl.FORWARD, False, (*hidden, *listing.rules(rl.FORWARD))),
    )


def _number(zone: Zone, setting: str) -> int:
    return int(next(iter(zone.get(setting, ())), 0))


@dataclass(frozen=True)
class _Listing:
    """Flattens zones and policies into rules, in the order in which firewalld evaluates them."""

    zones: Mapping[str, Zone]
    default_zone: str
    policies: Mapping[str, Zone]
    services: Services

    def rules(self, hook: str) -> Iterator[Rule]:
        of_zone: dict[str, list[Rule]] = {}
        for name, outer in self._selectors():
            if outer.placeholder:
                yield outer
                continue
            if name not in of_zone:
                of_zone[name] = [replace(rule, place=name) for rule in self._zone_rules(name, hook)]
            yield from _restricted(of_zone[name], outer)

    def records(self) -> Iterator[Rule]:
        """The collection's rules as it wrote them. Among the other rules, they are restricted to their zone."""
        for name, zone in self.zones.items():
            found = [rule for text in zone["rich rules"] for rule in _rich_rule(text, self.services)]
            found += _source_selectors(zone)
            yield from (replace(rule, place=name, placeholder=rl.RECORD) for rule in found if rule.owned)

    def _selectors(self) -> Iterator[tuple[str, Rule]]:
        """Yield each zone with a rule matching its traffic: by priority, sources before interfaces, then by name."""
        found = [(False, TRUSTED, Rule(True, place=TRUSTED, placeholder=rl.SOURCE_SLOT))]
        for name, zone in self.zones.items():
            found += [(False, name, rule) for rule in _source_selectors(zone)]
            patterns = tuple(one.replace("+", "*") for one in zone.get("interfaces", ()))
            found += [(True, name, Rule(True, interfaces=patterns))] if patterns else []
        found.sort(key=lambda row: (_number(self.zones.get(row[1], {}), "ingress-priority"), *row[:2]))
        yield from (row[1:] for row in found)
        if self.default_zone in self.zones:
            yield self.default_zone, Rule(True)

    def _zone_rules(self, name: str, hook: str) -> Iterator[Rule]:
        """Policies with a negative priority precede the zone's rules. The others precede only its target."""
        zone = self.zones[name]
        policies = sorted(
            (_number(policy, "priority"), title)
            for title, policy in self.policies.items()
            if {name, "ANY"} & set(policy.get("ingress-zones", ()))
        )
        slot = Rule(True, priority=PRIORITY, placeholder=rl.RULE_SLOT)
        yield from (rule for priority, title in policies if priority < 0 for rule in self._policy_rules(title, hook))
        if hook == rl.INPUT:
            yield from _in_order([*_rules(zone, self.services), slot])
        else:
            yield slot
            yield from self._destinations(name) if "yes" in zone.get("forward", ()) else ()
        yield from (rule for priority, title in policies if priority >= 0 for rule in self._policy_rules(title, hook))
        accepts = "ACCEPT" in zone.get("target", ())
        yield Rule(accepts, text="" if accepts else f"the zone {name}")

    def _policy_rules(self, title: str, hook: str) -> Iterator[Rule]:
        policy = self.policies[title]
        found = _in_order(_rules(policy, self.services))
        found += [Rule(target == "ACCEPT") for target in policy.get("target", ()) if target != "CONTINUE"]
        found = [replace(rule, owned=False, text="" if rule.accepts else f"{POLICY}{title}") for rule in found]
        for egress in policy.get("egress-zones", ()):
            if (egress == "HOST") != (hook == rl.INPUT):
                continue
            for outer in [Rule(True)] if egress in ("HOST", "ANY") else self._destinations(egress, default=True):
                yield from _restricted(found, outer)

    def _destinations(self, name: str, *, default: bool = False) -> Iterator[Rule]:
        """Match the traffic to pods that leaves through this zone. The interface that it takes is unknown."""
        zone = self.zones.get(name, {})
        for rule in _source_selectors(zone):
            yield replace(rule, sources=(), destinations=rule.sources)
        if (default and name == self.default_zone) or any(map(_POD_INTERFACES.match, zone.get("interfaces", ()))):
            yield Rule(True, unsure=True)


def _source_selectors(zone: Zone) -> Iterator[Rule]:
    for source in zone.get("sources", ()):
        if _ADDRESS.fullmatch(source):
            yield Rule(True, sources=(str(rl.network(source)),), owned=_mark_of(source) in zone["rich rules"])
        elif source.startswith("ipset:"):
            yield Rule(True, unsure=True)


def _restricted(found: Iterable[Rule], outer: Rule) -> Iterator[Rule]:
    """Restrict rules to the traffic that belongs to their zone."""
    for rule in found:
        both = rl.narrowed(rule, outer)
        if both:
            yield replace(both, owned=both.owned or outer.owned)


def _mark_of(source: str) -> str:
    return f'{_MARK}{"ipv6" if ":" in source else "ipv4"}" source address="{source}" accept'


def _rules(zone: Zone, services: Services) -> list[Rule]:
    found = [rule for text in zone["rich rules"] for rule in _rich_rule(text, services)]
    allowed = [tuple(port.split("/")[::-1]) for port in zone.get("ports", ())]
    allowed += [(protocol, "") for protocol in zone.get("protocols", ())]
    allowed += [entry for service in zone.get("services", ()) for entry in services(service)]
    return found + [rule for protocol, port in allowed if (rule := rl.make_rule(_port(protocol, port), accepts=True))]


def _in_order(found: Iterable[Rule]) -> list[Rule]:
    """The lowest priority comes first. Ports and services have priority 0, at which rules that drop come first."""
    return sorted(found, key=lambda rule: (rule.priority, rule.accepts))


def _port(protocol: str, port: str) -> Iterator[Condition]:
    yield rl.PROTOCOLS, (rl.protocol_name(protocol),)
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
    fields = {
        "accepts": verdict == "accept",
        "owned": text.startswith(_MARK),
        "priority": int(elements[0][1].get("priority", 0)),
        "text": "" if verdict == "accept" else text,
    }
    for extra in [list(_port(*port)) for port in ports] or [[]]:
        rule = rl.make_rule([*common, *extra], **fields)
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
    elif name in ("icmp-type", "icmp-block"):
        yield rl.PROTOCOLS, ("icmp",)
    elif name not in ("rule", "service", "log", "nflog", "audit", *_VERDICTS):
        yield rl.UNKNOWN, ()
