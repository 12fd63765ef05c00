# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the commands that open and close firewall ports. Pure."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence

from . import rules as rl
from .firewalld import POLICY, PRIORITY, TRUSTED
from .openings import NEW_POLICY, Opening

Command = tuple[str, ...]
# firewalld has separate runtime and permanent configurations.
_LOWEST_PRIORITY = -32768
_BOTH: tuple[Command, ...] = ((), ("--permanent",))


def change_commands(current: Mapping[Opening, int], desired: Iterable[Opening]) -> list[Command]:
    """The commands that turn the collection's current rules (mapped to their nftables handles) into the desired ones.

    Additions come first, so a port that stays open is never closed in between.
    """
    wanted = set(desired)
    added, removed = sorted(wanted - set(current)), sorted(set(current) - wanted)
    commands = list(_firewalld("add", added))
    for opening in _of_program(added, rl.UFW):
        commands.append(_ufw(opening, "allow", "comment", rl.OWNER))
    for opening in _of_program(removed, rl.UFW):
        commands.append(_ufw(opening, "delete", "allow"))
    for opening in _of_program(added, rl.NFTABLES):
        commands.append(("nft", *nft_rule(opening)))
    for opening in _of_program(removed, rl.NFTABLES):
        commands.append(("nft", "delete", "rule", *opening.place.split(), "handle", str(current[opening])))
    commands.extend(_firewalld("remove", removed))
    return commands


def by_hand(openings: Sequence[Opening]) -> str:
    """A shell command line that the user can run. The resulting rules belong to the user, so they carry no marker."""
    commands = [_ufw(opening, "allow") for opening in _of_program(openings, rl.UFW)]
    commands += [("nft", *nft_rule(opening, owned=False)) for opening in _of_program(openings, rl.NFTABLES)]
    commands += [_iptables(opening) for opening in _of_program(openings, rl.IPTABLES, rl.IP6TABLES)]
    return "; ".join([*_zone_lines(openings, 0), *map(shlex.join, commands)])


def ahead_of(blockers: Sequence[rl.Rule], openings: Sequence[Opening]) -> str:
    """Like by_hand, for rules that must precede these rules of the user. "" if no command can do that."""
    lines = []
    for opening in _of_program(openings, rl.UFW):
        # ufw does not move a rule that it already has.
        lines.append(shlex.join(_ufw(opening, "delete", "allow")))
        lines.append(shlex.join(_ufw(opening, "prepend", "allow")))
    in_zones = [opening for opening in openings if opening.place != NEW_POLICY]
    in_policy = [opening for opening in openings if opening.place == NEW_POLICY]
    lowest = min([0, *(rule.priority for rule in blockers)])
    is_blocked_by_policy = any(rule.text.startswith(POLICY) for rule in blockers)
    if lowest > _LOWEST_PRIORITY and not is_blocked_by_policy:
        lines += _zone_lines(in_zones, lowest - 1)
    return "; ".join([*lines, *_policy_lines(in_policy)])


def _of_program(openings: Iterable[Opening], *programs: str) -> list[Opening]:
    return [opening for opening in openings if opening.program in programs]


def _by_zone(openings: Iterable[Opening]) -> dict[str, list[Opening]]:
    """firewalld's openings, with the zones in alphabetical order."""
    zones: dict[str, list[Opening]] = {}
    for opening in _of_program(openings, rl.FIREWALLD):
        zones.setdefault(opening.place, []).append(opening)
    return dict(sorted(zones.items()))


def _zone_lines(openings: Sequence[Opening], priority: int) -> list[str]:
    lines = []
    for zone, in_zone in _by_zone(openings).items():
        for options in _firewalld_options("add", in_zone, priority):
            arguments = shlex.join((f"--zone={zone}", *options))
            lines.append(f"for mode in '' --permanent; do firewall-cmd $mode {arguments}; done")
    return lines


def _policy_lines(openings: Sequence[Opening]) -> list[str]:
    """Create a firewalld policy that forwards this traffic between any two zones."""
    if not openings:
        return []
    options = ["--set-priority=-30000", "--add-ingress-zone=ANY", "--add-egress-zone=ANY"]
    options += [f"--add-rich-rule={text}" for opening in openings for text in _rich_rules(opening, 0)]
    return [
        "firewall-cmd --permanent --new-policy=pods",
        f'for option in {shlex.join(options)}; do firewall-cmd --permanent --policy=pods "$option"; done',
        "firewall-cmd --reload",
    ]


def _bare(address: str) -> str:
    return address.removesuffix("/128" if ":" in address else "/32")


def _is_ipv6(opening: Opening) -> bool:
    return ":" in (opening.source or opening.destination)


def _address(opening: Opening, source_word: str, destination_word: str) -> Command:
    """The opening's address, after the word that the firewall uses for its direction."""
    if opening.source:
        return source_word, _bare(opening.source)
    return destination_word, _bare(opening.destination)


def _port_ranges(opening: Opening, dash: str) -> list[str]:
    return [str(low) if low == high else f"{low}{dash}{high}" for low, high in opening.ports]


def _port_list(opening: Opening, dash: str) -> str:
    return ",".join(_port_ranges(opening, dash))


def _firewalld(verb: str, openings: Sequence[Opening]) -> Iterator[Command]:
    for zone, in_zone in _by_zone(openings).items():
        for options in _firewalld_options(verb, in_zone, PRIORITY):
            for mode in _BOTH:
                yield ("firewall-cmd", *mode, f"--zone={zone}", *options)


def _firewalld_options(verb: str, openings: Sequence[Opening], priority: int) -> Iterator[list[str]]:
    """Yield the options for each command, since firewall-cmd takes one kind of option per call.

    A trusted source needs no rich rule, but gets one as an ownership marker.
    """
    sources, rules = [], []
    for opening in openings:
        if _is_trusted(opening):
            sources.append(f"--{verb}-source={_bare(opening.source)}")
        if priority == PRIORITY or not _is_trusted(opening):
            rules += [f"--{verb}-rich-rule={text}" for text in _rich_rules(opening, priority)]
    if sources:
        yield sources
    if rules:
        yield rules


def _is_trusted(opening: Opening) -> bool:
    return opening.place == TRUSTED and not opening.protocol


def _rich_rules(opening: Opening, priority: int) -> list[str]:
    mark = f'priority="{priority}" ' if priority else ""
    family = "ipv6" if _is_ipv6(opening) else "ipv4"
    side, address = _address(opening, "source", "destination")
    start = f'rule {mark}family="{family}" {side} address="{address}"'
    if not opening.protocol:
        return [f"{start} accept"]
    if not opening.ports:
        return [f'{start} protocol value="{rl.IP_PROTOCOLS[opening.protocol]}" accept']
    return [f'{start} port port="{text}" protocol="{opening.protocol}" accept' for text in _port_ranges(opening, "-")]


def _ufw(opening: Opening, *words: str) -> Command:
    """Build a ufw command. words: `allow` and an optional comment, `delete allow` or `prepend allow`."""
    verb, after = (words[:1], words[1:]) if words[0] == "allow" else (words, ())
    if opening.place == rl.FORWARD:
        return ("ufw", "route", *verb, *_address(opening, "from", "to"), *after)
    protocol = ("proto", opening.protocol) if opening.protocol else ()
    ports = ("to", "any", "port", _port_list(opening, ":")) if opening.ports else ()
    return ("ufw", *verb, *protocol, "from", _bare(opening.source), *ports, *after)


def nft_rule(opening: Opening, *, owned: bool = True) -> Command:
    """Insert at the top of the user's chain, which would still drop a packet that a separate chain accepted."""
    family, protocol_field = ("ip6", "nexthdr") if _is_ipv6(opening) else ("ip", "protocol")
    address = _address(opening, "saddr", "daddr")
    match: Command = ()
    if opening.ports:
        match = (opening.protocol, "dport", f"{{ {_port_list(opening, '-')} }}")
    elif opening.protocol == rl.PROXY:
        match = ("meta", "mark", "and", hex(rl.PROXY_MASK), "==", hex(rl.PROXY_MARK))
    elif opening.protocol:
        match = (family, protocol_field, str(rl.IP_PROTOCOLS[opening.protocol]))
    mark = ("comment", f'"{rl.OWNER}"') if owned else ()
    return ("insert", "rule", *opening.place.split(), family, *address, *match, "accept", *mark)


def _iptables(opening: Opening) -> Command:
    match: Command = ()
    if opening.protocol:
        ports = ("-m", "multiport", "--dports", _port_list(opening, ":")) if opening.ports else ()
        match = ("-p", str(rl.IP_PROTOCOLS.get(opening.protocol, opening.protocol)), *ports)
    return (opening.program, "-I", opening.place, *_address(opening, "-s", "-d"), *match, "-j", "ACCEPT")
